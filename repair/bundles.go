package repair

import (
	"math"

	"kafsck/format/bundle"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

const needsFiles = "this repair depends on more of the log than a bundle holds. On that broker, run kafsck repair plan on its log directories " +
	"together with the other nodes' bundles, and apply that plan with --in-place"

// lacksDetail reports whether the bundles lack data that is needed to edit the log. It requests all of it at once: the
// log's own batch headers, the other replicas' batches where the log is damaged, and their headers if it is truncated.
func (w *dirPlanner) lacksDetail(truncates bool) (lacks bool) {
	lacks = w.lacksHeaders(w.log)
	if truncates {
		for _, o := range w.others() {
			lacks = w.lacksHeaders(o.Log) || lacks
		}
	}
	for _, a := range w.damage() {
		if a.From < 0 || a.To <= a.From || a.Kind == anomaly.TornTail || a.Kind == anomaly.ZeroTail {
			continue
		}
		for _, o := range w.others() {
			lacks = w.Lacks(o.Log, max(a.From-1, 0), a.To+1, bundle.Records) || lacks
		}
	}
	return lacks
}

func (w *dirPlanner) damage() []anomaly.Anomaly { return w.log.Damage(w.p.Compacted()) }

// lacksHashes reports whether a bundle lacks the directory's record hashes from an offset on, including those of
// segments that its log leaves out. It requests any that are missing.
func (w *dirPlanner) lacksHashes(from int64) (lacks bool) {
	for _, c := range w.p.Copies {
		if !c.Readable() || c.Log.Partition != w.dir {
			continue
		}
		if m := c.Log.Lacks(from, math.MaxInt64, bundle.Hashes); m != nil {
			if lacks = true; !w.Lacks(c.Log, from, math.MaxInt64, bundle.Hashes) {
				w.Check(m) // the hashes were collected, but do not match the first bundle
			}
		}
	}
	return lacks
}

// lacksHeaders is lacksDetail for the headers of the batches that the collector has read.
func (w *dirPlanner) lacksHeaders(l *replica.Log) (lacks bool) {
	var from int64
	for _, u := range l.Unread {
		lacks, from = w.Lacks(l, from, u.From, bundle.Batches) || lacks, u.To
	}
	return w.Lacks(l, from, math.MaxInt64, bundle.Batches) || lacks
}

// lacksHeadersOf reports whether bundles lack batch headers of any live directory with the name of dir, and asks for them.
func (b *builder) lacksHeadersOf(dir *logdir.Partition) (lacks bool) {
	if !b.resolver.FromBundles {
		return false
	}
	for p := range b.inc.Logs(b.Ctx, func(topic string, number int32) bool { return topic == dir.Topic && number == dir.Partition }) {
		for _, c := range p.ReadableLive() {
			lacks = b.Lacks(c.Log, 0, math.MaxInt64, bundle.Batches) || lacks
		}
	}
	return lacks
}

// planDirectory plans the directory's actions, and discards them if they need data that a bundle cannot hold. The other
// directories are still planned.
func (w *dirPlanner) planDirectory() {
	plan := w.Plan
	actions, promises := len(plan.Actions), len(plan.Promises)
	w.planActions()
	lacking := w.Recover()
	partlyListed := w.dir.Collected != nil && w.dir.Collected.OlderSegments > 0 // by collect --since
	if !lacking && !partlyListed {
		return
	}
	plan.Actions, plan.Promises = plan.Actions[:actions], plan.Promises[:promises]
	if w.facts != nil { // the checkpoints of the log directory must fit the log as it stays
		w.end = w.log.LogEndOffset
		w.lowersStart = false
		w.facts.repairedEnd = w.end
		w.chooseLogStart()
	}
	for _, x := range w.findingsByDir[w.dir] {
		x.answered, x.refusal = false, needsFiles
	}
}
