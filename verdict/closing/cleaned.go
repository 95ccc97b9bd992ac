package closing

import (
	"math"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/verdict/keep"
)

// newlyReported returns the losses of a compacted topic that the verdict on this evidence is the first to report, and
// that the new log lacks.
func (a *account) newlyReported() keep.Holding {
	if !a.old.Compacted() {
		return nil
	}
	reported := keep.Holding{}
	for _, grade := range []commitment.Grade{commitment.Yes, commitment.No, commitment.Unknown} {
		reported.Merge(a.grades[gradeKey{a.key, grade}])
	}
	reported.Remove(replica.Span{From: math.MinInt64, To: a.logStart()})
	fresh := reported.Without(a.held).Without(a.seen[a.key]).Without(a.cleaned[a.key])
	reported.Merge(a.cleaned[a.key])
	a.cleaned[a.key] = reported
	return fresh
}

// cleanedStart returns the offsets before the first batch of the new log, if a copy has the same history and the first verdict
// has missed no value there. A replica that has fetched a compacted log has no epochs for what the cleaner had removed.
func (a *account) cleanedStart(c *model.Copy) (cleaned replica.Span) {
	if a.leader == nil || a.recreated() || !a.old.Compacted() {
		return cleaned
	}
	runs := a.leader.Log.Lineage
	if len(runs) == 0 || c.Log.Epochs().At(runs[0].From) != runs[0].Epoch {
		return cleaned
	}
	first := runs[0].From
	beganThere := func(old *model.Copy) bool {
		return old.Broker == a.leader.Broker && len(old.Log.Lineage) > 0 && old.Log.Lineage[0].From == first
	}
	isBefore := func(l model.Loss) bool { return l.From != nil && *l.From < first }
	if !slices.ContainsFunc(a.old.ReadableLive(), beganThere) || slices.ContainsFunc(a.old.Losses, isBefore) {
		return cleaned
	}
	return replica.Span{From: a.leader.Log.LogStartOffset, To: first}
}

// countCleaned accounts for the lost records that the cleaner had already removed from the copy that is compared. The
// verdict counts them if another replica, or a segment that waits for its deletion, still has them.
func (a *account) countCleaned(reported keep.Holding) {
	for epoch, s := range reported.All() {
		compared, offsets := a.comparedRecords(epoch, s)
		if offsets < s.To-s.From && !a.isPrior(epoch, s.From) {
			a.count(Superseded, max(0, a.mostRecords(epoch, s)-compared))
		}
	}
}

// comparedRecords counts the records that the lacks have in a range, and all of its offsets that they account for.
func (a *account) comparedRecords(epoch int32, s replica.Span) (records, offsets int64) {
	for _, x := range a.lacks {
		from := max(s.From, x.From)
		to := min(s.To, x.To)
		if x.Epoch != epoch || from >= to {
			continue
		}
		for b := range a.blocksOf(x.Copy.Log, from, to) {
			n := int64(b.Records)
			if b.Summary || n < 0 {
				n = min(to, b.Next()) - max(from, b.Base)
			}
			offsets += n
			if b.Summary || a.hasUserRecords(x.Copy.Log, &b) {
				records += n
			}
		}
	}
	return records, offsets
}

// mostRecords counts the records of a range, each batch in the copy that has the most of it.
func (a *account) mostRecords(epoch int32, s replica.Span) (records int64) {
	most := map[int64]int64{} // by a batch's last offset, which the cleaner keeps
	for _, c := range a.old.Copies {
		if !c.Readable() {
			continue
		}
		for _, part := range spans.Clip(keep.Intact(a.old, c)[epoch], s.From, s.To) {
			for b := range a.blocksOf(c.Log, part.From, part.To) {
				more := int64(b.Records) - most[b.Last]
				if more > 0 && !b.Summary && a.hasUserRecords(c.Log, &b) {
					most[b.Last] += more
					records += more
				}
			}
		}
	}
	return records
}

func (a *account) hasUserRecords(l *replica.Log, b *block.Block) bool {
	return b.Whole() && !b.Control() && !a.isAborted(l, b)
}
