package runbook

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/repair"
)

// AfterFailedPatch returns the choices for a patch whose result has failed its verification. p is the plan in that patch,
// and where is the file or directory that has failed.
func AfterFailedPatch(p *repair.Plan, where string) (list steps.List) {
	s := addTo(&list, steps.Manual, "decide on the failed repair", brokerIfKnown(p.Patch.Broker),
		"The result would not have been what the plan says. Keep this node stopped, and go on where you made the plan.")
	s.Instead = []steps.Alternative{planFromEntireLogs(p)}
	if p.Inseparable() != nil {
		return list
	}
	var partition string
	var failed, others []string
	folders := strings.Split(filepath.ToSlash(where), "/")
	for a := range lists.Pointers(p.Actions) {
		if a.Partition != "" && slices.Contains(folders, a.Partition) {
			partition = a.Partition
			failed = append(failed, a.ID)
		} else {
			others = append(others, a.ID)
		}
	}
	if len(failed) == 0 {
		return list
	}
	if len(others) > 0 && len(p.Files) > 0 {
		// --only confirms just those actions that were confirmed for this patch.
		dir := strings.TrimSuffix(p.Patch.Name, ".patch") + "-without-" + partition
		s.Instead = append(s.Instead, steps.Alternative{Text: "To repair the rest of this node and leave " + partition + " as it is, write a new patch:",
			Command: visible.Command("kafsck", "repair", "apply", lists.Last(p.Files), "--patches", dir, "--only", strings.Join(others, ","), "--skip", strings.Join(failed, ","))})
	}
	s.Instead = append(s.Instead, steps.Alternative{Text: "To combine the intact batches of all its replicas, copy their log directories into a new folder, " + newCopies + ", and run:",
		Command: OnPaths(newCopies)("salvage", "--partition", partition)})
	return list
}

// planFromEntireLogs is the choice to give up a plan that may have missed some damage. A folder would go on with that plan
// for as long as it has its patches, and so would a verdict that names it as applied.
func planFromEntireLogs(p *repair.Plan) steps.Alternative {
	c := *cmp.Or(p.Continuation, new(repair.Continuation))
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
