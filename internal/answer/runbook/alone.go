package runbook

import (
	"slices"

	"kafsck/check"
	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/words"
	"kafsck/repair"
)

// othersServe is the result of unavailablePartitions that an operator can rely on in place of the other brokers' files.
const othersServe = "this lists no replicated partition, and the controller's log has no unclean election since the broker stopped"

// unavailablePartitions lists the partitions without a leader.
const unavailablePartitions = "kafka-topics.sh --bootstrap-server " + kafkacmd.Broker + " --describe --unavailable-partitions"

// rejoinsAlone reports whether the inputs are one stopped broker of a cluster, and show no record in danger. Such a
// broker can follow the leaders without a comparison, provided that they serve and were elected cleanly.
func (r *runbook) rejoinsAlone() bool {
	c := r.Case
	oneOfSeveral := c.LacksReplicas() && len(c.Seen.Brokers) == 1 && c.Seen.Brokers[0].Known && !r.Nodes.IsProvedRunning(c.Seen.Brokers[0])
	inPart := c.Unread > 0 || r.Unfiltered != "" || r.LacksPartitions
	needsConfirmation := r.Planned != nil && len(r.Planned.Plan.Unconfirmed()) > 0
	dropsRecords := needsConfirmation || len(r.mayHaveDropped()) > 0
	needsNewRound := r.Metadata.Absent && r.Folder.isOnDisk() // a folder takes no further PATH
	widerIncident := r.Stopped || r.predatesRepair() || needsNewRound
	needsOthers := r.showsDanger() || inPart || dropsRecords
	return oneOfSeveral && !needsOthers && !widerIncident
}

// showsDanger reports whether the inputs show more than files that a plan repairs.
func (r *runbook) showsDanger() bool {
	c := r.Case
	return c.Missing().Partitions+c.Seen.Unclean+len(r.restart.Blocking)+len(r.Dead) > 0 || c.Extension.Needed
}

// standsAlone reports whether the inputs are one node or one copy, whose repair depends on no other.
func (r *runbook) standsAlone() bool {
	oneController := len(r.Case.Seen.Brokers) == 0 && len(r.Metadata.Controllers) == 1
	unreplicated := (r.Metadata.OnlyNode || oneController) && !r.showsDanger()
	return r.rejoinsAlone() || r.hasNoBroker() || unreplicated
}

// needsNoFolder reports whether the steps only repair such a node without changing a segment, and start it.
func (r *runbook) needsNoFolder() bool {
	planChangesLogs := r.Planned != nil && slices.ContainsFunc(r.Planned.Plan.Actions, func(a repair.Action) bool { return a.ChangesLogs() })
	changesLogs := r.restart.Plan.Logs || planChangesLogs
	return r.standsAlone() && !changesLogs && !r.list.Has(steps.Save, steps.Restore, steps.Close)
}

// takesOneCommand reports whether kafsck repair PATH can take the place of a plan file. It knows nothing of an
// incident's progress, and needs the directories themselves.
func (r *runbook) takesOneCommand() bool { return r.hasPlainDirectories() && r.standsAlone() }

func (r *runbook) hasPlainDirectories() bool {
	inIncident := r.Folder.isOnDisk() || len(r.Flags()) > 0
	needsFlags := r.restart.Plan.Records || r.Unfiltered != ""
	return len(r.Bundles) == 0 && !inIncident && !needsFlags
}

func (r *runbook) repairByOneCommand(more ...incident.BrokerRef) {
	brokers := verdict.Union(r.repaired(), more...)
	s := r.add(steps.Plan, "plan the repair", brokers, "Repair the files in place. This shows the plan, and asks before it changes anything.")
	if r.Case.Seen.WithoutMetadata && r.restart.Plan.Damaged && !r.Metadata.Journal {
		s.Text = "If other brokers have replicas, add their directories first, because they may have the damaged records. Otherwise repair the files in place. This asks before it changes anything."
	}
	s.Command = r.Again("repair")
	s.Continues = true
	plan := r.Again("repair", "plan", "--out", r.Out(planFile))
	if !RepairsInPlace {
		s.Text = "Plan a patch for the original. On Windows, a repair in place needs WSL."
		s.Command = plan
	} else if !r.Metadata.LoneCopy {
		s.Instead = []steps.Alternative{{Text: "Or, if these are copies, plan a patch for the original:", Command: plan}}
	}
	r.add(steps.Repair, "apply the plan", brokers, "Apply the plan as that command says.")
}

// repairAlone ends the list with the repair and the start of such a broker, if it needs them.
func (r *runbook) repairAlone() (ends bool) {
	if r.repairOwnMetadata() {
		return true
	}
	needsStart := len(r.repaired())+len(r.repairedBefore())+len(r.restart.Failed)+len(r.Down) > 0
	if !needsStart || !r.rejoinsAlone() {
		return false
	}
	r.toStart = r.Case.Seen.Brokers
	r.Wait = verdict.Wait{}
	if r.repairInPlace() {
		return true
	}
	r.correctByHand()
	r.rejoin()
	return true
}

