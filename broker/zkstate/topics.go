package zkstate

import (
	"encoding/binary"
	"encoding/json"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

const (
	// maxChanges limits the number of partition states that are kept. Above it, each partition keeps only its
	// newest keptChanges states.
	maxChanges  = 1 << 20
	keptChanges = 16
	// maxCachedStates bounds the cache that saves parsing the same state for many partitions.
	maxCachedStates = 1 << 14
	// noPreviousLeader is the value of Change.PrevLeader before any leader is known.
	noPreviousLeader = -2
)

// topic is one incarnation of a topic while it is replayed.
type topic struct {
	kraft.Topic
	zxid       int64 // of the last write to its node
	partitions map[int32]*partition
}

// partition collects the assignments and the states of a partition separately, because they come
// from two different nodes. They are merged at the end of the replay.
type partition struct {
	assignments []assignment
	states      []kraft.Change // their Members have only the ISR
}

type assignment struct {
	Moment
	fromSnapshot bool
	members      *kraft.Members // without an ISR
}

func (t *topic) partition(number int32) *partition {
	if t.partitions[number] == nil {
		t.partitions[number] = &partition{}
	}
	return t.partitions[number]
}

func (r *replayer) setTopic(name string, w *write) (valid bool) {
	t := r.topics[name]
	isCreation := w.created != Moment{}
	if t != nil && isCreation && w.created.Zxid != t.CreatedAt && w.supersedes(t.zxid) {
		r.removeTopic(t, w.created) // the deletion lies in a gap
		t = nil
	}
	if t == nil {
		t = &topic{zxid: -1, partitions: map[int32]*partition{},
			Topic: kraft.Topic{Name: name, CreatedAt: w.created.Zxid, CreatedMs: w.created.TimeMs, FromSnapshot: w.fromSnapshot, RemovedAt: -1, RemovedMs: -1}}
		if !isCreation {
			t.CreatedAt, t.CreatedMs, t.FromSnapshot = w.Zxid, w.TimeMs, true
		}
		r.topics[name], r.allTopics = t, append(r.allTopics, t)
	}
	if !w.supersedes(t.zxid) {
		return true
	}
	var node struct {
		Version    int
		TopicID    string `json:"topic_id"`
		Partitions map[int32][]int32
		Adding     map[int32][]int32 `json:"adding_replicas"`
		Removing   map[int32][]int32 `json:"removing_replicas"`
	}
	if json.Unmarshal(w.data, &node) != nil {
		return false
	}
	if node.TopicID != "" {
		id, err := wire.ParseUUID(node.TopicID)
		if err != nil {
			return false
		}
		t.ID = id
	}
	switch {
	case node.Version >= 3:
		r.atLeast(2, 8)
	case node.Version == 2:
		r.atLeast(2, 4)
	}
	t.zxid = w.Zxid
	for number, replicas := range node.Partitions {
		p := t.partition(number)
		p.assignments = slices.DeleteFunc(p.assignments, func(a assignment) bool { return a.Zxid > w.Zxid })
		members := r.members.share(kraft.Members{Replicas: replicas, Adding: node.Adding[number], Removing: node.Removing[number]})
		if last := lists.LastOrNil(p.assignments); last == nil || last.members != members {
			p.assignments = append(p.assignments, assignment{w.Moment, w.fromSnapshot, members})
		}
	}
	return true
}

// removeTopic records that a topic was deleted. It uses the time of the request to delete, because the brokers delete
// their replicas before the topic's node is removed.
func (r *replayer) removeTopic(t *topic, at Moment) {
	if asked, ok := r.PendingDeletes[t.Name]; ok && asked.Zxid > t.CreatedAt && asked.Zxid < at.Zxid {
		at = asked
	}
	t.RemovedAt, t.RemovedMs = max(at.Zxid, t.CreatedAt), at.TimeMs
	delete(r.topics, t.Name)
}

// partitionState is the data of a partition's state node.
type partitionState struct {
	leader, epoch int32
	recovering    bool
	members       *kraft.Members
}

func (r *replayer) parseState(data []byte) (s partitionState, valid bool) {
	if s, cached := r.states[string(data)]; cached {
		return s, true
	}
	var node struct {
		Leader   *int32
		Epoch    *int32 `json:"leader_epoch"`
		ISR      []int32
		Recovery int `json:"leader_recovery_state"`
	}
	if json.Unmarshal(data, &node) != nil || node.Leader == nil || node.Epoch == nil || node.ISR == nil {
		return s, false
	}
	s = partitionState{max(*node.Leader, -1), *node.Epoch, node.Recovery == 1, r.members.share(kraft.Members{ISR: node.ISR})}
	if len(r.states) == maxCachedStates {
		clear(r.states)
	}
	if len(data) < 256 {
		r.states[string(data)] = s
	}
	return s, true
}

func (r *replayer) setPartition(path Path, w *write) (valid bool) {
	t := r.topics[string(path.Name)]
	if t == nil || w.Zxid < t.CreatedAt && !w.fromSnapshot {
		return true // the topic was created in a gap, or this belongs to an earlier topic of the name
	}
	p := t.partition(path.Number)
	if last := lists.LastOrNil(p.states); last != nil && !w.supersedes(last.Offset) {
		return true
	}
	for n := len(p.states); n > 0 && p.states[n-1].Offset > w.Zxid; n-- {
		p.states = p.states[:n-1] // ZooKeeper has discarded this transaction
	}
	if last := lists.LastOrNil(p.states); last != nil && last.Offset == w.Zxid {
		return true
	}
	s, valid := r.parseState(w.data)
	if !valid {
		if last := lists.LastOrNil(p.states); last != nil {
			last.Uncertain = true
		}
		return false
	}
	if r.changes++; r.changes > maxChanges && len(p.states) >= 2*keptChanges {
		dropped := len(p.states) - keptChanges
		p.states, r.changes = slices.Clone(p.states[dropped:]), r.changes-dropped
		p.states[0].FromSnapshot = true
		if first := &p.states[0]; first.Offset >= r.State.StartOffset {
			r.State.StartOffset, r.State.StartTimeMs = first.Offset+1, first.TimeMs
		}
	}
	// Kafka's partition epoch is the version of this node.
	p.states = append(p.states, kraft.Change{Offset: w.Zxid, TimeMs: w.TimeMs, FromSnapshot: w.fromSnapshot, RaftEpoch: -1,
		Leader: s.leader, LeaderEpoch: s.epoch, PartitionEpoch: w.version, Recovering: s.recovering, Members: s.members})
	return true
}

// finishTopics moves the topics and partitions into the state.
func (r *replayer) finishTopics() {
	for i, t := range slices.Backward(r.allTopics) {
		// Topics have ids since Kafka 2.8. If two have the same id, the later one keeps it.
		if t.ID.IsZero() || r.State.Topics[t.ID] != nil {
			t.ID = clusterstate.StandInID(i)
		}
		asked, pending := r.PendingDeletes[t.Name]
		for number, p := range t.partitions {
			changes := r.join(p)
			if len(changes) == 0 {
				continue // the controller has not yet chosen a leader
			}
			id := kraft.PartitionID{Topic: t.ID, Partition: number}
			r.State.Partitions[id] = &kraft.Partition{ID: id, Changes: changes}
			last := lists.LastOrNil(changes)
			if pending && t.RemovedAt < 0 && last.Leader < 0 && last.Offset > asked.Zxid {
				t.RemovedAt, t.RemovedMs = asked.Zxid, asked.TimeMs
			}
			r.addAbsentBrokers(last.Replicas)
		}
		r.State.Topics[t.ID], t.partitions = &t.Topic, nil
	}
}

// join merges the assignments of a partition into its states, and derives what each change meant.
func (r *replayer) join(p *partition) []kraft.Change {
	if len(p.assignments) == 0 {
		return nil
	}
	changes, assigned, later := p.states[:0], p.assignments[0].members, p.assignments[1:]
	if len(later) > 0 {
		changes = nil // the result is longer than the states, so it cannot overwrite them
	}
	leader := int32(noPreviousLeader)
	add := func(c kraft.Change) {
		c.Members = r.members.share(kraft.Members{Replicas: assigned.Replicas, Adding: assigned.Adding, Removing: assigned.Removing, ISR: c.ISR})
		c.PrevLeader, c.LeaderWritten, c.Unclean = leader, true, false
		if n := len(changes); n > 0 {
			prev := &changes[n-1]
			c.LeaderWritten = c.LeaderEpoch != prev.LeaderEpoch
			// Consecutive versions prove that no change of the ISR was missed.
			c.Unclean = c.PartitionEpoch == prev.PartitionEpoch+1 && c.Leader >= 0 && c.Leader != prev.Leader && !slices.Contains(prev.ISR, c.Leader)
		}
		if changes = append(changes, c); c.Leader >= 0 {
			leader = c.Leader
		}
	}
	reassignBefore := func(zxid int64) {
		for ; len(later) > 0 && later[0].Zxid < zxid; later = later[1:] {
			if assigned = later[0].members; len(changes) > 0 {
				c := lists.Last(changes)
				c.Offset, c.TimeMs, c.FromSnapshot = later[0].Zxid, later[0].TimeMs, later[0].fromSnapshot
				add(c)
			}
		}
	}
	for _, c := range p.states {
		reassignBefore(c.Offset)
		add(c)
	}
	reassignBefore(clusterstate.Now)
	return changes
}

// memberSets lets equal lists of brokers share their memory.
type memberSets map[string]*kraft.Members

func (sets memberSets) share(m kraft.Members) *kraft.Members {
	key := make([]byte, 0, 128)
	for _, list := range [...][]int32{m.Replicas, m.ISR, m.Adding, m.Removing} {
		key = binary.AppendUvarint(key, uint64(len(list)))
		for _, id := range list {
			key = binary.BigEndian.AppendUint32(key, uint32(id))
		}
	}
	shared := sets[string(key)]
	if shared == nil {
		notNil := func(list []int32) []int32 { return append([]int32{}, list...) }
		shared = &kraft.Members{Replicas: notNil(m.Replicas), ISR: notNil(m.ISR), Adding: notNil(m.Adding), Removing: notNil(m.Removing), ELR: []int32{}, LastKnownELR: []int32{}}
		sets[string(key)] = shared
	}
	return shared
}
