package runbook

import (
	"maps"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/verdict"
	"kafsck/verdict/closing"
	"kafsck/verdict/keep"
)

const saveTitle = "save the lost records"

// exportKeptTitle is that of an export from the folder. It follows the start, so it must not read as if nothing was saved before.
const exportKeptTitle = "export the kept records"

// mayExportLater reports whether the brokers may start before the export, because the folder has the lost records or
// keepFirst will put them there. The new logs then show what is really missing.
func (r *runbook) mayExportLater() bool {
	if !r.keepsRecords() || len(r.toStart) == 0 {
		return false
	}
	// Leaders that are chosen by hand change what is lost, and freeing space moves files away.
	_, _, ordered := r.restart.StartOrder()
	choosesLeaders := !ordered && !r.needsPlan()
	if choosesLeaders || slices.ContainsFunc(r.Case.Disks.Full, func(x check.FullDisk) bool { return x.Stops() }) {
		return false
	}
	kept := r.exported()
	if len(r.unsavedCommits(kept)) > 0 { // only a plan shows those commits, so the closing check would not miss them
		return false
	}
	for _, x := range slices.Concat(r.restart.Exportable, r.restart.Unkept) {
		epoch := int32(keep.AnyEpoch)
		if len(x.Epochs) > 0 {
			epoch = x.Epochs[0] // Lacks is content with one of a range's epochs
		}
		if !r.isWaived(&x) {
			kept.Of(x.Partition, x.TopicID).Add(epoch, x.From, x.To)
		}
	}
	return !slices.ContainsFunc(r.restart.ToSave, func(x model.RecordRange) bool { return !x.Internal && kept.Lacks(&x) > 0 })
}

// awaitsExport reports whether a plan has truncated lost records that only the folder's earlier evidence has.
func (r *runbook) awaitsExport() bool {
	return r.check() == nil && slices.ContainsFunc(r.Applied, func(p Planned) bool {
		c := p.Plan.Continuation
		return p.NeedsItsExport() && c != nil && p.Plan.Saved == c.Incident
	})
}

// saveAfterStart names the export that save has put off until the start.
func (r *runbook) saveAfterStart() {
	if r.exportsLater && r.list.Has(steps.Start) {
		r.addExport(r.restart.Unsaved, "Export the lost records that the folder has kept.").Title = exportKeptTitle
	}
}

// EvidenceToExport returns the index of the earlier evidence that kafsck export --lost reads after the start: the first
// whose verdict names committed records that are still missing, and that no export has. Only evidence from before the
// truncation shows who had read them. So that the steps end, an export that adds nothing is not asked for again. If no
// record is missing, the applications still need one.
func EvidenceToExport(x *verdict.Closing, p Progress) (index int, found bool) {
	isChecked := x != nil && x.Check != nil
	hasFolder := p.Folder != nil && p.Folder.isOnDisk()
	if !isChecked || !hasFolder {
		return 0, false
	}
	exports := 0
	for _, e := range p.Exports {
		if !e.Removed {
			exports++
		}
	}
	saved := p.written()
	futile := p.futileExports()
	for _, g := range x.Check.Gaps {
		wasTried := g.Evidence < exports && futile.haveTried(g.Partition.Name)
		isNew := !wasTried && !isIn(saved, &g)
		isLoss := g.Committed > 0 && !g.Gone && g.Producer == nil
		if isNew && isLoss && g.HasRecords() {
			return x.WithReaders(g.Evidence), true
		}
	}
	if x.Closed || x.Check.Fails() || p.describesLoss() {
		return 0, false
	}
	index = slices.IndexFunc(x.Exposures, verdict.Exposure.Exists)
	return index, index >= 0
}

// leavesNoRestore reports whether this export from earlier evidence must not lead to a restore. Either it has nothing that
// the cluster lacks, or other records have to be exported first.
func (r *runbook) leavesNoRestore() bool {
	_, isDue := EvidenceToExport(r.Case.Closing, r.Progress)
	isPartial := isDue || r.Unfiltered != ""
	return !r.restores() || isPartial || r.Folder.ClosedOn != nil
}

func isIn(saved verdict.Saved, g *closing.Gap) bool {
	return len(saved[g.Partition.Name][g.Partition.TopicID].Lacks(g.From, g.To, g.Epoch)) == 0
}

// saveKept adds the export from earlier evidence, and reports whether one is due.
func (r *runbook) saveKept() bool {
	if _, due := EvidenceToExport(r.Case.Closing, r.Progress); !due || len(r.toStart) > 0 {
		return false
	}
	x := r.check()
	r.exportsKept = true
	if !x.Fails() {
		r.addDescription()
		return true
	}
	s := r.addExport(nil, "Save the missing records, which the folder has kept."+gradeSentence(x.Gaps))
	s.Title = exportKeptTitle
	s.Instead = []steps.Alternative{r.acceptLoss("Or, if the owners of the data give them up for good:", slices.Sorted(maps.Keys(x.Topics())))}
	return true
}
