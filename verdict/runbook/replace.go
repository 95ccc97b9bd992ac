package runbook

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/broker/kafkacmd"
	"kafsck/format/serverprops"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// enoughVoters is the smallest quorum that survives the loss of a node.
const enoughVoters = 3

// prepareVoters adds what a restored quorum needs before the first broker starts.
func (r *runbook) prepareVoters() {
	if p := r.quorumPlan(); p != nil && len(r.repairedBefore()) > 0 {
		r.list = append(r.list, checkVoters(p.Quorum)...)
	}
	empty := verdict.BrokerRefs(r.restart.RestoredVoters...)
	if len(empty) > 0 {
		r.add(steps.StartController, "start the controllers", empty, "An empty broker must not lead, so start %s without the broker role: %s.", narrate.Brokers(empty), kafkacmd.ControllerOnly(r.restart.Release))
	}
}

// checkVoters returns the step that makes the configurations fit the new voters, if there are any.
func checkVoters(q *plan.Quorum) (list steps.List) {
	var servers []string
	for _, v := range q.Voters() {
		servers = append(servers, serverprops.Listener(v.Endpoints[0]).Address())
	}
	if len(servers) > 0 {
		addTo(&list, steps.Setting, "check server.properties", nil, "Check that every node's controller.quorum.bootstrap.servers includes %s, and that each voter is a controller that listens there. %s",
			strings.Join(servers, ","), narrate.OldVotersWarning)
	}
	return list
}

// replaceDead adds the steps that start dead nodes on new disks. They come last, because Kafka could elect a broker
// with an empty disk as the last known leader. All other replicas would then be truncated.
func (r *runbook) replaceDead() {
	x := r.restart
	dead := slices.DeleteFunc(verdict.BrokerRefs(x.Dead...), r.isRetired)
	if len(dead) == 0 {
		return
	}
	if r.electsBest() { // those steps wait only for the partitions in which the leader matters
		r.checkConditions(model.BrokerRef{}, decision.Condition{Kind: decision.PartitionsLed, Except: decision.OnlyOnDead})
	}
	var before, after string
	first := len(r.list)
	for _, b := range dead {
		if slices.Contains(x.NewDisks, b.ID) {
			continue
		}
		r.addFormat(b)
		r.removeLostAndFound([]model.BrokerRef{b})
		if x.DynamicQuorum && slices.Contains(x.Voters, b.ID) {
			after = " A controller with a new disk is no voter until kafka-metadata-quorum.sh has removed and added it."
		}
	}
	if running := verdict.BrokerRefs(x.RestoredVoters...); len(running) > 0 {
		before = "One node at a time, stop the controller of " + narrate.Brokers(running) + ", and set its server.properties back. "
	}
	if len(r.list) > first {
		r.list[first].Instead = r.moveReplicasAway(dead)
	}
	start := r.addStart(dead, "%sStart %s last, and %s.%s", before, r.nodes(dead), inSync, after)
	share(r.list[first:], start.Task) // a node that is up must not be formatted again
	for _, b := range dead {
		if node := []model.BrokerRef{b}; slices.Contains(r.Metadata.Quorum.Removed, b.ID) {
			r.addVoter(node)
		}
	}
}

// moveReplicasAway returns the alternative to new disks for some dead brokers, or nil if no other broker can take their replicas.
func (r *runbook) moveReplicasAway(dead []model.BrokerRef) []steps.Alternative {
	x := r.restart
	gone := lists.Without(dead, func(b model.BrokerRef) bool {
		return b.In(r.Metadata.Vacated) || b.In(x.NewDisks) || slices.Contains(r.Metadata.AbsentControllers, b)
	})
	others := lists.Without(lists.Distinct(slices.Concat(ids(r.Case.Seen.Brokers), r.Case.Seen.Absent)), r.isDead)
	if len(gone) == 0 || len(others) == 0 {
		return nil
	}
	text := fmt.Sprintf("Or, if %s to go for good, move %s replicas to the other brokers, and run this again on new copies once that has ended. "+
		"The command ignores racks, and leaves a replica out if no other broker is left for it.",
		narrate.Brokers(gone)+words.Plural(len(gone), " is", " are"), words.Plural(len(gone), "its", "their"))
	if r.hasLostDisks() {
		text += " A partition without a leader moves only after an unclean election."
	}
	if lists.ContainsAny(ids(gone), r.Metadata.Quorum.Voters) {
		text += " The quorum still needs a voter in its place."
	}
	return []steps.Alternative{{Text: text, Command: kafkacmd.MoveReplicas(x.Release, ids(gone), others, r.Out("move.json"))}}
}

// hasLostDisks reports whether some records were only on disks that are gone.
func (r *facts) hasLostDisks() bool {
	return slices.ContainsFunc(r.Case.Events(), func(e verdict.Event) bool { return e.Cause == model.CauseLostDisks })
}

// addFormat adds the step that prepares a new disk for a dead node.
func (r *runbook) addFormat(b model.BrokerRef) *steps.Step {
	x := r.restart
	q := &r.Metadata.Quorum
	node := []model.BrokerRef{b}
	s := r.add(steps.Format, "replace the dead disk", node, "Give %s empty log directories%s.", r.nodes(node), words.If(x.ZooKeeper, "", ", and format them there"))
	if x.BeginsAgain {
		s.Text += " Keep its old disk: the partitions that have lost every replica begin again at offset 0."
	} else if r.hasLostDisks() {
		s.Text += " Keep its old disk: no other replica has some of its records, and Kafka uses their offsets again."
	}
	if !x.ZooKeeper {
		isController := slices.Contains(slices.Concat(x.Voters, q.Voters, q.Removed), b.ID)
		s.Command = visible.Command(kafkacmd.Format(cmp.Or(x.ClusterID, q.ClusterID), isController && (x.DynamicQuorum || q.Dynamic))...)
		s.OnBroker = true
	}
	return s
}
