package loss

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// explainedOffsets returns the offsets of a truncation that are no loss, or that need no trace. A server log says which
// offsets a broker removed, but not what was in them. epochs are those that the removed records can be of, and all are
// the partition's truncations.
func explainedOffsets(p *model.Partition, leader *model.Copy, t *truncation, epochs []int32, all []truncation) ([]replica.Span, error) {
	// Retention or a client had deleted the records below the broker's log start offset. They are lost only if
	// another broker still had them.
	var keptByOthers []replica.Span
	for other := range lists.Pointers(all) {
		if other.epoch == t.epoch && other.firstKept(p) < other.end {
			keptByOthers = append(keptByOthers, replica.Span{From: other.firstKept(p), To: other.end})
		}
	}
	out := spans.Without([]replica.Span{{From: t.to, To: t.firstKept(p)}}, keptByOthers)
	if c := t.copyBefore(p); c != nil { // its intact records have been compared with the leader's
		for b, err := range diff.Outline(c.Content(), t.to, t.end) {
			if err != nil {
				return nil, err
			}
			if b.Whole() {
				out = append(out, replica.Span{From: max(b.Base, t.to), To: b.Next()})
			}
		}
	}
	if len(epochs) > 0 {
		// The leader may have records of an even earlier epoch after the fork, because it once went down before they
		// were replicated. Their producers then sent them to the next leader, so they are among the removed records.
		end, _ := model.StartAtOrAfter(leader, slices.Min(epochs))
		batches, short, err := replica.InFlight(leader.Blocks, t.to, end)
		if err != nil {
			return nil, err
		}
		resent := replica.Span{From: t.to, To: t.to}
		for _, b := range batches {
			resent.To += b.To - b.From
		}
		if short { // a longer tail was acknowledged, so nobody had to send it again
			out = append(out, resent)
		}
	}
	return spans.Merge(slices.DeleteFunc(out, func(s replica.Span) bool { return s.From >= s.To })), nil
}

// copyBefore returns the broker's replica if it was copied before the truncation, or nil.
func (t *truncation) copyBefore(p *model.Partition) *model.Copy {
	for _, c := range p.ReadableLive() {
		if c.Broker.Is(t.broker) && c.Log.LogEndOffset == t.end && c.Log.LatestEpoch() < t.epoch {
			return c
		}
	}
	return nil
}

// firstKept returns the first offset of the truncation that the broker had not deleted before.
func (t *truncation) firstKept(p *model.Partition) int64 {
	if c := t.copyBefore(p); c != nil {
		return max(t.to, c.Log.LogStartOffset)
	}
	return max(t.to, t.logStart)
}

// withoutResentAcks leaves out the acknowledgements of records that the leader has from an earlier attempt. That attempt
// is at the end of one of its epochs, and was never acknowledged itself.
func (j *Finder) withoutResentAcks(leader *model.Copy, missing []commitment.Ack) ([]commitment.Ack, error) {
	if leader == nil || len(missing) == 0 {
		return missing, nil
	}
	attempts := map[commitment.Mark]int{}
	for _, r := range leader.Log.Lineage {
		if !slices.ContainsFunc(missing, func(a commitment.Ack) bool { return r.To-nearFork < a.Offset && a.Offset < r.To+nearFork }) {
			continue
		}
		batches, _, err := replica.InFlight(leader.Blocks, max(r.From, r.To-nearFork), r.To)
		if err != nil {
			return nil, err
		}
		for record, err := range diff.Records(leader.Content(), spans.Merge(batches)) {
			if err != nil {
				return nil, err
			}
			if !slices.ContainsFunc(j.inc.Options.Acks.Of(j.p.Name, record.Offset, record.Offset+1), func(a commitment.Ack) bool { return a.IsOf(record.Value, record.Timestamp, j.comparable) }) {
				for _, mark := range commitment.MarksOf(record.Value, record.Timestamp) {
					attempts[mark]++
				}
			}
		}
	}
	return slices.DeleteFunc(missing, func(a commitment.Ack) bool {
		mark := a.Mark(j.comparable)
		attempts[mark]--
		return attempts[mark] >= 0
	}), nil
}
