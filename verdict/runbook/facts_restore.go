package runbook

import (
	"path/filepath"
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/closing"
)

// This file has the facts on the restore and the closing check.

// check returns the result of the closing check, or nil if this run has not made one.
func (r *facts) check() *closing.Result {
	if r.Case.Closing == nil {
		return nil
	}
	return r.Case.Closing.Check
}

// wereNeverCollected reports whether no bundle and no export has any of the gaps, so that an export could only fail.
func (r *facts) wereNeverCollected(gaps []closing.Gap) bool {
	saved := r.described()
	return !slices.ContainsFunc(gaps, func(g closing.Gap) bool { return g.HasRecords() || isIn(saved, &g) })
}

// isSaved reports whether the exports have all of the gaps, so that another one would change nothing.
func (r *facts) isSaved(gaps []closing.Gap) bool {
	saved := verdict.Saved{}
	for _, x := range r.Exports {
		saved.Merge(x.Tried)
		saved.Merge(x.Damaged)
		saved.Merge(x.NoCopy)
	}
	return !slices.ContainsFunc(gaps, func(g closing.Gap) bool { return !isIn(saved, &g) })
}

// recordsLosses reports whether a file has to list what is in no receipt. A folder on disk does that itself.
func (r *facts) recordsLosses() bool {
	wasLost := r.check() != nil && !r.Folder.Closes && r.Case.Closing.Permanent.Totals().Partitions > 0
	return !r.Folder.isOnDisk() && (wasLost || r.needsClosing())
}

// hasPermanentLoss reports whether something is lost or undetermined that no restore brings back.
func (r *facts) hasPermanentLoss() bool {
	c := r.Case
	return c.Gone.Recoverable.Ranges < c.Gone.Lost().Ranges || c.Crashes.Open() || r.restart.IsPartlyVisible
}

// needsClosing reports whether the incident ends with the closing check, even without an export of lost records.
func (r *facts) needsClosing() bool {
	return r.hasPermanentLoss() || r.afterOutage() || len(r.restart.Dead) > 0
}

// isInFolder reports whether kafsck-restore finds a plan or an export in the incident's folder, once it has been written.
func (r *facts) isInFolder(file string) bool {
	return r.Folder.isOnDisk() && (file == "" || filepath.Dir(filepath.Clean(file)) == r.Folder.Path)
}

// adoptions returns the adoptions for which kafsck-restore has not reset the groups.
func (r *facts) adoptions() (list []*plan.Adopted) {
	for _, p := range r.Applied {
		if p.Plan.Adopted != nil && !p.Reset {
			list = append(list, p.Plan.Adopted)
		}
	}
	return list
}

// hasTopicsOf reports whether the inputs show that the topics of an export exist again.
func (r *facts) hasTopicsOf(x verdict.Export) bool {
	return !slices.ContainsFunc(x.Topics, func(nameAndID [2]string) bool { return !r.Metadata.HasTopic(nameAndID[0]) })
}

// awaitsRestore reports whether kafsck-restore has left a plan's groups to a later run, or has yet to check the
// cluster after a crash, and to say what that means for each application.
func (r *facts) awaitsRestore(p Planned) bool {
	after := p.Plan.AfterCrash
	inDoubt := after != nil && slices.ContainsFunc(after.Pipelines, func(x groupreset.Pipeline) bool { return x.Doubt != nil })
	isNext := inDoubt || (after != nil && !r.Folder.Closes)
	return r.isInFolder(p.File) && !p.Reset && (p.Restored || isNext)
}
