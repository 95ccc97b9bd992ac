package logedit

import (
	"cmp"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/diff/splice"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/placement"
)

// Restoration gives a log back the batches that it had, from the running leader. It uses the proofs of any other patch, but it
// fills all holes or none, and drops no record.
type Restoration struct {
	*editor
	// LeavesEnd is set if the active segment ends in a torn batch or in zeros, which stay for the start to cut off.
	LeavesEnd bool
}

// NewRestoration finds the holes of a log. The cause is "" if batches may fill them all. It ignores in.Others.
func NewRestoration(in Input) (*Restoration, plan.Cause) {
	in.Others = nil
	s := newEditor(in)
	s.scan()
	r := &Restoration{editor: s}
	if s.TooDamaged || s.gapsLeft {
		return r, plan.TooMuchDamage
	}
	r.leaveEnd()
	for _, h := range s.holes {
		switch {
		case h.Next == nil && h.kind != suspectEpoch:
			return r, plan.DamagedEnd
		case h.From >= h.To, len(h.duplicates)+len(h.Undecodable) > 0:
			return r, plan.NotOnlyMissing
		}
	}
	if len(s.holes) == 0 || len(s.log.Swaps) > 0 {
		return r, plan.NotOnlyMissing
	}
	return r, ""
}

// leaveEnd keeps the bytes after the last batch of the active segment, if they are what a crash leaves.
func (r *Restoration) leaveEnd() {
	h := r.lastHole()
	if h == nil || h.Next != nil || h.kind != damagedBytes {
		return
	}
	isOfCrash := !h.lost && !h.junk && len(h.duplicates) == 0
	if isOfCrash && h.Segment == len(r.log.Segments)-1 {
		r.LeavesEnd = true
		r.holes = r.holes[:len(r.holes)-1]
		r.keep = append(r.keep, stretch{Extent: placement.Extent{Place: h.Place, Length: h.Bytes}})
	}
}

// Needed returns the offsets of the holes, and one of the batch on each side, which the proofs compare.
func (r *Restoration) Needed() (list []replica.Span) {
	for _, h := range r.holes {
		s := h.Span
		if h.Prev != nil {
			s.From = h.Prev.Last
		}
		if h.Next != nil {
			s.To = h.Next.Base + 1
		}
		list = append(list, s)
	}
	return spans.Merge(list)
}

// IsCompacted reports whether gaps are normal in the log.
func (r *Restoration) IsCompacted() bool { return r.target.Compacted }

// Fill plans the log with the batches of a donor. The result is nil if there is a cause against that.
func (r *Restoration) Fill(donor *model.Copy) (*Result, plan.Cause) {
	s := r.editor
	s.Others = []*model.Copy{donor}
	s.donors = []*replica.Log{donor.Log}
	s.copyOf[donor.Log] = donor
	// The donor is one file, so nothing else would divide the batches of several segments.
	s.target.MaxRun = r.segmentLimit()
	// The holes are gaps too, so Log.GapsBelow would be too high. The other gaps may come from the cleaner of a leader.
	cleanedBelow := max(s.log.Partition.Cleaner().Possible, s.log.ThinnedBelow, r.lastGapEnd)
	for _, h := range slices.Backward(s.holes) {
		s.findPatch(h)
		if !h.filled() && !s.target.Compacted {
			return nil, plan.OtherBatches
		}
		// A batch that this replica has cleaned could bring back a deleted key, and one that the leader has cleaned could lack the
		// tombstone of an earlier value.
		isOriginal := h.same || (h.patch.Bytes == h.Bytes && !s.lacksMore(h))
		isDense := r.isDense(h, donor.Log)
		isUncleaned := isDense && (!s.target.Compacted || h.From >= cleanedBelow)
		if !h.filled() || (!isOriginal && !isUncleaned) {
			return nil, plan.Cleaned
		}
		if !isDense {
			cleanedBelow = max(cleanedBelow, h.To)
		}
		h.same = true
		h.fewer = false
	}
	layout := r.layOutWithOldest()
	for _, x := range layout {
		old, _ := lists.Find(s.log.Segments, func(old *logdir.Segment) bool { return old.BaseOffset == x.Base })
		hasGrown := old == nil || x.Size > old.Log.Size
		if hasGrown && x.Size > r.segmentLimit() { // a follower refuses a fetch that exceeds it
			return nil, plan.TooMuchDamage
		}
	}
	s.Segments = compare(s.Planner, s.Copy, layout)
	s.describe()
	s.summarize()
	return &s.Result, ""
}

// segmentLimit returns the topic's segment.bytes. With ZooKeeper, only the running cluster shows it.
func (r *Restoration) segmentLimit() int64 {
	config := r.Partition.Config()
	var surveyed int64
	if settings := r.Partition.Asked.State.Settings; settings != nil {
		surveyed = settings.SegmentBytes
	}
	return cmp.Or(config.Get(clusterstate.InternalSegmentBytes).Int(), surveyed, config.Get(clusterstate.SegmentBytes).Int())
}

// layOutWithOldest is layOut, but it divides the batches before the first segment as the broker had done: where their indexes
// begin, and by size.
func (r *Restoration) layOutWithOldest() assemble.Layout {
	h := r.holes[0]
	runs := h.patch.Runs
	oldest := lists.Filter(runs, func(run splice.Run) bool { return run.Base < r.log.Segments[0].BaseOffset })
	h.patch.Runs = runs[len(oldest):]
	layout := r.layOut()
	h.patch.Runs = runs
	var base int64
	for i, run := range oldest {
		if i == 0 || slices.Contains(r.orphaned, run.Base) || layout.At(base).Size+run.Length > r.segmentLimit() {
			base = run.Base
		}
		layout.At(base).Add(r.RunPieces(r.copyOf[run.Donor], &run.Block)...)
	}
	return layout
}

// isDense reports whether a donor has a record at every offset of a hole.
func (r *Restoration) isDense(h *hole, donor *replica.Log) bool {
	next := max(h.From, r.leaderStart())
	for b := range r.Blocks(donor, h.From, h.To) {
		if b.Base > next || int64(b.Records) != b.Next()-b.Base {
			return false
		}
		next = b.Next()
	}
	return next >= h.To
}

// leaderStart returns the log start of the running leader, or 0.
func (s *editor) leaderStart() int64 {
	if a := s.Partition.Asked; a != nil && a.Outcome.HasLeader() {
		return a.State.Log.Start
	}
	return 0
}

// oldestRemoved returns where the segments began that were removed from the start of a local log. Without their indexes, only
// the comparison with the running leader shows that.
func (s *editor) oldestRemoved() int64 {
	if removed := past.Of(s.Partition, s.Copy).Removed; removed != nil {
		return max(removed.From, s.leaderStart())
	}
	f, _ := lists.Find(s.Partition.Findings, func(f finding.Finding) bool { return f.Code == finding.OldestSegmentRemoved })
	x := s.Copy.Extent()
	return slices.Max([]int64{f.At.From, x.Line.Offset, s.leaderStart()})
}