// repairOwnMetadata sends a cluster's only node to kafsck repair if a metadata snapshot blocks its start. Only the plan
// shows whether the node's other files suffice.
func (r *runbook) repairOwnMetadata() (ends bool) {
	blocking := r.restart.Blocking
	bySnapshot := len(blocking) > 0 && check.Has(blocking[0].Code, check.MetadataSnapshot)
	unplanned := r.Planned == nil && r.hasPlainDirectories()
	if !bySnapshot || !r.Metadata.OnlyNode || !unplanned {
		return false
	}
	r.toStart = verdict.BrokerNamed(blocking[0].At.Broker)
	r.repairByOneCommand(r.toStart...)
	return true
}

// rejoin adds the check that the leaders serve, and the start of the broker that follows them.
func (r *runbook) rejoin() {
	if r.Metadata.Absent { // the start would make strays of all partitions if this is the only node
		s := r.add(steps.AddInput, "add the metadata", r.toStart, "No input has __cluster_metadata-0, so the start cannot be checked. Add it: METADATA is this node's metadata.log.dir, or a controller's bundle.")
		s.Command = OnPaths(append(slices.Clone(r.Paths), "METADATA")...)("", Progress{Down: ids(r.toStart)}.Flags()...)
		s.Continues = true
		s.Instead = r.rebuild("If no node has the metadata any more", "rebuild them from all brokers. ID is each controller's node.id")
		return
	}
	// Without the metadata, nothing shows whether there is another broker.
	when := words.If(r.Case.Seen.WithoutMetadata, "If there are other brokers", "Before the start")
	s := r.add(steps.Inspect, "check that the other brokers serve", nil, "%s, check that %s.", when, othersServe)
	s.Command = unavailablePartitions
	s.Instead = []steps.Alternative{{Text: "Otherwise a start may truncate the last copy. Run this on bundles of all nodes:", Command: OnPaths(newCopies)("")}}
	r.addStart(r.toStart, "Start %s only if that check allows it, and %s.", narrate.Brokers(r.toStart), inSync)
}

// repairInPlace is the stage repair for an operator who is on the machine that has the files.
func (r *runbook) repairInPlace() (ends bool) {
	ends = r.repair()
	for i := range r.list {
		if s := &r.list[i]; s.Kind == steps.Repair && len(s.Instead) == 1 {
			patches := s.Command
			s.Text = "Review the plan, and apply it."
			s.Command = s.Instead[0].Command
			s.Instead = []steps.Alternative{{Text: "Or, if these are copies, write a patch for the original:", Command: patches}}
		}
	}
	return ends
}

// offerOwnCheck adds the operator's check to a request for the other brokers, so that a verdict after the repair agrees
// with the steps before it.
func (r *runbook) offerOwnCheck(s *steps.Step) {
	if r.rejoinsAlone() && !r.needsPlan() && !r.Nodes.SeemsToServe(r.Case.Seen.Brokers[0]) {
		s.Instead = append(s.Instead, steps.Alternative{Text: "Or, if only this broker is down, check that " + othersServe + ". If both hold, start it:", Command: unavailablePartitions})
	}
}

// hasNoBroker reports whether the inputs need steps that name no broker.
func (r *runbook) hasNoBroker() bool {
	damagedCopy := r.Metadata.LoneCopy && (r.needsPlan() || r.restart.UnrepairedCount > 0)
	return (r.Metadata.Journal || damagedCopy) && len(r.Unfinished) == 0
}

// repairWithoutBroker returns all steps for such inputs.
func (r *runbook) repairWithoutBroker() steps.List {
	if r.Metadata.Journal {
		return r.repairJournal()
	}
	if !r.repairInPlace() {
		r.correctByHand()
	}
	return r.list
}

// nodes is narrate.Brokers, but does not call a dedicated controller a broker, or a lone node by its folder's name.
func (r *runbook) nodes(list []incident.BrokerRef) string {
	if len(list) > 0 && len(ids(list)) == 0 && len(r.Case.Seen.Brokers) <= 1 {
		return "this node"
	}
	return narrate.Nodes(list, slices.Concat(r.Metadata.Controllers, r.Metadata.AbsentControllers))
}

// repairJournal returns all steps for Graylog's journal, which has no broker and no cluster.
func (r *runbook) repairJournal() steps.List {
	if !r.needsPlan() && r.restart.UnrepairedCount+len(r.Applied) == 0 {
		return nil
	}
	r.add(steps.KeepStopped, "keep stopped", nil, "Stop Graylog, and keep it stopped. Do not delete the journal, which holds the unprocessed messages.")
	if !r.repairInPlace() {
		r.correctByHand()
		r.addStart(nil, "Start Graylog.")
	}
	return r.list
}
