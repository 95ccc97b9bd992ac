package verdict

import (
	"math"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// EventIndex finds the events of a list that are elections of the same broker at the same time as another event.
type EventIndex map[electedBroker][]eventPeriod

type electedBroker struct {
	cluster *model.Cluster
	id      int32
}

// eventPeriod is the time of an event. Those of one broker are ordered by fromMs.
type eventPeriod struct {
	position     int // in the list
	fromMs, toMs int64
	latestMs     int64 // the highest toMs of this period and those before it
}

// IndexEvents indexes a list.
func IndexEvents(events []Event) EventIndex {
	index := EventIndex{}
	for i, e := range events {
		lists.AppendAt(index, electedBroker{e.Cluster, e.Leader}, eventPeriod{position: i, fromMs: e.FromMs, toMs: e.ToMs})
	}
	for _, periods := range index {
		lists.SortBy(periods, func(p eventPeriod) int64 { return p.fromMs })
		latestMs := int64(math.MinInt64)
		for p := range lists.Pointers(periods) {
			latestMs = max(latestMs, p.toMs)
			p.latestMs = latestMs
		}
	}
	return index
}

// FirstAtSameTime returns the position of the first event that overlaps e, or -1.
func (x EventIndex) FirstAtSameTime(e *Event) int {
	periods := lists.Through(x[electedBroker{e.Cluster, e.Leader}], e.ToMs, func(p *eventPeriod) int64 { return p.fromMs })
	var found []int
	for _, p := range lists.From(periods, e.FromMs, func(p *eventPeriod) int64 { return p.latestMs }) {
		if p.toMs >= e.FromMs {
			found = append(found, p.position)
		}
	}
	if len(found) == 0 {
		return -1
	}
	return slices.Min(found)
}

// Overlaps reports whether some event overlaps e.
func (x EventIndex) Overlaps(e Event) bool { return x.FirstAtSameTime(&e) >= 0 }
