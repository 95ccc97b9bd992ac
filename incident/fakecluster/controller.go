package fakecluster

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"kafsck/format/kraft"
)

const noLeader = -1

// partition is what the controller knows of a partition.
type partition struct {
	kraft.PartitionID
	topic                  string
	leader                 int32
	epoch, version         int32
	replicas, isr          []int32
	eligible, lastEligible []int32
}

// store is where the controller writes: the metadata log, or ZooKeeper.
type store interface {
	register(id int32)
	fence(id int32)
	// change records the state of a partition. isElection is set if its leader epoch has grown.
	change(p *partition, isElection bool)
	flush()
}

// settle does all that follows from the present set of running brokers. uncleanly may be nil.
func (c *Cluster) settle(uncleanly func(topic string, partition int32) bool) {
	m := c.open()
	defer m.files.Close()
	if m.State == nil || !m.hasQuorum() {
		return
	}
	var s store = m.metadataLog()
	if m.StateFromZooKeeper() {
		s = &zooKeeper{moment: m}
	}
	partitions := m.partitions()
	stayedUp := func(id int32) bool { return m.isUp(id) && !c.unregistered[id] }
	for _, id := range slices.Sorted(maps.Keys(m.State.Brokers)) {
		if last := m.lastEvent(id); !stayedUp(id) && !last.Fenced {
			s.fence(id)
		}
	}
	for _, p := range partitions {
		p.elect(s, stayedUp, false)
	}
	for _, id := range among(slices.Sorted(maps.Keys(c.unregistered)), c.Runs) {
		s.register(id)
	}
	clear(c.unregistered)
	for _, p := range partitions {
		p.elect(s, c.Runs, uncleanly != nil && uncleanly(p.topic, p.Partition))
		if p.leader == noLeader {
			continue
		}
		if isr := m.replicate(p); !slices.Equal(isr, p.isr) {
			p.isr = isr
			s.change(p, false)
		}
	}
	s.flush()
	c.writeCheckpoints()
}

func (m *moment) lastEvent(id int32) kraft.BrokerEvent {
	events := m.State.Brokers[id].Events
	return events[len(events)-1]
}

func (m *moment) partitions() (list []*partition) {
	for id := range m.State.Partitions {
		if t := m.State.Topics[id.Topic]; t != nil && t.RemovedAt < 0 {
			now := m.State.Last(id.Topic, id.Partition)
			list = append(list, &partition{id, t.Name, now.Leader, now.LeaderEpoch, now.PartitionEpoch, now.Replicas, now.ISR, now.ELR, now.LastKnownELR})
		}
	}
	slices.SortFunc(list, func(a, b *partition) int {
		return cmp.Or(bytes.Compare(a.Topic[:], b.Topic[:]), cmp.Compare(a.Partition, b.Partition))
	})
	return list
}

// elect replaces a leader that is not up. If all in-sync replicas are down, each of them stays eligible.
func (p *partition) elect(s store, isUp func(int32) bool, uncleanly bool) {
	if p.leader != noLeader && isUp(p.leader) {
		return
	}
	candidates := among(slices.Concat(p.isr, p.eligible), isUp)
	if len(p.isr)+len(p.eligible) == 0 {
		candidates = among(p.lastEligible, isUp)
	}
	if uncleanly {
		candidates = append(candidates, among(p.replicas, isUp)...)
	}
	switch {
	case len(candidates) > 0:
		p.leader = candidates[0]
		p.isr = candidates[:1]
	case p.leader != noLeader:
		p.leader = noLeader
	default:
		return
	}
	p.epoch++
	s.change(p, true)
}
