package actions

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kafsck/check"
	"kafsck/diff"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/base/spans"
	"kafsck/repair/internal/logedit"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// Findings that editing the .log files repairs. Tails are cut at any severity, as the next start would.
var (
	tailCodes = check.CodesWith(check.Tail)
	logCodes  = check.CodesWith(check.LogEdit)
)

func (w *dirPlanner) repairLog() {
	tails := w.findingsIn(w.dir, tailCodes...)
	for _, x := range w.findingsByDir[w.dir] {
		// In the copy of a running broker a harmless tail is a write that was under way.
		if !w.copy.Hot() && slices.Contains(tailCodes, x.Code) && !slices.Contains(tails, x) {
			tails = append(tails, x)
		}
	}
	list := append(tails, w.findingsIn(w.dir, logCodes...)...)
	list = slices.DeleteFunc(list, func(x *locatedFinding) bool { return x.Code == finding.IndexOrphan && x.Severity < finding.Loss })
	cut, why := w.divergenceCut()
	asked, askedWhy, err := w.requestedCut()
	if !w.Check(err) {
		return
	}
	if asked != nil && (cut == nil || asked.From <= cut.From) {
		if cut != nil {
			asked.answers = cut.answers
		}
		cut, why = asked, askedWhy
	}
	if len(list) == 0 { // an index may be the only trace of missing batches
		list = w.findingsIn(w.dir, finding.IndexPointsNowhere, finding.IndexWrongOffset)
	}
	values := logedit.LostValues(w.p, w.copy)
	if w.copy.Hot() && cut == nil && !slices.ContainsFunc(list, func(x *locatedFinding) bool { return x.Severity > finding.Note }) {
		return // what differs was being written or cleaned during the copy
	}
	if len(list)+len(values) == 0 && cut == nil || len(w.log.Segments) == 0 || w.log.Swapped || w.swapping() || w.log.FromBundle() && w.lacksDetail(cut != nil) {
		return
	}
	in := logedit.Input{Planner: w.Planner, Partition: w.p, Copy: w.copy, Others: w.others(), Holders: w.holders, CutAt: math.MaxInt64, LatestEpoch: w.lineage.Latest()}
	if cut != nil {
		in.CutAt = cut.From
	}
	if i := slices.IndexFunc(list, func(x *locatedFinding) bool {
		return x.Code == finding.TornTail && x.At.From >= 0 && x.At.To > x.At.From
	}); i >= 0 {
		in.TornTail = &list[i].Finding
	}
	r := logedit.Repair(in)
	if r.TooDamaged && asked != nil {
		w.Check(&Uncut{askedWhy, fmt.Sprintf("%s is damaged in more than %d places; use kafsck salvage", w.copy.Dir, logedit.MaxHoles)})
	}
	if r.Segments == nil {
		return
	}
	w.restored, w.lacking = r.Restored, r.Lacking
	resolved := func() []*locatedFinding {
		r.Unresolved[finding.IndexOrphan] = slices.ContainsFunc(logedit.Orphans(w.dir), func(base int64) bool { return !w.rebuilt[base] })
		return slices.DeleteFunc(slices.Clone(list), func(x *locatedFinding) bool { return r.Unresolved[x.Code] })
	}
	r.Action.Why = cmp.Or(why, summaryOr(resolved(), summaryOr(list, "another replica has the latest values of some keys, and this one lacks them"))) + r.Action.Why
	w.addDerivedEdits(r)
	answers := append(resolved(), w.resolvedDivergences(values)...)
	if cut != nil && r.Truncated {
		answers = append(answers, cut.answers...)
	}
	w.addAction(w.t, w.dir, r.Action, answers)
}

// resolvedDivergences returns the findings about differences between replicas, if the only differences
// are values that this replica lacks and now gets.
func (w *dirPlanner) resolvedDivergences(values []replica.Span) []*locatedFinding {
	differences := slices.DeleteFunc(slices.Clone(w.p.Divergences), func(d incident.Divergence) bool { return d.Kind == diff.Behind || d.Kind == diff.Compaction })
	if len(values) == 0 || len(differences) != len(values) || slices.ContainsFunc(values, func(v replica.Span) bool { return !spans.Contains(w.restored, v.From, v.To) }) {
		return nil
	}
	return w.filterFindings(w.findingsByName[w.p.Name], func(x *locatedFinding) bool { return x.At.TopicID == w.p.TopicID }, []finding.Code{finding.Divergence, finding.AckedRecordsOnlyOn})
}

// splitSegments plans the division of segments whose offsets do not fit their index.
func (w *dirPlanner) splitSegments() {
	list := w.findingsIn(w.dir, finding.SegmentOffsetOverflow)
	if len(list) == 0 || w.changesLogs() || w.swapping() {
		return
	}
	if r := logedit.Split(w.Planner, w.copy); r != nil {
		r.Action = plan.Action{Kind: plan.SplitSegment, Does: "segments are split so that every offset fits in the index; indexes and checkpoints are updated to match",
			Why: worstSummary(list) + "; all batches are kept unchanged", Undo: "the old files are in lost+found"}
		w.addDerivedEdits(r)
		w.addAction(w.t, w.dir, r.Action, list)
	}
}

// others returns the other readable live replicas.
func (w *dirPlanner) others() []*incident.Copy {
	return slices.DeleteFunc(w.p.Live(), func(o *incident.Copy) bool {
		return o == w.copy || o.Err != nil || o.Log == nil || o.Log.Swapped || w.ByDir[o.Dir] == nil
	})
}

// holders returns the other replicas that have a broker id and that the user does not cut below an offset.
func (w *dirPlanner) holders(offset int64) []*incident.Copy {
	return slices.DeleteFunc(w.others(), func(o *incident.Copy) bool {
		return !o.Broker.Known || o.Broker.ID < 0 || slices.ContainsFunc(w.opt.Truncate, func(t Truncation) bool {
			return t.matchesPartition(w.p) && t.matchesCopy(o) && (t.Epoch != nil || t.Offset < offset)
		})
	})
}
