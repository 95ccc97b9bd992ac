package runbook

import (
	"slices"

	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict/attempts"
	"kafsck/verdict/narrate"
	"kafsck/verdict/nodes"
)

// This file has the steps for records that a copy lacks, perhaps only because its broker was running.

// maxRounds is the number of rounds of evidence after which a further one is not expected to show anything else.
const maxRounds = 4

// addNewerCopies asks for the inputs that show whether a broker crashed or was copied while running.
func (r *runbook) addNewerCopies() (ends bool) {
	if len(r.Wait.MayBeDown) > 0 {
		r.askWhetherCrashed()
		return false
	}
	if r.tornCopies() <= 0 {
		return false
	}
	// On a busy cluster every copy can be torn. The restore of the other records must not wait for that to end.
	startsNoReplica := len(r.toStart)+len(r.restart.Elections) == 0
	if startsNoReplica && r.Attempts.Count(attempts.NewEvidence) >= maxRounds {
		r.staysTorn = true
		return false
	}
	return r.settleTorn()
}

// tornCopies counts the partitions for which the steps need a better copy.
func (r *runbook) tornCopies() int {
	if _, due := EvidenceToExport(r.Case.Closing, r.Progress); due && len(r.toStart) == 0 {
		return 0 // that export reads earlier evidence, and new copies follow the restore anyway
	}
	torn := r.Case.TornCopies - r.Case.NeedDetail
	if len(r.restart.Unsaved) > 0 { // a running follower has already truncated its log, so a new copy of it would save no more
		torn -= r.Case.TornFollowers
	}
	return torn
}

// askWhetherCrashed asks for the metadata that show what became of the brokers with short logs.
func (r *runbook) askWhetherCrashed() {
	w := &r.Wait
	who := narrate.Brokers(w.MayBeDown)
	if w.IsOwnController {
		s := r.add(steps.AddInput, "say whether it was down", w.MayBeDown, "The logs of %s were either cut by a crash or copied while running. If it was running, run this again on a snapshot of its volume.", who)
		s.Instead = append(r.offerRunning(), r.offerOutage("If it was down, keep it stopped, and run:")...)
		return
	}
	what := words.If(w.HasZooKeeper, "new copies of the stopped brokers", words.If(w.ZooKeeper, zooKeeper, kraft)+", copied a minute after the logs,")
	s := r.add(steps.AddInput, "add newer metadata", w.MayBeDown, "Add %s and run this again. The logs of %s were either cut by a crash or copied while running.", what, who)
	s.Instead = append(r.offerRunning(), r.offerOutage(ifClusterIsDown)...)
}

// offerRunning returns the choice to state that the brokers of an unknown state ran, which no short copy can show.
func (r *facts) offerRunning() []steps.Alternative {
	unsure := r.Nodes.Where(func(n nodes.Node) bool { return n.IsAssumed() && n.HasReplicas && n.Broker.Known })
	if len(unsure) == 0 || r.Stopped {
		return nil
	}
	text := "Or, if you know that " + narrate.Brokers(unsure) + " ran during the copy:"
	return []steps.Alternative{r.alternative(text, task.Verdict, "--running", words.Join(ids(unsure), ","))}
}

// ifClusterIsDown is needed because a node that a service manager has restarted waits for the quorum, so that newer
// metadata never come.
const ifClusterIsDown = "Or, if the cluster is down, stop any broker that still runs, replace its copy, and run:"

// offerOutage returns the choice to go on with all brokers stopped, unless they are.
func (r *facts) offerOutage(text string) []steps.Alternative {
	if r.Stopped {
		return nil
	}
	outage := r.alternative(text, task.Verdict, "--stopped")
	outage.Task.(*task.Run).Anew = true
	return []steps.Alternative{outage}
}

// settleTorn asks for new copies, or ends the list with a decision if several rounds of them have not helped.
func (r *runbook) settleTorn() (ends bool) {
	if rounds := r.roundsSinceProgress(); rounds >= maxRounds {
		s := r.add(steps.Manual, "decide on the undetermined records", nil,
			"%d rounds of copies from running brokers have not shown whether %s lost records. More of them are unlikely to help, and the incident stays open until that is known.",
			rounds, words.Count(r.tornCopies(), "partition has", "partitions have"))
		s.Obstacle = decision.Undetermined
		s.Instead = append(r.offerOutage("To settle it, which takes an outage, stop all brokers. "+askFor(r.newInputs())+" Then run:"),
			r.onceRenewed("Or pause the producers of those partitions, and wait until the log cleaner is idle."))
		return true
	}
	s := r.add(steps.AddInput, "copy again", nil, "A copy of a running broker can lack records that were never lost. Take new copies, from stopped brokers or from snapshots of their volumes, and run this again.")
	s.Task = &task.Collect{Continues: true}
	s.Instead = append(r.offerRunning(), r.offerOutage(ifClusterIsDown)...)
	if r.Folder.isOnDisk() && slices.ContainsFunc(r.Case.Seen.Brokers, r.Nodes.IsProvedRunning) {
		s.Instead = r.offerOutage("If new copies keep showing this, it takes an outage. Stop all brokers, take new copies, and run:")
	}
	if unsure := lists.Without(r.Case.TornBrokers, r.Nodes.Runs); len(unsure) == 1 && len(r.Down) == 0 && !r.Stopped {
		s.Brokers = ids(unsure)
		s.Instead = append(s.Instead, r.alternative("Or, if only "+unsure[0].Label()+" was down:", task.Verdict, "--down", unsure[0].Name))
	}
	return false
}

// settleTornLast ends the list with the steps that addNewerCopies has put off, unless newer copies follow anyway.
func (r *runbook) settleTornLast() (ends bool) {
	if !r.staysTorn || r.list.Has(steps.Save, steps.Start, steps.Restore) {
		return false
	}
	r.settleTorn()
	return true
}
