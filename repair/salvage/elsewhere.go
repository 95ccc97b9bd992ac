package salvage

import (
	"math"

	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/internal/words"
	"kafsck/replica"
)

// isKeptElsewhere reports whether a copy is a log that a repair has moved aside, or an end that prestart has kept. It
// is shown at the directory of its partition, but its files are in no root of a plan.
func isKeptElsewhere(c *model.Copy) bool { return c.State == replica.Prestart }

// noteKeptElsewhere names each such copy that has offsets which the result lacks.
func (w *partitionBuilder) noteKeptElsewhere() {
	lacking := []replica.Span{{From: w.LogEndOffset, To: math.MaxInt64}}
	for _, g := range w.Gaps {
		lacking = append(lacking, replica.Span{From: g.From, To: g.To})
	}
	lacking = spans.Merge(lacking)
	for _, c := range w.p.Copies {
		if !isKeptElsewhere(c) || !c.Readable() {
			continue
		}
		var has []replica.Span
		for _, s := range lacking {
			for b := range w.Blocks(c.Log, s.From, s.To) {
				if b.Whole() {
					has = append(has, replica.Span{From: max(b.Base, s.From), To: min(b.Next(), s.To)})
				}
			}
		}
		if len(has) > 0 {
			w.note("%s has batches within %s, which the result lacks; it is not a replica, so it was not used",
				c.Log.Partition.Origin.Path, words.Offsets(has[0].From, has[len(has)-1].To))
		}
	}
}
