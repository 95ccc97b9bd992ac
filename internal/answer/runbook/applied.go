package runbook

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/repair"
)

// AfterApply returns what remains once a plan has been applied. That is the list which the plan carries, unless the
// result is not the one that the list was checked for.
func AfterApply(d *repair.Done) (list steps.List) {
	p := d.Plan
	if p.Salvaged != nil {
		return AfterSalvage(p, d.Out)
	}
	if !d.OK() {
		addTo(&list, steps.KeepStopped, "keep stopped", changedBy(p), "A broker would not start on this result. Keep it stopped, and do not put the result in place.")
		return append(list, verdictOn(d))
	}
	list = install(d)
	switch {
	case p.Adopted != nil:
		return append(list, afterAdoption(p)...)
	case p.Rebuilt != nil:
		return append(list, afterRebuild(d)...)
	case !d.Complete() || len(p.Steps) == 0: // plans of earlier releases carry no steps
		return append(list, verdictOn(d))
	}
	if after := p.AfterCrash; after != nil && len(after.OtherBrokers) > 0 {
		others := verdict.BrokerRefs(after.OtherBrokers...)
		addTo(&list, steps.Manual, "repair the other brokers", others, "Plan and apply in the same way on %s, if you have not yet. The other steps are needed only once.", narrate.Brokers(others))
	}
	return append(list, p.Steps...)
}

func verdictOn(d *repair.Done) steps.Step {
	s := Inspect("Check the result before any broker starts. This prints the remaining steps.", OnPaths(resultPaths(d)...)(""))
	s.Continues = true
	return s
}

// resultPaths returns the repaired directories and the inputs that needed no repair. Without the latter, kafsck
// could take the wrong broker for the leader.
func resultPaths(d *repair.Done) (paths []string) {
	if d.Out != "" {
		paths = append(paths, d.Out)
	}
	for i := range d.Plan.Roots {
		switch r := &d.Plan.Roots[i]; {
		case r.New && d.Out == "":
			paths = append(paths, r.Place)
		case !r.Bundle && !r.File && !r.New && !r.Earlier && (d.Out == "" || !isRepaired(d, i)):
			paths = append(paths, r.Path)
		}
	}
	return append(paths, d.Plan.Unused...)
}

// isRepaired reports whether any action was applied to a root.
func isRepaired(d *repair.Done, root int) bool {
	return slices.ContainsFunc(d.Plan.Actions, func(a repair.Action) bool { return a.Root == root && slices.Contains(d.Carried, a.ID) })
}

const installNotes = " LOGDIR is that directory on the broker. Make the broker's user the owner of the new files. If LOGDIR is a mount point, move its contents elsewhere instead of running mv."

// install puts the directories that apply wrote on their brokers. The plan's paths are those of copies, so the
// commands use a placeholder.
func install(d *repair.Done) (list steps.List) {
	for i := range d.Plan.Roots {
		r := &d.Plan.Roots[i]
		if d.Out == "" || !isRepaired(d, i) {
			continue
		}
		from, to, aside := path.Join(d.Out, r.Name), "LOGDIR", "LOGDIR.before-repair"
		if r.Partition { // an unknown folder inside a log directory would stop the broker
			dir := path.Base(strings.TrimSuffix(r.Path, "/"))
			from, to, aside = path.Join(d.Out, dir), "LOGDIR/"+dir, "LOGDIR.before-repair-"+dir
		}
		commands, who := []string{visible.Command("mv", to, aside), visible.Command("cp", "-a", from+"/.", to)}, "the stopped broker"
		if r.New { // the controller's directory may be gone, or formatted again
			commands = slices.Insert(commands, 0, visible.Command("mkdir", "-p", to))
		}
		s := addTo(&list, steps.Repair, "put the result in place", nil, "")
		if r.Broker != nil {
			s.Brokers, who = []int32{*r.Broker}, fmt.Sprint(words.If(r.New, "controller ", "stopped broker "), *r.Broker)
		}
		s.Text = "On " + who + ", put the result in place" + words.Prefixed(" of ", r.Path) + "." + words.If(len(list) == 1, installNotes, "")
		s.Command, s.OnBroker = inOrder(commands), true
	}
	return list
}

// releaseOf returns the release that a plan was made for.
func releaseOf(p *repair.Plan) broker.Version {
	v, err := broker.ParseVersion(p.Kafka)
	if err != nil {
		return broker.Latest
	}
	return v
}
