package repair

import (
	"slices"

	"kafsck/incident/logstart"
	"kafsck/incident/tails"
	"kafsck/internal/spans"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// resumesAt returns the offset of the next record after a start on the result. A deletion does not flush the log, so a
// log can end below a start that is right. Kafka then deletes its segments, and goes on at that start.
func (w *dirPlanner) resumesAt() int64 {
	if w.isStartProved {
		return max(w.start, w.end)
	}
	return w.end
}

// noteReusedOffsets states which offsets the log had passed, and reaches no more after the actions from the index before.
func (w *dirPlanner) noteReusedOffsets(before int) {
	actions := w.Plan.Actions[before:]
	changer := slices.IndexFunc(actions, func(a plan.Action) bool { return a.ChangesLogs() })
	if changer < 0 || len(w.log.Segments) == 0 {
		return
	}
	reached := assemble.ActiveBase(w.log)
	if w.extent.Line.IsProved() {
		reached = max(reached, w.extent.Line.Offset)
	}
	for i, a := range actions {
		for _, l := range a.Loses {
			if l.To > reached {
				reached = l.To
				changer = i
			}
		}
		if a.Committed != nil {
			reached = max(reached, a.Committed.To)
		}
	}
	if from := w.resumesAt(); from < reached {
		a := &actions[changer]
		a.Effects = append(a.Effects, plan.Effect{Kind: plan.OffsetsReused, Dir: a.Dir, From: from, To: reached})
	}
}

// returnsWith states which records an extension makes readable, although a client may have deleted them. Those are the
// taken ones, and with a marker also the earlier ones, at which an open transaction has stopped the consumers.
func (w *dirPlanner) returnsWith(takes []tails.Take) (list []plan.Effect) {
	start := w.start
	if w.extent.IsLineLost { // the plan writes the line then
		start = max(start, w.extent.ProvedDeletion())
	}
	var deleted int64
	for _, d := range logstart.PossibleDeletions(w.p) {
		deleted = max(deleted, d.StartOffset)
	}
	var readable []replica.Span
	if w.takesMarkers {
		readable = append(readable, replica.Span{To: w.end})
	}
	for _, t := range takes {
		deleted = max(deleted, t.Source.Extent().ProvedDeletion())
		readable = append(readable, replica.Span{From: t.From, To: t.To})
	}
	for _, s := range spans.Clip(spans.Merge(readable), start, deleted) {
		list = append(list, plan.Effect{Kind: plan.RecordsReturn, Dir: assemble.DirName(w.dir), From: s.From, To: s.To})
	}
	return list
}
