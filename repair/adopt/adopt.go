package adopt

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"kafsck/batch"
	"kafsck/broker/clusterstate"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/tails"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/opentxn"
	"kafsck/repair/plan"
	"kafsck/repair/reinstate"
)

// Request names a topic to adopt. ID chooses among several old topics of that name, and may be empty.
type Request struct{ Topic, ID string }

// adoptedEpoch is the leader epoch of all adopted batches.
const adoptedEpoch = 0

// planner holds the state of one Plan call.
type planner struct {
	*assemble.Planner
	inc     *incident.Incident
	cluster *model.Cluster
	opt     reinstate.Options
}

// topic is one request with the directories that were found for it.
type topic struct {
	Request
	current []*model.Partition // the partitions among the PATHs that have this topic name
	*oldTopic
	newID     string
	compacted bool
	stamp     plan.Stamp
}

// Plan plans the adoption of the requested topics. The error is a *NotReady, a *reinstate.Refused, or one of the errors
// common to all planners.
func Plan(ctx context.Context, inc *incident.Incident, requests []Request, opt reinstate.Options) (*plan.Plan, error) {
	transactions := func(o *incident.Options) []*bool { return []*bool{&o.Transactions} }
	inc = assemble.WithStages(inc, transactions)
	if opt.Earlier != nil {
		opt.Earlier = assemble.WithStages(opt.Earlier, transactions)
	}
	cl, err := reinstate.Cluster(inc, opt.Earlier)
	if err != nil {
		return nil, err
	}
	release, hint := cl.ReleaseFor(opt.Kafka, opt.KafkaNamed)
	b := &planner{assemble.NewPlanner(ctx, assemble.NewPlan(opt.Kafsck, release, opt.Now), inc.Case, opt.Typed), inc, cl, opt}
	b.AddBundles(inc.Case)
	p := b.Plan
	if p.Adopted = new(plan.Adopted); hint != nil {
		p.KafkaWhy = hint.Why
	}
	waiting := &NotReady{Kafka: release, Running: b.brokersRun()}
	var topics []*topic
	for _, r := range requests {
		t, exists, err := b.find(r)
		if err != nil {
			return nil, err
		}
		if waiting.noteOld(t.oldTopic, cl); !exists {
			waiting.Create = append(waiting.Create, t.recreation(b.Reader, r.Topic, cl))
		}
		topics = append(topics, t)
	}
	if len(waiting.Create) > 0 {
		return nil, waiting
	}
	for _, t := range topics {
		if err := b.planTopic(t); err != nil {
			return nil, cmp.Or(b.Failure(), err)
		}
	}
	if waiting.Running { // checked last, so that nobody stops a cluster for a plan that is then refused
		return nil, waiting
	}
	for i := range p.Actions {
		p.Adopted.Actions = append(p.Adopted.Actions, p.Actions[i].ID)
	}
	b.confirmTogether()
	if err := b.Finish(opt.Hash, opt.Progress); err != nil {
		return nil, err
	}
	return p, p.Validate()
}

// brokersRun reports whether a broker with partitions is running, or was when it was copied.
func (b *planner) brokersRun() bool {
	return slices.ContainsFunc(b.cluster.Brokers, func(node *logdir.Broker) bool {
		hot := slices.ContainsFunc(b.inc.HotCopies, func(h model.HotCopy) bool { return h.Broker == b.cluster.BrokerRefs[node] })
		return node.HasPartitions() && (hot || slices.ContainsFunc(node.Dirs, (*logdir.LogDir).InUse))
	})
}

