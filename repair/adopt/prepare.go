package adopt

import (
	"math"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/reinstate"
	"kafsck/replica"
	"kafsck/replica/logread"
)

// NotReady says what must be done on the cluster before a plan can be made.
type NotReady struct {
	Kafka broker.Version
	// Create lists the topics that have not been recreated yet.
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

// NewTopic describes the topic that must be created to adopt an old one.
type NewTopic = clusterstate.Successor

// describe returns what the inputs show of the old topic, apart from its replicas.
func (o *oldTopic) describe() *clusterstate.DeletedTopic {
	old := &clusterstate.DeletedTopic{Topic: o.known, State: o.state, Partitions: min(slices.Max(o.numbers()), math.MaxInt32-1) + 1}
	for c, p := range o.found {
		old.LooksCompacted = old.LooksCompacted || reinstate.Compacted(p, c)
	}
	return old
}

func (o *oldTopic) partitionCount() int32 { return o.describe().PartitionCount() }

// mayPredate reports whether the old topic may be older than the cluster's current metadata, in which case its producer
// ids will be handed out again. A -delete directory rules that out, because a broker makes one only for a topic that it
// knew.
func (o *oldTopic) mayPredate(cl *model.Cluster) bool {
	if o.isCopiedIn {
		return true
	}
	for c, p := range o.found {
		if p.Cluster.ID == cl.ID && c.State == replica.Delete || p.Cluster == cl && p.Metadata.Topic != nil {
			return false
		}
	}
	return true
}

// compacted reports whether the old topic's cleanup policy included compact, or its logs show compaction.
func (o *oldTopic) compacted() bool {
	old := o.describe()
	if policy, set := old.Settings()[clusterstate.CleanupPolicy]; set {
		return strings.Contains(policy, "compact")
	}
	return old.LooksCompacted
}

// brokersOf returns the brokers for a partition of the new topic: those that the metadata gave the old one, or else
// those with a copy.
func (o *oldTopic) brokersOf(number int32, cl *model.Cluster) (brokers []int32) {
	if o.known != nil {
		if last := o.state.Last(o.known.ID, number); last != nil {
			return last.Replicas
		}
	}
	for _, c := range o.copies[number] {
		if cl.Broker(c.Broker.ID) != nil {
			brokers = lists.AppendNew(brokers, c.Broker.ID)
		}
	}
	if slices.Sort(brokers); len(brokers) == 0 {
		return nil
	}
	first := int(number) % len(brokers) // the first replica is the leader, so rotate the list
	return slices.Concat(brokers[first:], brokers[:first])
}

// recreation describes the topic to create. Its replicas go where the old ones were, so that no log has to be
// copied to another broker.
func (o *oldTopic) recreation(r *logread.Reader, name string, cl *model.Cluster) NewTopic {
	t := o.describe().Successor(name)
	for number := range t.Partitions {
		var records int64
		for _, c := range o.copies[number] {
			records = max(records, reinstate.Records(r, c, c.Log.LogStartOffset))
		}
		brokers := o.brokersOf(number, cl)
		t.Assignment, t.Records, t.ReplicationFactor = append(t.Assignment, brokers), t.Records+records, max(t.ReplicationFactor, len(brokers))
		for _, id := range brokers {
			if cl.Broker(id) == nil {
				t.Absent = lists.AppendNew(t.Absent, id)
			}
		}
	}
	if slices.ContainsFunc(t.Assignment, func(ids []int32) bool { return len(ids) != t.ReplicationFactor }) {
		t.Assignment = nil
	}
	return t
}

// noteOld records whether the old directories among the PATHs of cl are about to be removed.
func (n *NotReady) noteOld(o *oldTopic, cl *model.Cluster) {
	for c, p := range o.found {
		if p.Cluster == cl && c.State != replica.Stray && !o.isCopiedIn {
			n.Perishable, n.InUse = true, n.InUse || c.Log.Partition.LogDir.InUse()
		}
	}
}
