package verdict

import (
	"cmp"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
)

// findTakeovers finds the unclean elections of a partition, and the brokers whose absence led to each: the replicas that
// were offline at that time, and the elected broker, which fell behind while it was offline. Kafka also marks the return
// of an only replica as unclean, which is left out.
func findTakeovers(p *model.Partition, f *model.Facts) {
	timelines := map[int32]*timeline{}
	for i := range p.Changes {
		c := &p.Changes[i]
		isRestart := i > 0 && slices.Equal(c.Replicas, []int32{c.Leader}) && slices.Equal(p.Changes[i-1].Replicas, c.Replicas)
		if !c.Unclean || isRestart || c.FromSnapshot || p.Cluster.State == nil {
			continue
		}
		x := model.Takeover{Leader: c.Leader, TimeMs: c.TimeMs}
		for _, id := range c.Replicas {
			if b := p.Cluster.State.Brokers[id]; b != nil {
				if timelines[id] == nil {
					timelines[id] = &timeline{events: b.Events}
				}
				since, offline := timelines[id].lastDowntime(c.TimeMs)
				if since > 0 && (offline || id == c.Leader) {
					x.Down = append(x.Down, model.Downtime{Broker: id, TimeMs: since})
				}
			}
		}
		f.Takeovers = append(f.Takeovers, x)
	}
}

// timeline goes through the events of a broker, and continues from where the previous question has left it.
type timeline struct {
	events   []kraft.BrokerEvent
	passed   int   // how many events have been passed
	latestMs int64 // the latest time among those
	isOnline bool  // a broker is fenced when it first registers
	sinceMs  int64
}

// lastDowntime returns when a broker last went offline up to untilMs (0 if it never did), and whether it was still
// offline at untilMs.
func (t *timeline) lastDowntime(untilMs int64) (sinceMs int64, offline bool) {
	if untilMs < t.latestMs { // another controller's clock is behind
		*t = timeline{events: t.events}
	}
	for ; t.passed < len(t.events) && t.events[t.passed].TimeMs <= untilMs; t.passed++ {
		x := t.events[t.passed]
		if IsOffline(x) && t.isOnline {
			t.sinceMs = x.TimeMs
		}
		t.isOnline = !IsOffline(x)
		t.latestMs = max(t.latestMs, x.TimeMs)
	}
	return t.sinceMs, !t.isOnline
}

// IsOffline reports whether a broker serves no partition after an event.
func IsOffline(e kraft.BrokerEvent) bool { return e.Fenced || e.Kind == kraft.Unregistered }

// mergeDowntimes returns each broker once, with its earliest time, oldest first.
func mergeDowntimes(list []model.Downtime) (merged []model.Downtime) {
	slices.SortFunc(list, func(a, b model.Downtime) int {
		return cmp.Or(cmp.Compare(a.TimeMs, b.TimeMs), cmp.Compare(a.Broker, b.Broker))
	})
	for _, x := range list {
		if !slices.ContainsFunc(merged, func(m model.Downtime) bool { return m.Broker == x.Broker }) {
			merged = append(merged, x)
		}
	}
	return merged
}

// addTakeovers records the unclean elections of a partition, whether they lost records or not.
func (e *Events) addTakeovers(p *model.Partition, f *model.Facts) {
	for _, x := range f.Takeovers {
		e.Add(p.Cluster, p.Topic, p.Name, model.CauseUnclean, &model.Election{Leader: x.Leader, TimeMs: x.TimeMs})
		e.entries[len(e.entries)-1].Down = x.Down
	}
}

// completed adds to the unclean elections among some events what the metadata show of them in all partitions.
func (c *Case) completed(events []Event) []Event {
	all := c.takeovers.List()
	index := IndexEvents(all)
	for i := range events {
		e := &events[i]
		if at := index.FirstAtSameTime(e); at >= 0 && e.Cause == model.CauseUnclean {
			e.Elected = max(e.Partitions, all[at].Partitions)
			e.FromMs = min(e.FromMs, all[at].FromMs)
			e.ToMs = max(e.ToMs, all[at].ToMs)
			e.Down = all[at].Down
		}
	}
	return events
}
