package runbook

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// AfterApply returns the steps that remain once a plan has been applied. patches is the command that writes the same
// actions as patches. It is needed if the result went to a new directory, which repairs no broker.
func AfterApply(d *plan.Done, patches []string, commandConfig string) steps.List {
	if d.Plan.Salvaged != nil {
		return AfterSalvage(d.Plan, d.Out, commandConfig)
	}
	return securedFor(d.Plan, afterApply(d, patches), commandConfig)
}

func afterApply(d *plan.Done, patches []string) (list steps.List) {
	p := d.Plan
	switch {
	case !d.OK() && !p.ReplacesMetadata(): // such a plan repairs no other file, and is always followed by the verdict
		addTo(&list, steps.KeepStopped, "keep stopped", changedBy(p), "A broker would not start on this result. Keep it stopped.")
		return append(list, checkResult(d, false)...)
	case d.Out != "":
		s := addTo(&list, steps.Repair, "write the patches", changedBy(p), "No broker is repaired yet. Write a patch for each one.")
		s.Command, s.Continues = visible.Command(patches...), true
		return list
	case p.Patch != nil && len(p.Patch.Others) > 0:
		addTo(&list, steps.Manual, "apply the other patches", nil, "Apply the other patches too, if you have not yet: %s. Take the remaining steps only once, where you made the plan.", words.List(p.Patch.Others))
	case p.Patch == nil && p.AfterCrash != nil && len(p.AfterCrash.OtherBrokers) > 0:
		others := verdict.BrokerRefs(p.AfterCrash.OtherBrokers...)
		addTo(&list, steps.Manual, "repair the other brokers", others, "Plan and apply in the same way on %s, if you have not yet. The other steps are needed only once.", narrate.Brokers(others))
	}
	return append(list, afterRepair(d, p.Patch != nil)...)
}

// AfterPatches returns the steps that apply a plan's patches from folder, followed by the remaining steps.
func AfterPatches(d *plan.Done, folder string, patches []plan.Patch, commandConfig string) steps.List {
	return securedFor(d.Plan, append(patchSteps(folder, patches), afterRepair(d, true)...), commandConfig)
}

func patchSteps(folder string, patches []plan.Patch) (list steps.List) {
	var all []model.BrokerRef
	apply := new(task.ApplyPatches)
	add := func(brokers []model.BrokerRef, text, name string, dirs []string) {
		if len(dirs) == 0 {
			text, dirs = text+" LOGDIR... are all its log directories.", []string{"LOGDIR..."}
		}
		s := addTo(&list, steps.Repair, "apply the patches", brokers, "%s", text)
		s.Command = visible.Command(append([]string{"kafsck", "repair", "apply", name}, dirs...)...)
		s.OnBroker = true
		s.Task = apply
		s.File = path.Join(folder, name)
	}
	for _, x := range patches {
		apply.Files = append(apply.Files, path.Join(folder, x.Name))
		var brokers []model.BrokerRef
		who := "its broker"
		if x.Broker != nil {
			brokers, who = verdict.BrokerRefs(*x.Broker), fmt.Sprint("node ", *x.Broker)
		}
		all = verdict.Union(all, brokers...)
		if len(patches) <= maxBrokerSteps {
			add(brokers, "Copy "+path.Join(folder, x.Name)+" to "+who+", which must be stopped, and apply it there.", x.Name, x.Dirs)
		}
	}
	if len(patches) > maxBrokerSteps {
		add(all, "Copy each patch in "+folder+" to its node, which must be stopped, and apply it there.", "broker-N.patch", nil)
	}
	return list
}

// BeforePatch returns the steps for a patch that has found its broker running, for example after a service manager has
// restarted it. The patch still refuses if the broker has changed one of its files.
func BeforePatch(p *plan.Patch, again []string) (list steps.List) {
	brokers := brokerIfKnown(p.Broker)
	addTo(&list, steps.Stop, "stop the broker", brokers, "Stop this broker, and keep its service manager from starting it again.")
	addTo(&list, steps.Repair, "apply the patch", brokers, "Apply the patch again.").Command = visible.Command(again...)
	return list
}

// AfterLockedRepair returns the steps for a repair in place that has found a broker running. That broker has changed its
// files, so the plan no longer holds.
func AfterLockedRepair(p *plan.Plan) steps.List {
	c := cmp.Or(p.Continuation, new(plan.Continuation))
	paths := p.Paths
	if c.Incident != "" {
		paths = []string{c.Incident}
	}
	if len(paths) == 0 {
		return nil
	}
	return steps.List{Repeat("A broker has started since the plan was made, perhaps through its service manager. Get the steps for the disks as they are now.", OnPaths(paths...)(""))}
}

