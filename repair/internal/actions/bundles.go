package actions

import (
	"math"

	"kafsck/internal/files/bundle"
	"kafsck/replica"
)

const needsFiles = "its bundle lacks what this repair needs; run kafsck repair plan on the broker, or on copies of the directories"

// lacksDetail reports whether the bundles lack something that editing the log needs. It asks for all of that at once:
// the log's own batch headers, the other replicas' batches where it is damaged, and their headers if it is truncated.
func (w *dirPlanner) lacksDetail(truncates bool) (lacks bool) {
	lacks = w.lacksHeaders(w.log)
	if truncates {
		for _, o := range w.others() {
			lacks = w.lacksHeaders(o.Log) || lacks
		}
	}
	for _, a := range w.log.Anomalies.Kept {
		switch {
		case a.File != nil || a.From < 0 || a.To <= a.From || a.Kind == replica.TornTail || a.Kind == replica.ZeroTail || a.Kind == replica.FutureTimestamp:
		case (a.Kind == replica.Gap || a.Kind == replica.SegmentGap) && (w.p.Compacted() || w.log.Sparse):
		default:
			for _, o := range w.others() {
				lacks = w.Lacks(o.Log, max(a.From-1, 0), a.To+1, bundle.Records) || lacks
			}
		}
	}
	return lacks
}

// lacksHeaders is lacksDetail for the headers of the batches that the collector has read.
func (w *dirPlanner) lacksHeaders(l *replica.Log) (lacks bool) {
	from := int64(0)
	for _, u := range l.Unread {
		lacks, from = w.Lacks(l, from, u.From, bundle.Batches) || lacks, u.To
	}
	return w.Lacks(l, from, math.MaxInt64, bundle.Batches) || lacks
}

// planDirectory plans the actions, and takes them back if they need more than a bundle can have. The other
// directories are still planned.
func (w *dirPlanner) planDirectory() {
	actions, promises := len(w.Plan.Actions), len(w.Plan.Promises)
	w.planActions()
	lacking := w.Recover()
	partlyListed := w.dir.Collected != nil && w.dir.Collected.OlderSegments > 0 // by collect --since
	if !lacking && !partlyListed {
		return
	}
	w.Plan.Actions, w.Plan.Promises = w.Plan.Actions[:actions], w.Plan.Promises[:promises]
	for _, x := range w.findingsByDir[w.dir] {
		x.answered, x.refusal = false, needsFiles
	}
}
