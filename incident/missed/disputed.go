package missed

import (
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// settleDisputes drops the entries whose records turn out to be lost, by the operator's word or by a third replica. The
// comparison then reports them like any other loss.
func settleDisputes(p *model.Partition, answer model.Answer) error {
	for _, m := range p.Missed {
		switch {
		case !m.MayBeLoss:
		case answer == model.WereLost:
			m.Ranges = nil
		default:
			m.IsStatedDeleted = answer == model.WereDeleted
			if err := dropConfirmedValues(p, m); err != nil && !bundle.IsMissing(err) {
				return err
			}
		}
	}
	p.Missed = slices.DeleteFunc(p.Missed, func(m *model.Missed) bool { return len(m.Ranges) == 0 })
	markHolders(p)
	return nil
}

// dropConfirmedValues leaves out the values that a replica has too which has passed the gap without missing anything.
func dropConfirmedValues(p *model.Partition, m *model.Missed) error {
	holder := p.HolderOf(m)
	witness, _ := lists.Find(p.ReadableLive(), func(c *model.Copy) bool { return c.Broker == m.Witness })
	for _, third := range p.ReadableLive() {
		isThird := third != witness && third.IsRelatedTo(witness) && !third.Log.DivergesFrom(witness.Log)
		hasPassedGap := third.Log.LogEndOffset >= m.Gap.To && !third.HasMissed
		if m.Effect != model.KeysReturn || !isThird || !hasPassedGap {
			continue
		}
		x := &pair{p: p, holder: third, witness: witness, end: min(third.Log.LogEndOffset, witness.Log.LogEndOffset)}
		if err := x.findValues(max(third.Log.LogStartOffset, witness.Log.LogStartOffset)); err != nil {
			return err
		}
		var rest []replica.Span
		for _, s := range m.Values {
			rest = append(rest, spans.Gaps(x.values, s.From, s.To)...)
		}
		if spans.Length(rest) < m.Records {
			m.Ranges = rest
			m.Values = rest
			m.Records = spans.Length(rest)
			m.Keys = keysOf(p, holder, rest)
		}
	}
	return nil
}

// markHolders sets Copy.HasMissed. A doubt counts against neither side, so that no election rests on it.
func markHolders(p *model.Partition) {
	for _, c := range p.Copies {
		c.HasMissed = slices.ContainsFunc(p.Missed, func(m *model.Missed) bool { return m.Index == c.Index && !model.IsDisputed(m) })
	}
}
