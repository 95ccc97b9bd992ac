package missed

import (
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
)

// addRevived reports the values that the earlier evidence of an incident shows as deleted, if some replica is still rid of them.
func addRevived(p *model.Partition, r *model.Revived) {
	end := lists.Last(r.Values()).To
	witnesses := lists.Filter(p.ReadableLive(), func(c *model.Copy) bool { return r.ValuesOn(c.Broker) == nil && c.Log.LogEndOffset > end })
	if len(witnesses) == 0 {
		return
	}
	witness, isSameWitness := lists.Find(witnesses, func(c *model.Copy) bool { return c.Broker == r.Missed.Witness })
	if !isSameWitness {
		witness = witnesses[0]
	}
	for _, holder := range p.ReadableLive() {
		x := &pair{p: p, holder: holder, witness: witness, end: min(holder.Log.LogEndOffset, witness.Log.LogEndOffset)}
		values := spans.Without(r.ValuesOn(holder.Broker), x.reported())
		if len(values) == 0 {
			continue
		}
		m := x.entry(model.KeysReturn, r.Missed.MayBeLoss, &gap{Span: r.Missed.Gap})
		m.Ranges = spans.Merge(append(m.Ranges, values...))
		m.Values = spans.Merge(append(m.Values, values...))
		m.Tombstones = spans.Merge(append(m.Tombstones, r.Missed.Tombstones...))
		m.Records += spans.Length(values)
		m.Keys = keysOf(p, holder, m.Values)
	}
}
