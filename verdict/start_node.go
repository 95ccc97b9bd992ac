package verdict

import (
	"math"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/replica"
)

// StartWork counts the actions of a start that lose no records.
type StartWork struct {
	ScanBytes int64
	Recovered int // segments that are read in full
	Indexes   int // index files that are rebuilt
	Unfilled  int // time indexes that are created and left empty
	Replaced  int // segments that a finished compaction replaces
	Empty     int // .deleted logs of 0 bytes that are removed
	// Expired counts the removed .deleted segments whose records have expired, were compacted, or are still in a replica.
	Expired      int
	ExpiredBytes int64
}

// Add adds the start of one partition directory.
func (w *StartWork) Add(ps *model.PartitionStart) {
	w.ScanBytes += ps.ScanBytes
	recovered := map[string]bool{} // a segment may be read twice
	for _, x := range ps.Actions {
		switch effect := x.Effect(); {
		case x.Action == broker.ActRecover:
			recovered[x.File] = true
		case x.Action == broker.ActRebuildIndex, x.Action == broker.ActRebuildTxnIndex:
			w.Indexes++
		case effect == broker.ReplacesSegment && ps.Compacted:
			w.Replaced++
		case effect == broker.DeletesSetAside && x.Bytes == 0:
			w.Empty++
		case effect == broker.DeletesSetAside && !holdsGone(ps, x.File):
			w.Expired++
			w.ExpiredBytes += x.Bytes
		}
	}
	w.Recovered += len(recovered)
	for _, x := range ps.Actions {
		if x.Action == broker.ActCreateTimeIndex && !recovered[strings.TrimSuffix(x.File, ".timeindex")+".log"] {
			w.Unfilled++
		}
	}
}

// PartitionSpan is a range of offsets in one partition. Partition is the name that was given to NodeStart.Add.
type PartitionSpan struct {
	Partition string
	replica.Span
}

// DoomedFile is a file, or a whole -delete directory, from which a start removes records.
type DoomedFile struct {
	Path      string
	Directory bool
	Deleted   bool // false if it is only truncated
	Records   []model.GoneRecords
}

// Doomed lists the files from which a start removes records.
type Doomed struct {
	Files   []DoomedFile
	Records int64
}

// FollowerCuts describes the records that a broker truncates when it becomes a follower after its start.
type FollowerCuts struct {
	Partitions []string
	// Records has the lost ranges of each partition.
	Records [][]model.GoneRecords
	Leaders []model.BrokerRef
	Guess   bool
	Lost    Totals
}

// NodeStart adds up what the start of one node does to its partitions.
type NodeStart struct {
	StartWork
	Dirs       int // partition directories
	Unreadable int
	Strays     int
	Replicated int // replicas whose partition may have further replicas
	LeaderAway int // replicas whose leader's log is not among the inputs

	Cut      model.CutTotals
	FirstCut PartitionSpan   // its Span is empty if no offset is known
	Zeros    model.CutTotals // truncations that remove only zeros; Cut excludes them
	Missing  []PartitionSpan // committed offsets that are missing after the truncation
	Hidden   []PartitionSpan // offsets that stay in the files, beyond the log end offset
	Undated  []string        // time indexes that let retention delete their segments

	Save Doomed // records that may have been committed
	// SaveIsLost is set if the leader's log lacks some of the records in Save. If it is false, those records are not
	// known to be lost, although no other input has them.
	SaveIsLost    bool
	DeletedTopics Doomed
	DeletedStrays Doomed // whole directories, whether or not another replica has their records
	Uncommitted   int64  // removed records that were never committed
	Follower      FollowerCuts
}

