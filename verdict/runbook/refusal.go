package runbook

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/starts"
)

// This file has the step against each obstacle at which the gate has stayed shut.

// refuseStart ends the list with the step against the first obstacle that a route leaves, unless an earlier stage has one.
func (r *runbook) refuseStart(route starts.Route) (ends bool) {
	left := slices.Concat(r.judgement().Left(route, r.toStart...), r.unremoved)
	lacksInput := left.Has(decision.UnseenReplicas, decision.UncheckedDisks, decision.RebuiltNode, decision.Unread)
	isAskedFor := r.waitsForEvidence() && (route == starts.AllDisks || (route.IsOfCluster() && lacksInput))
	switch {
	case isAskedFor:
	case !route.IsOfCluster() && (r.holdForCluster() || r.correctFinding(decision.Finding, decision.MetadataRefetch)):
	case left.Has(decision.RebuiltNode):
		r.addRebuiltNodes(brokersIn(left.Of(decision.RebuiltNode)))
	case left.Has(decision.Unread, decision.MissingDirectory, decision.Denied):
		r.addUnread()
	case left.Has(decision.Filtered):
		s := r.add(steps.Inspect, "check all partitions", r.toStart, "Only some partitions were checked, so the start is not checked. Get the remaining steps from all of them.")
		s.Command = r.Unfiltered
		s.Continues = true
	case left.Has(decision.OlderShards):
		r.add(steps.Inspect, "run the shards again", r.toStart, "These shards are from an earlier release, and do not show what a start loses. Run them again with this one.")
	case left.Has(decision.UncheckedDisks):
		unchecked := r.restart.Unchecked
		r.addDisks(verdict.BrokerRefs(unchecked...), words.Plural(len(unchecked), "decides", "decide")+" what the start truncates")
	case left.Has(decision.NoMetadata) && r.Case.LacksReplicas() && r.Case.Seen.WithoutMetadata:
		r.add(steps.AddInput, "add the other nodes", nil, "Before the start, add the log directories or bundles of the other brokers, and those of the controllers or ZooKeeper, and run this again%s. "+
			"They decide what the start truncates.", r.withoutAddress()).
			Instead = r.rebuildOnlyNode()
	case left.Has(decision.NoMetadata):
		r.addMetadata()
	case left.Has(decision.NoQuorum):
		r.add(steps.AddInput, "add the metadata", nil, "Most of the controllers are dead. Run this again on the nodes of this cluster alone, with their metadata logs.")
	case left.Has(decision.Election) && len(r.restart.NoDirectory) > 0:
		r.giveDirectories()
	case left.Has(decision.Election):
		r.chooseLeaders()
	case left.Has(decision.DamagedLeader):
		r.repairDamagedLeaders(left.Of(decision.DamagedLeader))
	case r.holdForCluster():
	case route.IsOfCluster() && left.Has(decision.Repair, decision.Refetch):
		r.askToStateDown(lists.Filter(r.toStart, func(b model.BrokerRef) bool { return slices.Contains(r.restart.Damaged, b) }))
	case len(left) > 0:
		r.add(steps.Manual, "decide on the start", r.toStart, "These inputs do not prove that a start is safe: %s. Give kafsck all log directories of all nodes.", mainReason(left))
	}
	return true
}

func brokersIn(obstacles starts.Obstacles) (brokers []model.BrokerRef) {
	for _, o := range obstacles {
		brokers = verdict.Union(brokers, o.Broker)
	}
	return brokers
}

// askToStateDown is for damaged brokers that have got no repair, because their files look as if they ran.
func (r *runbook) askToStateDown(brokers []model.BrokerRef) {
	s := r.add(steps.Inspect, "get the steps for the repair", brokers, "The files of %s need a repair before the start. Make sure that nothing runs on them, and run this.", r.nodes(brokers))
	r.runs(s, task.Verdict, "--down", words.Join(ids(brokers), ","))
	s.Continues = true
}

// chooseLeaders adds the way to elections by hand.
func (r *runbook) chooseLeaders() {
	s := ToElections(&r.Commands)
	s.Command = r.goOn("predict", "leader", "--out", r.Out(electionsDir))
	s.Text = "In every order of starts, Kafka may elect a replica that lacks records. " + s.Text
	if r.Elections != nil && !r.Elections.Needed() { // the prediction has no advice either
		s = steps.Step{Kind: steps.Manual, Title: s.Title, Text: "Kafka may elect a replica that lacks records, and these inputs do not show how to prevent that. Name the leaders with --leader PARTITION=ID, and run kafsck again."}
	}
	s.Brokers = ids(r.toStart)
	r.list = append(r.list, s)
}

// giveDirectories ends the list with the steps for the first broker that may be elected without a replica's directory.
func (r *runbook) giveDirectories() {
	const maxNamed = 30
	broker := r.restart.NoDirectory[0].Broker
	var partitions []string
	for _, x := range r.restart.NoDirectory {
		if x.Broker == broker {
			partitions = append(partitions, x.Partition)
		}
	}
	node := verdict.BrokerRefs(broker)
	hasNewDisk := len(r.formatNewDisks(node)) > 0 // with the copies, the disk would no longer be seen as empty
	r.add(steps.Manual, "give each replica its directory", node,
		"Broker %d has no directory of %s. If Kafka elects it, the other replicas are emptied. %s each such directory to %s from the longest replica, which kafsck epochs shows, and take new copies. "+
			"A directory does not include its log start, so that broker can serve records which a client had deleted.",
		broker, words.Some(partitions, maxNamed), words.If(hasNewDisk, "Copy", "If one of its disks was left out, add that. Otherwise copy"), words.If(hasNewDisk, "its new disk", "it")).
		Obstacle = decision.MissingDirectory
	r.runAgain()
}

// repairDamagedLeaders is for replicas that may lead, and have damaged bytes inside their logs. A start can drop the
// intact batches after them, and the other replicas then drop those too.
func (r *runbook) repairDamagedLeaders(obstacles starts.Obstacles) {
	partitions := lists.AppendNew([]string{}, starts.Names(obstacles.Logs(decision.DamagedLeader))...)
	brokers := brokersIn(obstacles)
	s := r.add(steps.Manual, "repair the damage", brokers, "A start can truncate %s at the damage, with all intact records after it, and ", words.Few(partitions, examples))
	if len(r.Bundles) > 0 && r.Planned != nil {
		s.Text += "bundles are not enough to repair that. On " + narrate.Brokers(brokers) + ", run kafsck repair plan on the log directories together with the bundles of any other nodes, and apply that plan."
	} else {
		s.Text += "no repair has removed that damage."
		salvage := steps.Alternative{Text: "Or combine the intact batches of all copies, which needs space for the result:", Command: r.Again("salvage")}
		if len(r.Bundles) > 0 {
			salvage.Text = "Or combine the intact batches of all copies, which needs the log directories themselves and space for the result:"
			salvage.Command = "kafsck salvage LOGDIR..."
		}
		s.Instead = []steps.Alternative{
			r.alternative("To give up only the damaged batches, plan that repair, and confirm its actions:", task.Plan, "--out", r.Out(planFile)),
			salvage,
		}
		s.Instead[0].Command = r.goOn("repair", "plan", "--out", r.Out(planFile))
	}
	r.copyAndRunAgain()
}
