package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/tui/logmap"
	"kafsck/tui/state"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// lanesOf returns one bar for each copy of a partition whose verdict has the given level.
func lanesOf(p *model.Partition, level narrate.Level) []lane {
	lanes := make([]lane, len(p.Copies))
	for i, c := range p.Copies {
		l := &lanes[i]
		l.label, l.status = state.CopyLabel(p, c), state.StatusOf(p, level, c)
		l.label += words.Prefixed(" ", l.status.Holding.String())
		l.level, l.sentence = l.status.Level, replicaSentence(p, c, &l.status)
		switch {
		case c.Err != nil:
			l.empty, l.readError = "not read: ", c.Err.Error()
			continue
		case c.Log == nil:
			l.empty = "not read"
			continue
		}
		g := c.Log
		l.from, l.to, l.ranges = g.LogStartOffset, g.LogEndOffset, g.LineageWithDamage()
		for _, d := range g.DamagedOffsets() {
			l.spans = append(l.spans, laneSpan{d.From, d.To, fillDamage, narrate.LevelDamage})
			l.marks = append(l.marks, barMark{d.From, fillDamage, narrate.LevelDamage, "damaged batches at " + words.Offsets(d.From, d.To)})
		}
		if l.from >= l.to {
			l.empty = fmt.Sprintf("no records; the log end offset is %d", l.to)
		}
		l.marks = append(l.marks, barMark{l.from, '[', narrate.LevelNone, fmt.Sprintf("log start offset %d (from the %s)", l.from, g.LogStartSource)})
		if g.HighWatermark != nil {
			m := barMark{*g.HighWatermark, '^', narrate.LevelNote, fmt.Sprintf("high watermark %d", *g.HighWatermark)}
			if m.at > l.to {
				m.level = max(m.level, narrate.LevelDamage.When(c.End == model.EndFinal))
				m.text += fmt.Sprintf(", beyond the log end %d", l.to)
			}
			l.marks = append(l.marks, m)
		}
		l.markTruncations(p, c)
	}
	markDivergences(p, lanes)
	markLosses(p, lanes)
	return lanes
}

// markTruncations marks where a broker has truncated its log, and those records in its copy from before.
func (l *lane) markTruncations(p *model.Partition, c *model.Copy) {
	for _, x := range state.Truncations(p, c) {
		level, text := logmap.DescribeTruncation(x)
		l.marks = append(l.marks, barMark{x.From, logmap.SignTruncated, level, text})
		if c.IsEarlier {
			l.spans = append(l.spans, laneSpan{x.From, x.To, logmap.SignTruncated, level})
		}
	}
}

// replicaSentence says in one line what a copy has of the lost records, or else which offsets it has.
func replicaSentence(p *model.Partition, c *model.Copy, status *state.Status) string {
	name := words.Capital(state.CopyLabel(p, c))
	lost, held := verdict.Total(p.Topic, p.Losses).Lost(), verdict.Total(p.Topic, status.Held).Lost()
	ranges := narrate.CountedRanges(status.Held)
	count := func(c verdict.Count) string { return strings.Fields(c.Cell())[0] }
	switch {
	case !c.Readable():
		return name + " could not be read."
	case status.Holding == state.Holds:
		return fmt.Sprintf("%s holds all %s missing records: %s.", name, count(lost), ranges.Where())
	case status.Holding == state.HoldsSome:
		return fmt.Sprintf("%s holds %s of the %s missing records: %s.", name, count(held), count(lost), ranges.Where())
	case status.Holding == state.Lacks:
		var holders []model.BrokerRef
		for _, part := range verdict.Parts(p) {
			holders = verdict.Union(holders, part.Totals.Holders...)
		}
		if len(holders) == 0 {
			return name + " lacks the records, and no other copy here has them."
		}
		return fmt.Sprintf("%s lacks the records that %s %s.", name, narrate.Brokers(holders), words.Plural(len(holders), "holds", "hold"))
	case c.Log.Empty():
		return name + " has no records."
	}
	return name + " has " + words.Offsets(c.Log.LogStartOffset, c.Log.LogEndOffset) + "."
}

// markDivergences marks forks and other differences on both sides.
func markDivergences(p *model.Partition, lanes []lane) {
	for i := range p.Divergences {
		d := &p.Divergences[i]
		isTruncation := d.B.IsEarlier && slices.ContainsFunc(state.Truncations(p, d.B), func(x model.Change) bool { return x.From < d.To && d.From < x.To })
		if d.Kind == diff.Compaction || d.CopiedLater || (isTruncation && d.A.Broker == d.B.Broker) {
			continue
		}
		fork := d.Kind == diff.EpochFork || d.Kind == diff.ContentFork || d.Kind == diff.SameEpochConflict
		for side, c := range []*model.Copy{d.A, d.B} {
			k := slices.Index(p.Copies, c)
			if k < 0 {
				continue
			}
			other := d.B
			if side == 1 {
				other = d.A
			}
			m := barMark{d.From, '~', narrate.LevelWarning, fmt.Sprintf("differs from %s at %s (%s)", other.Label(), words.Offsets(d.From, d.To), d.Kind)}
			x := laneSpan{d.Sides[side].From, d.Sides[side].To, fillDiffer, narrate.LevelWarning}
			switch {
			case d.B.IsEarlier && p.Changed.HasDropped(d.From, d.To):
				m.text = "dropped between before and after: " + words.Offsets(d.From, d.To)
			case fork:
				m.sign = '≠'
				m.text = "diverges from " + other.Label()
			case d.Kind == diff.Behind || d.Kind == diff.LeaderBehind:
				m.sign, m.level = '<', narrate.LevelNote
				x.level = narrate.LevelNone
			case d.Kind == diff.Damaged:
				m.level, x.level = narrate.LevelDamage, narrate.LevelDamage
			}
			lanes[k].marks = append(lanes[k].marks, m)
			if x.level != narrate.LevelNone {
				lanes[k].spans = append(lanes[k].spans, x)
			}
		}
	}
}

// markLosses marks each loss on the copies that hold it, else on the leader.
func markLosses(p *model.Partition, lanes []lane) {
	var losses []*model.Loss
	for i := range p.Losses {
		if l := &p.Losses[i]; l.From != nil && l.Counts() {
			losses = append(losses, l)
		}
	}
	slices.SortStableFunc(losses, func(a, b *model.Loss) int { return cmp.Compare(*a.From, *b.From) })
	for i, l := range losses {
		to := *l.From + 1
		if l.To != nil {
			to = *l.To
		}
		m := barMark{*l.From, fillLost, narrate.LevelLoss, "lost offsets " + narrate.LossRange(l)}
		if len(losses) > 1 {
			m.text = fmt.Sprintf("loss %d of %d: %s", i+1, len(losses), narrate.LossRange(l))
		}
		marked := false
		for k := range l.Copies {
			if c := state.CopyOf(p, &l.Copies[k]); c != nil {
				x := &lanes[slices.Index(p.Copies, c)]
				x.marks = append(x.marks, m)
				x.spans = append(x.spans, laneSpan{*l.From, to, fillLost, narrate.LevelLoss})
				marked = true
			}
		}
		for k, c := range p.Copies {
			if !marked && c.Readable() && (p.Ruling.Leader == nil || c.Broker == *p.Ruling.Leader) {
				m.text += ", which no copy here has"
				lanes[k].marks = append(lanes[k].marks, m)
				break
			}
		}
	}
}
