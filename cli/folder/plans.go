package folder

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"kafsck/cli/input"
	"kafsck/cli/repairrun"
	"kafsck/format/incidentdir"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/repair/plan"
	"kafsck/verdict/runbook"
)

// readPlans reads the plans. The newest one is pending if the inputs do not show its changes.
func (p *Progress) readPlans(named []string) error {
	var plans []runbook.Planned
	named = lists.AppendNew([]string{}, named...)
	for i, name := range p.filesOf(named, incidentdir.Plans) {
		plan, err := repairrun.ReadPlan(name)
		if err == nil && repairrun.IsOfOtherCluster(plan, p.inc.Case) {
			err = errors.New(name + " is a plan for another cluster")
		}
		if err != nil {
			return exit.Usagef("--applied: %v", err).Hint("give the file that kafsck repair plan --out wrote")
		}
		var receipt input.SavedFile
		if err := receipt.ReadReceipt(name); err != nil {
			return err
		}
		p.noteRestore(name, &receipt)
		plans = append(plans, runbook.Planned{Plan: plan, File: name, IsStatedApplied: i < len(named), Restored: receipt.Restored, Reset: receipt.Reset})
	}
	if p.run != nil {
		for _, x := range plans[len(named):] {
			if refusesDamage(x.Plan) {
				p.refusedIn = append(p.refusedIn, p.run.placeOfPlan(x).round)
			}
		}
		plans = p.run.current(plans, len(named))
	}
	if n := len(plans); n > 0 && p.isPending(&plans[n-1]) {
		p.Pending = &plans[n-1]
		plans = plans[:n-1]
	}
	p.Applied = slices.DeleteFunc(plans, func(x runbook.Planned) bool { return p.run != nil && !hasWork(x.Plan) })
	if p.Pending != nil && p.run != nil {
		repairrun.FindPatches(p.Pending, p.run.Files("*/*.patch"))
		if len(p.Pending.Patches) == 0 && (hasMoved(p.Pending.Plan) || p.run.hasNewerEvidence(p.Pending)) {
			p.Pending = nil // it has to be made again from the inputs at their new place
		}
	}
	return nil
}

// current returns the first named plans, the newest plan of the folder, and those that were applied before it.
func (r *Run) current(plans []runbook.Planned, named int) []runbook.Planned {
	own := plans[named:]
	if len(own) == 0 {
		return plans
	}
	slices.SortStableFunc(own, func(a, b runbook.Planned) int {
		return cmp.Or(r.placeOfPlan(a).compare(r.placeOfPlan(b)), guessOrderOfPlans(a.Plan, b.Plan))
	})
	newest := own[len(own)-1]
	own = slices.DeleteFunc(own, func(p runbook.Planned) bool {
		return p.File != newest.File && !slices.ContainsFunc(newest.Plan.Files, func(name string) bool { return filepath.Base(name) == filepath.Base(p.File) })
	})
	return plans[:named+len(own)]
}

func hasWork(p *plan.Plan) bool {
	return len(p.Actions) > 0 && (p.Continuation == nil || !p.Continuation.Needless)
}

// refusesDamage reports whether a plan has no action, although it has met a finding for which a verdict asks for one.
func refusesDamage(p *plan.Plan) bool {
	isDamage := func(l plan.Left) bool {
		return check.Planned(&finding.Finding{Code: finding.Code(l.Code), Severity: finding.Damage})
	}
	return len(p.Actions) == 0 && slices.ContainsFunc(p.Left, isDamage)
}

// isPending reports whether a plan was made from inputs like the present ones. In a folder, a plan without work counts
// too, so that the steps do not ask for it again.
func (p *Progress) isPending(x *runbook.Planned) bool {
	c := cmp.Or(x.Plan.Continuation, new(plan.Continuation))
	x.Needless = c.Needless
	if hasWork(x.Plan) {
		return repairrun.IsUnapplied(x.Plan, p.inc.Case)
	}
	sameRound := p.run != nil && !p.run.hasNewerEvidence(x)
	if !sameRound || c.Diverged || StartedSince(p.inc, Moment{TimeMs: cmp.Or(c.EvidenceMs, guessEvidenceMs(x.Plan))}, -1) {
		return false
	}
	return !p.run.IsRecovered() || p.run.down > 0
}

// hasNewerEvidence reports whether evidence was added to the folder after a plan was made.
func (r *Run) hasNewerEvidence(p *runbook.Planned) bool {
	return r.placeOfPlan(*p).round < r.Latest().number
}

// AppliedBefore returns those of the plans that an entry of Earlier shows as applied.
func (r *Run) AppliedBefore(plans []runbook.Planned, earlier []string) []runbook.Planned {
	round := r.roundOfEarlier(earlier)
	return slices.DeleteFunc(slices.Clone(plans), func(p runbook.Planned) bool { return r.placeOfPlan(p).round >= round })
}

func hasMoved(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Roots, func(r plan.Root) bool {
		_, err := os.Stat(r.Path)
		return err != nil && !r.New && !r.Bundle
	})
}

// PlannedAfterCrash reports whether the folder has a plan for brokers that were all down, and none has started since.
// The repaired logs then look like those of running brokers.
func (r *Run) PlannedAfterCrash() bool {
	return r != nil && !r.started && slices.ContainsFunc(incidentdir.Plans(r.Path), func(name string) bool {
		p, err := repairrun.ReadPlan(name)
		return err == nil && (p.AfterCrash != nil || p.ReplacesMetadata())
	})
}