// find reads the directories that have the requested topic name, and reports whether the topic has been recreated.
func (b *planner) find(r Request) (t *topic, exists bool, err error) {
	t = &topic{Request: r}
	if t.current, err = b.read(b.inc, r.Topic, b.opt.Seen); err != nil {
		return nil, false, err
	}
	t.newID, exists = newID(b.cluster, r.Topic, t.current)
	all := map[string]*oldTopic{}
	oldTopics(all, t.current, t.newID, false)
	if b.opt.Earlier != nil {
		earlier, err := b.read(b.opt.Earlier, r.Topic, nil)
		if err != nil {
			return nil, false, err
		}
		oldTopics(all, earlier, t.newID, true)
	} else if copied := copiedIn(t.current); len(copied) > 0 && (r.ID == "" || copied[r.ID] != nil) {
		all = copied
	}
	for _, o := range all {
		o.remote = b.findRemotePart(o)
	}
	if t.oldTopic, err = chooseOld(r, all, t.newID); err != nil {
		return nil, false, err
	}
	if t.remote != nil {
		return nil, false, refuseRemotePart(r.Topic, t.remote)
	}
	t.compacted, t.stamp = t.oldTopic.compacted(), plan.Stamp{LeaderEpoch: adoptedEpoch}
	if t.mayPredate(b.cluster) {
		t.stamp.AddToProducerID = batch.AdoptedProducerIDs
	}
	return t, exists, nil
}

func (b *planner) read(inc *incident.Incident, name string, seen func(*model.Partition)) (list []*model.Partition, err error) {
	for p := range inc.Logs(b.Ctx, func(topic string, _ int32) bool { return topic == name }) {
		if err := reinstate.Readable(b.Reader, p); err != nil {
			return nil, err
		}
		if list = append(list, p); seen != nil {
			seen(p)
		}
	}
	return list, b.Err()
}

// planTopic adds the actions for all replicas of a topic.
func (b *planner) planTopic(t *topic) error {
	target, err := findNew(b.Reader, b.cluster, t)
	if err != nil {
		return err
	}
	for _, number := range t.numbers() {
		if len(target.replicas[number]) == 0 {
			return assemble.Refusef("the old topic %s has partition %d, but the new one has only %s among the inputs. Start the brokers, "+
				"raise it to %d with kafka-topics.sh --alter --partitions, and stop them again", t.Topic, number, words.Partitions(len(target.replicas)), t.partitionCount())
		}
	}
	adopted := b.Plan.Adopted
	adopted.AssignmentUnknown = adopted.AssignmentUnknown || !target.assigned
	result := plan.AdoptedTopic{Name: t.Topic, OldID: t.id, NewID: t.newID, Stamp: t.stamp}
	config := b.cluster.TopicConfig(t.Topic)
	for _, number := range target.numbers() {
		copies := t.copies[number]
		if t.leavesAlone(number) {
			continue
		}
		if len(copies) == 0 {
			result.Empty = append(result.Empty, number)
			continue
		}
		intact := lists.Without(copies, func(c *model.Copy) bool { return !reinstate.Intact(b.Reader, c.Log) })
		if len(intact) == 0 {
			return assemble.Refusef("every old directory of %s-%d is damaged, such as %s. Save its records with kafsck export --deleted, "+
				"or build an intact directory with kafsck salvage and give that with --with", t.Topic, number, copies[0].Dir)
		}
		equal := reinstate.Equals(intact, reinstate.Best(intact))
		best := slices.MinFunc(equal, func(a, b *model.Copy) int { return cmp.Compare(a.Log.LogStartOffset, b.Log.LogStartOffset) })
		equal = slices.DeleteFunc(equal, func(c *model.Copy) bool { return c.Log.LogStartOffset != best.Log.LogStartOffset })
		result.LeftOut = append(result.LeftOut, reinstate.Surpluses(b.Reader, t.found[best], best, copies)...)
		result.Expiry = reinstate.AddExpiry(b.Reader, result.Expiry, best, config.OnBroker(target.replicas[number][0].dir.Broker.ID), b.opt.Now)
		result.Records += b.planPartition(t, target.replicas[number], best, equal)
		result.Positions = append(result.Positions, b.positions(t, number, best.Log.LogEndOffset)...)
		result.Partitions++
		for _, p := range target.replicas[number] {
			result.Brokers = append(result.Brokers, p.dir.Broker.ID)
		}
		for _, c := range copies {
			c.Log.Release()
		}
	}
	if policy := config.Get(clusterstate.CleanupPolicy); result.Expiry == nil && policy.Has("compact") && !t.compacted {
		result.Expiry = &plan.Expiry{Setting: policy.Name, Value: policy.Value}
	}
	result.RetentionUnknown = config.LogSettings(false).Delete && config.Get(clusterstate.RetentionMs).Assumed
	result.Brokers = lists.Distinct(result.Brokers)
	adopted.Topics = append(adopted.Topics, result)
	return b.Err()
}

