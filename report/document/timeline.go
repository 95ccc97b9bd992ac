package document

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/verdict"
)

type timeline struct {
	Cluster string
	Chart   *chart
	Events  table
}

// moment is something that happened to a broker within one second, in any number of partitions.
type moment struct {
	second int64
	broker int32
	what   string
}

type occurrence struct {
	offset, timeMs int64 // of the first occurrence
	partitions     int
}

const (
	elected        = "was elected leader"
	electedUnclean = "was elected leader uncleanly"
	crashed        = "crashed (at or before this time)"
	leftISR        = "left the in-sync replicas"
	joinedISR      = "joined the in-sync replicas"
	leftNoLeader   = "had no in-sync replica to hand over to, so partitions lost their leader"
)

// effectOrder sorts the records that the controller wrote at the same time. The controller writes the effects on
// partitions before the broker event that caused them, so this order puts the broker event first.
var effectOrder = map[string]int{crashed: -1, leftISR: 1, leftNoLeader: 2, elected: 2, electedUnclean: 2, joinedISR: 3}

var brokerEvents = map[kraft.EventKind]string{
	kraft.Registered: "started", kraft.Unregistered: "was removed", kraft.Fenced: "went offline (fenced)",
	kraft.Unfenced: "came online", kraft.ControlledShutdown: "began to shut down",
}

// newTimeline draws the period around the losses and crashes. If there are none, it draws the entire period that the
// metadata cover since sinceMs.
func newTimeline(h *history.History, v *verdict.Case, sinceMs int64) (timeline, bool) {
	if h.State == nil {
		return timeline{}, false
	}
	whole := span{}.with(h.State.EndTimeMs)
	var focus, written span
	for _, b := range h.State.Brokers {
		if len(b.Events) > 0 && b.Events[0].TimeMs > 0 {
			whole = whole.with(b.Events[0].TimeMs)
		}
	}
	for _, e := range v.Events() {
		if e.Cluster == h.Cluster {
			written = writtenSpan(v)
			focus = focus.with(e.FromMs, e.ToMs)
		}
	}
	if written.known {
		focus = focus.with(written.from, written.to)
	}
	crashes := crashesOf(h, v)
	for _, x := range crashes {
		if x.open || !focus.known {
			focus = focus.with(x.timeMs)
		}
	}
	if sinceMs < whole.to {
		whole.from = max(whole.from, sinceMs)
	}
	if whole.from >= whole.to {
		return timeline{}, false
	}
	c := &chart{Title: "Brokers, in-sync replicas and elections over time", window: whole.around(focus, 60_000)}
	if slices.ContainsFunc(crashes, func(x crash) bool { return x.unrecorded }) { // the crash would be drawn on the right edge
		c.window.to += (c.window.to - c.window.from) / 6
	}
	t := timeline{h.Cluster.ID, c, newTable("", nil, "Time", "Event", "Partitions")}
	lanes := map[int32]int{}
	for _, id := range slices.Sorted(maps.Keys(h.State.Brokers)) {
		events := slices.Clip(h.State.Brokers[id].Events)
		for _, x := range crashes {
			if x.broker == id && x.unrecorded {
				events = append(events, kraft.BrokerEvent{TimeMs: x.timeMs, Fenced: true})
			}
		}
		lanes[id] = c.brokerLane(id, events)
	}
	all := moments(h, crashes, c)
	firstOffset := map[int64]int64{} // keyed by time; offsets decide the order, since a controller's clock can step back
	for _, o := range all {
		if first, ok := firstOffset[o.timeMs]; !ok || o.offset < first {
			firstOffset[o.timeMs] = o.offset
		}
	}
	for _, m := range slices.SortedFunc(maps.Keys(all), func(a, b moment) int {
		return cmp.Or(cmp.Compare(firstOffset[all[a].timeMs], firstOffset[all[b].timeMs]), cmp.Compare(effectOrder[a.what], effectOrder[b.what]),
			cmp.Compare(all[a].offset, all[b].offset), cmp.Compare(a.broker, b.broker), cmp.Compare(a.what, b.what))
	}) {
		o := all[m]
		t.Events.add(words.Time(o.timeMs), fmt.Sprintf("Broker %d %s", m.broker, m.what), words.If(o.partitions > 0, words.Comma(o.partitions), ""))
		if y, ok := lanes[m.broker]; ok && m.what == elected {
			c.label("mid", o.timeMs, y+barHeight+9, "○")
		} else if ok && m.what == electedUnclean {
			c.label("mid unclean", o.timeMs, y+barHeight-1, "◆")
		} else if ok && m.what == crashed {
			c.label("mid crash", o.timeMs, y+barHeight-1, "✕")
		}
	}
	c.countLane("Partitions with a replica out of sync", h, func(x *kraft.Change) bool { return len(x.ISR) < len(x.Replicas) })
	c.countLane("Partitions without a leader", h, func(x *kraft.Change) bool { return x.Leader < 0 })
	if written.known && written.to >= c.window.from && written.from <= c.window.to {
		c.box("lost", written.from, written.to+1, c.lane("When the lost records were written"), barHeight)
	}
	c.axis(words.Time)
	for quarter := int64(1); quarter < 4; quarter++ {
		at := c.window.from + (c.window.to-c.window.from)/4*quarter
		c.label("mid wide", at, c.Height-4, words.Time(at))
	}
	return t, true
}

