package page

import (
	"path/filepath"
	"slices"

	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// Wait returns the missing disks that may decide what is lost.
func (s *Scope) Wait() verdict.Wait {
	return SoFar(s).Advice.Wait.Given(s.HotCopies, s.Controllers > 0)
}

// Commands returns what the runbook needs to write commands. p may be nil.
func Commands(p *Paths) runbook.Commands {
	if p == nil {
		p = new(Paths)
	}
	c := runbook.Commands{Again: p.Again, Out: p.Unused, Unfiltered: p.Unfiltered, ServerLogs: p.ServerLogs, ReleaseNamed: p.ReleaseNamed,
		LacksPartitions: p.LacksPartitions, WithoutDirectory: p.WithoutDirectory, UnreadPaths: p.UnreadPaths, HasEmptyFolder: p.HasEmptyFolder, Nodes: p.Nodes, Unfinished: p.Unfinished,
		Progress: p.Progress, Paths: p.Inputs, Before: p.Before, NewFolder: p.NewFolder, FolderExists: p.FolderExists, Accepts: p.Accepts, Bundles: p.Bundles, Unsure: p.Unsure}
	c.CommandConfig = p.CommandConfig
	c.Online = p.Online
	c.LostFound = p.LostFound
	c.IsDenied = p.IsDenied
	c.NowMs = p.NowMs
	c.TryPlan = p.TryPlan
	c.Stopped = p.Stopped
	c.Down = p.Down
	c.Freed = p.Freed
	c.Applied = p.Applied
	if c.Again == nil {
		c.Again = runbook.OnPaths("PATH...")
	}
	if c.Out == nil {
		c.Out = func(name string) string { return filepath.Join(p.OutDir, name) }
	}
	return c
}

// WithSteps returns a text that ends with the steps, unless the caller takes them itself.
func WithSteps(p *Paths, text []string, list steps.List) []string {
	if p != nil && p.TakeSteps != nil {
		p.TakeSteps(list)
		return slices.Clip(text)
	}
	return list.After(text, ShowsAll(p))
}

// Written says where a plan was saved.
func Written(file string) string { return "Written: " + visible.Escape(file) + ". No log was changed." }
