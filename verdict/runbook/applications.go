package runbook

import (
	"slices"

	"kafsck/verdict"
)

// addDescription adds an export that may have no record, so its title must not promise any.
func (r *runbook) addDescription() {
	s := r.addExport(nil, "Write down what the loss means for the consumer groups, so that kafsck-restore can check them even with nothing to send.")
	s.Title = "write down what the loss means for the consumer groups"
}

// describesLoss reports whether a file tells kafsck-restore about the applications of the incident.
func (p Progress) describesLoss() bool {
	return slices.ContainsFunc(p.Exports, func(x verdict.Export) bool { return !x.Removed }) ||
		slices.ContainsFunc(p.Applied, func(x Planned) bool { return x.Plan.AfterCrash != nil })
}

// needsDescription reports whether the inputs show a loss that would otherwise never reach kafsck-restore.
func (r *runbook) needsDescription() bool {
	if !r.Folder.isOnDisk() || r.Unfiltered != "" || !r.restart.Exposure.Exists() {
		return false
	}
	if r.restores() || r.needsExtension() || r.electsBest() {
		return false
	}
	x := r.check()
	// Once the check has passed, the losses of the earlier evidence are known, so these are from a later fault.
	hasPassed := x != nil && !x.Fails() && !x.Incomplete()
	isLaterFault := hasPassed && len(r.Exports) <= len(r.Before)
	return isLaterFault || !r.progress().describesLoss()
}
