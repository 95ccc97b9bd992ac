package cli

import (
	"context"
	"errors"
	"slices"

	"kafsck/cli/console"
	"kafsck/format/restorecall"
	"kafsck/internal/lists"
	"kafsck/repair"
	"kafsck/repair/apply"
	"kafsck/repair/plan"
)

// This file gives kafsck repair PATH the batches of the running leaders.

// maxElections is how often a repair begins again because a leader has changed.
const maxElections = 2

// askLeaders lets the next plan fetch batches. The result removes them.
func (x *pathRepair) askLeaders() (remove func()) {
	batches := clusterOf(x.req).NewBatches()
	x.plan.leaders = &repair.Leaders{Fetch: batches.Fetch, Files: batches, IsLastTry: x.elections == maxElections}
	return batches.Close
}

// giveUpRepairs notes the logs whose repair is the cause of a failed run and that another broker leads, and reports whether there
// are any. Nothing was changed then, and a new plan moves them aside.
func (x *pathRepair) giveUpRepairs(p *plan.Plan, survey *restorecall.Survey, err error) bool {
	failed, isFailed := errors.AsType[*apply.Failed](err)
	_, isFull := errors.AsType[*apply.NoSpace](err)
	before := len(x.unapplied)
	for a := range p.Carried() {
		switch {
		case !x.plan.movesAside || survey == nil || !survey.IsLedElsewhere(a.Partition):
		case a.Kind == plan.Refetch:
		case isFull && a.FromLeader:
			x.unapplied[a.Partition] = "the disk has no room for it"
		case isFailed && (failed.Partition == a.Partition || failed.Partition == ""):
			x.unapplied[a.Partition] = failed.What
		}
	}
	return len(x.unapplied) > before
}

// beginAgain gives up a session, and asks the cluster and reads the files once more.
func (x *pathRepair) beginAgain(ctx context.Context, old *session) error {
	old.progress.Finish()
	x.removeBatches()
	x.app.Bits = 0
	x.app.Aftermath = console.NothingChanged
	x.unshown = nil
	return x.repair(ctx, x.req.Paths, false)
}

// confirmable returns the values of --confirm. Whether a log is patched or moved depends on the cluster, so the name of the
// action that a plan lacks is no mistake. Whoever allows the move allows the patch that replaces it.
func (x *pathRepair) confirmable(p *plan.Plan) []string {
	var optional []plan.Kind
	if x.req.Bootstrap != "" {
		optional = append(optional, plan.Refetch, plan.TakeRange)
	}
	if slices.ContainsFunc(p.Unconfirmed(), (*plan.Action).UndoesDeletion) { // the printed command covers all partitions
		optional = append(optional, plan.RewriteEpochs, plan.FixLine)
	}
	names := lists.Without(x.confirm, func(name string) bool {
		kind := plan.Kind(name)
		isPlanned := slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.Kind == kind })
		return !isPlanned && slices.Contains(optional, kind)
	})
	for _, a := range p.Actions {
		if a.Confirm && slices.Contains(x.confirm, string(plan.Refetch)) && p.TakesFromLeader(a.Partition) {
			names = append(names, a.ID)
		}
	}
	return names
}