// planPartition gives each new replica the log of best, or the replica's own old copy if the two are equal. It returns
// the number of records.
func (b *planner) planPartition(t *topic, places []place, best *model.Copy, equal []*model.Copy) (records int64) {
	markers := b.endTransactions(t, best)
	for _, at := range places {
		source := best
		if i := slices.IndexFunc(equal, func(c *model.Copy) bool { return c.Broker.ID == at.dir.Broker.ID }); i >= 0 {
			source = equal[i]
		}
		root := b.ByDir[at.dir.Path]
		log := reinstate.Read(b.Planner, b.rootOf(t.found[source], source), root, t.found[source], source)
		log.Stamp(t.stamp)
		log.Append(markers)
		log.TopicID, log.HighWatermark, log.Compacted = t.newID, &log.End, t.compacted
		a, promise := log.Action(plan.Adopt, root)
		a.Does = fmt.Sprintf("%s (%s) from %s replace the empty log, with the new topic id and leader epoch %d", words.Offsets(log.Start, log.End), words.Records(log.Records), source.Dir, adoptedEpoch)
		a.Why = "the topic was created again, and this is the most complete intact copy of the old partition"
		if t.isCopiedIn {
			a.Does = fmt.Sprintf("%s (%s) from %s get this cluster's topic id, leader epoch %d and other producer ids", words.Offsets(log.Start, log.End), words.Records(log.Records), source.Dir, adoptedEpoch)
			a.Why = "the log comes from another cluster"
		}
		if at.current != nil && at.current.Log.LogEndOffset > 0 {
			a.Loses = []plan.PlanLoss{{To: at.current.Log.LogEndOffset, Records: new(int64(0)), HeldBy: []int32{}, Note: "transaction markers only"}}
		}
		for _, c := range t.copies[log.Partition] {
			if c.Log.Partition.LogDir == at.dir && !t.isCopiedIn { // otherwise the action replaces its files
				a.AddEdits(reinstate.Remove(c.Log.Partition)...)
			}
		}
		assemble.AddAction(b.Plan, a)
		b.Plan.Promises, records = append(b.Plan.Promises, promise), max(records, log.Records)
	}
	return records
}

// rootOf returns the root that has the files of an old copy.
func (b *planner) rootOf(p *model.Partition, c *model.Copy) *assemble.Target {
	if p.Cluster == b.cluster {
		return b.ByDir[c.Dir]
	}
	return b.EarlierRoot(c.Log.Partition, b.opt.EarlierTyped)
}

// endTransactions decides on the transactions that are open at the end of a log. It returns the markers of those
// whose outcome is proved.
func (b *planner) endTransactions(t *topic, c *model.Copy) []plan.NewBatch {
	if c.Log.Txns == nil || len(c.Log.Txns.Open) == 0 {
		return nil
	}
	current := *t.found[c]
	if current.Cluster = b.cluster; t.stamp.AddToProducerID != 0 {
		current.Cluster = nil // the current coordinators may know these ids as other producers
	}
	end := c.Log.LogEndOffset
	resolver := opentxn.Resolver{FromBundles: b.HasBundles()}
	resolver.Add(&current, &tails.Extension{End: end, Longest: c, Replicas: []tails.Replica{{Copy: c, From: end}}})
	result := resolver.Resolve(b.Reader, b.inc)
	markers := result.Batches[&current]
	for i := range markers {
		markers[i].LeaderEpoch = t.stamp.LeaderEpoch
		markers[i].Marker.ProducerID += t.stamp.AddToProducerID
	}
	b.Plan.Adopted.Transactions = append(b.Plan.Adopted.Transactions, result.Transactions...)
	return markers
}

// confirmTogether asks for confirmation of all actions if any record is at stake, since none is safe alone.
func (b *planner) confirmTogether() {
	atStake := slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool { return len(a.Loses) > 0 }) ||
		slices.ContainsFunc(b.Plan.Adopted.Topics, func(t plan.AdoptedTopic) bool { return t.Expiry != nil || len(t.LeftOut) > 0 })
	for action := range lists.Pointers(b.Plan.Actions) {
		action.Confirm = atStake
	}
}
