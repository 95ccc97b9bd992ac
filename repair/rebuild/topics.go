package rebuild

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/repair/reinstate"
)

// epochMargin and producerMargin are added to the highest leader epoch and producer id on disk.
const (
	epochMargin    = 1000
	producerMargin = 1_000_000
	// unseenProducerMargin applies if parts of a log were not read. No cluster has handed out that many ids.
	unseenProducerMargin = 1 << 32
)

// maxEmpty limits how many partitions of a topic are created without a copy, since a directory name can contain any
// partition number.
const maxEmpty = 10_000

// chooseTopics keeps one topic for each name. It prefers live directories with records, then -stray ones with records.
func (b *planner) chooseTopics(all []*diskTopic, remnants []remnant) (chosen, others []*diskTopic, err error) {
	byName := map[string][]*diskTopic{}
	for _, t := range all {
		deleted := slices.ContainsFunc(remnants, func(r remnant) bool {
			known := lookUp(r.State, t)
			return known != nil && known.RemovedAt >= 0
		})
		if deleted {
			others = append(others, t)
		} else {
			lists.AppendAt(byName, t.name, t)
		}
	}
	for _, name := range lists.SortedKeys(byName) {
		list := byName[name]
		slices.SortStableFunc(list, func(x, y *diskTopic) int {
			return cmp.Or(cmp.Compare(y.liveBytes, x.liveBytes), cmp.Compare(y.strayBytes, x.strayBytes))
		})
		for _, t := range list[1:] {
			mayBeCurrent := t.liveBytes > 0 || t.strayBytes > 0 && (list[0].liveBytes == 0 || slices.ContainsFunc(remnants, func(r remnant) bool { return neverKnew(r.State, t) }))
			if mayBeCurrent {
				return nil, nil, assemble.Refusef("two topics called %s have records, such as in %s and %s, and only one can have that name. "+
					"Move all directories of the other one out of the log directories; kafsck ls shows their topic ids", name, list[0].example(), t.example())
			}
		}
		chosen, others = append(chosen, list[0]), append(others, list[1:]...)
	}
	return chosen, others, nil
}

// example names the largest directory of a topic.
func (t *diskTopic) example() string {
	var all []*model.Copy
	for _, number := range lists.SortedKeys(t.partitions) {
		all = append(all, t.partitions[number].copies...)
	}
	return lists.MaxBy(all, func(a *model.Copy) int64 { return a.Log.Bytes }).Dir
}

// addTopic puts a topic into the new metadata.
func (b *planner) addTopic(t *diskTopic) error {
	var known *kraft.Topic
	if b.older != nil {
		known = lookUp(b.older.State, t)
	}
	if t.id.IsZero() {
		if t.id = assemble.NewID(); known != nil && !clusterstate.IsStandIn(known.ID) {
			t.id = known.ID
		}
	}
	var count int64
	for number := range t.partitions {
		count = max(count, int64(number)+1)
	}
	if count-int64(len(t.partitions)) > maxEmpty {
		return assemble.Refusef("topic %s has a partition %d, but only %d partitions are among the inputs. Move the directories that are not Kafka's out of the log directories", t.name, count-1, len(t.partitions))
	}
	topic := plan.RebuiltTopic{Name: t.name, ID: t.id, Chosen: known == nil}
	differ := false
	for number := int32(0); int64(number) < count || b.olderState(known, number) != nil; number++ {
		d := t.partitions[number]
		if d != nil && d.obstacle != nil {
			return d.obstacle
		}
		p, found := b.assign(d, b.olderState(known, number))
		if !found {
			b.Empty = append(b.Empty, fmt.Sprintf("%s-%d", t.name, number))
		}
		if topic.Partitions = append(topic.Partitions, p); d == nil {
			continue
		}
		differ = differ || len(d.best) < len(p.Replicas)
		b.Truncated = append(b.Truncated, d.truncated...)
		b.prepareDirs(t, d)
		b.transactions.Add(d.Partition, d.asStarted())
		if known != nil {
			config := clusterstate.NewTopicConfig(b.older.State, b.Properties, t.name).OnBroker(p.Leader)
			topic.Expiry = reinstate.AddExpiry(b.Reader, topic.Expiry, d.best[0], config, b.opt.Now)
			if d.remote {
				topic.Expiry = reinstate.AddRemoteExpiry(topic.Expiry, b.inc.RemoteSegments(b.Ctx).Of(d.Partition), d.best[0], config, b.opt.Now)
			}
		}
	}
	b.placeEmpty(topic.Partitions)
	topic.Settings = b.settings(t, &topic, differ)
	b.Topics = append(b.Topics, topic)
	return nil
}

// olderState returns the last state of a partition in the older metadata, or nil.
func (b *planner) olderState(t *kraft.Topic, number int32) *kraft.Change {
	if t == nil {
		return nil
	}
	return b.older.Last(t.ID, number)
}

