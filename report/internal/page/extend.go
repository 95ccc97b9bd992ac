package page

import (
	"path"
	"slices"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/terminal"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
)

// maxBrokerCommands is the largest number of brokers that each get a command of their own.
const maxBrokerCommands = 12

// ExtendSteps returns the steps that extend the replicas after a crash, or nothing if that is not needed. It first
// exports the records that extending cannot save. With bundles, the brokers exchange the ends of their logs and
// then each makes its own plan. If a disk is missing, the steps ask for that disk instead.
func ExtendSteps(p *Paths, c *verdict.Case) []string { return terminal.Render(ExtendBlocks(p, c)) }

// ExtendBlocks is ExtendSteps before it is laid out.
func ExtendBlocks(p *Paths, c *verdict.Case) narrate.Blocks {
	export := ExportCommand(p, c.Gone)
	if w := c.Advice.Wait; w.Forbids() {
		w.MayBeDown = nil
		return WaitBlocks(w, extendSteps(p, c, "", indentedBlocks), export)
	}
	return extendSteps(p, c, export, NextBlocks)
}

func extendSteps(p *Paths, c *verdict.Case, export string, layout func(...string) narrate.Blocks) (out narrate.Blocks) {
	x := &c.Extension
	switch {
	case !x.Needed && len(c.Advice.ExtendFirst) == 0:
		return nil
	case len(x.Brokers) == 0:
		return layout(export, p.Again("repair", "plan", "--out", "plan.json"))
	case !x.LacksTails():
		out.Text(0, "Copy the folder %s to each stopped broker, and run the plan command there.", x.Folder)
		return append(out, layout(append([]string{export}, onBrokers(x.Brokers, func(b verdict.BundledBroker) []string {
			return slices.Concat([]string{"kafsck", "repair", "plan", "--out", "plan.json"}, stoppedFlag(p), b.Dirs, []string{x.Folder})
		})...)...)...)
	}
	out.Text(0, "The bundles lack the records that are needed to extend the replicas. Copy the folder %s to the brokers below, run these commands there, and copy the new bundles back into the folder:", x.Folder)
	sources := slices.DeleteFunc(slices.Clone(x.Brokers), func(b verdict.BundledBroker) bool { return !b.LacksTails })
	for _, command := range onBrokers(sources, func(b verdict.BundledBroker) []string {
		return slices.Concat([]string{"kafsck", "collect"}, b.Dirs, []string{"--tails", x.Folder, "--out", path.Join(x.Folder, b.Bundle+".tails.kafsck")})
	}) {
		out.Command(2, "", command)
	}
	return append(out, layout(visible.Command(slices.Concat([]string{"kafsck"}, stoppedFlag(p), []string{x.Folder})...))...)
}

func stoppedFlag(p *Paths) []string {
	if p.Stopped {
		return []string{"--stopped"}
	}
	return nil
}

// onBrokers writes one command for each broker. If there are many brokers, it writes a single
// command with placeholders instead.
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
