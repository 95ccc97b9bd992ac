// Package knownfile reads the files of --known: receipts of kafsck-restore, and the JSON output of
// an earlier kafsck loss or verdict. It only states what the files list. Package
// incident/known matches that with the losses that the current run finds.
package knownfile

import (
	"cmp"
	"slices"

	"kafsck/internal/lists"
	"kafsck/records/receipt"
)

// List is the content of all files. The zero value is empty and ready for Read.
type List struct {
	Files []File
	// Folder is the cleaned path of the present incident's folder, or "".
	Folder string
	// BeganMs is the time of its first evidence, or 0. An incident that was closed later is not past.
	BeganMs    int64
	partitions map[string][]*Partition
}

// File is one file that was read.
type File struct {
	Name string
	// ClusterIDs and TopicIDs are the ids that occur in the file.
	ClusterIDs, TopicIDs map[string]bool

	receipt                   *receipt.Receipt
	closed, settles, onlyGone bool
	newestMs                  int64
	crashed                   map[string]bool
}

// Partition is what one file says about one partition.
type Partition struct {
	File               string
	ClusterID, TopicID string // "" if the file does not say
	// Receipt says that kafsck-restore wrote the file. Restore is its line for the partition, and WrittenMs its time.
	Receipt   bool
	Restore   *receipt.Partition
	WrittenMs int64
	// Settles is set if the file is the evidence of an incident. It then accounts for all that the events up to that
	// evidence have lost, where no copy is left.
	Settles bool
	// Redirected is set if the restore sent the records to another topic.
	Redirected bool
	// OnlyGone is set if the file accounts only for losses of which no copy is left.
	OnlyGone bool
	Ranges   []Range
	// Unfinished are the ranges of a receipt that still have records to restore.
	Unfinished []Range
	// Undetermined are the ranges for which the earlier run could not determine whether records
	// were lost.
	Undetermined []Range
	// Candidates are the ranges that an election would have lost. They are set for a partition that
	// had no leader.
	Candidates []Range
	// Crashes holds the processes of each crash, such as "3@247".
	Crashes [][]string
	// Crashed has those processes for all partitions of the file.
	Crashed map[string]bool

	// Examined means that the earlier run judged the partition and listed all of its losses.
	// Unsettled means that the run could not judge the partition, or found no leader.
	Examined, Unsettled bool
	// Leader and LeaderEpoch are the values at the time of the earlier run. They are nil if there
	// was no leader or the file does not say.
	Leader, LeaderEpoch *int32
	// LastElection is set only for the output of older releases, which wrote no leader epochs and
	// no crashes. It is the latest election that the file names for any partition; its Offset is -1
	// if the file names none.
	LastElection *Election
}

// Range is a lost range [From, To). An end that was not recorded is nil.
type Range struct {
	From, To *int64
	Epochs   []int32
	Election *Election
	// Open means that the loss may extend beyond To.
	Open bool
	// OnlyData means that From and To cover only the exported records. Lost transaction markers and
	// aborted records may lie outside the range.
	OnlyData bool
	// AtRisk means that the records were not lost yet. They would be lost only if the brokers
	// started without a repair that extends the log.
	AtRisk bool
	// Restored is the number of its records that are in the log again.
	Restored int64
	// Receipt is the range as a receipt has it, or nil.
	Receipt *receipt.Range
}

// Election is a change of leader in the cluster metadata.
type Election struct {
	Epoch, Leader  int32
	Offset, TimeMs int64
}

// Of returns what the files say about a partition such as "orders-0". An empty cluster id or topic
// id, in the arguments or in a file, matches any id.
func (l *List) Of(clusterID, topicID, name string) (out []*Partition) {
	if l == nil {
		return nil
	}
	fits := func(a, b string) bool { return a == b || a == "" || b == "" }
	for _, p := range l.partitions[name] {
		if fits(p.ClusterID, clusterID) && fits(p.TopicID, topicID) {
			out = append(out, p)
		}
	}
	return out
}

// Receipts returns the receipts of the present incident, oldest first. A copy of one is left out. l may be nil.
func (l *List) Receipts() []*receipt.Receipt {
	if l == nil {
		return nil
	}
	var list []*receipt.Receipt
	for _, f := range l.Files {
		if f.receipt != nil && !l.IsPast(f.Name) {
			list = append(list, f.receipt)
		}
	}
	slices.SortFunc(list, func(a, b *receipt.Receipt) int {
		return cmp.Or(cmp.Compare(a.WrittenMs, b.WrittenMs), cmp.Compare(a.Export, b.Export))
	})
	return slices.CompactFunc(list, func(a, b *receipt.Receipt) bool { return a.WrittenMs == b.WrittenMs && a.Export == b.Export })
}

// add lists a partition of the file that is being read.
func (l *List) add(name string, p *Partition) {
	f := lists.LastOrNil(l.Files)
	p.File = f.Name
	p.OnlyGone = f.onlyGone
	p.Settles = f.settles
	p.Crashed = f.crashed
	if p.ClusterID != "" {
		f.ClusterIDs[p.ClusterID] = true
	}
	if p.TopicID != "" {
		f.TopicIDs[p.TopicID] = true
	}
	if l.partitions == nil {
		l.partitions = map[string][]*Partition{}
	}
	lists.AppendAt(l.partitions, name, p)
}
