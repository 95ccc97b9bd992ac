package model

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/epoch"
	"kafsck/format/checkpoint"
	"kafsck/format/kraft"
	"kafsck/incident/check"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// Epochs compares the leader epochs of all copies of one partition.
type Epochs struct {
	Copies []CopyEpochs // one for each partition directory, in the order of Partition.Copies
	Pairs  []EpochPair  // one for each pair of live replicas
	// Elections lists the leader epochs in the cluster state, oldest first. It is nil if the state does not know
	// the partition.
	Elections []Election
	// Unwritten lists the epochs in which a leader was elected but wrote nothing: no copy has a batch of the epoch,
	// and no checkpoint assigns offsets to it. Epochs older than the oldest one in any copy are left out, since
	// retention may have deleted their batches.
	Unwritten []int32
	Errors    []logdir.PathError
}

// CopyEpochs holds the leader epochs of one partition directory.
type CopyEpochs struct {
	Copy      *Copy
	Ranges    []EpochRange
	Written   []epoch.Entry         // leader-epoch-checkpoint as written, nil when absent
	Malformed *checkpoint.Malformed // set if Kafka rejects the file; Written then has the entries that parse
	// Loaded is Kafka's epoch cache after it has loaded the file, before any log recovery. It is nil if Kafka
	// rejects the file.
	Loaded  epoch.Cache
	Rebuilt epoch.Cache // derived from the batch headers, from the log start offset on
	// Differences lists where the file and the batches disagree, including the differences that normal operation
	// explains.
	Differences []epoch.Difference
	Agree       bool // set if normal operation explains all Differences
	// Suspects are the first 256 batches with an unconfirmed leader epoch; SuspectCount counts all.
	Suspects     []SuspectEpoch
	SuspectCount int
	// Damaged are the offsets of damaged batches. Ranges includes them only where their epoch is known.
	Damaged []replica.Span
}

// SuspectEpoch is a batch at offsets [From, To) whose leader epoch matches neither the neighbouring batches nor any
// other source. The CRC does not cover that field, so it may be damaged.
type SuspectEpoch struct {
	From, To int64
	Written  string // the epoch in the batch header
	Taken    string // the epoch that kafsck assumed instead
}

// EpochRange is the range of offsets [From, To) that one leader epoch covers in one copy.
type EpochRange struct {
	Epoch        int32
	From, To     int64
	InBatches    bool
	InCheckpoint bool
	InMetadata   *bool // whether the cluster state has the epoch; nil if unknown
}

// EpochPair says up to which offset two live replicas have the same leader epochs.
type EpochPair struct {
	A, B *Copy
	epoch.Meeting
	// Unproved is set if lag or compaction would also explain the difference, or if the logs may be different partitions.
	Unproved bool
	// Truncates is the copy that would drop its records from Offset on to follow the other one, or nil.
	Truncates *Copy
}

// Election describes one leader epoch of a partition according to the cluster metadata: who became
// the leader, when, and whether the election was unclean.
type Election struct {
	Epoch        int32
	Leader       int32                  // -1 if the partition had no leader in this epoch
	Offset       int64                  // the offset of the change in the cluster state
	TimeMs       int64                  // by the controller's clock
	Unclean      bool                   // the leader was in neither ISR nor ELR
	FromSnapshot bool                   // known only from a snapshot, so it happened at TimeMs or earlier
	Numbering    clusterstate.Numbering // formats Offset for people
}

// ElectionOf returns the election that a change of the partition records.
func ElectionOf(p *Partition, c *kraft.Change) *Election {
	return &Election{Epoch: c.LeaderEpoch, Leader: c.Leader, Offset: c.Offset, TimeMs: c.TimeMs, Unclean: c.Unclean, FromSnapshot: c.FromSnapshot, Numbering: p.Cluster.Numbering()}
}

// These kinds of difference can be found only by comparing a copy with other replicas or with the cluster state.
const (
	// SiblingFile means that the file was copied from another replica: it is identical to that replica's file.
	SiblingFile epoch.DifferenceKind = "sibling-file"
	// LaterStart means that the epoch starts at a higher offset on a follower than on another replica. Compaction
	// had removed the epoch's first records before the follower fetched them.
	LaterStart epoch.DifferenceKind = "later-start"
	// LeaderUnknown means that the leader's file lacks the leader's current epoch.
	LeaderUnknown epoch.DifferenceKind = "leader-epoch-missing"
)

