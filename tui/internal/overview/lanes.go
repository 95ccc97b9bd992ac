package overview

import (
	"fmt"
	"slices"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/replica"
	"kafsck/tui/internal/state"
)

// lanesOf makes the bars of a partition, one a copy.
func lanesOf(p *incident.Partition) []lane {
	lanes := make([]lane, len(p.Copies))
	for i, c := range p.Copies {
		l := &lanes[i]
		l.label = "broker " + c.Broker.Name
		if !c.Broker.Known {
			l.label = c.Broker.Name
		}
		if c.State != replica.Live {
			l.label += " " + string(c.State)
		}
		if p.Ruling.Leader != nil && c.Broker == *p.Ruling.Leader && c.State == replica.Live && !c.Extra {
			l.label += " (leads)"
		}
		l.level = copyLevel(p, c)
		switch {
		case c.Err != nil:
			l.empty, l.readError = "not read: ", c.Err.Error()
			continue
		case c.Log == nil:
			l.empty = "not read"
			continue
		}
		g := c.Log
		l.from, l.to, l.ranges = g.LogStartOffset, g.LogEndOffset, g.Lineage
		if l.from >= l.to {
			l.empty = fmt.Sprintf("no batches; the next offset is %d", l.to)
		}
		l.marks = append(l.marks, barMark{l.from, 'S', narrate.LevelNone, fmt.Sprintf("log start %d (by the %s)", l.from, g.LogStartSource)})
		if g.HighWatermark != nil {
			m := barMark{*g.HighWatermark, 'H', narrate.LevelNote, fmt.Sprintf("high watermark %d", *g.HighWatermark)}
			if m.at > l.to {
				m.level, m.text = narrate.LevelDamage, m.text+fmt.Sprintf(", beyond the log end %d", l.to)
			}
			l.marks = append(l.marks, m)
		}
	}
	markDivergences(p, lanes)
	markLosses(p, lanes)
	return lanes
}

// markDivergences marks forks and other differences on both sides.
func markDivergences(p *incident.Partition, lanes []lane) {
	for i := range p.Divergences {
		d := &p.Divergences[i]
		if d.Kind == diff.Compaction || d.CopiedLater {
			continue
		}
		fork := d.Kind == diff.EpochFork || d.Kind == diff.ContentFork || d.Kind == diff.SameEpochConflict
		for side, c := range []*incident.Copy{d.A, d.B} {
			k := slices.Index(p.Copies, c)
			if k < 0 {
				continue
			}
			other := d.B
			if side == 1 {
				other = d.A
			}
			m := barMark{d.From, 'D', narrate.LevelWarning, fmt.Sprintf("%s: offsets %s differ from broker %s", d.Kind, words.Span(d.From, d.To), other.Broker.Name)}
			x := laneSpan{d.Sides[side].From, d.Sides[side].To, fillDiffer, narrate.LevelWarning}
			switch {
			case fork:
				m.sign = 'F'
				m.text = fmt.Sprintf("%s with broker %s: here %s, there %s", d.Kind, other.Broker.Name, narrate.SideText(&d.Sides[side]), narrate.SideText(&d.Sides[1-side]))
			case d.Kind == diff.Behind || d.Kind == diff.LeaderBehind:
				m.sign, m.level = 'B', narrate.LevelNote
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
func markLosses(p *incident.Partition, lanes []lane) {
	for i := range p.Losses {
		l := &p.Losses[i]
		if l.From == nil || !l.Counts() {
			continue
		}
		to := *l.From + 1
		if l.To != nil {
			to = *l.To
		}
		m := barMark{*l.From, 'L', narrate.LevelLoss, fmt.Sprintf("lost: offsets %s, committed: %s", narrate.LossRange(l), l.Committed)}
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
			if !marked && c.Log != nil && c.Err == nil && (p.Ruling.Leader == nil || c.Broker == *p.Ruling.Leader) {
				m.text += "; no copy here holds it"
				lanes[k].marks = append(lanes[k].marks, m)
				break
			}
		}
	}
}
