package folder

import (
	"cmp"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/incident"
	"kafsck/internal/lists"
	"kafsck/records/receipt"
	"kafsck/verdict/runbook"
)

// Progress reads how far the operator has come from the exports, plans and receipts, and holds them against the inputs.
type Progress struct {
	*runbook.Progress
	app *console.App
	inc *incident.Incident
	run *Run // nil if the flags alone name the files
	// refusedIn are the rounds of evidence for whose damage a plan has found no repair.
	refusedIn []int
}

// ReadProgress fills into from the files of --saved and --applied, and from those of the folder. r may be nil.
func ReadProgress(into *runbook.Progress, a *console.App, inc *incident.Incident, r *Run, saved, applied []string) (*Progress, error) {
	p := &Progress{Progress: into, app: a, inc: inc, run: r}
	if r != nil {
		round := r.Latest()
		p.Folder = &runbook.Folder{
			Path: r.Path, Evidence: round.Dir, NextEvidence: r.NextRound(),
			Outside: round.IsOutside(), Kept: round.Kept, KeepLimit: r.keepLimit(), Stated: r.answers.Words(),
			Closes:      r.command.Closes || r.wasClosed,
			IsStillDown: len(r.Rounds) > 1 && r.down > 0,
		}
		if r.wasClosed {
			p.Folder.ClosedOn = r.Inputs
		}
	}
	err := cmp.Or(p.readExports(saved), p.readPlans(applied))
	p.listAttempts()
	return p, err
}

// filesOf returns the files that a flag names, and then those that find lists in the folder, each once.
func (p *Progress) filesOf(named []string, find func(dir string) []string) []string {
	if p.run != nil {
		named = slices.Concat(named, find(p.run.Path))
	}
	return lists.AppendNew([]string{}, named...)
}

// NewestExport returns the newest export of lost records, or "".
func (p *Progress) NewestExport() string {
	for _, x := range slices.Backward(p.Exports) {
		if !x.Removed {
			return x.File
		}
	}
	return ""
}

// noteRestore notes that the brokers have started, if a restore of a file has run since the inputs were taken.
func (p *Progress) noteRestore(file string, x *input.SavedFile) {
	if p.Folder == nil || p.run.IsRecovered() || x.RestoredMs == 0 {
		return
	}
	path := receipt.Beside(file)
	isNewer, isKnown := p.run.IsNewerThan(path)
	if _, isRecorded := p.run.placeOf(path); !isRecorded {
		isNewer = p.run.guessIsNewer(x)
		isKnown = true
	}
	p.Folder.Started = p.Folder.Started || (isKnown && !isNewer)
}
