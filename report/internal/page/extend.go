package page

import (
	"path"
	"slices"

	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
)

// maxBrokerCommands is for how many brokers a command is written out.
const maxBrokerCommands = 12

// ExtendSteps leads to the extension of the replicas, or is empty if none is needed. From bundles, the brokers
// first exchange their tails, and then each makes its own plan. Records that no extension saves are exported first.
// If a missing disk forbids a start, the steps lead to that disk instead.
func ExtendSteps(p *Paths, c *verdict.Case) []string {
	export := ExportCommand(p, c.Gone)
	if w := c.Advice.Wait; w.Forbids() {
		w.MayBeDown = nil
		return WaitSteps(w, extendSteps(p, c, "", Indented), export)
	}
	return extendSteps(p, c, export, NextSteps)
}

func extendSteps(p *Paths, c *verdict.Case, export string, layout func(...string) []string) []string {
	x := &c.Extension
	switch {
	case !x.Needed && len(c.Advice.ExtendFirst) == 0:
		return nil
	case len(x.Brokers) == 0:
		return layout(export, p.Again("repair", "plan", "--out", "plan.json"))
	case !x.LacksTails():
		out := Wrap("", "Copy the folder "+visible.Escape(x.Folder)+" to each stopped broker, and plan there.")
		return append(out, layout(append([]string{export}, onBrokers(x.Brokers, func(b verdict.BundledBroker) []string {
			return slices.Concat([]string{"kafsck", "repair", "plan", "--out", "plan.json"}, stoppedFlag(p), b.Dirs, []string{x.Folder})
		})...)...)...)
	}
	out := Wrap("", "The bundles lack the records to extend the replicas with. Copy the folder "+visible.Escape(x.Folder)+" to these brokers, collect the tails there, and bring the new bundles back into it:")
	sources := slices.DeleteFunc(slices.Clone(x.Brokers), func(b verdict.BundledBroker) bool { return !b.LacksTails })
	for _, command := range onBrokers(sources, func(b verdict.BundledBroker) []string {
		return slices.Concat([]string{"kafsck", "collect"}, b.Dirs, []string{"--tails", x.Folder, "--out", path.Join(x.Folder, b.Bundle+".tails.kafsck")})
	}) {
		out = append(out, "  "+command)
	}
	return append(out, layout(visible.Command(slices.Concat([]string{"kafsck"}, stoppedFlag(p), []string{x.Folder})...))...)
}

func stoppedFlag(p *Paths) []string {
	if p.Stopped {
		return []string{"--stopped"}
	}
	return nil
}

// onBrokers writes a command for each broker or, for many, one with placeholders.
func onBrokers(brokers []verdict.BundledBroker, command func(verdict.BundledBroker) []string) (out []string) {
	if len(brokers) > maxBrokerCommands {
		anyBroker := verdict.BundledBroker{Bundle: "broker-N", Dirs: []string{"LOGDIR..."}}
		return []string{"on each broker: " + visible.Command(command(anyBroker)...)}
	}
	for _, b := range brokers {
		out = append(out, "on broker "+visible.Escape(b.Name)+": "+visible.Command(command(b)...))
	}
	return out
}
