package closing

import (
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/cleaning"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/verdict/keep"
)

// findRemoved separates what retention and the cleaner have deleted from the new log from the records of a compacted topic that
// have disappeared in another way, as when somebody frees space by hand.
func (a *account) findRemoved(sources []*model.Copy) {
	a.expiredBelow = math.MinInt64
	if a.recreated() {
		return
	}
	l := a.leader.Log
	a.expiredBelow = a.now.StartOf(a.leader)
	if in := l.Partition.Collected; in != nil && in.OlderSegments > 0 {
		return // the bundle leaves out the first segments
	}
	if a.old.OnlyCompacts() && a.now.OnlyCompacts() {
		var oldStart int64
		for _, c := range a.old.Directories() {
			oldStart = max(oldStart, c.Log.LogStartOffset)
		}
		if oldStart < l.LogStartOffset {
			a.expiredBelow = oldStart
			a.removed = []replica.Span{{From: oldStart, To: l.LogStartOffset}}
		}
	}
	for _, c := range a.old.ReadableLive() {
		// The new log has taken over the start of a replica whose oldest segments were removed by hand.
		if s := a.old.UnexcusedOf(c); s.From < s.To && s.To == l.LogStartOffset && c.Extent().Recorded < c.Extent().Local {
			a.expiredBelow = min(a.expiredBelow, s.From)
			a.removed = spans.Insert(a.removed, s)
		}
	}
	if a.now.Compacted() {
		a.removed = spans.Merge(append(a.removed, a.lostValues(sources)...))
	}
}

// lostValues returns the offsets of the latest values that the new log lacks within its own history.
func (a *account) lostValues(sources []*model.Copy) (list []replica.Span) {
	copies := slices.Concat(lists.Filter(a.old.Copies, (*model.Copy).Readable), lists.Filter(a.now.Copies, (*model.Copy).Readable))
	if slices.ContainsFunc(copies, func(c *model.Copy) bool { return c.Log.FromBundle() }) {
		for _, c := range copies {
			c.Log.CompareWithBundles(true)
		}
	}
	for _, c := range sources {
		gone, err := diff.Missing(a.leader.Content(), c.Content(), a.old.DeletedIn(c), true)
		if err == nil {
			gone, err = cleaning.Pair{Partition: a.now, Log: a.leader, Holder: c, Before: a.old}.Unexplained(gone)
		}
		if err != nil && !bundle.IsMissing(err) {
			a.failed(c.Log, err)
		}
		list = append(list, diff.SpansOf(lists.Filter(gone, func(g diff.Gone) bool { return g.Reason == diff.Latest }))...)
		lacksKeys := err != nil || len(a.leader.Log.Uncompared(c.Log)) > 0
		if lacksKeys && c.State == replica.Live && c.Broker == a.leader.Broker {
			list = append(list, a.vanishedSegments(c.Log)...)
		}
	}
	return list
}

// expiredIn returns the offset below which the records of a piece have expired. Those that are newer than the first ones of the
// new log have not.
func (a *account) expiredIn(x keep.Piece) int64 {
	if x.From >= a.expiredBelow {
		return a.expiredBelow
	}
	if newer := a.now.NewerBelowStart(a.leader, x.Copy); len(newer) > 0 {
		return min(a.expiredBelow, newer[0].From)
	}
	return a.expiredBelow
}

// vanishedSegments returns the offsets of the segments in the middle of the leader's earlier log of which no batch is
// left, although the cleaner has not run since. It is all that bundles without the keys can show.
func (a *account) vanishedSegments(old *replica.Log) (list []replica.Span) {
	now := a.leader.Log
	if mayHaveRun := now.Partition.Cleaner().Possible != old.Partition.Cleaner().Proved; mayHaveRun {
		return nil
	}
	var bases []int64
	for _, s := range now.Segments {
		bases = append(bases, s.BaseOffset)
	}
	for i := 1; i < len(old.Segments); i++ {
		s := replica.Span{From: old.Segments[i-1].BaseOffset, To: old.Segments[i].BaseOffset}
		_, exists := slices.BinarySearch(bases, s.From)
		isInside := s.From >= now.LogStartOffset && s.To <= now.LogEndOffset
		if !exists && isInside && !a.mayHaveBatches(now, s) {
			list = append(list, s)
		}
	}
	return list
}

func (a *account) mayHaveBatches(l *replica.Log, s replica.Span) bool {
	for range a.blocksOf(l, s.From, s.To) {
		return true
	}
	return false
}
