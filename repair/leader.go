package repair

import (
	"context"
	"errors"
	"math"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/restorecall"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/internal/spans"
	"kafsck/repair/assemble"
	"kafsck/repair/logedit"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// This file gets the batches that a log lacks from its running leader, so that the broker need not fetch all of it again.

// Leaders gives a plan the batches of the leaders that the cluster has named.
type Leaders struct {
	// Fetch adds a file with some batches to Files, if its ending is complete. Apply needs those files too.
	Fetch func(ctx context.Context, file string, q restorecall.BatchQuestion) restorecall.Ending
	Files rofs.FS
	// IsLastTry makes a change of leader count as a failed fetch, and not as ErrLeaderChanged.
	IsLastTry bool
	// LeftToStart, unless nil, is called for each finding about the end of a patched log.
	LeftToStart func(f *finding.Finding)
}

// ErrLeaderChanged means that the comparison of a log with its leader is outdated.
var ErrLeaderChanged = errors.New("a leader has changed since the cluster was asked")

// A patch is fetched while the broker is down, and written twice. So it may have half of the log at most, unless it is small.
const smallPatch = 16 << 20

// patchFromLeader plans the action that gives a log its old batches back. It reports whether the log needs no other action on its
// segments, because it has that one, or because its leader is damaged too.
func (w *dirPlanner) patchFromLeader() bool {
	if !w.mayAskLeader() {
		return false
	}
	unpatched := w.tryLeader()
	if unpatched == nil || w.Err() != nil {
		return true
	}
	unpatched.Partition = w.p.Name
	unpatched.Leader = w.p.Asked.State.Leader
	w.Plan.Unpatched = append(w.Plan.Unpatched, *unpatched)
	if w.isLeftAlone = unpatched.Cause == plan.LeaderDamaged; w.isLeftAlone {
		refuse(w.findingsByDir[w.dir], "the log stays as it is until an intact replica leads")
	}
	return w.isLeftAlone
}

// mayAskLeader reports whether the log is a stopped replica that another broker leads, and that its start would not heal.
func (w *dirPlanner) mayAskLeader() bool {
	a := w.p.Asked
	if w.Leaders == nil || a == nil || w.t.Partition != nil {
		return false
	}
	isCompared := a.Outcome == model.AskedFollows || a.Outcome == model.AskedTruncates
	isOwnLog := w.copy.State == replica.Live && len(w.log.Segments) > 0 && !w.swapping()
	return isCompared && isOwnLog && !w.copy.Broker.Is(a.State.Leader) && w.copy.AtStart >= model.KeepsHole
}

// tryLeader adds the patch, or says why there is none.
func (w *dirPlanner) tryLeader() *plan.Unpatched {
	if failure, hasFailed := w.p.Cluster.FailedRepairs[w.p.Name]; hasFailed {
		return &plan.Unpatched{Cause: plan.NotApplied, Failure: failure}
	}
	in := logedit.Input{Planner: w.Planner, Partition: w.p, Copy: w.copy, Holders: w.holders, CutAt: math.MaxInt64, LatestEpoch: w.lineage.Latest()}
	in.RestoresOldest = len(w.findingsIn(w.dir, finding.OldestSegmentRemoved)) > 0 && !w.extent.HasRemotePart()
	r, cause := logedit.NewRestoration(in)
	// With the marker of a clean shutdown, the controller would take a short log for complete.
	if cause == "" && w.t.Dir.CleanShutdown && (r.LeavesEnd || w.facts.isShort || len(w.endFindings(r)) > 0) {
		cause = plan.DamagedEnd
	}
	if cause == "" && w.mayHaveMissedTombstones() {
		cause = plan.LongOutage
	}
	if cause == plan.TooMuchDamage || len(r.Needed()) == 0 || w.Err() != nil {
		return &plan.Unpatched{Cause: cause}
	}
	// Even without a patch, the leader's batches show whether a refetch would meet the same damage.
	donor, unpatched := w.fetch(r)
	isLeaderDamaged := unpatched != nil && unpatched.Cause == plan.LeaderDamaged
	if cause != "" && !isLeaderDamaged {
		return &plan.Unpatched{Cause: cause}
	}
	if donor == nil {
		return unpatched
	}
	edit, cause := r.Fill(donor)
	if cause == "" && !w.addPatch(r, edit) {
		cause = plan.NotOnlyMissing
	}
	if cause != "" {
		return &plan.Unpatched{Cause: cause}
	}
	return nil
}

// mayHaveMissedTombstones reports whether the leader may have written and removed a tombstone while this broker was down.
func (w *dirPlanner) mayHaveMissedTombstones() bool {
	a := w.p.Asked
	if !w.p.Compacted() || a.State.Log.End <= a.From {
		return false
	}
	stopped := w.lastAppend(w.t, w.copy.Disk.Window.Times)
	keptMs := w.p.Config().OnBroker(w.copy.Broker.ID).Get(clusterstate.DeleteRetentionMs).Int()
	return !stopped.IsZero() && w.Now.Sub(stopped).Milliseconds() > keptMs
}

// fetch returns the leader's batches for the holes. The copy is nil if there is a cause against a patch, or if the plan has failed.
func (w *dirPlanner) fetch(r *logedit.Restoration) (*model.Copy, *plan.Unpatched) {
	state := w.p.Asked.State
	needed := r.Needed()
	q := model.QuestionOnBatches(w.p, needed)
	size := w.log.Bytes
	if state.Log.Bytes != nil {
		size = max(size, *state.Log.Bytes)
	}
	q.MaxBytes = max(size/2, smallPatch)
	switch {
	case lists.Last(needed).To > w.p.Asked.From: // the start truncates some of those offsets
		return nil, &plan.Unpatched{Cause: plan.OtherBatches}
	case needed[0].From < state.Log.Start:
		return nil, &plan.Unpatched{Cause: plan.NotServed, Offset: &needed[0].From}
	}
	ending := w.Leaders.Fetch(w.Ctx, assemble.FetchedFile(w.p.Name), q)
	if ending.Outcome == restorecall.LeaderChanged && !w.Leaders.IsLastTry {
		w.Check(ErrLeaderChanged)
	}
	if w.Check(w.Ctx.Err()); ending.Outcome != restorecall.Complete {
		return nil, unpatchedBy(ending, &q, state.Log)
	}
	donor := w.FetchedCopy(w.Leaders.Files, w.p, needed[0].From)
	if donor == nil {
		return nil, nil
	}
	if hole, found := w.holeInLeader(r, donor.Log); found {
		return nil, &plan.Unpatched{Cause: plan.LeaderDamaged, Offset: &hole}
	}
	return donor, nil
}

func unpatchedBy(e restorecall.Ending, q *restorecall.BatchQuestion, leader *restorecall.Log) *plan.Unpatched {
	switch e.Outcome {
	case restorecall.Empty:
		// Kafka reads nothing from a batch whose length reaches beyond its segment (FileLogInputStream.nextBatch).
		if leader.Serves(e.Offset) && !q.IsTiered {
			return &plan.Unpatched{Cause: plan.LeaderDamaged, Offset: &e.Offset}
		}
		return &plan.Unpatched{Cause: plan.NotServed, Offset: &e.Offset}
	case restorecall.Throttled:
		return &plan.Unpatched{Cause: plan.FetchFailed, Failure: "the quota consumer_byte_rate of this user or client withholds them"}
	case restorecall.Corrupt:
		return &plan.Unpatched{Cause: plan.LeaderDamaged, Offset: &e.Offset}
	case restorecall.NotServed:
		return &plan.Unpatched{Cause: plan.NotServed, Offset: &e.Offset}
	case restorecall.Denied:
		return &plan.Unpatched{Cause: plan.NotReadable}
	case restorecall.OldFormat:
		return &plan.Unpatched{Cause: plan.OldFormat}
	case restorecall.TooLarge:
		return &plan.Unpatched{Cause: plan.TooMuchDamage}
	case restorecall.LeaderChanged:
		return &plan.Unpatched{Cause: plan.FetchFailed, Failure: "the leader keeps changing, or does not answer"}
	}
	return &plan.Unpatched{Cause: plan.FetchFailed, Failure: e.Failure}
}

// holeInLeader returns the first needed offset that the leader has skipped, if no cleaner can have removed it.
func (w *dirPlanner) holeInLeader(r *logedit.Restoration, donor *replica.Log) (offset int64, found bool) {
	settings := w.p.Asked.State.Settings
	isDense := settings != nil && !settings.Compacts() && !r.IsCompacted()
	if !isDense || donor.Sparse {
		return 0, false
	}
	var sent []replica.Span
	for b := range w.Blocks(donor, math.MinInt64, math.MaxInt64) {
		sent = spans.Append(sent, replica.Span{From: b.Base, To: b.Next()})
	}
	for _, s := range r.Needed() {
		gaps := slices.DeleteFunc(spans.Gaps(sent, s.From, s.To), func(gap replica.Span) bool { return w.extent.CleanerExplains(gap.To) })
		if len(gaps) > 0 {
			return gaps[0].From, true
		}
	}
	return 0, false
}