// Epochs compares the leader epochs of a partition's copies. The partition must have been read. Failed reads are
// listed in the result's Errors.
func (p *Partition) Epochs() *Epochs {
	out := &Epochs{}
	// Segments that were set aside have no leader-epoch-checkpoint of their own, and Partition.Errors reports the unreadable copies.
	for _, c := range p.Directories() {
		e, err := p.epochsOf(c)
		if err != nil {
			failed := FailedRead(c.Dir, err)
			if f := c.Log.Partition.EpochsFile; f != nil && f.Err != nil && failed.Err == f.Err {
				failed.Path = f.Path
			}
			out.Errors = append(out.Errors, failed)
			continue
		}
		if c.IsEarlier { // no broker loads its files
			e.Differences, e.Suspects, e.SuspectCount, e.Damaged = nil, nil, 0, nil
		}
		out.Copies = append(out.Copies, e)
	}
	for ch := range lists.Pointers(p.Changes) {
		if ch.LeaderWritten {
			out.Elections = append(out.Elections, *ElectionOf(p, ch))
		}
	}
	out.compareCopies(p)
	out.leaderKnows(p)
	out.Unwritten = out.unwritten()
	for c := range lists.Pointers(out.Copies) {
		c.Agree = epoch.Agrees(c.Differences)
	}
	return out
}

func (p *Partition) epochsOf(c *Copy) (CopyEpochs, error) {
	l := c.Log
	x := c.Extent()
	out := CopyEpochs{Copy: c, Written: l.Checkpoint, Loaded: l.Loaded, Rebuilt: l.Lineage.Rebuild().TruncateFromEnd(l.LogEndOffset).TruncateFromStart(l.LogStartOffset)}
	in := epoch.Comparison{
		Batches: l.Lineage, HasLegacy: l.HasLegacy, File: l.Checkpoint, FileAbsent: l.Partition.EpochsFile == nil, Loaded: l.Loaded,
		LogStart: l.LogStartOffset, LatestStart: new(x.EpochsFrom()), LogEnd: x.ResumesAt(), FirstBatch: -1, FirstBatchLast: -1,
		Compacted: x.CleanerExplains(l.LogStartOffset+1) || l.Sparse, Rebuilt: check.RebuildsEpochs(l),
		Live: c.State == replica.Live || c.State == replica.Future,
	}
	if x.NeedsDeletedEpochs {
		in.LogStart = min(in.LogStart, x.Loaded)
	}
	switch f, parsed := l.Partition.EpochsFile, l.Partition.Epochs; {
	case f != nil && parsed == nil:
		if f.Err != nil {
			return out, f.Err
		}
		return out, fmt.Errorf("%s was not read", f.Name)
	case parsed != nil && parsed.Malformed != nil:
		out.Malformed, out.Loaded, in.FileMalformed = parsed.Malformed, nil, true
	}
	for _, s := range l.Segments {
		in.SegmentStarts = append(in.SegmentStarts, s.BaseOffset)
	}
	for _, a := range l.Anomalies.Kept {
		if slices.Contains(UnreadableKinds, a.Kind) && a.From >= 0 {
			in.Damaged = append(in.Damaged, epoch.Range{Epoch: -1, From: a.From, To: a.To})
		}
	}
	for b, err := range c.Blocks(math.MinInt64, math.MaxInt64) {
		if err != nil {
			return out, err
		}
		if b.Whole() {
			in.FirstBatch, in.FirstBatchLast = b.Base, b.Last
			break
		}
	}
	out.Differences = epoch.Compare(in)
	ExcuseEpochSkew(c, out.Differences)
	out.Differences = excuseUncopied(c, p.withRemoteDifference(c, out.Differences))
	if m := out.Malformed; m != nil {
		does := "on start, Kafka takes the entire log directory offline (3.2.0 and earlier fail to start)"
		if m.Unchecked {
			does = "Kafka does not start"
		}
		out.Differences[0].Reason = fmt.Sprintf("%s: %s", m, does)
	}
	out.Ranges = rangesOf(l, p.Changes)
	out.Damaged = l.DamagedOffsets()
	if c.IsBareCheckpoint() && out.Malformed == nil {
		out.Loaded = epoch.Load(l.Checkpoint)
		out.Ranges = []EpochRange{}
		for _, r := range out.Lineage(0) {
			out.Ranges = append(out.Ranges, EpochRange{Epoch: r.Epoch, From: r.From, To: r.To, InCheckpoint: true, InMetadata: inMetadata(r.Epoch, p.Changes)})
		}
	}
	out.SuspectCount = l.Anomalies.Counts[anomaly.EpochOutOfLine]
	for _, a := range l.Anomalies.Kept {
		if a.Kind == anomaly.EpochOutOfLine {
			out.Suspects = append(out.Suspects, SuspectEpoch{a.From, a.To, a.Got, a.Want})
		}
	}
	return out, nil
}

