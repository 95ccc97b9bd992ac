package repair

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/incident/check"
	"kafsck/incident/cleaning"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/repair/assemble"
	"kafsck/repair/logedit"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// Findings that editing the .log files repairs. Tails are cut at any severity, as the next start would.
var (
	tailCodes = check.CodesWith(check.Tail)
	logCodes  = check.CodesWith(check.LogEdit)
)

func (w *dirPlanner) repairLog() {
	c := w.copy
	dir := w.dir
	isWritten := c.Hot() || c.Activity().Serves()
	// In the copy of a running broker, a harmless tail is a write that was under way.
	tails := lists.Filter(w.findingsByDir[dir], func(x *locatedFinding) bool {
		isTail := slices.Contains(tailCodes, x.Code) && !x.isLeftToStart
		return isTail && (!isWritten || w.wants(x, x.Code))
	})
	list := append(tails, w.findingsIn(dir, logCodes...)...)
	list = slices.DeleteFunc(list, func(x *locatedFinding) bool { return x.Code == finding.IndexOrphan && x.Severity < finding.Loss })
	oldest := lists.Filter(w.findingsIn(dir, finding.OldestSegmentRemoved), func(x *locatedFinding) bool { return check.Planned(x.Finding) })
	list = append(list, oldest...)
	if w.log.HidesBatches() {
		list = append(list, w.findingsIn(dir, finding.StartUnsafe)...)
	}
	cut, asked := w.divergenceCut(), w.requestedCut()
	if cut == nil {
		cut = w.refetchCut()
	}
	if w.Err() != nil {
		return
	}
	if asked != nil && (cut == nil || asked.from <= cut.from) {
		if cut != nil {
			asked.answers = cut.answers
		}
		cut = asked
	}
	if len(list) == 0 { // an index may be the only trace of missing batches
		list = w.findingsIn(dir, finding.IndexPointsNowhere, finding.IndexWrongOffset)
	}
	values := cleaning.LostValues(w.p, c)
	if isWritten && cut == nil && !slices.ContainsFunc(list, func(x *locatedFinding) bool { return x.Severity > finding.Note }) {
		return // what differs was being written or cleaned during the copy
	}
	if len(list)+len(values) == 0 && cut == nil || len(w.log.Segments) == 0 || w.swapping() || w.lacksDetail(cut != nil) {
		return
	}
	in := logedit.Input{Planner: w.Planner, Partition: w.p, Copy: c, Others: append(w.others(), w.backups()...), Holders: w.holders, CutAt: math.MaxInt64, LatestEpoch: w.lineage.Latest()}
	in.RestoresOldest = len(oldest) > 0
	if cut != nil {
		in.CutAt = cut.from
	}
	if i := slices.IndexFunc(list, func(x *locatedFinding) bool {
		return x.Code == finding.TornTail && x.At.From >= 0 && x.At.To > x.At.From
	}); i >= 0 {
		in.TornTail = list[i].Finding
	}
	r := logedit.Repair(in)
	if r.TooDamaged && asked != nil {
		w.Check(&Uncut{asked.why, fmt.Sprintf("%s is damaged in more than %d places, so it must be salvaged instead", c.Dir, logedit.MaxHoles)})
	}
	if r.Segments == nil {
		return
	}
	w.restored, w.lacking = r.Restored, r.Lacking
	w.takesMarkers = len(r.Placed) > 0 && slices.ContainsFunc(in.Others, func(o *model.Copy) bool { return hasAborts(o.Log) })
	if cut != nil && r.Truncated {
		w.stateFetchedKeys(&r.Action, spans.Clip(spans.Merge(slices.Clone(values)), cut.from, math.MaxInt64))
	}
	w.addDerivedEdits(r)
	r.Unresolved[finding.IndexOrphan] = slices.ContainsFunc(logedit.Orphans(dir), func(base int64) bool { return !w.rebuilt[base] })
	resolved := lists.Filter(list, func(x *locatedFinding) bool { return !r.Unresolved[x.Code] })
	cause := cmp.Or(worstSummary(resolved), worstSummary(list), "another replica has the latest values of some keys, and this one lacks them")
	answer(&r.Action, append(resolved, w.resolvedDivergences(values)...)...)
	if cut != nil && r.Truncated {
		answer(&r.Action, cut.answers...)
		cause = cut.why
	}
	w.add(r.Action, nil, r.Subject, slices.Insert(r.Evidence, 0, cause)...)
	w.NoteTornTail(r.Torn)
}

// stateFetchedKeys states that a truncated replica will fetch values which its cleaner had removed. Tombstones that the
// leader lacks may have been the reason.
func (w *dirPlanner) stateFetchedKeys(a *plan.Action, values []replica.Span) {
	if len(values) > 0 {
		a.Confirm = true
		a.Effects = append(a.Effects, plan.Effect{Kind: plan.KeysReturn, Dir: assemble.DirName(w.dir), From: values[0].From, To: lists.Last(values).To})
	}
}

// resolvedDivergences returns the findings about differences between replicas, if the only differences
// are values that this replica lacks and now gets.
func (w *dirPlanner) resolvedDivergences(values []replica.Span) []*locatedFinding {
	differences := lists.Without(w.p.Divergences, func(d model.Divergence) bool { return d.Kind == diff.Behind || d.Kind == diff.Compaction })
	if len(values) == 0 || len(differences) != len(values) || slices.ContainsFunc(values, func(v replica.Span) bool { return !spans.Contains(w.restored, v.From, v.To) }) {
		return nil
	}
	return lists.Filter(w.findingsByName[w.p.Name], func(x *locatedFinding) bool {
		return x.At.TopicID == w.p.TopicID && w.wants(x, finding.Divergence, finding.AckedRecordsOnlyOn)
	})
}

// splitSegments plans the division of segments whose offsets do not fit their index.
func (w *dirPlanner) splitSegments() {
	list := w.findingsIn(w.dir, finding.SegmentOffsetOverflow)
	if len(list) == 0 || w.changesLogs() || w.swapping() {
		return
	}
	if r := logedit.Split(w.Planner, w.copy); r != nil {
		r.Action.Kind = plan.SplitSegment
		w.addDerivedEdits(r)
		w.add(r.Action, list, "splits segments so that every offset fits its index", r.Evidence...)
	}
}

// others returns the other readable live replicas. Those in bundles count even if the plan does not repair them.
func (w *dirPlanner) others() []*model.Copy {
	return slices.DeleteFunc(w.p.Live(), func(o *model.Copy) bool {
		if o == w.copy || !o.Readable() || o.Log.Swapped {
			return true
		}
		return w.ByDir[o.Dir] == nil && !o.Log.FromBundle()
	})
}

// backups returns the earlier copies of the partition. They can supply batches, but say nothing about today's log.
func (w *dirPlanner) backups() []*model.Copy {
	return lists.Filter(w.p.Copies, func(o *model.Copy) bool {
		isUsable := o.Readable() && !o.Log.Swapped && !o.Log.FromBundle()
		isBackup := o.IsEarlier && o.Extra && o != w.copy
		return isUsable && isBackup
	})
}

// holders returns the other replicas that a loss can name as still having the records below an offset. That excludes
// those without a broker id, and those that the user truncates in the same plan.
func (w *dirPlanner) holders(offset int64) []*model.Copy {
	return slices.DeleteFunc(w.others(), func(o *model.Copy) bool {
		return !o.Broker.Known || o.Broker.ID < 0 || slices.ContainsFunc(w.Truncate, func(t Truncation) bool {
			return t.matchesPartition(w.p) && t.matchesCopy(o) && (t.Epoch != nil || t.Offset < offset)
		})
	})
}
