package verdict

import (
	"cmp"
	"slices"

	"kafsck/incident/model"
)

// eventGapMs is the longest pause between two elections of one event. The controller elects a
// returning broker within seconds; an operator who goes topic by topic takes longer.
const eventGapMs = 60_000

// Event groups the elections that made one broker the leader of several partitions at about the
// same time. Losses without a known election form one event for each cause.
type Event struct {
	Cluster      *model.Cluster
	Cause        string
	Leader       int32 // -1 without a known election
	FromMs, ToMs int64 // times of the first and last election; -1 if unknown
	Partitions   int
	Totals       Totals
	Groups       []string // consumer groups that had read lost records, sorted
	// Elected counts the partitions of an unclean election, including those that lost nothing. Down are the brokers whose
	// absence led to it, oldest first. Both are empty if the metadata do not show them.
	Elected int
	Down    []model.Downtime
}

// IsUncleanElection reports whether the event is an unclean election of a known broker.
func (e Event) IsUncleanElection() bool { return e.Cause == model.CauseUnclean && e.Leader >= 0 }

// Events groups elections and losses into events.
type Events struct{ entries []eventEntry }

type eventEntry struct {
	Event
	partition string
}

// Add records an election in a partition, together with the records that it lost. election may be nil.
func (e *Events) Add(cluster *model.Cluster, topic, partition, cause string, election *model.Election, losses ...model.Loss) {
	x := Event{Cluster: cluster, Cause: cause, Leader: -1, FromMs: -1, ToMs: -1, Totals: Total(topic, losses)}
	if election != nil {
		x.Leader = election.Leader
		if !election.FromSnapshot {
			x.FromMs, x.ToMs = election.TimeMs, election.TimeMs
		}
	}
	for i := range losses {
		for _, g := range losses[i].Groups {
			x.Groups = append(x.Groups, g.Group)
		}
	}
	e.entries = append(e.entries, eventEntry{x, partition})
}

// AddPart records the causes of some losses of a partition.
func (e *Events) AddPart(p *model.Partition, part Part) {
	for _, x := range part.ByElection(p) {
		e.Add(p.Cluster, p.Topic, p.Name, x.Losses[0].Cause, x.Losses[0].Election, x.Losses...)
	}
}

// addUnjudged records the latest unclean election of a partition, if it passed over a replica among the inputs and
// the new leader's log is missing.
func (e *Events) addUnjudged(p *model.Partition) {
	for _, c := range slices.Backward(p.Changes) {
		if c.Unclean && len(PassedOver(p)) > 0 {
			e.Add(p.Cluster, p.Topic, p.Name, model.CauseUnclean, &model.Election{Leader: c.Leader, TimeMs: c.TimeMs, FromSnapshot: c.FromSnapshot})
			return
		}
	}
}

// Same reports whether two events of one list are the same.
func (e Event) Same(o Event) bool {
	return e.Cluster == o.Cluster && e.Cause == o.Cause && e.Leader == o.Leader && e.FromMs == o.FromMs
}

// AddForks records, for each pair of replicas that diverged, the first unclean election after
// their last common epoch.
func (e *Events) AddForks(p *model.Partition, epochs *model.Epochs) {
	for _, pair := range epochs.Pairs {
		i := slices.IndexFunc(epochs.Elections, func(x model.Election) bool { return x.Unclean && x.Epoch > pair.Epoch })
		if pair.Parted && i >= 0 {
			e.Add(p.Cluster, p.Topic, p.Name, model.CauseUnclean, &epochs.Elections[i])
		}
	}
}

// List returns the events, the greatest loss first.
func (e *Events) List() []Event {
	type kind struct {
		cluster *model.Cluster
		cause   string
		leader  int32
	}
	type member struct {
		event     int
		partition string
	}
	slices.SortStableFunc(e.entries, func(a, b eventEntry) int { return cmp.Compare(a.FromMs, b.FromMs) })
	var events []Event
	latest, seen := map[kind]int{}, map[member]bool{}
	for _, x := range e.entries {
		k := kind{x.Cluster, x.Cause, x.Leader}
		i, ok := latest[k]
		if !ok || x.FromMs-events[i].ToMs > eventGapMs {
			i, latest[k] = len(events), len(events)
			events = append(events, Event{Cluster: x.Cluster, Cause: x.Cause, Leader: x.Leader, FromMs: x.FromMs})
		}
		event := &events[i]
		if m := (member{i, x.partition}); seen[m] {
			x.Totals.Partitions = 0
		} else {
			seen[m] = true
			event.Partitions++
		}
		event.ToMs = x.ToMs
		event.Totals.Add(x.Totals)
		event.Groups = append(event.Groups, x.Groups...)
		event.Down = append(event.Down, x.Down...)
	}
	for i := range events {
		events[i].Down = mergeDowntimes(events[i].Down)
		slices.Sort(events[i].Groups)
		events[i].Groups = slices.Compact(events[i].Groups)
	}
	slices.SortStableFunc(events, func(a, b Event) int {
		return cmp.Or(Compare(b.Totals, a.Totals), cmp.Compare(b.Partitions, a.Partitions))
	})
	return events
}

// LostByUncleanElection reports whether an unclean election is among the causes of the losses.
func (c *Case) LostByUncleanElection() bool {
	return slices.ContainsFunc(c.Events(), func(e Event) bool { return e.Cause == model.CauseUnclean })
}
