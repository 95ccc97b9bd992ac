package incident

import (
	"context"
	"iter"

	"kafsck/incident/model"
	"kafsck/incident/reader"
)

// logEnds reads every partition quickly, whatever Options.Match says, and judges nothing but its leader and crashes.
func (inc *Incident) logEnds(ctx context.Context) iter.Seq[*model.Partition] {
	sub := &Incident{Case: inc.Case, Clusters: inc.Clusters, HotCopies: inc.HotCopies, slots: inc.slots, lines: inc.lines, ensemble: inc.ensemble, opt: inc.opt}
	sub.opt.Match = nil
	sub.opt.Progress = nil
	sub.opt.Files = false
	sub.opt.Records = false
	sub.opt.Quick = true
	sub.opt.QuickSkipsCompacted = true
	return func(yield func(*model.Partition) bool) {
		for _, g := range reader.List(sub.inputs()) {
			p, _ := sub.prepare(ctx, g, nil)
			p.Work.Expect(0)
			for c := range p.ReadableCopies {
				c.Log.Coarsen()
				c.Log.Release()
			}
			if ctx.Err() != nil || !yield(p) {
				return
			}
		}
	}
}
