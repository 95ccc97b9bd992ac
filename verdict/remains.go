package verdict

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/broker"
	"kafsck/incident/model"
)

// Remains sums up, by topic, the records that Kafka has removed and that can still be saved. They change
// neither the class nor the exit code, because a deletion is usually deliberate.
type Remains struct {
	// Release is the cluster's Kafka release, which the commands for Kafka's tools depend on.
	Release broker.Version
	// Controllers is set if the groups' offsets are in -stray directories although nobody deleted them. That means the
	// cluster has lost all its metadata, which can be restored by rebuilding it for these controllers.
	Controllers []int32

	topics map[remainsKey]TopicRemains
	inUse  map[string]bool // the names of the topics that are in service and have records
}

type remainsKey struct {
	cluster   *model.Cluster
	topic, id string
	why       model.Removal
}

// TopicRemains is the sum of the Remains of a topic's partitions.
type TopicRemains struct {
	model.Remains
	Topic, TopicID string
	Partitions     int // the number of partitions with such records
	// Reported is set if the finding topics-set-aside names the topic.
	Reported bool
}

// Add counts a partition. It ignores records that retention removed from Kafka's internal topics, since those must not
// be produced again.
func (r *Remains) Add(p *model.Partition) {
	if r.inUse == nil {
		r.inUse = map[string]bool{}
	}
	r.inUse[p.Topic] = r.inUse[p.Topic] || p.Removal == "" && FactsOf(p).HasRecords
	x := p.Remains
	if x == nil || x.Why == model.RemovedByRetention && IsInternal(p.Topic) {
		return
	}
	if r.topics == nil {
		r.topics = map[remainsKey]TopicRemains{}
		r.Release, _ = p.Cluster.ReleaseFor(broker.Latest, false)
	}
	if p.Topic == "__consumer_offsets" && len(p.Unserved) > 0 && r.Controllers == nil {
		r.Controllers = model.VoterIDs(p.Cluster)
	}
	key := remainsKey{p.Cluster, p.Topic, p.TopicID, x.Why}
	t := r.topics[key]
	t.add(TopicRemains{*x, p.Topic, p.TopicID, 1, len(p.Unserved) > 0})
	r.topics[key] = t
}

func (t *TopicRemains) add(o TopicRemains) {
	t.Topic, t.TopicID, t.Why, t.Partitions = o.Topic, o.TopicID, o.Why, t.Partitions+o.Partitions
	t.Records, t.Brokers = Sum(t.Records, o.Records), Union(slices.Clone(t.Brokers), o.Brokers...)
	t.Estimated, t.Pending, t.NameTaken = t.Estimated || o.Estimated, t.Pending || o.Pending, t.NameTaken || o.NameTaken
	t.InBundle, t.Reported, t.Diverged = t.InBundle || o.InBundle, t.Reported || o.Reported, t.Diverged || o.Diverged
	t.Missed = t.Missed || o.Missed
	if o.Queued && (!t.Queued || o.DelayMs < t.DelayMs) {
		t.Queued, t.DelayMs, t.DelayAssumed = true, o.DelayMs, o.DelayAssumed
	}
	t.DeletedMs = max(t.DeletedMs, o.DeletedMs)
}

// KeptUntilMs returns when a broker that keeps running will remove the files, or 0 if that is not known.
func (t *TopicRemains) KeptUntilMs() int64 {
	if !t.Queued || t.Pending || t.DeletedMs == 0 {
		return 0
	}
	return Sum(t.DeletedMs, t.DelayMs)
}

// Topics returns the topics that were removed in any of the given ways, or all topics if no way is given. User topics
// come first, ordered by descending number of records.
func (r *Remains) Topics(ways ...model.Removal) []TopicRemains {
	list := slices.DeleteFunc(slices.Collect(maps.Values(r.topics)), func(t TopicRemains) bool { return len(ways) > 0 && !slices.Contains(ways, t.Why) })
	rank := func(t TopicRemains) int64 {
		if IsInternal(t.Topic) {
			return 0
		}
		return t.Records
	}
	slices.SortFunc(list, func(a, b TopicRemains) int {
		return cmp.Or(cmp.Compare(rank(b), rank(a)), cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.TopicID, b.TopicID), cmp.Compare(a.Why, b.Why))
	})
	return list
}

// IsRefilled reports whether a new topic with the same name has records, which an adoption would replace.
func (r *Remains) IsRefilled(t TopicRemains) bool { return t.NameTaken && r.inUse[t.Topic] }

// Deleted returns the topics that were deleted, or may have been.
func (r *Remains) Deleted() []TopicRemains {
	return r.Topics(model.RemovedWithTopic, model.RemovedOrMoved)
}

// SumRemains adds up the given topics. The name fields of the result are meaningless.
func SumRemains(list []TopicRemains) (sum TopicRemains) {
	for _, t := range list {
		sum.add(t)
	}
	return sum
}