// rangesOf combines the epochs in the batches with those in leader-epoch-checkpoint. An epoch that is only in the
// file lasts until the next entry, as in Kafka, and is empty if it starts at or after the log end. The last epoch
// in the batches lasts until the log end, unless damaged batches of an unknown epoch follow.
func rangesOf(l *replica.Log, changes []kraft.Change) []EpochRange {
	out := []EpochRange{}
	inFile, inBatches := map[int32]bool{}, map[int32]bool{}
	for _, e := range l.Checkpoint {
		inFile[e.Epoch] = true
	}
	for i, r := range l.LineageWithDamage() {
		if i == len(l.Lineage)-1 && !spans.Overlaps(l.DamagedOffsets(), r.To, l.LogEndOffset) {
			r.To = max(r.To, l.LogEndOffset)
		}
		if r.Epoch >= 0 {
			inBatches[r.Epoch] = true
			out = append(out, EpochRange{Epoch: r.Epoch, From: r.From, To: r.To, InBatches: true, InCheckpoint: inFile[r.Epoch]})
		}
	}
	seen := map[int32]bool{}
	for i, e := range l.Checkpoint {
		if inBatches[e.Epoch] || seen[e.Epoch] {
			continue
		}
		seen[e.Epoch] = true
		to := l.LogEndOffset
		if i+1 < len(l.Checkpoint) {
			to = min(to, l.Checkpoint[i+1].StartOffset)
		}
		out = append(out, EpochRange{Epoch: e.Epoch, From: e.StartOffset, To: max(to, e.StartOffset), InCheckpoint: true})
	}
	slices.SortStableFunc(out, func(a, b EpochRange) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Epoch, b.Epoch)) })
	for i := range out {
		out[i].InMetadata = inMetadata(out[i].Epoch, changes)
	}
	return out
}

// inMetadata reports whether the controller ever assigned a leader epoch. It returns nil if the metadata
// do not reach back that far. Epochs are consecutive, so every epoch between two known ones must have
// existed.
func inMetadata(e int32, changes []kraft.Change) *bool {
	if len(changes) == 0 {
		return nil
	}
	first, last := &changes[0], lists.LastOrNil(changes)
	switch {
	case last.Uncertain:
		return nil
	case e > last.LeaderEpoch:
		return new(false)
	case e < first.LeaderEpoch && first.FromSnapshot:
		return nil
	}
	return new(e >= first.LeaderEpoch)
}

// compareCopies adds the differences that can be found only by comparing replicas with each other.
func (e *Epochs) compareCopies(p *Partition) {
	var live []*CopyEpochs
	for x := range lists.Pointers(e.Copies) {
		if x.Copy.IsCompared() && !x.Copy.IsEarlier {
			live = append(live, x)
		}
	}
	for i, a := range live {
		for _, b := range live[i+1:] {
			e.Pairs = append(e.Pairs, p.pairOf(a, b))
		}
	}
	for _, a := range live {
		for _, b := range live {
			if a != b && a.Malformed == nil && contradicts(a.Differences) && epoch.Agrees(b.Differences) && slices.Equal(a.Written, b.Written) {
				a.Differences = append(a.Differences, epoch.Difference{Kind: SiblingFile, Epoch: -1, StartOffset: -1,
					Reason: "the file is identical to that of " + b.Copy.Broker.Label() + " and matches that replica's log, so it was copied from there"})
				break
			}
		}
	}
	if p.Compacted() {
		laterStarts(live)
	}
}

