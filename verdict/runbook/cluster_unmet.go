package runbook

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/format/restorecall"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/starts"
)

// This file says why a condition does not hold, and what to wait for.

// awaitCondition names a condition that does not hold, and its remedy.
func (r *runbook) awaitCondition(t starts.Test) {
	again := r.goOn("")
	if r.inPlace != nil {
		again = r.inPlace.Repeat()
	}
	cause, remedy := explain(r.judgement(), t)
	s := Repeat(words.Capital(cause)+". "+remedy, again)
	s.Condition = &t.Condition
	if t.Kind == decision.SpaceFree && !r.Metadata.OneDisk.IsEmpty {
		s.Instead = []steps.Alternative{{Text: "To see what takes the space:", Command: OnPaths(r.ownDirs()...)("usage")}}
	}
	if down := downBeside(r.judgement().Survey(), t); len(down) > 0 {
		s.Instead = append(s.Instead, r.recoverAll("If "+narrate.Brokers(verdict.BrokerRefs(down...))+" cannot start either, or must wait too, start none."))
	}
	r.list = append(r.list, s)
}

// downBeside returns the other stopped brokers that a condition waits for. Their own steps may wait for this one.
func downBeside(survey *restorecall.Survey, t starts.Test) []int32 {
	if !slices.Contains([]decision.ConditionKind{decision.PartitionsLed, decision.AnotherLeads, decision.MarkerSpared, decision.BrokersRun}, t.Kind) {
		return nil
	}
	awaited := slices.Clone(t.Missing)
	for _, name := range t.Against {
		if p := survey.Partitions[name]; p != nil {
			awaited = append(awaited, p.Replicas...)
		}
	}
	return lists.Without(lists.Distinct(awaited), func(id int32) bool {
		return id == survey.Broker || survey.Broker == restorecall.AnyStopped || survey.IsUp(id)
	})
}

// recoverAll is the way on if one broker's disks are not enough.
func (r *facts) recoverAll(condition string) steps.Alternative {
	command := []string{"kafsck", "recover", cmp.Or(r.NewFolder, "incident-1"), "--nodes", "nodes.txt", "--bootstrap-server", r.Online.Address}
	if r.CommandConfig != "" {
		command = append(command, "--command-config", r.CommandConfig)
	}
	return steps.Alternative{Text: condition + " Write a line for each node into nodes.txt, with its host and its directories, and run:", Command: visible.Command(command...)}
}

func explain(j *starts.Judgement, t starts.Test) (cause, remedy string) {
	survey := j.Survey()
	who := words.If(survey.Broker == restorecall.AnyStopped, "this broker", fmt.Sprint("broker ", survey.Broker))
	partitions := words.Few(t.Against, examples)
	switch t.Kind {
	case decision.PartitionsLed, decision.AnotherLeads:
		return explainLeaders(j, t, who)
	case decision.MarkerSpared:
		return "the repair of " + words.Few(t.Partitions, examples) + " takes " + who + " out of the eligible leader replicas, so " + partitions + " would stay offline",
			startFirst(t.Missing)
	case decision.SpaceFree:
		return "the start needs " + words.Bytes(t.Needed) + " for what it fetches, with a margin, and only " + words.Bytes(t.Free) + " are free",
			"Make room" + words.When(t.Bytes > 0, ", or give kafsck repair a folder on another disk with --aside") + ". Then run this again."
	case decision.OthersInSync:
		return who + " has to stop, but no other replica of " + partitions + " is in sync", "Leave it running, and run this again once one is."
	case decision.BrokersRun:
		return "no quorum exists without " + who + ", and " + narrate.Brokers(verdict.BrokerRefs(t.Missing...)) + words.Plural(len(t.Missing), " does", " do") + " not answer either",
			"Run this again once the other brokers run."
	case decision.QuorumStands:
		return who + " has to stop, but " + voters(t.Missing) + " not following the quorum, which would then end", "Leave it running, bring the other voters back, and run this again."
	}
	return "this node may have lost a vote or metadata, and " + voters(t.Missing) + " not following the quorum", "Bring the other voters back, and run this again."
}

func startFirst(awaited []int32) string {
	return "Bring " + narrate.Brokers(verdict.BrokerRefs(awaited...)) + " back first, and run this again once there is a leader."
}

func explainLeaders(j *starts.Judgement, t starts.Test, who string) (cause, remedy string) {
	const otherVoters = "If that does not happen, the controllers have no quorum. Then run kafsck on the other voters that are down, or run kafsck recover."
	survey := j.Survey()
	partitions := words.Few(t.Against, examples)
	first := survey.Partitions[t.Against[0]]
	offline, awaited := j.NeedMarker()
	isOutsideISR := survey.IsUp(first.Leader) && !slices.Contains(first.ISR, survey.Broker)
	switch {
	case slices.Contains(survey.Brokers, survey.Broker):
		return "the cluster has not noticed yet that " + who + " is down", "Run this again once its session has ended. " + otherVoters
	case slices.Contains(survey.Silent, first.Leader):
		return fmt.Sprintf("kafsck cannot reach broker %d, the leader of %s,%s", first.Leader, t.Against[0], words.Prefixed(" at ", survey.Addresses[first.Leader])),
			"If it runs, make that address reachable from here. If it has crashed, run this again once another broker leads. " + otherVoters
	case first.Leader < 0 && first.Failure != "":
		return "the cluster does not say who leads " + partitions + " (" + first.Failure + ")", "Give the address of a listener that all brokers have."
	case t.Kind == decision.AnotherLeads && isOutsideISR && len(offline) > 0:
		return "the log of " + partitions + " has to be fetched again, but " + who + words.If(first.IsELRUnknown, " may", " can") +
			" still be elected there. Preventing that would leave " + words.Few(offline, examples) + " offline", startFirst(awaited)
	case t.Kind == decision.AnotherLeads:
		return "the log of " + partitions + " has to be fetched again, but no other broker leads it, or " + who + " can still be elected",
			"Run this again once the other replicas are in sync. If none can be, give kafsck their disks."
	case survey.IsUp(first.Leader):
		return "a broker that is down still counts as in sync in " + partitions, "Run this again once it has left the ISR."
	}
	return "no broker leads " + partitions + words.When(len(lists.Without(first.Replicas, survey.IsUp)) > 1, ", and more than this one is down"),
		"Run this again once there are leaders."
}
