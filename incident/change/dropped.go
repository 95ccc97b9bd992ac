package change

import (
	"slices"

	"kafsck/incident/known"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// dropped is a range of records that the earlier logs in from have, and that the later logs of their brokers lack.
type dropped struct {
	model.Loss
	kind model.ChangeKind
	from []*model.Copy
}

// findDropped notes what one log has dropped, and returns that. It includes the records that were sent again.
func (j *judge) findDropped(before, after *model.Copy) (own []dropped, err error) {
	list, resent, err := j.losses.DroppedSince(before, after)
	if err != nil {
		return nil, err
	}
	for _, s := range resent {
		own = append(own, dropped{Loss: model.Loss{From: &s.From, To: &s.To}, kind: model.ChangeResent})
		if err := j.addRange(model.ChangeResent, before, s.From, s.To); err != nil {
			return nil, err
		}
	}
	for _, l := range list {
		own = append(own, dropped{Loss: l, kind: kindOf(&l, after)})
	}
	others := len(j.dropped)
	for _, l := range known.Without(j.opt.Known, j.p, list) {
		if err := j.note(dropped{l, kindOf(&l, after), []*model.Copy{before}}, others); err != nil {
			return nil, err
		}
	}
	return own, nil
}

func kindOf(l *model.Loss, after *model.Copy) model.ChangeKind {
	switch {
	case *l.From >= after.Log.LogEndOffset:
		return model.ChangeTruncated
	case l.Cause == model.CauseDamage, l.Cause == model.CauseMissingRange, l.Cause == model.CauseRecordLoss:
		return model.ChangeMissing
	}
	return model.ChangeReplaced
}

// note adds the records of x, unless the first ranges, which are those of other logs, have them already.
func (j *judge) note(x dropped, others int) error {
	before := x.from[0]
	var noted []replica.Span
	for other := range lists.Pointers(j.dropped[:others]) {
		areSameRecords := slices.Contains(other.Copies, before.Ref()) || slices.Contains(x.Copies, other.from[0].Ref())
		if areSameRecords && other.Overlaps(*x.From, *x.To) {
			other.from = lists.AppendNew(other.from, before)
			noted = append(noted, replica.Span{From: *other.From, To: *other.To})
		}
	}
	for _, s := range spans.Without([]replica.Span{{From: *x.From, To: *x.To}}, noted) {
		part := x
		if s.From != *x.From || s.To != *x.To {
			records, isExact, err := count(j.p, before, s)
			if err != nil {
				return err
			}
			part.From, part.To = &s.From, &s.To
			part.Records, part.DataRecords = &records, &records
			part.Estimated = x.Estimated || !isExact || x.AbortedRecords > 0
			part.AbortedRecords = 0
		}
		j.dropped = append(j.dropped, part)
	}
	return nil
}

// addDropped turns the noted ranges into changes.
func (j *judge) addDropped() {
	lists.SortStableBy(j.dropped, func(x dropped) int64 { return *x.From })
	var changes []model.Change
	for _, x := range j.dropped {
		held := x.AsHeld()
		held.MayHaveMore = nil // other brokers do not change what these have dropped
		j.row.Dropped = append(j.row.Dropped, held)
		next := j.changeOf(&x)
		last := lists.LastOrNil(changes)
		// A compacted log has a range between each two gaps.
		if last == nil || !isAlike(last, &next) || (last.To != next.From && !j.p.CompactedAt(last.To)) {
			changes = append(changes, next)
			continue
		}
		last.To = max(last.To, next.To)
		last.Records += next.Records
		last.Aborted += next.Aborted
		last.IsEstimated = last.IsEstimated || next.IsEstimated
		last.Epochs = lists.AppendNew(last.Epochs, next.Epochs...)
	}
	j.row.Changes = append(j.row.Changes, changes...)
}

func (j *judge) changeOf(x *dropped) model.Change {
	c := model.Change{Kind: x.kind, IsOrdinary: !x.Counts() && x.kind.Truncates(), From: *x.From, To: *x.To, Records: *x.DataRecords,
		Aborted: x.AbortedRecords, IsEstimated: x.Estimated, Committed: x.Committed, Epochs: slices.Clone(x.Epochs)}
	for _, before := range x.from {
		c.Brokers = lists.AppendNew(c.Brokers, before.Broker)
	}
	for _, holder := range j.p.ReadableLive() {
		if slices.Contains(x.Copies, holder.Ref()) {
			c.StillOn = append(c.StillOn, holder.Broker)
		}
	}
	return c
}

func isAlike(a, b *model.Change) bool {
	hasSameGrade := a.Committed == b.Committed && a.IsOrdinary == b.IsOrdinary
	hasSameBrokers := slices.Equal(a.Brokers, b.Brokers) && slices.Equal(a.StillOn, b.StillOn)
	return a.Kind == b.Kind && hasSameGrade && hasSameBrokers
}
