package clusterstate

import (
	"cmp"
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"sync"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

// standInPrefix starts every id from StandInID. No random UUID of Kafka has it.
const standInPrefix = "kafsck\x00\x00"

// StandInID returns the nth placeholder id for topics that have no id, as before Kafka 2.8. A
// placeholder is only an internal key, and must never be shown.
func StandInID(n int) (id wire.UUID) {
	binary.BigEndian.PutUint64(id[copy(id[:], standInPrefix):], uint64(n))
	return id
}

// IsStandIn reports whether an id is from StandInID.
func IsStandIn(id wire.UUID) bool { return string(id[:len(standInPrefix)]) == standInPrefix }

// IDText returns Kafka's text form of an id, or "" if the topic has none.
func IDText(id wire.UUID) string {
	if IsStandIn(id) {
		return ""
	}
	return id.String()
}

// Now selects the newest state in methods that take an offset.
const Now = math.MaxInt64

// NoBroker stands for a broker or controller whose id is not known.
const NoBroker = -1

// State is what the controller knew about a cluster. It must not be modified after its first use.
type State struct {
	Source Source
	// StartOffset and EndOffset are the half-open range of offsets whose changes the source holds.
	// For earlier offsets, the source has only the resulting state.
	StartOffset, EndOffset int64
	// StartTimeMs is the time of the state at StartOffset; 0 if the source does not say.
	StartTimeMs int64
	// SessionTimeoutMs is how long the controller may take to notice a dead broker; 0 means KRaft's default.
	SessionTimeoutMs int64
	// EndTimeMs is the time of the newest entry in the source, by the controller's clock; -1 if unknown.
	// The state says nothing about later events.
	EndTimeMs int64
	// Gaps are the ranges of offsets that are missing or damaged in the source, in order.
	Gaps []kraft.Gap
	// SnapshotEnd is the end offset of the newest snapshot that the state rests on, or 0. Gaps below it hide only history.
	SnapshotEnd int64

	Topics      map[wire.UUID]*kraft.Topic // includes deleted topics
	Partitions  map[kraft.PartitionID]*kraft.Partition
	Brokers     map[int32]*kraft.Broker
	Configs     []kraft.ConfigChange             // oldest first
	Features    map[string][]kraft.FeatureChange // by feature name, oldest first
	Controllers []Controller                     // oldest first
	Pauses      []kraft.Pause                    // oldest first

	indexOnce sync.Once
	configs   map[configKey][]*kraft.ConfigChange
	// ofTopic and ofNoTopic have the positions in Configs, by the name of the topic and for all other resources.
	ofTopic   map[string][]int
	ofNoTopic []int
	byName    map[string][]*kraft.Topic
	numbers   map[wire.UUID][]int32 // of the partitions, ascending
}

// Controller records that a node became the active controller.
type Controller struct {
	Offset, TimeMs int64
	ID             int32
}

type configKey struct {
	resourceType  int8
	resource, key string
}

// buildIndexes runs on first use, so that a State can be written as a plain literal.
func (s *State) buildIndexes() {
	s.configs, s.byName = map[configKey][]*kraft.ConfigChange{}, map[string][]*kraft.Topic{}
	s.ofTopic = map[string][]int{}
	for i := range s.Configs {
		c := &s.Configs[i]
		lists.AppendAt(s.configs, configKey{c.ResourceType, c.ResourceName, c.Name}, c)
		if c.ResourceType == kraft.ResourceTopic {
			lists.AppendAt(s.ofTopic, c.ResourceName, i)
		} else {
			s.ofNoTopic = append(s.ofNoTopic, i)
		}
	}
	for _, t := range s.Topics {
		lists.AppendAt(s.byName, t.Name, t)
	}
	s.numbers = map[wire.UUID][]int32{}
	for id := range s.Partitions {
		lists.AppendAt(s.numbers, id.Topic, id.Partition)
	}
	for _, numbers := range s.numbers {
		slices.Sort(numbers)
	}
	for _, topics := range s.byName {
		slices.SortFunc(topics, func(a, b *kraft.Topic) int {
			return cmp.Or(cmp.Compare(a.CreatedAt, b.CreatedAt), slices.Compare(a.ID[:], b.ID[:]))
		})
	}
}

// TopicByName returns every topic that has had this name, oldest first. The caller must not modify the list.
func (s *State) TopicByName(name string) []*kraft.Topic {
	s.indexOnce.Do(s.buildIndexes)
	return s.byName[name]
}

// Last returns the newest state of a partition, or nil if the partition is not known.
func (s *State) Last(topic wire.UUID, partition int32) *kraft.Change {
	p := s.Partitions[kraft.PartitionID{Topic: topic, Partition: partition}]
	if p == nil {
		return nil
	}
	return lists.LastOrNil(p.Changes)
}

// LastGapFrom returns the last of some ordered gaps if it includes offsets from the given one on, or else nil.
func LastGapFrom(gaps []kraft.Gap, offset int64) *kraft.Gap {
	if last := lists.LastOrNil(gaps); last != nil && last.To > offset {
		return last
	}
	return nil
}

// HasGapAfter reports whether changes are missing after the last known one of a broker, so that its state is unknown.
func (s *State) HasGapAfter(broker int32) bool {
	if s == nil {
		return false
	}
	knownTo := s.SnapshotEnd
	if b := s.Brokers[broker]; b != nil {
		knownTo = max(knownTo, lists.Last(b.Events).Offset+1)
	}
	return LastGapFrom(s.Gaps, knownTo) != nil
}

// PartitionCount returns how many partitions a topic has or had. atLeast is a known lower bound.
func (s *State) PartitionCount(topic wire.UUID, atLeast int32) int32 {
	s.indexOnce.Do(s.buildIndexes)
	count := int32(0)
	if numbers := s.numbers[topic]; len(numbers) > 0 {
		count = max(lists.Last(numbers)+1, 0)
	}
	return max(count, atLeast)
}

// PartitionsOf yields the known partitions of a topic, in the order of their numbers.
func (s *State) PartitionsOf(topic wire.UUID) iter.Seq2[int32, *kraft.Partition] {
	s.indexOnce.Do(s.buildIndexes)
	return func(yield func(int32, *kraft.Partition) bool) {
		for _, n := range s.numbers[topic] {
			if !yield(n, s.Partitions[kraft.PartitionID{Topic: topic, Partition: n}]) {
				return
			}
		}
	}
}

// Config returns the value that one topic or broker had stored under a key, after the change at the
// given offset. It applies no defaults; use [TopicConfig] to learn which value was in force.
func (s *State) Config(at int64, resourceType int8, resource, key string) (value string, ok bool) {
	s.indexOnce.Do(s.buildIndexes)
	changes := lists.Through(s.configs[configKey{resourceType, resource, key}], at, func(c **kraft.ConfigChange) int64 { return (*c).Offset })
	if len(changes) == 0 || lists.Last(changes).Value == nil { // never set, or deleted
		return "", false
	}
	return *lists.Last(changes).Value, true
}

// ConfigsFor returns Configs without the changes of other topics.
func (s *State) ConfigsFor(topic string) (out []kraft.ConfigChange) {
	s.indexOnce.Do(s.buildIndexes)
	positions := slices.Concat(s.ofTopic[topic], s.ofNoTopic)
	slices.Sort(positions)
	for _, i := range positions {
		out = append(out, s.Configs[i])
	}
	return out
}

// SettingsAt returns, for each setting stored at an offset, the change that set its value, oldest first. None of the
// changes has a nil Value.
func (s *State) SettingsAt(at int64) (out []kraft.ConfigChange) {
	seen := map[configKey]bool{}
	for _, c := range slices.Backward(s.Configs) {
		key := configKey{c.ResourceType, c.ResourceName, c.Name}
		if c.Offset > at || seen[key] {
			continue
		}
		if seen[key] = true; c.Value != nil {
			out = append(out, c)
		}
	}
	slices.Reverse(out)
	return out
}

// ControllerAt returns the id of the active controller at an offset, or NoBroker if it is not known.
func (s *State) ControllerAt(at int64) int32 {
	for _, c := range slices.Backward(s.Controllers) {
		if c.Offset <= at {
			return c.ID
		}
	}
	return NoBroker
}

// FeatureAt returns the level of a feature, such as metadata.version, at an offset.
func (s *State) FeatureAt(at int64, name string) (level int16, ok bool) {
	for _, f := range slices.Backward(s.Features[name]) {
		if f.Offset <= at {
			return f.Level, true
		}
	}
	return 0, false
}
