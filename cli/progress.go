package cli

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/folder"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/repairrun"
	"kafsck/incident"
	"kafsck/internal/answer/runbook"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/parse"
	"kafsck/internal/files/incidentdir"
	"kafsck/repair"
	"kafsck/segment"
)

// filesOf returns the values of a flag that names files, or nil if the verb lacks it.
func filesOf(cmd *cobra.Command, name string) []string {
	if f := cmd.Flags().Lookup(name); f != nil {
		return *f.Value.(*input.FileList)
	}
	return nil
}

// readProgress reads the exports and plans that the flags name or the folder has, and holds them against the inputs.
func (s *session) readProgress(cmd *cobra.Command) error {
	if cmd.Flags().Lookup(savedFlag) == nil {
		return nil
	}
	if s.run != nil {
		round := s.run.Latest()
		s.paths.Progress.Folder = &runbook.Folder{Path: s.run.Path, Evidence: round.Dir, NextEvidence: s.run.NextRound(), Outside: round.IsOutside(), Kept: round.Kept, KeepLimit: s.run.keepLimit()}
	}
	return cmp.Or(s.readExports(cmd), s.readPlans(cmd))
}

// keepLimit returns the newest value of --keep-limit, or -1.
func (run *incidentRun) keepLimit() int64 {
	limit := int64(-1)
	for _, s := range slices.Concat(run.Statements, run.fresh) {
		if size, err := parse.Size(s.Value); s.Flag == keepLimitFlag && err == nil {
			limit = int64(size)
		}
	}
	return limit
}

func (s *session) readExports(cmd *cobra.Command) error {
	named := filesOf(cmd, savedFlag)
	files := slices.Clone(named)
	if s.run != nil {
		files = append(files, incidentdir.Exports(s.run.Path)...)
	}
	for i, name := range files {
		if slices.Index(files, name) < i {
			continue
		}
		err := s.readExport(name)
		if err != nil && i < len(named) {
			return exit.Usagef("--saved %s: %v", name, segment.PlainCause(err)).Hint("give the file that kafsck export --lost --out wrote")
		}
		if err != nil {
			s.app.Complain("warning: %s does not count as saved: %v", name, segment.PlainCause(err))
		}
	}
	return nil
}

// readExport adds an export to the progress.
func (s *session) readExport(name string) error {
	x, err := input.ReadSaved(name)
	if err != nil {
		return err
	}
	if x.ClusterID != "" && !slices.ContainsFunc(s.inc.Clusters, func(cl *incident.Cluster) bool { return cl.ID == "" || cl.ID == x.ClusterID }) {
		return errors.New("it is from another cluster, " + x.ClusterID)
	}
	p := &s.paths.Progress
	p.Exports = append(p.Exports, x.Export)
	if !x.Removed {
		s.paths.Saved = name
	}
	s.noteRestore(x)
	return nil
}

// noteRestore notes that the brokers have started, if a restore has run since the inputs were taken.
func (s *session) noteRestore(x *input.SavedFile) {
	if f := s.paths.Progress.Folder; f != nil && !s.run.recovered && x.RestoredMs > s.run.moment.TimeMs {
		f.Started = true
	}
}

// readPlans reads the plans. The newest one is pending if the inputs do not show its changes.
func (s *session) readPlans(cmd *cobra.Command) error {
	var plans []runbook.Planned
	named := slices.Compact(slices.Clone(filesOf(cmd, appliedFlag)))
	files := slices.Clone(named)
	if s.run != nil {
		files = append(files, s.run.plans()...)
	}
	for i, name := range files {
		if i >= len(named) && slices.Contains(named, name) {
			continue
		}
		plan, err := repairrun.ReadPlan(name)
		if err == nil && repairrun.IsOfOtherCluster(plan, s.c) {
			err = errors.New(name + " is a plan for another cluster")
		}
		if err != nil {
			return exit.Usagef("--applied: %v", err).Hint("give the file that kafsck repair plan --out wrote")
		}
		var receipt input.SavedFile
		if err := receipt.ReadReceipt(name); err != nil {
			return err
		}
		s.noteRestore(&receipt)
		plans = append(plans, runbook.Planned{Plan: plan, File: name, Restored: receipt.Restored, Reset: receipt.Reset})
	}
	if s.run != nil {
		plans = s.run.current(plans, len(named))
	}
	p := &s.paths.Progress
	if n := len(plans); n > 0 && s.isPending(&plans[n-1]) {
		p.Pending = &plans[n-1]
		plans = plans[:n-1]
	}
	p.Applied = slices.DeleteFunc(plans, func(x runbook.Planned) bool { return s.run != nil && !hasWork(x.Plan) })
	s.paths.Applied = p.Applied
	if p.Pending != nil && s.run != nil {
		repairrun.FindPatches(p.Pending, s.run.Files("*/*.patch"))
		if len(p.Pending.Patches) == 0 && (hasMoved(p.Pending.Plan) || s.run.hasNewerEvidence(p.Pending.Plan)) {
			p.Pending = nil // it has to be made again from the inputs at their new place
		}
	}
	return nil
}

