package verdict

import (
	"cmp"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

const (
	// idleMs is metadata.max.idle.interval.ms. Metadata that end with a crash may end that much before it.
	idleMs = 500
)

// findPeriods finds when the lost records of a partition were written. For those that no copy has, that is between
// the last surviving record before them and the crash or election that lost them.
func findPeriods(p *model.Partition, f *model.Facts) {
	if IsInternal(p.Topic) {
		return
	}
	dated := lists.Filter(p.Losses, func(l model.Loss) bool { return len(l.HeldBy) > 0 && l.FirstBatchMs > 0 && !l.Estimated })
	for i := range p.Losses {
		l := &p.Losses[i]
		switch crash := p.CrashBefore(l); {
		case LossClass(p, l) < MaybeLost:
		case len(l.HeldBy) > 0:
			f.Held = f.Held.With(model.Period{FromMs: l.FirstMs, ToMs: l.LastMs})
		case l.FirstMs > 0:
			f.Written = f.Written.With(model.Period{FromMs: l.FirstMs, ToMs: l.LastMs})
		case l.From != nil && crash != nil:
			f.Written = f.Written.With(besideHeld(dated, l, periodFrom(p, *l.From, latestTime(crash))))
		case l.To == nil && crashedSince(p, l.Election): // a replay from an old election on would write all later records twice
		case l.From != nil && l.Election != nil && !l.Election.FromSnapshot:
			f.Written = f.Written.With(besideHeld(dated, l, periodFrom(p, *l.From, l.Election.TimeMs)))
		}
	}
	if crash := p.OpenCrash(); crash != nil && crash.TimeMs > 0 {
		f.Unflushed = unflushed(p, crash)
	}
}

// besideHeld narrows the period of a loss that no copy has by its neighbours that a copy has, which the restore sends.
func besideHeld(dated []model.Loss, l *model.Loss, period model.Period) model.Period {
	for held := range lists.Pointers(dated) {
		isWithin := period.FromMs <= held.FirstBatchMs && held.LastMs <= period.ToMs
		switch {
		case !isWithin || !mayBeSame(l, held):
		case *held.To <= *l.From:
			period.FromMs = held.LastMs
		case l.To != nil && *l.To <= *held.From:
			period.ToMs = held.FirstBatchMs
		}
	}
	return period
}

// unflushed returns when the records were written that a crash may have lost without a trace.
func unflushed(p *model.Partition, crash *model.Crash) (period model.Period) {
	switch {
	case crash.End != nil:
		period = periodFrom(p, *crash.End, latestTime(crash))
	case crash.Pending:
		period.ToMs = latestTime(crash)
	default:
		return period
	}
	period.FromMs = max(period.FromMs, crash.FirstMs()-p.Cluster.Timing.Unflushed().UsualMs)
	return period
}

func crashedSince(p *model.Partition, e *model.Election) bool {
	crash := p.OpenCrash()
	return e != nil && crash != nil && crash.FirstMs()-p.Cluster.Timing.Unflushed().UsualMs > e.TimeMs
}

// latestTime returns a time by which a crash had happened.
func latestTime(c *model.Crash) int64 {
	if c.Recorded || c.TimeMs < 0 {
		return c.TimeMs
	}
	return c.TimeMs + idleMs
}

// periodFrom returns the period from the newest record below offset until the loss at lostMs. It begins at -1 if there
// is no such record. Records that have reused the offsets since the loss do not count.
func periodFrom(p *model.Partition, offset, lostMs int64) model.Period {
	period := model.Period{FromMs: -1, ToMs: lostMs}
	beginAt := func(ms int64) {
		if ms <= lostMs {
			period.FromMs = max(period.FromMs, ms)
		}
	}
	for _, c := range p.Directories() {
		atLeast, _ := c.Log.TimesAround(offset)
		beginAt(atLeast)
		for b, err := range c.Log.Blocks(offset-1, offset) {
			if err == nil && b.Whole() && b.Last < offset {
				beginAt(b.MaxTimestamp)
			}
		}
		c.Log.Release()
	}
	return period
}

// Times says when the lost records of a Case were written.
type Times struct {
	// Held covers the lost records that some copy has.
	Held    model.Period
	byTopic map[string]topicTimes
}

// topicTimes adds up the facts of a topic. unflushed is of its latest crash only.
type topicTimes struct{ written, unflushed model.Period }

func (t *Times) add(topic string, f *model.Facts) {
	t.Held = t.Held.With(f.Held)
	if f.Written.FromMs <= 0 && f.Unflushed.FromMs <= 0 {
		return
	}
	x := t.byTopic[topic]
	x.written = x.written.With(f.Written)
	if isNear(x.unflushed, f.Unflushed) {
		x.unflushed = x.unflushed.With(f.Unflushed)
	} else if f.Unflushed.FromMs > x.unflushed.ToMs {
		x.unflushed = f.Unflushed
	}
	if t.byTopic == nil {
		t.byTopic = map[string]topicTimes{}
	}
	t.byTopic[topic] = x
}

func isNear(a, b model.Period) bool {
	return a.FromMs <= b.ToMs+eventGapMs && b.FromMs <= a.ToMs+eventGapMs
}

// Replay returns the span to replay from upstream. It covers the lost records that no copy has, and those that the same
// crash may have lost in any topic without a trace. If there are only the latter, it covers those. It leaves out
// Held, because a replay would write those records twice.
func (t *Times) Replay() model.Period {
	var found, possible model.Period
	for _, x := range t.byTopic {
		found = found.With(x.written)
		possible = possible.With(x.unflushed)
	}
	span := found
	for _, x := range t.byTopic {
		if found.FromMs > 0 && isNear(found, x.unflushed) {
			span = span.With(x.unflushed)
		}
	}
	return cmp.Or(span, possible)
}

// ToReplay returns the user topics that are known to have lost records which no copy has.
func (c *Case) ToReplay() (topics []string) {
	for _, t := range c.Topics() {
		lacksSome := t.Lost().All() > t.Recoverable.All() || t.Committed.Ranges > t.Recoverable.Ranges
		if lacksSome && !IsInternal(t.Name) {
			topics = append(topics, t.Name)
		}
	}
	return topics
}
