package runbook

import (
	"fmt"
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/verdict"
)

// plans returns the applied plans, followed by that of this run.
func (r *runbook) plans() []Planned {
	if r.Planned == nil {
		return r.Applied
	}
	return append(slices.Clip(r.Applied), *r.Planned)
}

// PlanFiles returns the files of the plans that have one.
func PlanFiles(plans []Planned) (files []string) {
	for _, p := range plans {
		if p.File != "" {
			files = append(files, p.File)
		}
	}
	return files
}

// repairedBefore returns the nodes that earlier steps have left stopped. The metadata do not show that a node is down
// if they were rebuilt, or if the controllers have no majority.
func (r *runbook) repairedBefore() (nodes []incident.BrokerRef) {
	nodes = slices.DeleteFunc(verdict.BrokerRefs(r.Freed...), r.isRunning)
	for _, x := range r.Case.Disks.Full {
		if x.Freed {
			nodes = verdict.Union(nodes, verdict.BrokerNamed(x.Broker)...)
		}
	}
	for _, p := range r.Applied {
		if nodes = verdict.Union(nodes, changedBy(p.Plan)...); p.Plan.Rebuilt != nil {
			nodes = verdict.Union(nodes, nodesOf(p.Plan)...)
		}
	}
	return slices.DeleteFunc(nodes, r.isProvedRunning) // the steps may have skipped the actions on a running broker
}

// stateFlags returns the flags that describe the cluster, for a command that runs on other paths.
func (r *runbook) stateFlags() (flags []string) {
	if r.Stopped {
		flags = append(flags, "--stopped")
	}
	for _, id := range r.Down {
		flags = append(flags, "--down", fmt.Sprint(id))
	}
	for _, id := range r.restart.Dead {
		flags = append(flags, "--dead", fmt.Sprint(id))
	}
	return append(flags, progressFlags(r.export, PlanFiles(r.plans()))...)
}

// progressFlags returns the flags that tell a later run how far the operator has come. Its steps then restore the export
// instead of asking for a new one, and finish what the plans have left.
func progressFlags(export string, plans []string) (flags []string) {
	if export != "" {
		flags = []string{"--saved", export}
	}
	for _, file := range plans {
		flags = append(flags, "--applied", file)
	}
	return flags
}