// Add adds one directory of partition p. name is how the output refers to the partition.
func (n *NodeStart) Add(p *model.Partition, ps *model.PartitionStart, name string) {
	n.Dirs++
	if ps.Loaded == nil {
		n.Unreadable++
		return
	}
	n.StartWork.Add(ps)
	if k := len(p.Changes); ps.Partition.State == logdir.Live && (k == 0 || len(p.Changes[k-1].Replicas) != 1) {
		n.Replicated++
	}
	if ps.LeaderAway != nil {
		n.LeaderAway++
	}
	effects := DirectoryEffects(ps)
	if effects&StartDeletesStrays != 0 {
		n.DeletedStrays.Files = append(n.DeletedStrays.Files, DoomedFile{Path: ps.Partition.Dir, Directory: true, Deleted: true, Records: ps.Gone})
		n.DeletedStrays.Records += ps.StrayRecords
		return
	}
	if effects&StartStrays != 0 {
		n.Strays++
	}
	if effects&StartTruncates != 0 {
		n.Follower.add(ps.Follows, p.Topic, name)
	}
	if effects&StartExpires != 0 {
		for _, file := range ps.Undated {
			n.Undated = append(n.Undated, ps.Partition.Dir+"/"+file)
		}
	}
	if effects&StartHides != 0 {
		n.Hidden = append(n.Hidden, PartitionSpan{name, ps.Hidden})
	}
	if s := ps.BelowWatermark; s.From < s.To {
		n.Missing = append(n.Missing, PartitionSpan{name, s})
	}
	n.addCut(ps, name)
	for _, g := range ps.Gone {
		switch {
		case !g.Counts():
			n.Uncommitted += g.Records
		case ps.RemovedAt >= 0:
			n.DeletedTopics.add(ps, g)
		default:
			n.Save.add(ps, g)
			n.SaveIsLost = n.SaveIsLost || g.Lost
		}
	}
}

func (n *NodeStart) addCut(ps *model.PartitionStart, name string) {
	c := ps.Cut
	// If the log could not be read, only the actions show how many bytes are removed.
	if c.Bytes = max(c.Bytes, CutBytes(ps)); c.Bytes == 0 || ps.CopiedRunning {
		return
	}
	sum := &n.Cut
	if CutsOnlyZeros(ps) {
		sum = &n.Zeros
	} else if n.Cut.Logs == 0 {
		n.FirstCut = PartitionSpan{name, cutSpan(ps)}
	}
	sum.Logs++
	sum.Bytes += c.Bytes
	sum.Records += c.Records
	sum.Zeros += c.Zeros
	sum.Torn += c.Torn
	sum.Damaged += c.Damaged
}

// cutSpan returns the range of offsets that a start removes from a log.
func cutSpan(ps *model.PartitionStart) replica.Span {
	s := replica.Span{From: math.MaxInt64, To: -1}
	cover := func(from, to int64) {
		if from < to {
			s.From, s.To = min(s.From, from), max(s.To, to)
		}
	}
	cover(ps.BelowWatermark.From, ps.BelowWatermark.To)
	for _, x := range ps.Actions {
		if ShortensLog(ps, x) {
			cover(x.From, x.ToOffset)
		}
	}
	return s
}

func (d *Doomed) add(ps *model.PartitionStart, g model.GoneRecords) {
	file := DoomedFile{Path: g.File, Deleted: g.Action.Action != broker.ActTruncate}
	if ps.Partition.State == logdir.Delete {
		file.Path, file.Directory = ps.Partition.Dir, true
	}
	if n := len(d.Files); n == 0 || d.Files[n-1].Path != file.Path { // the ranges of one file are adjacent in the list
		d.Files = append(d.Files, file)
	}
	last := &d.Files[len(d.Files)-1]
	last.Records = append(last.Records, g)
	d.Records += g.Records
}

func (c *FollowerCuts) add(f *model.Follows, topic, name string) {
	lost := slices.DeleteFunc(slices.Clone(f.Lost), func(g model.GoneRecords) bool { return !g.Counts() })
	c.Partitions, c.Records = append(c.Partitions, name), append(c.Records, lost)
	c.Lost.Add(RemovedTotals(topic, lost))
	if !slices.Contains(c.Leaders, f.Leader) {
		c.Leaders = append(c.Leaders, f.Leader)
	}
	c.Guess = c.Guess || f.Guess
}
