package document

import (
	"fmt"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

type partition struct {
	ID, Name, Headline string
	Class              verdict.Class
	Chart              *chart
	Evidence           narrate.Lines

	topic        string
	gone, atRisk verdict.Totals
	incomplete   bool
	offsets      []string // of gone and atRisk
}

const shownRanges = 20

func newPartition(name string, class verdict.Class, p *model.Partition) *partition {
	out := &partition{Name: name, topic: p.Topic, Class: class, Chart: replicaChart(p), incomplete: verdict.Question{}.Of(p).Status&verdict.Incomplete != 0}
	_, out.Headline = narrate.PartitionHeadline(p)
	for _, part := range verdict.Parts(p) {
		if part.Class >= verdict.AtRisk {
			row := narrate.LossRowOf(part)
			out.offsets = append(out.offsets, row.Offsets()+words.When(part.Class == verdict.AtRisk, " at risk"))
		}
		if part.Class == verdict.AtRisk {
			out.atRisk = part.Totals
		}
		if part.Class >= verdict.MaybeLost {
			out.gone = part.Totals
		}
	}
	for i := range p.Losses {
		if i == shownRanges {
			out.Evidence = append(out.Evidence, narrate.Line{Label: "not shown", Text: words.Count(len(p.Losses)-i, "more range", "more ranges")})
			break
		}
		out.Evidence = append(out.Evidence, narrate.Line{Label: "range", Text: narrate.LossLine(p.Topic, &p.Losses[i])})
		out.Evidence = append(out.Evidence, narrate.LossProof(&p.Losses[i])...)
	}
	return out
}

// replicaChart draws the epochs of each replica around the offsets in question; nil without a log.
func replicaChart(p *model.Partition) *chart {
	copies := lists.Without(p.Copies, func(c *model.Copy) bool {
		return c.Err != nil || c.Log == nil || c.State.IsSetAside()
	})
	var whole, focus, forks span
	for _, c := range copies {
		whole = whole.with(c.Log.LogStartOffset, c.Log.LogEndOffset)
	}
	if !whole.known {
		return nil
	}
	var lost []span
	for _, l := range p.Losses {
		if l.Counts() && l.From != nil {
			s := span{}.with(*l.From, *l.From+1)
			if l.To != nil {
				s = s.with(*l.To)
			}
			lost, focus, whole = append(lost, s), focus.with(s.from, s.to), whole.with(s.from, s.to)
		}
	}
	for _, d := range p.Divergences {
		if d.Kind == diff.EpochFork || d.Kind == diff.ContentFork || d.Kind == diff.SameEpochConflict {
			forks, focus = forks.with(d.From), focus.with(d.From)
		}
		if len(lost) == 0 && d.Kind != diff.Compaction {
			focus = focus.with(d.From, d.To)
		}
	}
	c := &chart{Title: "Replicas", window: whole.around(focus, 20)}
	var bars []int
	for _, replica := range copies {
		bars = append(bars, c.replicaLane(replica, replica == p.Ruling.LeaderCopy))
	}
	if len(lost) > 0 {
		y := c.lane("missing records")
		for _, s := range lost {
			c.box("lost", s.from, s.to, y, barHeight)
		}
		bars = append(bars, y)
	}
	if forks.known && c.shows(forks.from) {
		x := c.x(forks.from)
		for _, y := range bars { // a single line through all bars would cross their titles
			c.Boxes = append(c.Boxes, shape{Class: "fork", X: x, Width: 0.3, Y: y - 2, Height: barHeight + 4})
		}
		c.label(words.If(x > 70, "end", ""), forks.from, c.Height+8, fmt.Sprint("diverge at ", forks.from))
		c.Height += 10
	}
	c.axis(func(offset int64) string { return fmt.Sprint("offset ", offset) })
	return c
}

// replicaLane draws one replica and returns the top of its bar.
func (c *chart) replicaLane(r *model.Copy, leader bool) int {
	title := visible.Escape(r.Label()) + words.If(leader, " (leader)", "") + words.If(r.State == replica.Live, "", " ("+string(r.State)+")")
	title += fmt.Sprint(": ends at ", r.Log.LogEndOffset)
	watermark := r.Log.HighWatermark
	if watermark != nil {
		title += fmt.Sprint(", ▲ ", *watermark)
	}
	y := c.lane(title)
	for _, e := range r.Log.Lineage {
		c.bar(fmt.Sprint("e", max(e.Epoch, 0)%5), max(e.From, r.Log.LogStartOffset), e.To, y, words.If(e.Epoch < 0, "no epoch", fmt.Sprint("e", e.Epoch)))
	}
	if watermark != nil {
		c.label("mid", *watermark, y+barHeight+9, "▲")
	}
	return y
}