// assign makes the copies of a partition its replicas. Brokers that are not among the inputs keep their replicas from
// the older metadata. Otherwise they would set those replicas aside when they return. found is false if no copy is
// known.
func (b *planner) assign(d *diskPartition, older *kraft.Change) (p plan.RebuiltPartition, found bool) {
	var highest int32
	if d != nil {
		leader := slices.MinFunc(d.best, func(x, y *model.Copy) int { return cmp.Compare(b.leads[x.Broker.ID], b.leads[y.Broker.ID]) })
		p.Leader, highest = leader.Broker.ID, max(d.epoch, 0)
		b.leads[p.Leader]++
		for _, c := range slices.Concat([]*model.Copy{leader}, d.copies) { // the first replica is the preferred leader
			if !slices.Contains(p.Replicas, c.Broker.ID) {
				p.Replicas, p.Directories = append(p.Replicas, c.Broker.ID), append(p.Directories, b.directoryIDs[c.Log.Partition.LogDir])
			}
		}
	}
	if older != nil {
		highest = max(highest, older.LeaderEpoch)
		for _, id := range older.Replicas {
			if b.Broker(id) != nil {
				continue
			}
			if d == nil && (len(p.Replicas) == 0 || id == older.Leader) {
				p.Leader = id // the partition stays offline until that broker returns
			}
			p.Replicas, p.Directories = append(p.Replicas, id), append(p.Directories, wire.UUID{})
			b.AbsentBrokers = append(b.AbsentBrokers, id)
		}
	}
	p.LeaderEpoch = int32(min(int64(highest)+epochMargin, math.MaxInt32))
	return p, len(p.Replicas) > 0
}

// placeEmpty assigns each partition that has no copy to the brokers of another partition of its topic.
func (b *planner) placeEmpty(partitions []plan.RebuiltPartition) {
	model := partitions[slices.IndexFunc(partitions, func(p plan.RebuiltPartition) bool { return len(p.Replicas) > 0 })]
	for p := range lists.Pointers(partitions) {
		if len(p.Replicas) == 0 {
			p.Replicas, p.Leader, p.Directories = model.Replicas, model.Leader, make([]wire.UUID, len(model.Replicas))
		}
	}
}

// absentTopics returns the topics of the older metadata whose replicas are all on absent brokers. Any other topic
// without directories has since been deleted.
func (b *planner) absentTopics(onDisk []*diskTopic) (out []*diskTopic) {
	if b.older == nil {
		return nil
	}
	names := map[string]bool{}
	for _, t := range onDisk {
		names[t.name] = true
	}
	for _, t := range b.older.Topics {
		absent := t.RemovedAt < 0 && !names[t.Name] && !clusterstate.IsStandIn(t.ID) && b.olderState(t, 0) != nil
		for number := int32(0); absent && b.olderState(t, number) != nil; number++ {
			replicas := b.olderState(t, number).Replicas
			absent = len(replicas) > 0 && !slices.ContainsFunc(replicas, func(id int32) bool { return b.Broker(id) != nil })
		}
		if absent {
			out = append(out, &diskTopic{name: t.Name, id: t.ID})
		}
	}
	lists.SortBy(out, func(x *diskTopic) string { return x.name })
	return out
}

// settings returns a topic's settings from the older metadata, or else settings under which Kafka deletes nothing.
func (b *planner) settings(t *diskTopic, topic *plan.RebuiltTopic, replicasDiffer bool) (list []plan.Setting) {
	values := map[string]string{}
	switch internal := clusterstate.InternalTopicSettings(t.name); {
	case !topic.Chosen:
		for _, c := range b.olderTopicSettings[t.name] {
			value, keep := clusterstate.Fit(b.release, c.Name, *c.Value)
			if keep {
				values[c.Name] = value
			}
			if !keep || value != *c.Value {
				topic.Adjusted = append(topic.Adjusted, plan.Setting{Name: c.Name, Value: *c.Value})
			}
		}
	case internal != nil:
		if values = internal; t.name != "__consumer_offsets" { // the other internal topics are created with their own minimum ISR
			fewest := slices.MinFunc(topic.Partitions, func(x, y plan.RebuiltPartition) int { return cmp.Compare(len(x.Replicas), len(y.Replicas)) })
			values[clusterstate.MinISR] = strconv.Itoa(min(2, len(fewest.Replicas)))
		}
	case !t.remote && (t.compacted || t.name == "_schemas"):
		// Kafka Connect and Schema Registry refuse a topic with another cleanup policy. The compaction lag stops the
		// cleaner from removing anything.
		values[clusterstate.CleanupPolicy], values[clusterstate.MinCompactionLagMs] = "compact", strconv.FormatInt(math.MaxInt64, 10)
	default:
		keepForever(values, t.tiered)
	}
	if t.remote && !allowsTier(values) { // older settings, including their retention, are then from before the topic became tiered
		keepForever(values, true)
		topic.Chosen = true
		topic.Expiry = nil
	}
	if topic.Chosen || replicasDiffer {
		values[clusterstate.UncleanElection] = "false"
	}
	list = []plan.Setting{}
	for _, name := range lists.SortedKeys(values) {
		list = append(list, plan.Setting{Name: name, Value: values[name]})
	}
	return list
}

// keepForever adds the settings under which Kafka neither deletes nor compacts a topic.
func keepForever(values map[string]string, tiered bool) {
	values[clusterstate.CleanupPolicy] = "delete"
	values[clusterstate.RetentionMs] = "-1"
	values[clusterstate.RetentionBytes] = "-1"
	if tiered {
		values[clusterstate.RemoteStorageEnable] = "true"
	}
}
