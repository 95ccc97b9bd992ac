package adopt

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/replica"
)

// oldTopic is the directories of one topic id that may be adopted.
type oldTopic struct {
	id string
	// copies has the logs of each partition. found maps each log to the partition that it was read with.
	copies map[int32][]*model.Copy
	found  map[*model.Copy]*model.Partition
	// known is the topic's entry in state. Both are nil if no cluster state knows the topic.
	known    *kraft.Topic
	state    *clusterstate.State
	newestMs int64
	bytes    int64
	remote   *model.Copy // see findRemotePart
	// isCopiedIn is set if somebody has put these logs of another cluster in the place of the new topic's replicas.
	isCopiedIn bool
}

// numbers returns the partitions that have a copy, in order.
func (o *oldTopic) numbers() []int32 { return lists.SortedKeys(o.copies) }

// oldTopics groups the -delete and -stray directories of partitions by topic id. If earlier is set, the partitions come
// from an earlier copy, and live directories count too unless they belong to the new topic.
func oldTopics(into map[string]*oldTopic, partitions []*model.Partition, newID string, earlier bool) {
	for _, p := range partitions {
		for _, c := range p.Copies {
			setAside := c.State == replica.Delete || c.State == replica.Stray || c.State == replica.Live && p.Metadata.Removed // still live if its broker was down during the deletion
			backup := earlier && c.State == replica.Live && (p.TopicID != newID || newID == "")
			if !c.Readable() || !setAside && !backup {
				continue
			}
			addCopy(into, p, c)
		}
	}
}

// addCopy adds a log to the old topic of its id, and returns that topic.
func addCopy(into map[string]*oldTopic, p *model.Partition, c *model.Copy) *oldTopic {
	o := into[p.TopicID]
	if o == nil {
		o = &oldTopic{id: p.TopicID, copies: map[int32][]*model.Copy{}, found: map[*model.Copy]*model.Partition{}}
		into[p.TopicID] = o
	}
	o.copies[p.Number], o.found[c] = append(o.copies[p.Number], c), p
	o.newestMs, o.bytes = max(o.newestMs, c.Log.MaxTimestamp), o.bytes+c.Log.Bytes
	if p.Metadata.Topic != nil {
		o.known, o.state = p.Metadata.Topic, p.Cluster.State
	}
	return o
}

// copiedIn groups the live directories that come from another cluster by topic id. If one with a foreign id shows that,
// so do all with that id.
func copiedIn(partitions []*model.Partition) map[string]*oldTopic {
	foreignIDs := map[string]bool{}
	for _, p := range partitions {
		if p.Metadata.Foreign && slices.ContainsFunc(p.Copies, func(c *model.Copy) bool { return assemble.IsOfOtherCluster(p, c) }) {
			foreignIDs[p.TopicID] = true
		}
	}
	topics := map[string]*oldTopic{}
	for _, p := range partitions {
		for _, c := range p.ReadableLive() {
			if foreignIDs[p.TopicID] || assemble.IsOfOtherCluster(p, c) {
				addCopy(topics, p, c).isCopiedIn = true
			}
		}
	}
	return topics
}

// leavesAlone reports whether the adoption does not concern a partition of the new topic, which may then have records.
func (o *oldTopic) leavesAlone(number int32) bool { return o.isCopiedIn && len(o.copies[number]) == 0 }

// chooseOld picks the old topic that a request means.
func chooseOld(r Request, all map[string]*oldTopic, newID string) (*oldTopic, error) {
	list := slices.DeleteFunc(slices.Collect(maps.Values(all)), func(o *oldTopic) bool { return o.bytes == 0 && o.remote == nil })
	slices.SortFunc(list, func(a, b *oldTopic) int { return cmp.Or(cmp.Compare(b.newestMs, a.newestMs), cmp.Compare(a.id, b.id)) })
	if r.ID == "" && len(list) > 1 { // directories with the id of the new topic are only replicas that were moved
		list = slices.DeleteFunc(list, func(o *oldTopic) bool { return o.id == newID && newID != "" })
	}
	var choices words.Phrases
	for _, o := range list {
		if o.id == r.ID && r.ID != "" || r.ID == "" && len(list) == 1 {
			return o, nil
		}
		choices.Addf("%s@%s (%s, last written %s)", r.Topic, o.id, words.Partitions(len(o.copies)), words.Time(o.newestMs))
	}
	if len(list) == 0 {
		return nil, assemble.Refusef("no -delete or -stray directory of topic %s with records is among the inputs. A running broker removes -delete directories within "+
			"a minute, so give the copies that still have them with --with", r.Topic)
	}
	return nil, assemble.Refusef("%s. Give --adopt one of these: %s", words.If(r.ID == "", "several old topics are called "+r.Topic, "no old topic "+r.Topic+" has the id "+r.ID), words.List(choices))
}
