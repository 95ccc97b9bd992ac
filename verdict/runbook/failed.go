package runbook

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
)

// Failure names the log whose actions have failed their verification. It is empty if the failure concerns no single log.
type Failure struct {
	Partition string
	// Log is the value of --skip that leaves its actions out.
	Log string
}

// others returns the ids of the actions that remain without the failed log.
func (f Failure) others(p *plan.Plan) (ids []string) {
	for a := range lists.Pointers(p.Actions) {
		if a.Partition == "" || p.LogName(a.Root, a.Partition) != f.Log {
			ids = append(ids, a.ID)
		}
	}
	return ids
}

// AfterFailedRepair returns the choices for a plan whose result has failed its verification. again repeats the repair.
func AfterFailedRepair(p *plan.Plan, failed Failure, again []string) (list steps.List) {
	s := addTo(&list, steps.Manual, "decide on the failed repair", changedBy(p), "%s would not have been what the plan says, so nothing was changed.", cmp.Or(failed.Partition, "The result"))
	if kinds := unconfirmedKinds(p); kinds != "" {
		s.Instead = append(s.Instead, steps.Alternative{Text: "An action that was skipped may be needed. To include those, which can drop records, read the plan and run:",
			Command: visible.Command(append(slices.Clip(again), "--confirm", kinds)...)})
	}
	salvage := OnPaths(p.Paths...)("salvage")
	if failed.Log != "" {
		salvage = OnPaths(p.Paths...)("salvage", "--partition", failed.Partition)
	}
	if failed.Log != "" && len(failed.others(p)) > 0 {
		s.Instead = append(s.Instead, steps.Alternative{Text: "To repair everything else, and leave " + failed.Partition + " as it is:",
			Command: visible.Command(append(slices.Clip(again), "--skip", failed.Log)...)})
	}
	s.Instead = append(s.Instead, steps.Alternative{Text: "To combine the intact batches of the copies, which needs space for the result:", Command: salvage})
	return list
}

// forSkippedLogs returns the step for the logs that a repair has left out, or nil. Without it, the verdict would ask for
// their actions again. paths are the directories to salvage them from.
func forSkippedLogs(p *plan.Plan, paths []string) (list steps.List) {
	skipped := p.SkippedLogs()
	if len(skipped) == 0 {
		return nil
	}
	text := "A new plan would not help %s. Combine the intact batches of the copies instead, before that broker starts."
	if slices.Contains(paths, newCopies) {
		text += " Copy the log directories of the replicas into a new folder, " + newCopies + ", first."
	}
	s := addTo(&list, steps.Manual, "salvage the skipped logs", changedBy(p), text, words.Few(skipped, examples))
	s.Command = OnPaths(paths...)("salvage", repeated("--partition", skipped)...)
	return list
}

// AfterFailedPatch returns the choices for a patch whose result has failed its verification. p is the plan in that patch,
// and mayBeQuick is set unless it is known to be made from the entire logs.
func AfterFailedPatch(p *plan.Plan, failed Failure, mayBeQuick bool) (list steps.List) {
	s := addTo(&list, steps.Manual, "decide on the failed repair", brokerIfKnown(p.Patch.Broker),
		"%s would not have been what the plan says. Keep this node stopped, and go on where you made the plan.", cmp.Or(failed.Partition, "The result"))
	if mayBeQuick {
		s.Instead = []steps.Alternative{planFromEntireLogs(p)}
	}
	if p.Inseparable() != nil {
		return list
	}
	if failed.Log == "" {
		s.Instead = append(s.Instead, steps.Alternative{Text: "To combine the intact batches of all replicas, copy their log directories into a new folder, " + newCopies + ", and run:",
			Command: OnPaths(newCopies)("salvage")})
		return list
	}
	partition := failed.Partition
	others := failed.others(p)
	if len(others) > 0 && len(p.Files) > 0 {
		// --only confirms just those actions that were confirmed for this patch.
		dir := strings.TrimSuffix(p.Patch.Name, ".patch") + "-without-" + partition
		s.Instead = append(s.Instead, steps.Alternative{Text: "To repair the rest of this node and leave " + partition + " as it is, write a new patch:",
			Command: visible.Command("kafsck", "repair", "apply", lists.Last(p.Files), "--patches", dir, "--only", strings.Join(others, ","), "--skip", failed.Log)})
	}
	s.Instead = append(s.Instead, steps.Alternative{Text: "To combine the intact batches of all its replicas, copy their log directories into a new folder, " + newCopies + ", and run:",
		Command: OnPaths(newCopies)("salvage", "--partition", partition)})
	return list
}

// planFromEntireLogs is the choice to give up a plan that may have missed some damage. A folder would go on with that plan
// for as long as it has its patches, and so would a verdict that names it as applied.
func planFromEntireLogs(p *plan.Plan) steps.Alternative {
	c := *cmp.Or(p.Continuation, new(plan.Continuation))
	if len(p.Files) > 0 && len(p.Patch.Others) == 0 {
		if at := slices.Index(c.Flags, lists.Last(p.Files)); at > 0 {
			c.Flags = slices.Concat(c.Flags[:at-1], c.Flags[at+1:])
		}
	}
	text := "If the plan was made from quick bundles, it may have missed damage. " + words.When(len(p.Patch.Others) > 0, "Apply the other patches, if you have not yet. ") +
		"Delete the folder with the patches, collect all nodes without --quick into a new folder, " + words.If(c.Incident == "", newCopies, c.Evidence) + ", and run:"
	withoutPlan := *p
	withoutPlan.Continuation = &c
	return steps.Alternative{Text: text, Command: lists.Last(CheckAfter(&withoutPlan)).Command}
}

// AfterNoSpace returns the steps for a repair in place that lacks space in some log directories. again repeats it.
func AfterNoSpace(dirs []string, needed int64, again []string) (list steps.List) {
	dirs = lists.Distinct(dirs)
	s := addTo(&list, steps.Manual, "free space", nil, "Keep the broker stopped, and free at least %s for %s. Enlarge the volume, or remove files that are not Kafka's.",
		words.Bytes(needed), words.Few(dirs, examples))
	s.Instead = []steps.Alternative{{Text: "If that is not possible, see which of Kafka's files can be moved away. The repair may then need a new plan:", Command: OnPaths(dirs...)("usage")}}
	s = addTo(&list, steps.Repair, "repeat the repair", nil, "Run the repair again.")
	s.Command = visible.Command(again...)
	s.Continues = true
	return list
}
