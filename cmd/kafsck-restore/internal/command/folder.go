package command

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"

	"kafsck/cmd/kafsck-restore/internal/lostfile"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/files/incidentdir"
)

func (s *session) isPlan() bool { return s.wholeIncident && filepath.Ext(s.file) == ".json" }

// filesOfIncident returns the plans and then the exports of a folder, the newest of each kind first. A key's newer lost
// value is then in the log before its older one is looked at. Deleted topics come last, since they may need more steps.
func filesOfIncident(folder string) []string {
	paths := append(incidentdir.Exports(folder), incidentdir.Files(folder, "rebuild*.json", "plan*.json")...)
	slices.Reverse(paths)
	return paths
}

// runAll works through the files of the argument. It prints the worst result first, and only its steps, because each
// of those repeats the command for all files.
func (s session) runAll(ctx context.Context) (code int, err error) {
	paths := []string{s.export}
	if s.wholeIncident {
		paths = filesOfIncident(s.export)
		if s.settings, err = lostfile.ReadSettings(s.export); err != nil {
			return 0, err
		}
	}
	var results []result
	for i, path := range paths {
		one := s
		one.file = path
		one.last = i == len(paths)-1 && !slices.ContainsFunc(results, func(r result) bool { return r.code != 0 })
		one.receiptFile = cmp.Or(s.receipt, receiptFor(path))
		var r result
		if r, err = one.run(ctx); err != nil {
			break
		}
		s.bringsTopicsBack = one.bringsTopicsBack
		if len(paths) > 1 && len(r.text) > 0 {
			r.text[0] += " (" + visible.Escape(filepath.Base(path)) + ")"
		}
		results = append(results, r)
		if r.code > exit.Findings {
			break
		}
	}
	slices.SortStableFunc(results, func(a, b result) int { return b.rank() - a.rank() })
	var lines []string
	for _, r := range results {
		if len(r.text) > 0 {
			lines = append(append(lines, r.text...), "")
		}
	}
	if err != nil {
		s.print(lines)
		return 0, err
	}
	if len(lines) == 0 {
		s.lost = new(lostfile.Export)
		return s.print(append([]string{"NOTHING TO DO  the folder has no export and no plan", ""}, steps.List{s.closing()}.Lines(true)...)), nil
	}
	return results[0].code | s.print(append(lines, results[0].steps.Lines(true)...)), nil
}

// result is what a run for one file has to say.
type result struct {
	text  []string
	steps steps.List
	code  int
}

// rank is higher for the result that the operator has to deal with first.
func (r result) rank() int {
	rank := 3*r.code + min(len(r.text), 1)
	if r.steps.Has(steps.Manual, steps.UndoSetting) {
		rank++
	}
	return rank
}
