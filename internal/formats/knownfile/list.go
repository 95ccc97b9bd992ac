// Package knownfile reads the files of --known: receipts of kafsck-restore, and the JSON output of
// an earlier kafsck loss or verdict. It only states what they list; incident/internal/known decides
// which of today's losses those are.
package knownfile

// List is the content of all files. The zero value is empty and ready for Read.
type List struct {
	Files      []File
	partitions map[string][]*Partition
}

// File is one file that was read.
type File struct {
	Name string
	// ClusterIDs and TopicIDs are those that it names.
	ClusterIDs, TopicIDs map[string]bool
}

// Partition is what one file says about one partition.
type Partition struct {
	File               string
	ClusterID, TopicID string // "" if the file does not say
	// Receipt says that kafsck-restore wrote the file.
	Receipt bool
	Ranges  []Range
	// Unfinished are the ranges of a receipt that still have records to restore.
	Unfinished []Range
	// Undetermined are the ranges of which the files did not show whether they were lost.
	Undetermined []Range
	// Candidates are what an election would have lost, in a partition without a leader.
	Candidates []Range
	// Crashes holds the processes of each crash, such as "3@247".
	Crashes [][]string

	// Examined says that the earlier run judged the partition and lists all that it had lost.
	// Unsettled says that it could not judge it, or found no leader.
	Examined, Unsettled bool
	// Leader and LeaderEpoch are those at that time, nil if there was none or the file does not say.
	Leader, LeaderEpoch *int32
	// LastElection is set for the output of releases that wrote no leader epochs and no crashes. It
	// is the latest election that the file names for any partition, with Offset -1 if there is none.
	LastElection *Election
}

// Range is a lost range [From, To). An end that was not recorded is nil.
type Range struct {
	From, To *int64
	Epochs   []int32
	Election *Election
	// Open says that the loss may go on after To.
	Open bool
	// OnlyData says that From and To are those of exported records, so that transaction markers and
	// aborted records may lie outside.
	OnlyData bool
	// AtRisk says that the records were not lost yet: only a start without an extension would lose them.
	AtRisk bool
	// Restored is the number of its records that are in the log again.
	Restored int64
}

// Election is a change of leader in the cluster metadata.
type Election struct {
	Epoch, Leader  int32
	Offset, TimeMs int64
}

// Of returns what the files say about a partition such as "orders-0". An id that either side
// lacks matches any.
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

// add lists a partition of the file that is being read.
func (l *List) add(name string, p *Partition) {
	f := &l.Files[len(l.Files)-1]
	p.File = f.Name
	if p.ClusterID != "" {
		f.ClusterIDs[p.ClusterID] = true
	}
	if p.TopicID != "" {
		f.TopicIDs[p.TopicID] = true
	}
	if l.partitions == nil {
		l.partitions = map[string][]*Partition{}
	}
	l.partitions[name] = append(l.partitions[name], p)
}