// writtenSpan covers the spans that whenWritten names for the lost records.
func writtenSpan(v *verdict.Case) span {
	period := v.Times.Held
	if v.Gone.Recoverable.Ranges < v.Gone.Lost().Ranges {
		period = period.With(v.Times.Replay())
	}
	return span{period.FromMs, period.ToMs, period.FromMs > 0}
}

// crash is the end of one broker's process in a crash of all in-sync replicas.
type crash struct {
	broker         int32
	offset, timeMs int64
	// open means that records may be lost. unrecorded means that the metadata end with the crash.
	open, unrecorded bool
}

// crashesOf returns the crashes of a cluster's brokers, each at the time at which the controller noticed it.
func crashesOf(h *history.History, v *verdict.Case) (list []crash) {
	for _, e := range v.Crashes.List() {
		for _, p := range e.Processes {
			b := h.State.Brokers[p.Broker]
			if e.Cluster != h.Cluster || b == nil {
				continue
			}
			x := crash{p.Broker, h.State.EndOffset, e.ToMs, e.Open > 0, e.Pending}
			// The end of the process is the first event after the broker was last online.
			for _, event := range slices.Backward(b.Events) {
				if event.BrokerEpoch <= p.BrokerEpoch && !verdict.IsOffline(event) {
					break
				}
				x.offset, x.timeMs, x.unrecorded = event.Offset, event.TimeMs, false
			}
			list = append(list, x)
		}
	}
	return list
}

func moments(h *history.History, crashes []crash, c *chart) map[moment]occurrence {
	all := map[moment]occurrence{}
	add := func(offset, timeMs int64, broker int32, what string, partitions int) {
		if m := (moment{timeMs / 1000, broker, what}); c.shows(timeMs) {
			o := cmp.Or(all[m], occurrence{offset: offset, timeMs: timeMs})
			all[m] = occurrence{min(o.offset, offset), min(o.timeMs, timeMs), o.partitions + partitions}
		}
	}
	for _, x := range crashes {
		add(x.offset, x.timeMs, x.broker, crashed, 0)
	}
	for id, b := range h.State.Brokers {
		for _, e := range b.Events {
			if what := brokerEvents[e.Kind]; what != "" && !e.FromSnapshot {
				if e.Kind == kraft.Fenced && h.Cluster.StateFromZooKeeper() {
					what = "went offline"
				}
				add(e.Offset, e.TimeMs, id, what, 0)
			}
		}
	}
	for _, p := range h.Partitions {
		for i, x := range p.Changes {
			if i == 0 || x.FromSnapshot {
				continue
			}
			before := p.Changes[i-1]
			unclean := p.UncleanAt(i) != nil
			if unclean || x.Leader >= 0 && x.Leader != before.Leader {
				add(x.Offset, x.TimeMs, x.Leader, words.If(unclean, electedUnclean, elected), 1)
			}
			if x.Leader < 0 && before.Leader >= 0 {
				add(x.Offset, x.TimeMs, before.Leader, leftNoLeader, 1)
			}
			for _, id := range slices.Concat(before.ISR, x.ISR) {
				// A new leader is in sync by definition, so its election is the only event.
				if in := slices.Contains(x.ISR, id); in != slices.Contains(before.ISR, id) && id != x.Leader {
					add(x.Offset, x.TimeMs, id, words.If(in, joinedISR, leftISR), 1)
				}
			}
		}
	}
	return all
}

func (c *chart) brokerLane(id int32, events []kraft.BrokerEvent) int {
	y := c.lane(fmt.Sprint("Broker ", id))
	state := func(e kraft.BrokerEvent) string {
		return words.If(verdict.IsOffline(e), "offline", "online")
	}
	events = slices.CompactFunc(slices.Clone(events), func(a, b kraft.BrokerEvent) bool { return state(a) == state(b) })
	for i, e := range events {
		end := c.window.to
		if i+1 < len(events) {
			end = events[i+1].TimeMs
		}
		c.bar(state(e), e.TimeMs, end, y, state(e))
	}
	return y
}

// countLane draws how many partitions were in a state over time.
func (c *chart) countLane(title string, h *history.History, in func(*kraft.Change) bool) {
	steps := map[int64]int{c.window.to + 1: 0}
	for _, p := range h.Partitions {
		was, changes := false, p.Changes
		if i := slices.IndexFunc(p.Crashes, func(x model.Crash) bool { return x.Pending && !x.Recorded }); i >= 0 {
			down := *p.Last() // no controller survived to record the loss of the leader
			down.TimeMs, down.Leader = p.Crashes[i].TimeMs, -1
			changes = append(slices.Clip(changes), down)
		}
		for i := range changes {
			x := &changes[i]
			if p.Topic.RemovedAt >= 0 || x.TimeMs > c.window.to || in(x) == was {
				continue
			}
			if was = !was; was {
				steps[max(x.TimeMs, c.window.from)]++
			} else {
				steps[max(x.TimeMs, c.window.from)]--
			}
		}
	}
	times, count, peak := slices.Sorted(maps.Keys(steps)), 0, 0
	for _, t := range times {
		count += steps[t]
		steps[t], peak = count, max(peak, count)
	}
	y := c.lane(title + ": " + words.If(peak == 0, "none", "up to "+words.Comma(peak)))
	c.box("track", c.window.from, c.window.to, y, barHeight)
	for i, t := range times[:len(times)-1] {
		if steps[t] > 0 {
			height := max(barHeight*steps[t]/peak, 2)
			c.box("count", t, times[i+1], y+barHeight-height, height)
		}
	}
}
