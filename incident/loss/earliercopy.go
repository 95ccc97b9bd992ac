package loss

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// blameNewFolders names the cause if a log has begun again, and only earlier copies have its records from before.
func blameNewFolders(p *model.Partition) {
	begunAnew := map[model.CopyRef]bool{}
	for l := range lists.Pointers(p.Losses) {
		hasNoCause := l.Election == nil && (l.Cause == model.CauseUnknown || l.Cause == model.CauseLeaderBehind)
		isOnReplica := slices.ContainsFunc(l.Copies, func(ref model.CopyRef) bool { return model.EarlierCopy(p, ref) == nil })
		if !hasNoCause || isOnReplica || len(l.Copies) == 0 {
			continue
		}
		if ref := l.Copies[0]; begunAnew[ref] || *l.From <= model.EarlierCopy(p, ref).Log.LogStartOffset {
			begunAnew[ref] = true
			l.Cause = model.CauseLostDisks
		}
	}
}

// DroppedSince returns the records that a broker had in its earlier log and lacks in its later one, and the offsets of those that
// it has at other offsets now. It needs no leader. Every copy that a range lists has all its records.
func (j *Finder) DroppedSince(before, after *model.Copy) (dropped []model.Loss, resent []replica.Span, err error) {
	if before.Log.Empty() || !after.IsRelatedTo(before) {
		return nil, nil, nil
	}
	gone, err := goneFrom(j.p, after, before)
	if err != nil || len(gone) == 0 {
		return nil, nil, err
	}
	losses, retried, err := j.Under(after)
	offsets := spans.Merge(diff.SpansOf(gone))
	resent = spans.Without(offsets, spans.Without(offsets, retried))
	var lost []replica.Span
	for l := range model.Pieces(losses) {
		if slices.Contains(l.Copies, before.Ref()) && spans.OverlapsSorted(offsets, *l.From, *l.To) {
			dropped = append(dropped, *l)
			lost = append(lost, replica.Span{From: *l.From, To: *l.To})
		}
	}
	return dropped, spans.Without(resent, spans.Merge(lost)), err
}

// findDroppedSince finds what may be lost although the leader's log is not among the inputs: the records that a broker had before,
// and that no replica among the inputs has now.
func (j *Finder) findDroppedSince() error {
	p := j.p
	if len(p.Errors) > 0 {
		return nil
	}
	isOnReplica := func(ref model.CopyRef) bool { return ref.State == replica.Live && model.EarlierCopy(p, ref) == nil }
	for _, after := range p.ReadableLive() {
		for _, before := range p.EarlierLogs(after) {
			dropped, _, err := j.DroppedSince(before, after)
			if err != nil {
				return err
			}
			others := p.Losses
			for _, l := range dropped {
				isReportedAsDamage := l.Election == nil && after.AtStart != model.FindsIntact
				isListed := slices.ContainsFunc(others, func(o model.Loss) bool { return o.Overlaps(*l.From, *l.To) && slices.Contains(o.Copies, before.Ref()) })
				if !isReportedAsDamage && !isListed && !slices.ContainsFunc(l.Copies, isOnReplica) {
					l.DroppedBy = &after.Broker
					p.Losses = append(p.Losses, l)
				}
			}
		}
	}
	Sort(p.Losses)
	j.addReaders(p.Losses, nil)
	return nil
}
