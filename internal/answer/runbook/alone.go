package runbook

import (
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
)

// othersServe is what an operator can check in place of the other brokers' files.
const othersServe = "lists no partition that has a replica on another broker, and no leader was elected uncleanly since this broker stopped"

// unavailablePartitions lists the partitions without a leader.
const unavailablePartitions = "kafka-topics.sh --bootstrap-server " + kafkacmd.Broker + " --describe --unavailable-partitions"

// rejoinsAlone reports whether the inputs are one stopped broker of a cluster, and show no record in danger. Such a
// broker can follow the leaders without a comparison, provided that they serve and were elected cleanly.
func (r *runbook) rejoinsAlone() bool {
	c := r.Case
	oneOfSeveral := c.NotCompared() && len(c.Seen.Brokers) == 1 && c.Seen.Brokers[0].Known && !r.isProvedRunning(c.Seen.Brokers[0])
	inDanger := c.Missing().Partitions+c.Seen.Unclean+len(r.restart.Blocking)+len(r.Dead) > 0 || c.Extension.Needed
	inPart := c.Unread > 0 || r.Unfiltered != "" || r.LacksPartitions
	dropsRecords := r.Planned != nil && len(r.Planned.Plan.Unconfirmed()) > 0
	widerIncident := r.Stopped || r.Folder != nil || r.Pending != nil
	needsOthers := inDanger || inPart || dropsRecords
	return oneOfSeveral && !needsOthers && !widerIncident
}

// repairAlone ends the list with the repair and the start of such a broker, if it needs them.
func (r *runbook) repairAlone() (ends bool) {
	needsStart := len(r.repaired())+len(r.repairedBefore())+len(r.restart.Failed) > 0
	if !needsStart || !r.rejoinsAlone() {
		return false
	}
	r.toStart = r.Case.Seen.Brokers
	r.Wait = verdict.Wait{}
	if r.repairInPlace() {
		return true
	}
	r.correctByHand()
	s := r.add(steps.Inspect, "check that the other brokers serve", nil, "Check that this %s. The controller's log and its metric UncleanLeaderElectionsPerSec show such elections.", othersServe)
	s.Command = unavailablePartitions
	s.Instead = []steps.Alternative{{Text: "Otherwise the start may truncate the last copy of records. Keep the broker stopped, put bundles of all nodes into a folder, and run:", Command: OnPaths(newCopies)("")}}
	who := narrate.Brokers(r.toStart)
	addStart(&r.list, followsLeaders, "start "+who, r.toStart, "Start %s, and %s.", who, inSync)
	return true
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
	if r.rejoinsAlone() && !r.needsPlan() && !r.isRunning(r.Case.Seen.Brokers[0]) {
		s.Instead = append(s.Instead, steps.Alternative{Text: "Or, if only this broker is down, start it if this " + othersServe + ":", Command: unavailablePartitions})
	}
}

// repairJournal returns all steps for Graylog's journal, which has no broker and no cluster.
func (r *runbook) repairJournal() steps.List {
	if !r.needsPlan() && r.restart.UnrepairedCount == 0 {
		return nil
	}
	r.add(steps.KeepStopped, "keep stopped", nil, "Stop Graylog, and keep it stopped. Do not delete the journal, which holds the unprocessed messages.")
	if !r.repairInPlace() {
		r.correctByHand()
		addStart(&r.list, onlyReplica, "start Graylog", nil, "Start Graylog.")
	}
	return r.list
}