// unconfirmedKinds returns the value of --confirm that includes all actions of a plan, or "".
func unconfirmedKinds(p *plan.Plan) string {
	var kinds []string
	for _, a := range p.Unconfirmed() {
		kinds = lists.AppendNew(kinds, string(a.Kind))
	}
	return strings.Join(kinds, ",")
}

// AfterLackingBundle returns the steps for an export that has written nothing, because a bundle lists records that it
// does not hold. A broker that has started since no longer has them, and only new evidence shows that.
func AfterLackingBundle(c Commands) steps.List {
	if c.Folder == nil || !c.Folder.isOnDisk() || c.Folder.FromEarlier {
		return ToVerdict(c)
	}
	return verdictOnNewInputs("A broker may have started since it was collected. ", c.Continuation(), false)
}

func brokerIfKnown(id *int32) []model.BrokerRef {
	if id == nil {
		return nil
	}
	return verdict.BrokerRefs(*id)
}

// BeforePlanOn returns the steps for a plan that would change the directory of a running broker. A bundle goes on showing
// that broker as running, so a new one has to come before the next plan.
func BeforePlanOn(running *assemble.Running, again string, p Progress) (list steps.List) {
	addTo(&list, steps.Stop, "stop the broker", brokerIfKnown(running.Broker), "Stop the broker that runs on %s. A partition that it leads stays online only if another replica is in sync.", running.Dir)
	if running.IsBundle {
		return append(list, verdictOnNewInputs("", p.Continuation(), false)...)
	}
	return append(list, BeforePlan(new(assemble.NeedDetail), again)...)
}

// afterRepair returns the steps that lead to the verdict on the result. It ignores those that the plan has stored,
// because earlier releases have put a start there. patched is set if the inputs do not show the result.
func afterRepair(d *plan.Done, patched bool) steps.List {
	paths := resultPaths(d)
	if patched {
		paths = []string{newCopies}
	}
	return slices.Concat(forSkippedLogs(d.Plan, paths), beforeFirstStart(d, patched), checkResult(d, patched))
}

const checkTitle = "check the result"

// CheckAfter returns the steps that follow the patches of a plan. They are stored in the plan.
func CheckAfter(p *plan.Plan) steps.List { return checkResult(&plan.Done{Plan: p}, true) }

// checkResult returns the steps that get the verdict on the repaired directories.
func checkResult(d *plan.Done, patched bool) steps.List {
	p := d.Plan
	c := p.Continuation
	if c == nil {
		earlier := Progress{}
		for _, file := range p.Files {
			earlier.Applied = append(earlier.Applied, Planned{File: file})
		}
		if p.Saved != "" {
			earlier.Exports = []verdict.Export{{File: p.Saved}}
		}
		c = earlier.Continuation()
	}
	isElsewhere := patched || (p.AfterCrash != nil && len(p.AfterCrash.OtherBrokers) > 0)
	// Copies of extended replicas can look like those of running brokers. A folder knows of the crash from its plan.
	allCrashed := p.AfterCrash != nil && len(c.Running) == 0
	stopped := p.ReplacesMetadata() || p.Adopted != nil || (allCrashed && isElsewhere && c.Incident == "")
	if isElsewhere {
		return verdictOnNewInputs("", c, stopped)
	}
	if d.Out != "" { // the folder does not have that result
		c = &plan.Continuation{Flags: c.Flags}
	}
	return steps.List{checkStep("the result", resultPaths(d), c, stopped)}
}

// resultPaths returns the repaired directories and the inputs that needed no repair. Without the latter, kafsck could
// mistake another broker for the leader.
func resultPaths(d *plan.Done) (paths []string) {
	if d.Out == "" && d.Plan.Inseparable() == nil && len(d.Plan.Paths) > 0 {
		return d.Plan.Paths // these include bundles and ZooKeeper's data
	}
	if d.Out != "" {
		paths = append(paths, d.Out)
	}
	for i := range d.Plan.Roots {
		r := &d.Plan.Roots[i]
		isClusterDirectory := !r.Bundle && !r.File && !r.New && !r.Earlier
		switch {
		case r.New && d.Out == "":
			paths = append(paths, r.Place)
		case isClusterDirectory && (d.Out == "" || !isRepaired(d, i)):
			paths = append(paths, r.Path)
		}
	}
	return append(paths, d.Plan.Unused...)
}

// isRepaired reports whether any action was applied to a root.
func isRepaired(d *plan.Done, root int) bool {
	return slices.ContainsFunc(d.Plan.Actions, func(a plan.Action) bool { return a.Root == root && slices.Contains(d.Carried, a.ID) })
}

// releaseOf returns the release that a plan was made for.
func releaseOf(p *plan.Plan) broker.Version {
	v, err := broker.ParseVersion(p.Kafka)
	if err != nil {
		return broker.Latest
	}
	return v
}
