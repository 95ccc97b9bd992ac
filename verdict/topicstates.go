package verdict

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/incident/model"
)

// Outage describes partitions that have no leader according to the cluster metadata, so that
// clients can neither read nor write them.
type Outage struct {
	Partitions int
	// SinceMs is when the first of them lost its leader, or 0 if that is not known.
	SinceMs int64
	// EndedBy are the brokers whose start lets the controller elect leaders again, sorted.
	EndedBy []int32
}

// Add merges the outage of other partitions into o.
func (o *Outage) Add(other Outage) {
	o.Partitions += other.Partitions
	if o.SinceMs == 0 || other.SinceMs > 0 && other.SinceMs < o.SinceMs {
		o.SinceMs = other.SinceMs
	}
	o.EndedBy = slices.Compact(slices.Sorted(slices.Values(slices.Concat(o.EndedBy, other.EndedBy))))
}

// OutageOf returns the outage of one partition, which is empty if it has a leader. It is also empty if
// a log is newer than the metadata, or if --leader names a leader. In both cases a leader was elected
// after the metadata end.
func OutageOf(p *model.Partition) (o Outage) {
	if p.Ruling.Removed || p.Stale || p.Ruling.Leader != nil {
		return o
	}
	for _, c := range slices.Backward(p.Changes) {
		if c.Leader >= 0 {
			break
		}
		o = Outage{Partitions: 1, EndedBy: p.Ruling.MayLead}
		if !c.FromSnapshot {
			o.SinceMs = c.TimeMs
		}
	}
	if crash := p.PendingCrash(); o.Partitions > 0 && crash != nil && len(crash.Awaited) > 0 {
		o.EndedBy = crash.Awaited
	}
	return o
}

// TopicState is the verdict on one topic, with what its owner needs to know.
type TopicState struct {
	Name string
	Case
	Partitions int
	Outage     Outage
	// Open is the number of partitions in which more may be lost than the inputs show.
	Open int
	// Restorable adds up the losses that the --known files list, for the partitions in which records
	// have been restored.
	Restorable Totals
}

// TopicStates splits a verdict by topic.
type TopicStates struct {
	Question
	// Outage is the total for all topics.
	Outage Outage

	byName map[string]*TopicState
}

// Add counts a partition for its topic. It ignores the partitions of deleted topics.
func (s *TopicStates) Add(p *model.Partition) {
	if p.Ruling.Removed {
		return
	}
	if s.byName == nil {
		s.byName = map[string]*TopicState{}
	}
	t := s.byName[p.Topic]
	if t == nil {
		t = &TopicState{Name: p.Topic, Case: Case{Question: s.Question}}
		s.byName[p.Topic] = t
	}
	t.Partitions++
	if t.Add(p).Status&Incomplete != 0 {
		t.Open++
	}
	for i := range p.Known.Losses {
		if k := &p.Known.Losses[i]; k.State == model.KnownRestored {
			t.Restorable.Add(Total(p.Topic, []model.Loss{k.Loss}))
		}
	}
	outage := OutageOf(p)
	t.Outage.Add(outage)
	s.Outage.Add(outage)
}

// Affected reports whether the topic has anything to report to its owner, such as a loss, an
// undetermined partition or an outage.
func (t *TopicState) Affected() bool {
	return t.Class() > Warning || t.Open > 0 || t.Outage.Partitions > 0 || t.Known.Any()
}

// List returns all topics, the greatest loss first.
func (s *TopicStates) List() []*TopicState {
	return slices.SortedFunc(maps.Values(s.byName), func(a, b *TopicState) int {
		return cmp.Or(Compare(b.Missing(), a.Missing()), cmp.Compare(b.Outage.Partitions, a.Outage.Partitions), cmp.Compare(a.Name, b.Name))
	})
}
