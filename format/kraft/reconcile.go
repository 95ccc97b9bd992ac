package kraft

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/internal/lists"
)

func (a PartitionID) compare(b PartitionID) int {
	return cmp.Or(slices.Compare(a.Topic[:], b.Topic[:]), cmp.Compare(a.Partition, b.Partition))
}

func (a configKey) compare(b configKey) int {
	return cmp.Or(cmp.Compare(a.resourceType, b.resourceType), cmp.Compare(a.resourceName, b.resourceName), cmp.Compare(a.name, b.name))
}

// reconcile makes the state that of a snapshot, read into a Log of its own. What
// differs becomes a change from the snapshot; what agrees is certain from here on.
func (p *replayer) reconcile(at origin, snapshot *Log) {
	p.tx = nil // snapshots are not taken within a transaction
	p.reconcileTopics(at, snapshot)
	p.reconcilePartitions(at, snapshot)
	p.ACLs = snapshot.ACLs
	p.NextProducerID = max(p.NextProducerID, snapshot.NextProducerID)

	for c := range lists.Pointers(snapshot.Configs) {
		k := configKey{c.ResourceType, c.ResourceName, c.Name}
		if v, set := p.current(k); !set || v != *c.Value {
			p.config(at, k, c.Value)
		}
	}
	for _, k := range slices.SortedFunc(maps.Keys(p.configs), configKey.compare) {
		if _, set := p.current(k); set && snapshot.configs[k] == nil {
			p.config(at, k, nil)
		}
	}

	for _, id := range lists.SortedKeys(snapshot.Brokers) {
		e := snapshot.Brokers[id].last()
		if old := p.Brokers[id]; old == nil || !old.last().sameState(e) {
			p.event(at, id, e)
		}
	}
	for _, id := range lists.SortedKeys(p.Brokers) {
		if e := p.Brokers[id].last(); snapshot.Brokers[id] == nil && e.Kind != Unregistered {
			e.Kind = Unregistered
			p.event(at, id, e)
		}
	}

	for _, name := range lists.SortedKeys(snapshot.Features) {
		c := snapshot.Features[name][len(snapshot.Features[name])-1]
		if old := p.Features[name]; len(old) == 0 || lists.Last(old).Level != c.Level {
			p.Features[name] = append(old, c)
		}
	}
	for name, old := range p.Features {
		if snapshot.Features[name] == nil && lists.Last(old).Level != 0 {
			p.Features[name] = append(old, FeatureChange{Offset: at.offset, TimeMs: at.timeMs, FromSnapshot: true})
		}
	}
}

func (p *replayer) reconcileTopics(at origin, snapshot *Log) {
	for _, t := range p.sortedTopics() {
		if t.RemovedAt < 0 && snapshot.Topics[t.ID] == nil {
			t.RemovedAt, t.RemovedMs = at.offset, at.timeMs
			if p.byName[t.Name] == t.ID {
				delete(p.byName, t.Name)
			}
		}
	}
	for _, t := range snapshot.Topics {
		p.topic(at, t.ID, t.Name)
	}
}

func (p *replayer) sortedTopics() []*Topic {
	return slices.SortedFunc(maps.Values(p.Topics), func(a, b *Topic) int { return slices.Compare(a.ID[:], b.ID[:]) })
}

func (p *replayer) reconcilePartitions(at origin, snapshot *Log) {
	for id, from := range snapshot.Partitions {
		c := lists.Last(from.Changes)
		s := p.states[id]
		if s != nil && s.last().sameState(&c) {
			s.doubt = p.doubt
			continue
		}
		p.settle(at, id, c)
	}
}

func (p *replayer) current(k configKey) (string, bool) {
	changes := p.configs[k]
	if len(changes) == 0 {
		return "", false
	}
	v := p.Configs[lists.Last(changes)].Value
	if v == nil {
		return "", false
	}
	return *v, true
}

func (a *Change) sameState(b *Change) bool {
	return a.Leader == b.Leader && a.LeaderEpoch == b.LeaderEpoch && a.PartitionEpoch == b.PartitionEpoch &&
		a.Recovering == b.Recovering &&
		slices.Equal(a.Replicas, b.Replicas) && slices.Equal(a.ISR, b.ISR) &&
		slices.Equal(a.ELR, b.ELR) && slices.Equal(a.LastKnownELR, b.LastKnownELR) &&
		slices.Equal(a.Removing, b.Removing) && slices.Equal(a.Adding, b.Adding) &&
		(slices.Equal(a.Directories, b.Directories) || a.noDirectories() && b.noDirectories())
}

// noDirectories reports whether no replica is assigned to a directory. Records from before JBOD
// omit the list, and a later snapshot writes it as zeros (DirectoryId.MIGRATING).
func (m *Members) noDirectories() bool {
	for _, d := range m.Directories {
		if !d.IsZero() {
			return false
		}
	}
	return true
}

func (a BrokerEvent) sameState(b BrokerEvent) bool {
	return a.Kind != Unregistered && a.BrokerEpoch == b.BrokerEpoch && a.IncarnationID == b.IncarnationID &&
		a.Fenced == b.Fenced && a.InControlledShutdown == b.InControlledShutdown && slices.Equal(a.LogDirs, b.LogDirs)
}