func (run *incidentRun) plans() []string { return run.Files("rebuild*.json", "plan*.json") }

// current returns the first named plans, the newest plan of the folder, and those that were applied before it.
func (run *incidentRun) current(plans []runbook.Planned, named int) []runbook.Planned {
	own := plans[named:]
	if len(own) == 0 {
		return plans
	}
	slices.SortStableFunc(own, func(a, b runbook.Planned) int { return a.Plan.Made.Compare(b.Plan.Made) })
	newest := own[len(own)-1]
	own = slices.DeleteFunc(own, func(p runbook.Planned) bool {
		return p.File != newest.File && !slices.ContainsFunc(newest.Plan.Files, func(name string) bool { return filepath.Base(name) == filepath.Base(p.File) })
	})
	return plans[:named+len(own)]
}

func hasWork(p *repair.Plan) bool {
	return len(p.Actions) > 0 && (p.Continuation == nil || !p.Continuation.Needless)
}

// isPending reports whether a plan was made from inputs like the present ones. In a folder, a plan without work counts
// too, so that the steps do not ask for it again.
func (s *session) isPending(p *runbook.Planned) bool {
	c := cmp.Or(p.Plan.Continuation, new(repair.Continuation))
	p.Needless = c.Needless
	p.Diverged = c.Diverged
	if hasWork(p.Plan) {
		return repairrun.IsUnapplied(p.Plan, s.c)
	}
	sameRound := s.run != nil && !s.run.hasNewerEvidence(p.Plan)
	return sameRound && !s.run.recovered && !c.Diverged
}

// hasNewerEvidence reports whether evidence was added to the folder after a plan was made.
func (run *incidentRun) hasNewerEvidence(p *repair.Plan) bool {
	return p.Continuation == nil || filepath.Base(p.Continuation.Evidence) != filepath.Base(run.NextRound())
}

func hasMoved(p *repair.Plan) bool {
	return slices.ContainsFunc(p.Roots, func(r repair.Root) bool {
		_, err := os.Stat(r.Path)
		return err != nil && !r.New && !r.Bundle
	})
}

// plannedAfterCrash reports whether the folder has a plan for brokers that were all down, and none has started since.
// The repaired logs then look like those of running brokers.
func (run *incidentRun) plannedAfterCrash() bool {
	return run != nil && run.unstarted && slices.ContainsFunc(run.plans(), func(name string) bool {
		p, err := repairrun.ReadPlan(name)
		return err == nil && (p.AfterCrash != nil || p.Rebuilt != nil)
	})
}

// notePlan stores in a new plan how the incident goes on after it. out is the plan's file.
func (s *session) notePlan(plan *repair.Plan, out string) {
	p := s.paths.Progress
	p.Applied = append(slices.Clip(p.Applied), runbook.Planned{File: out})
	plan.Files = runbook.PlanFiles(p.Applied)
	plan.Continuation = p.Continuation()
	plan.Continuation.CommandConfig = s.paths.CommandConfig
	plan.Continuation.ModifiedUs = map[string]int64{}
	for _, b := range s.c.Brokers {
		plan.Continuation.ModifiedUs[b.String()] = repairrun.ModifiedUs(b)
	}
}

// findIncidents looks for the folders of this cluster's incidents in the directory that the steps write to, or beside
// the folder that the inputs lie in. A closed one accounts for its losses, as with --known, and the steps go on in an
// open one.
func (s *session) findIncidents(cmd *cobra.Command, args []string, opt *incident.Options) (name string, open bool, err error) {
	if s.run != nil || len(s.c.Brokers) == 0 || cmd.Flags().Lookup("known") == nil {
		return "", false, nil
	}
	dir := console.OutsideOf(args)
	if parent := filepath.Dir(filepath.Clean(args[0])); folder.Is(parent) {
		dir = filepath.Dir(parent)
	}
	list, name := folder.Beside(dir, s.c.Brokers[0].ClusterID)
	usesKnown := cmd.Name() != "report" && !cmd.Flags().Changed(beforeFlag)
	for _, f := range list {
		switch {
		case !f.Closed():
			name = f.Path
			open = true
		case usesKnown && f.ClusterID != "" && !slices.Contains(filesOf(cmd, "known"), f.Path):
			if !s.app.Quiet {
				s.app.Complain("note: the losses of the closed incident %s count as known", f.Path)
			}
			opt.Known = cmp.Or(opt.Known, new(incident.KnownList))
			err = cmp.Or(err, cmd.Flags().Set("known", f.Path), input.AddKnown(s.app, opt.Known, f.Path))
		}
	}
	return name, open, err
}
