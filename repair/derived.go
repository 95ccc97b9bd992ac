package repair

import (
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/past"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/logedit"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/block"
)

// addDerivedEdits adds the edits for the .log files, and for everything that Kafka derives from them: indexes,
// producer snapshots, the epoch checkpoint and the offset checkpoints. A start trusts those files, so none may
// describe the old log.
func (w *dirPlanner) addDerivedEdits(edit *logedit.Result) {
	a, firstChanged := &edit.Action, int64(math.MaxInt64)
	var kept []int64 // the base offsets of the segments of the result
	for _, s := range edit.Segments {
		name := w.path(s.Name)
		switch {
		case s.Dropped:
			a.AddEdits(assemble.Remove(name))
		case s.Changed:
			a.AddEdits(plan.Edit{Op: plan.Compose, File: name, Pieces: s.Pieces})
		case edit.Changed >= 0 && s.Base > edit.Changed && w.transactional(s.Base) && !w.emptySegment(s.Base):
			// A transaction that is aborted in this segment may have begun, or stayed open, in the changed part of the
			// log.
			a.AddEdits(w.rebuild(s.Base, ".txnindex"))
		}
		if s.Dropped || s.Changed {
			a.AddEdits(w.rebuiltIndexes(s.Base, len(s.Pieces) == 0)...)
			w.rebuilt[s.Base], firstChanged = true, min(firstChanged, s.Base)
		}
		if !s.Dropped {
			kept = append(kept, s.Base)
		}
	}
	for _, base := range logedit.Orphans(w.dir) {
		if spans.Contains(edit.Filled, base, base+1) && !w.rebuilt[base] { // the offsets of the lost segment are now in another one
			a.AddEdits(w.dropIndexes(base)...)
			w.rebuilt[base] = true
		}
	}

	lastBase := lists.Last(kept) // a layout always keeps a segment
	if w.end = max(edit.End, lastBase); edit.Changed >= 0 {
		w.deriveSnapshots(a, kept, edit.Changed)
	}
	// A follower that truncates below its log start lowers that too (UnifiedLog.truncateTo). After any other cut, the start
	// stays, so that no offset is used twice.
	if edit.Truncated && w.resumesAt() > w.end {
		w.start = w.end
		w.newStartLine = min(w.newStartLine, w.end)
		w.lowersStart = true
	}
	w.deriveEpochs(edit)
	cleanFrom := max(firstChanged, w.start)
	if removed := past.Of(w.p, w.copy).Removed; removed != nil { // the edit may put a segment before the first one
		w.start = removed.From
	}
	w.start = max(w.start, kept[0])
	if w.t.Partition != nil {
		edit.Evidence = append(edit.Evidence, "the result lacks this partition's checkpoint entries and .kafka_cleanshutdown, so make a plan for the entire log directory before you start a broker on the result")
		return
	}
	// The cleaner assumes that keys are unique below its checkpoint, so an old value from a less compacted replica
	// would outlive its tombstone.
	w.cleanAgain(a, max(cleanFrom, edit.Reclean), cleanFrom)
	if active := lists.Last(w.log.Segments).BaseOffset; w.skipIntactStart(edit, active) {
		firstChanged = min(firstChanged, active)
	}
	w.lowerCheckpoints(a, firstChanged, lastBase)
}

// cleanAgain moves the cleaner's line back to an offset, if it is above a limit.
func (w *dirPlanner) cleanAgain(a *plan.Action, limit, to int64) {
	if w.copy.State != replica.Live || entryOf(w.t, plan.CleanerOffsets, w.dir) <= limit {
		return
	}
	w.facts.cleanedBelow = min(w.facts.cleanedBelow, to)
	if _, isEditable := w.line(plan.CleanerOffsets); isEditable {
		w.setLine(a, plan.CleanerOffsets, to)
	}
}

// deriveEpochs updates leader-epoch-checkpoint for the edited log.
func (w *dirPlanner) deriveEpochs(edit *logedit.Result) {
	if w.resumesAt() > w.end { // the start empties the file, which until then is the proof of the log start
		return
	}
	a, placed, end := &edit.Action, edit.Placed, w.end
	lineage := w.lineage.TruncateFromEnd(end)
	if end == w.log.LogEndOffset && len(placed) == 0 { // the file is the same as without the edit
		lineage = w.lineage
	}
	for _, b := range placed {
		for i, e := range lineage { // an epoch that began inside b came from the header that b replaces
			if e.Epoch > b.Epoch && e.StartOffset >= b.Base && e.StartOffset <= b.Last && b.Epoch >= 0 {
				lineage = insertEpoch(slices.Delete(lineage, i, i+1), e.Epoch, b.Next())
				break
			}
		}
		if from := max(b.Base, w.start); from < min(b.Next(), end) && b.Epoch > lineage.EpochFor(from) {
			lineage = insertEpoch(lineage, b.Epoch, from)
		}
	}
	fits := len(placed) > 0 && w.p.RemoteEpochsOf(w.copy) == nil && w.epochFileFits(edit.Kept, placed)
	if fits {
		lineage = w.epochs.Old.Loaded.TruncateFromEnd(end)
		dismiss(w.findingsIn(w.dir, epochCodes...)) // the log was wrong, not the file
	}
	lineage = w.withReadableEpochs(lineage)
	w.lineage = lineage
	if w.epochs.Changed && !fits || !slices.Equal(w.epochs.Old.Loaded.TruncateFromEnd(end), lineage.TruncateFromEnd(end)) ||
		slices.ContainsFunc(w.epochs.Old.Written, func(e epoch.Entry) bool { return e.StartOffset > end }) {
		a.AddEdits(assemble.WriteEpochs(assemble.DirName(w.dir), lineage))
	}
}

