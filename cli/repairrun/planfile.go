package repairrun

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"kafsck/cli/console"
	"kafsck/internal/exit"
	"kafsck/internal/outfile"
	"kafsck/repair/apply"
	"kafsck/repair/plan"
)

// PlanFile is the file that a plan is saved to. A nil PlanFile discards the plan.
type PlanFile struct {
	name string
	file *outfile.File
}

// NewPlanFile creates the plan file, or returns nil for an empty name. Call it before reading any input, so that a
// refused name fails early. Close without Write leaves no file.
func NewPlanFile(name string, inputs []string) (*PlanFile, error) {
	if name == "" {
		return nil, nil
	}
	file, err := console.CreateFile(name, inputs)
	return &PlanFile{name, file}, err
}

// Write adds the plan's cost, and writes it.
func (f *PlanFile) Write(plan *plan.Plan) error {
	if plan.Cost == nil {
		plan.Cost = apply.Estimate(plan)
	}
	if f == nil {
		return nil
	}
	if err := plan.EncodeTo(f.file); err != nil {
		return err
	}
	return console.RefuseExisting(f.name, f.file.Commit())
}

func (f *PlanFile) Close() {
	if f != nil && f.file != nil {
		f.file.Discard()
	}
}

// ReadPlan loads a saved plan.
func ReadPlan(name string) (*plan.Plan, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	p, err := apply.ReadPlan(f, info)
	if _, unread := errors.AsType[*fs.PathError](err); unread {
		return nil, err
	} else if err != nil {
		return nil, exit.Refusedf("%s: %w; nothing was written", name, err)
	}
	return p, nil
}

// CheckFits shortens a plan's list of inputs, and fails if repair apply would refuse the plan. It is for plans from which
// no action can be dropped.
func CheckFits(plan *plan.Plan) error {
	plan.FoldClosedSegments()
	if _, err := apply.Fits(plan); err != nil {
		return unfit(err)
	}
	return nil
}

func unfit(err error) error {
	return &exit.Failure{Bits: exit.Bug, Err: fmt.Errorf("kafsck made a plan that it cannot apply, which is a bug: %w", err)}
}

// DropInvalidActions shortens a plan's list of inputs, and moves the actions that repair apply would refuse to its
// unrepaired findings.
func DropInvalidActions(p *plan.Plan) error {
	p.FoldClosedSegments()
	if !slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.Confirm }) {
		// There is only one way to apply the plan, and an estimate has checked it.
		if p.Cost = apply.Estimate(p); p.Cost != nil {
			return nil
		}
	}
	for {
		id, err := apply.Fits(p)
		if err == nil {
			return nil
		}
		i := slices.IndexFunc(p.Actions, func(a plan.Action) bool { return a.ID == id })
		if i < 0 {
			return unfit(err)
		}
		a := p.Actions[i]
		for _, code := range a.Findings {
			p.Left = append(p.Left, plan.Left{Code: code, Partition: a.Partition, Root: &a.Root, Why: fmt.Sprintf("kafsck planned an action that it cannot apply, which is a bug (%v)", err),
				Next: "Please report this bug, with the output of kafsck check --json for this directory."})
		}
		if err := p.Select(nil, []string{id}); err != nil {
			return err
		}
	}
}

// ExistingPaths drops the inputs that have moved since the plan was made. The plan's roots give their new
// places.
func ExistingPaths(paths []string) []string {
	return slices.DeleteFunc(slices.Clone(paths), func(p string) bool {
		_, err := os.Stat(p)
		return err != nil
	})
}
