package repair

import (
	"io"
	"path"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/needs"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/logedit"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// A log that gets its old batches back needs no recovery, because Kafka has derived the other files from those very batches. So the
// recovery point and the clean shutdown marker stay, and so does each index and snapshot that fits its segment.

// addPatch adds the action for a log whose holes are all filled, and reports whether that repairs it.
func (w *dirPlanner) addPatch(r *logedit.Restoration, edit *logedit.Result) bool {
	a := &edit.Action
	ofEnd := w.endFindings(r)
	faults := lists.Without(w.faults(), func(x *locatedFinding) bool { return slices.Contains(ofEnd, x) })
	repaired := lists.Filter(faults, isOfSegments)
	isOnlyPatch := a.Kind == plan.TakeRange && !a.Confirm && !slices.ContainsFunc(edit.Segments, func(s logedit.Segment) bool { return s.Dropped })
	if !isOnlyPatch || slices.ContainsFunc(repaired, func(x *locatedFinding) bool { return remains(x, edit) }) {
		return false
	}
	edits, areIntact := w.patchedSegments(edit)
	stale, areExplained := w.staleOrphans(edit)
	if !areIntact || !areExplained {
		return false
	}
	a.AddEdits(edits...)
	for _, base := range stale {
		a.AddEdits(w.dropIndexes(base)...)
		w.rebuilt[base] = true
	}
	for _, s := range edit.Segments {
		if s.Changed {
			w.rebuilt[s.Base] = true
		}
	}
	a.FromLeader = true
	w.isPatched = true
	w.restored = edit.Restored
	if r.LeavesEnd {
		w.end = max(edit.End, assemble.ActiveBase(w.log))
	}
	w.patchEpochs(edit, len(ofEnd) > 0)
	for _, x := range ofEnd {
		x.isLeftToStart = true
		x.answered = true
		if w.Leaders.LeftToStart != nil {
			w.Leaders.LeftToStart(x.Finding)
		}
	}
	// What they say about producers and transactions was concluded without the missing batches.
	dismiss(lists.Filter(faults, func(x *locatedFinding) bool { return needs.Of(x.Finding) == needs.None }))
	answer(a, lists.Filter(faults, w.isOfPatchedIndexes)...)
	w.add(*a, repaired, edit.Subject)
	return true
}

// faults returns the findings about the log that are more than notes.
func (w *dirPlanner) faults() []*locatedFinding {
	return lists.Filter(w.findingsByName[w.p.Name], func(x *locatedFinding) bool {
		return x.Severity > finding.Note && (x.dir == w.dir || x.dir == nil)
	})
}

func isOfSegments(x *locatedFinding) bool {
	return needs.Of(x.Finding) == needs.Refetch || check.Has(x.Code, check.Tail)
}

// endFindings returns the findings which show that the log is short, or ends in a torn batch or in zeros.
func (w *dirPlanner) endFindings(r *logedit.Restoration) []*locatedFinding {
	return lists.Filter(w.findingsByDir[w.dir], func(x *locatedFinding) bool {
		if check.Has(x.Code, check.Tail) {
			return r.LeavesEnd && offsetOf(x.At.File) == assemble.ActiveBase(w.log)
		}
		return needs.Of(x.Finding) == needs.Start
	})
}

// remains reports whether a finding about the segments still applies after a patch.
func remains(x *locatedFinding, edit *logedit.Result) bool {
	isUnfilled := check.Has(x.Code, check.Gap) && x.At.From < x.At.To && !spans.Overlaps(edit.Restored, x.At.From, x.At.To)
	return isUnfilled || edit.Unresolved[x.Code]
}

// isOfPatchedIndexes reports whether a finding is only about indexes that were checked against a patched segment.
func (w *dirPlanner) isOfPatchedIndexes(x *locatedFinding) bool {
	isOfOther := func(a anomaly.Anomaly) bool { return !w.rebuilt[w.log.Segments[a.Segment].BaseOffset] }
	return indexAnomalies[x.Code] != "" && !slices.ContainsFunc(w.anomalies(x), isOfOther)
}

// staleOrphans returns the segments whose indexes get no .log back, and reports whether the result has all their offsets or begins
// after them.
func (w *dirPlanner) staleOrphans(edit *logedit.Result) (bases []int64, areExplained bool) {
	bases = lists.Without(logedit.Orphans(w.dir), func(base int64) bool {
		return slices.ContainsFunc(edit.Segments, func(s logedit.Segment) bool { return s.Base == base })
	})
	return bases, !slices.ContainsFunc(bases, func(base int64) bool {
		return base > edit.Segments[0].Base && !spans.Contains(edit.Restored, base, base+1)
	})
}

// patchEpochs updates the log start, which a restored first segment lowers, and leader-epoch-checkpoint.
func (w *dirPlanner) patchEpochs(edit *logedit.Result, isShort bool) {
	first := edit.Segments[0].Base
	beginsEarlier := first < w.log.Segments[0].BaseOffset
	if beginsEarlier {
		w.start = first
		w.facts.first = first
		if w.extent.Line.IsProved() {
			w.start = max(first, w.extent.Line.Offset)
		}
	}
	if isShort && w.epochFileFits(edit.Kept, edit.Placed) { // its last entries are proof of the lost end
		w.lineage = w.epochs.Old.Loaded
		dismiss(w.findingsIn(w.dir, epochCodes...))
	} else {
		w.deriveEpochs(edit)
	}
	if !beginsEarlier || len(w.lineage) == 0 || w.lineage[0].StartOffset >= first {
		return
	}
	// The leader has deleted the earlier offsets meanwhile, and an entry for them would look like another removed segment.
	w.lineage = w.lineage.TruncateFromStart(first)
	file := assemble.WriteEpochs(assemble.DirName(w.dir), w.lineage)
	edit.Action.Edits = append(lists.Without(edit.Action.Edits, func(e plan.Edit) bool { return e.File == file.File }), file)
}

// patchedSegments returns the edits for the changed segments, and for those of their other files that do not fit them. It reports
// whether the segments are intact then.
func (w *dirPlanner) patchedSegments(edit *logedit.Result) (edits []plan.Edit, areIntact bool) {
	for i, s := range edit.Segments {
		if !s.Changed {
			continue
		}
		result, err := w.checkFit(edit.Segments[i:min(i+2, len(edit.Segments))])
		if !w.Check(err) || result.IsDamaged {
			return nil, false
		}
		edits = append(edits, plan.Edit{Op: plan.Compose, File: w.path(s.Name), Pieces: s.Pieces})
		// Only the earlier segments show whether an abort marker needs an entry.
		hasLostIndexes := len(w.indexFiles(s.Base)) == 0
		if hasLostIndexes && assemble.MayAbort(w.Reader, assemble.PlannedLog{s.Name: w.Ranges(s.Pieces)}) {
			result.Misfits = lists.AppendNew(result.Misfits, assemble.SegmentFile(s.Base, ".txnindex"))
		}
		for _, name := range result.Misfits {
			if ext := path.Ext(name); ext != ".snapshot" {
				edits = append(edits, w.rebuild(s.Base, ext))
			} else {
				edits = append(edits, plan.Edit{Op: plan.Rebuild, File: w.path(name)})
			}
		}
	}
	return edits, true
}

// checkFit compares a planned segment with the files that the directory has for it. The second segment, if any, is the next one.
func (w *dirPlanner) checkFit(planned []logedit.Segment) (replica.Fit, error) {
	content, err := assemble.Join(w.Ranges(planned[0].Pieces))
	if err != nil {
		return replica.Fit{}, err
	}
	defer content.Close()
	dir := new(*w.dir)
	dir.Segments = lists.Filter(w.dir.Segments, func(s *logdir.Segment) bool { return s.Suffix == logdir.NoSuffix })
	files := rofs.Sections{planned[0].Name: io.NewSectionReader(content, 0, content.Size)}
	for _, s := range planned {
		at := slices.IndexFunc(dir.Segments, func(old *logdir.Segment) bool { return old.BaseOffset == s.Base })
		if at < 0 {
			at = len(dir.Segments)
			dir.Segments = append(dir.Segments, &logdir.Segment{BaseOffset: s.Base})
		}
		dir.Segments[at] = new(*dir.Segments[at])
		dir.Segments[at].Log = logdir.LogFile(files, s.Name, s.Base, content.Size) // the next one is not read
	}
	lists.SortBy(dir.Segments, func(s *logdir.Segment) int64 { return s.BaseOffset })
	return replica.CheckFit(w.Ctx, dir, planned[0].Base)
}