// contradicts reports whether the batches disprove an entry of leader-epoch-checkpoint. Only then is the file
// reported as copied from another replica, because in-sync replicas normally have identical files.
func contradicts(ds []epoch.Difference) bool {
	return slices.ContainsFunc(ds, func(d epoch.Difference) bool { return d.Kind == epoch.InsideOtherEpoch })
}

// laterStarts finds the epochs of a compacted topic that start later on one replica than on another. That happens
// when a follower fetches an epoch after compaction has removed its first records.
func laterStarts(live []*CopyEpochs) {
	type start struct {
		offset int64
		broker string
	}
	earliest := map[int32]start{}
	for _, c := range live {
		for _, x := range c.Loaded {
			if s, known := earliest[x.Epoch]; !known || x.StartOffset < s.offset {
				earliest[x.Epoch] = start{x.StartOffset, c.Copy.Broker.Label()}
			}
		}
	}
	for _, c := range live {
		for _, x := range c.Loaded {
			s := earliest[x.Epoch]
			if s.offset == x.StartOffset || x.StartOffset <= c.Copy.Log.LogStartOffset || len(c.Differences) >= maxDifferences {
				continue
			}
			c.Differences = append(c.Differences, epoch.Difference{Kind: LaterStart, Epoch: x.Epoch, StartOffset: x.StartOffset, Legitimate: true,
				Reason: fmt.Sprintf("epoch %d starts at offset %d here but at %d on %s, because this replica fetched from a leader whose log was already compacted", x.Epoch, x.StartOffset, s.offset, s.broker)})
		}
	}
}

// maxDifferences is the length at which laterStarts stops adding to a copy's list of differences.
const maxDifferences = 1000

// leaderKnows adds a LeaderUnknown difference if the leader's copy has no entry and no batch for its current epoch.
func (e *Epochs) leaderKnows(p *Partition) {
	last := lists.LastOrNil(p.Changes)
	if last == nil || p.Stale || p.Ruling.LeaderCopy == nil {
		return
	}
	for c := range lists.Pointers(e.Copies) {
		if c.Copy != p.Ruling.LeaderCopy || !c.Copy.Broker.Is(last.Leader) || c.Malformed != nil || c.Copy.Log.HasLegacy {
			continue
		}
		if epoch.Cache(c.Written).Has(last.LeaderEpoch) || c.Copy.Log.Epochs().Has(last.LeaderEpoch) {
			continue
		}
		c.Differences = append(c.Differences, epoch.Difference{Kind: LeaderUnknown, Epoch: last.LeaderEpoch, StartOffset: c.Copy.Log.LogEndOffset, Legitimate: true,
			Want: fmt.Sprintf("%d %d", last.LeaderEpoch, c.Copy.Log.LogEndOffset),
			Reason: fmt.Sprintf("according to the metadata, this broker is the leader in epoch %d, but the file lacks that epoch. "+
				"The disk may have been copied before the election, or the broker restarted since. "+
				"Moving a log to another disk also drops an epoch that has no batches, and followers then get OFFSET_OUT_OF_RANGE (KAFKA-15608)", last.LeaderEpoch)})
	}
}

// unwritten returns the epochs whose leader wrote no batch. See Epochs.Unwritten.
func (e *Epochs) unwritten() (out []int32) {
	known := map[int32]bool{}
	oldest := int32(math.MaxInt32)
	for i := range e.Copies {
		for _, r := range e.Copies[i].Ranges {
			if r.InBatches || r.To > r.From {
				known[r.Epoch] = true
				oldest = min(oldest, r.Epoch)
			}
		}
	}
	for _, x := range e.Elections {
		if x.Leader >= 0 && !known[x.Epoch] && x.Epoch > oldest {
			out = append(out, x.Epoch)
		}
	}
	return slices.Compact(out)
}

// LacksElectionAfter reports whether only a snapshot shows that a leader epoch has been followed by others. That snapshot
// begins the metadata, or ends the gap after those of a broker that has been down for long.
func (p *Partition) LacksElectionAfter(leaderEpoch int32) bool {
	for c := range lists.Pointers(p.Changes) {
		if c.FromSnapshot && c.LeaderEpoch > leaderEpoch {
			return true
		}
		leaderEpoch = max(leaderEpoch, c.LeaderEpoch)
	}
	return false
}