// withReadableEpochs returns the epochs of the batches if c has none left for the edited log. A deletion had cut the file to the
// end, and the start undoes that deletion, because the broker went down before it had checkpointed it.
func (w *dirPlanner) withReadableEpochs(c epoch.Cache) epoch.Cache {
	if len(c.TruncateFromEnd(w.end)) > 0 || w.start >= w.end || w.extent.HasRemotePart() {
		return c
	}
	if own := w.log.Lineage.Rebuild().TruncateFromEnd(w.end); len(own) > 0 {
		return own.TruncateFromStart(w.start)
	}
	return c
}

// insertEpoch adds an entry, in place of any other for the same epoch. It returns c unchanged if epochs and offsets
// would no longer ascend.
func insertEpoch(c epoch.Cache, e int32, start int64) epoch.Cache {
	out := lists.Without(c, func(x epoch.Entry) bool { return x.Epoch == e || x.Epoch < e && x.StartOffset == start })
	at := slices.IndexFunc(out, func(x epoch.Entry) bool { return x.Epoch > e })
	if at < 0 {
		at = len(out)
	}
	if at > 0 && out[at-1].StartOffset >= start || at < len(out) && out[at].StartOffset <= start {
		return c
	}
	return slices.Insert(out, at, epoch.Entry{Epoch: e, StartOffset: start})
}

func (w *dirPlanner) dropIndexes(base int64) []plan.Edit { return w.remove(w.indexFiles(base)...) }

// rebuiltIndexes returns the edits that rebuild the indexes of a segment. Those of an empty segment are removed
// instead, because the broker creates them itself.
func (w *dirPlanner) rebuiltIndexes(base int64, empty bool) []plan.Edit {
	if empty {
		return w.dropIndexes(base)
	}
	out := []plan.Edit{w.rebuild(base, ".index"), w.rebuild(base, ".timeindex")}
	if w.transactional(base) {
		out = append(out, w.rebuild(base, ".txnindex"))
	}
	return out
}

func (w *dirPlanner) transactional(base int64) bool {
	if w.takesMarkers || hasAborts(w.log) {
		return true
	}
	return slices.ContainsFunc(w.indexFiles(base), func(f *logdir.File) bool { return f.Kind == logdir.KindTxnIndex })
}

func hasAborts(l *replica.Log) bool { return l.Txns != nil && l.Txns.Aborted > 0 }

// rebuild returns the edit that rebuilds one index file of a segment.
func (w *dirPlanner) rebuild(base int64, ext string) plan.Edit {
	e := assemble.RebuildIndex(assemble.DirName(w.dir), base, ext)
	if ext == ".txnindex" { // it has an entry for every abort; setRebuildSources adds its other inputs
		e.Interval = 0
	}
	return e
}

// lowerCheckpoints lowers the partition's checkpoint lines to what the log holds, and removes the clean shutdown
// marker so that the broker reads the changed part.
func (w *dirPlanner) lowerCheckpoints(a *plan.Action, changed, lastBase int64) {
	if w.t.Dir.CleanShutdown {
		a.AddEdits(assemble.Remove(plan.CleanMarker))
	}
	lower := func(name string, ifAbove, to int64) {
		if at, ok := w.line(name); ok && at > ifAbove && w.dir.State == logdir.Live {
			w.setLine(a, name, to)
		}
	}
	unchanged := max(min(changed, w.end), 0)
	lower(plan.RecoveryPoints, unchanged, unchanged)
	// Kafka lowers the high watermark at its start. Until then, that line may be the only sign that all brokers crashed.
	if len(w.p.MayHaveCrashed()) == 0 {
		lower(plan.HighWatermarks, w.resumesAt(), w.resumesAt())
	}
	if w.lowersStart {
		lower(plan.LogStarts, w.end, w.end)
	}
	if !w.setsLine(plan.CleanerOffsets) {
		limit := w.end
		if active := assemble.ActiveBase(w.log); lastBase < active && active < w.end { // the segment that hid batches is gone
			limit = lastBase
		}
		lower(plan.CleanerOffsets, limit, lastBase) // the cleaner never goes beyond the base of the last segment
	}
}

// epochFileFits reports whether the existing epoch file is right for every batch of the result from the log
// start on. If so, it is better than one rebuilt from the damaged log.
func (w *dirPlanner) epochFileFits(kept epoch.Lineage, placed []block.Block) bool {
	f := w.dir.Epochs
	if f == nil || f.Malformed != nil || len(f.Entries) == 0 || !slices.Equal(epoch.Load(f.Entries), f.Entries) {
		return false
	}
	runs := slices.Clone(kept)
	for _, b := range placed {
		runs = append(runs, epoch.Range{Epoch: b.Epoch, From: b.Base, To: b.Next()})
	}
	old := epoch.Cache(f.Entries)
	return !slices.ContainsFunc(runs, func(r epoch.Range) bool {
		return r.To > w.start && (old.EpochFor(max(r.From, w.start)) != r.Epoch || old.EpochFor(r.To-1) != r.Epoch)
	})
}
