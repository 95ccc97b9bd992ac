package actions

import (
	"slices"

	"kafsck/internal/answer/tails"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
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

// returnsWith states which of the taken records their source has deleted. This replica has missed that deletion, so it serves
// them if it leads.
func (w *dirPlanner) returnsWith(takes []tails.Take) (list []plan.Effect) {
	for _, t := range takes {
		from := max(t.From, w.start, w.extent.ProvedDeletion())
		if to := min(t.To, w.p.ExtentOf(t.Source).ProvedDeletion()); from < to {
			list = append(list, plan.Effect{Kind: plan.RecordsReturn, Dir: assemble.DirName(w.dir), From: from, To: to})
		}
	}
	return list
}
