package adopt

import (
	"maps"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logread"
	"kafsck/kraft"
	"kafsck/repair/internal/plan"
	"kafsck/repair/internal/reinstate"
	"kafsck/replica"
)

// NotReady says what must be done on the cluster before a plan can be made.
type NotReady struct {
	Kafka broker.Version
	// Create lists the topics that do not exist again yet.
	Create []NewTopic
	// Running is set if a broker was running when it was copied, or is running now.
	Running bool
	// Perishable is set if old directories among the PATHs are -delete directories. InUse is set if a running
	// broker has such a directory, and is about to remove it.
	Perishable, InUse bool
}

func (n *NotReady) Error() string {
	var names []string
	for _, t := range n.Create {
		names = append(names, t.Name)
	}
	if len(names) == 0 {
		return "the brokers were running. Stop them, copy their log directories again, and plan on those copies"
	}
	return "create " + words.Plural(len(names), "topic ", "topics ") + words.List(names) + " again, stop the brokers, and plan on new copies of their log directories"
}

// NewTopic describes the topic that an old one needs.
type NewTopic struct {
	Name              string
	Records           int64
	Partitions        int32
	ReplicationFactor int
	// Assignment has the brokers of each partition. It is nil unless all have the same number of them.
	Assignment [][]int32
	// Absent are the brokers of the assignment that are not among the inputs.
	Absent []int32
	// Settings are the old topic's own, with retention turned off. Retention has the limits that it had instead.
	Settings, Retention []plan.Setting
	// Known is set if cluster metadata shows the old topic. Otherwise its settings and its number of partitions are guesses.
	Known bool
}

// maxPartitions bounds the partition numbers that are believed.
const maxPartitions = 100_000

// partitionCount returns how many partitions the old topic had, as far as the inputs show.
func (o *oldTopic) partitionCount() int32 {
	n := min(slices.Max(o.numbers()), maxPartitions) + 1
	if o.known == nil {
		return n
	}
	return o.state.PartitionCount(o.known.ID, n)
}

// mayPredate reports whether the old topic may be from before a cluster's present metadata, which then hand out
// its producer ids again. A broker makes a -delete directory only for a topic that it knew.
func (o *oldTopic) mayPredate(cl *incident.Cluster) bool {
	for c, p := range o.found {
		if p.Cluster.ID == cl.ID && c.State == replica.Delete || p.Cluster == cl && p.Metadata.Topic != nil {
			return false
		}
	}
	return true
}

// settings returns the old topic's own settings, and whether any cluster state knows them.
func (o *oldTopic) settings() (values map[string]string, known bool) {
	values = map[string]string{}
	t := o.known
	if t == nil {
		return values, false
	}
	at := int64(clusterstate.Now)
	if t.RemovedAt >= 0 {
		at = t.RemovedAt - 1
	}
	for _, c := range o.state.SettingsAt(at) {
		if c.ResourceType == kraft.ResourceTopic && c.ResourceName == t.Name {
			values[c.Name] = *c.Value
		}
	}
	return values, true
}

// compacted reports whether the old topic's cleanup policy included compact, or its logs show compaction.
func (o *oldTopic) compacted() bool {
	values, _ := o.settings()
	if policy, set := values[clusterstate.CleanupPolicy]; set {
		return strings.Contains(policy, "compact")
	}
	for c, p := range o.found {
		if reinstate.Compacted(p, c) {
			return true
		}
	}
	return false
}

// brokersOf returns the brokers for a partition of the new topic: those that the metadata gave the old one, or else
// those with a copy.
func (o *oldTopic) brokersOf(number int32, cl *incident.Cluster) (brokers []int32) {
	if o.known != nil {
		if last := o.state.Last(o.known.ID, number); last != nil {
			return last.Replicas
		}
	}
	for _, c := range o.copies[number] {
		if cl.Broker(c.Broker.ID) != nil && !slices.Contains(brokers, c.Broker.ID) {
			brokers = append(brokers, c.Broker.ID)
		}
	}
	if slices.Sort(brokers); len(brokers) == 0 {
		return nil
	}
	first := int(number) % len(brokers) // the first replica leads, so take turns
	return slices.Concat(brokers[first:], brokers[:first])
}

// recreation describes the topic to create. Its replicas go where the old ones were, so that no log has to be
// copied to another broker.
func (o *oldTopic) recreation(r *logread.Reader, name string, cl *incident.Cluster) NewTopic {
	t := NewTopic{Name: name, Partitions: o.partitionCount(), ReplicationFactor: 1}
	for number := range t.Partitions {
		var records int64
		for _, c := range o.copies[number] {
			records = max(records, reinstate.Records(r, c, c.Log.LogStartOffset))
		}
		brokers := o.brokersOf(number, cl)
		t.Assignment, t.Records, t.ReplicationFactor = append(t.Assignment, brokers), t.Records+records, max(t.ReplicationFactor, len(brokers))
		for _, id := range brokers {
			if cl.Broker(id) == nil && !slices.Contains(t.Absent, id) {
				t.Absent = append(t.Absent, id)
			}
		}
	}
	if slices.ContainsFunc(t.Assignment, func(ids []int32) bool { return len(ids) != t.ReplicationFactor }) {
		t.Assignment = nil
	}
	values, known := o.settings()
	if t.Known = known; !known && o.compacted() {
		values[clusterstate.CleanupPolicy] = "compact"
	}
	for _, limit := range []string{clusterstate.RetentionMs, clusterstate.RetentionBytes} {
		if value, set := values[limit]; set && value != "-1" {
			t.Retention = append(t.Retention, plan.Setting{Name: limit, Value: value})
		}
		values[limit] = "-1"
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		// The metadata do not show whether the brokers were upgraded, so the command must suit the newest release too.
		value, accepted := clusterstate.Fit(broker.Latest, key, values[key])
		// Throttles name the old replicas, and the old topic's remote segments are deleted with it.
		if accepted && !strings.HasSuffix(key, ".throttled.replicas") && !strings.HasPrefix(key, "remote.") && !strings.HasPrefix(key, "local.retention.") {
			t.Settings = append(t.Settings, plan.Setting{Name: key, Value: value})
		}
	}
	return t
}

// noteOld records whether the old directories among the PATHs of cl are about to be removed.
func (n *NotReady) noteOld(o *oldTopic, cl *incident.Cluster) {
	for c, p := range o.found {
		if p.Cluster == cl && c.State != replica.Stray {
			n.Perishable, n.InUse = true, n.InUse || c.Log.Partition.LogDir.InUse()
		}
	}
}
