package rebuild

import (
	"cmp"
	"context"
	"slices"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/opentxn"
	"kafsck/repair/plan"
	"kafsck/repair/reinstate"
)

// planner holds the state of one Plan call.
type planner struct {
	*assemble.Planner
	inc *incident.Incident
	*model.Cluster
	opt reinstate.Options
	*plan.Rebuilt
	release broker.Version // the oldest release that can run the result

	older              *remnant // supplies settings; nil if there is none
	olderSettings      []kraft.ConfigChange
	olderTopicSettings map[string][]kraft.ConfigChange

	clusterID      string
	transactions   opentxn.Resolver
	producerID     int64                        // the highest on disk
	producerMargin int64                        // distance from producerID to the next producer id
	leads          map[int32]int                // how many partitions each broker leads
	directoryIDs   map[*logdir.LogDir]wire.UUID // zero for a directory without one
	replaced       map[*logdir.Partition]bool   // live directories whose files an action replaces
}

// Plan plans new metadata for the given controllers. The incident must have been opened with Options.Files.
// The error is a *reinstate.Refused, or one of the errors common to all
// planners.
func Plan(ctx context.Context, inc *incident.Incident, controllers []plan.Controller, opt reinstate.Options) (*plan.Plan, error) {
	inc = assemble.WithStages(inc, func(o *incident.Options) []*bool { return []*bool{&o.Files, &o.Compare, &o.Transactions} })
	cl, err := reinstate.Cluster(inc, opt.Earlier)
	if err != nil {
		return nil, err
	}
	b := &planner{Planner: assemble.NewPlanner(ctx, assemble.NewPlan(opt.Kafsck, broker.Latest, opt.Now), inc.Case, opt.Typed), inc: inc, Cluster: cl, opt: opt,
		Rebuilt: &plan.Rebuilt{TimeMs: opt.Now.UnixMilli(), Controllers: slices.Clone(controllers)}, olderTopicSettings: map[string][]kraft.ConfigChange{},
		producerMargin: producerMargin, leads: map[int32]int{}, directoryIDs: map[*logdir.LogDir]wire.UUID{}, replaced: map[*logdir.Partition]bool{}, transactions: opentxn.Resolver{ReadOnly: true}}
	b.AddBundles(inc.Case)
	b.transactions.FromBundles = b.HasBundles()
	if err := b.plan(); err != nil {
		return nil, cmp.Or(b.Failure(), err)
	}
	p := b.Plan
	p.Rebuilt = b.Rebuilt
	if err := b.Finish(opt.Hash, opt.Progress); err != nil {
		return nil, err
	}
	p.Unused = nil // every node of the cluster is a root, so any other input belongs to another cluster
	return p, p.Validate()
}

func (b *planner) plan() error {
	if err := b.identifyDirs(); err != nil {
		return err
	}
	remnants, err := b.remnants()
	if err != nil {
		return err
	}
	result := b.Rebuilt
	result.Offset, result.Epoch = result.Offset+1, result.Epoch+1
	b.leaveDamage(b.inc.Findings())
	onDisk, err := b.survey()
	if err != nil {
		return err
	}
	if err := cmp.Or(refuseIfIntact(remnants, onDisk), b.refuseRunning(), b.refuseStaticQuorum(remnants), b.chooseFeatures(remnants)); err != nil {
		return err
	}
	topics, others, err := b.chooseTopics(onDisk, remnants)
	if err != nil {
		return err
	}
	if b.older = chooseOlder(remnants, topics); b.older != nil {
		b.olderSettings = slices.DeleteFunc(b.older.SettingsAt(clusterstate.Now), isMasked)
	}
	for _, c := range b.olderSettings {
		if c.ResourceType == kraft.ResourceTopic {
			lists.AppendAt(b.olderTopicSettings, c.ResourceName, c)
		}
	}
	b.planNodes()
	for _, t := range slices.Concat(topics, b.absentTopics(onDisk)) {
		if err := b.addTopic(t); err != nil {
			return err
		}
	}
	for _, t := range others {
		b.leaveOut(t)
	}
	b.takeOverOlder()
	b.findHanging()
	for _, node := range b.Cluster.Brokers {
		if node.HasPartitions() {
			result.Brokers = append(result.Brokers, node.ID)
		}
	}
	result.AbsentBrokers = lists.Distinct(result.AbsentBrokers)
	result.NextProducerID = b.producerID + b.producerMargin
	return b.Err()
}

// refuseRunning refuses the directories of a running node. Copies of running brokers are accepted, because without
// metadata a killed broker cannot be distinguished from a running one.
func (b *planner) refuseRunning() error {
	for _, d := range b.LogDirs() {
		if d.InUse() {
			return &assemble.Running{Dir: d.Path}
		}
	}
	return nil
}

// refuseStaticQuorum refuses to replace a dynamic quorum with a static one, which the nodes are not configured for.
func (b *planner) refuseStaticQuorum(remnants []remnant) error {
	if !b.Dynamic() && slices.ContainsFunc(remnants, func(r remnant) bool { return r.log != nil && r.log.KRaftVersion > 0 }) {
		return assemble.Refusef("this cluster has a dynamic quorum, whose metadata must name the address of each controller. Give --controller ID@HOST:PORT, " +
			"or ID@LISTENER://HOST:PORT if controller.listener.names is not CONTROLLER")
	}
	return nil
}

// addAction adds one of the plan's actions, which all need the same confirmation.
func (b *planner) addAction(a plan.Action) {
	a.Kind, a.Confirm = plan.RebuildMetadata, true
	assemble.AddAction(b.Plan, a)
	b.Actions = append(b.Actions, lists.Last(b.Plan.Actions).ID)
}
