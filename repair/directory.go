package repair

import (
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"kafsck/epoch"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/logdir/extent"
	"kafsck/repair/assemble"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// dirPlanner plans the repair of one partition directory.
type dirPlanner struct {
	*builder
	t    *assemble.Target
	p    *model.Partition
	copy *model.Copy
	log  *replica.Log
	dir  *logdir.Partition
	// firstAction indexes the first action of this partition in the plan.
	firstAction int
	// isUnchecked is set if the log was read only for its offsets.
	isUnchecked bool
	extent      extent.Extent
	facts       *dirFacts

	epochs        *epochfile.EpochPlan      // regenerated for the unrepaired log
	epochsRefused *epochfile.NoRemoteEpochs // if set, no action may write those epochs
	swapPlanned   bool                      // an action finishes or undoes a swap or a rename of its segments
	rebuilt       map[int64]bool            // base offsets of segments whose derived files an action rebuilds
	end           int64                     // the log end after the repair
	start         int64
	isStartProved bool  // start is right even if it is above end
	lowersStart   bool  // a truncation goes below the log start, and takes it along
	newStartLine  int64 // the line that replaces a lost or impossible one, or 0
	// restored has the offsets that the repair brings back, and lacking those that it drops or leaves missing.
	restored, lacking []replica.Span
	lineage           epoch.Cache // the epochs after the repair
	extended          bool        // the log is made equal to the other replicas after a crash
	takesMarkers      bool        // the added batches may include transaction markers
	// isPatched is set if the log gets its old batches from the leader, and isLeftAlone if that is damaged too.
	isPatched, isLeftAlone bool
	// earlierEpochs are those below an undecided first entry, which lineage lacks until decideFirstEntry.
	earlierEpochs epoch.Cache
}

// begin sets the offsets of the unrepaired log, and records what the checkpoints of its log directory need.
func (w *dirPlanner) begin() {
	log := w.log
	w.rebuilt, w.end, w.start = map[int64]bool{}, log.LogEndOffset, log.LogStartOffset
	if log.LogStartSource == "epoch-file" { // a start does not take the log start from that file
		w.start = log.Segments[0].BaseOffset
	}
	w.extent = w.copy.Extent()
	w.isStartProved = w.extent.Line.IsProved() || w.start <= w.end || log.Empty()
	w.facts = &dirFacts{dir: w.dir, first: w.extent.Local, end: w.end, epoch: log.Epochs().Latest(), cleanedBelow: math.MaxInt64,
		hasRemotePart: w.extent.HasRemotePart(), isTiered: w.extent.Remote.IsProved(), isIntact: w.isIntact()}
	w.facts.isShort = log.EndsBelowHighWatermark()
	if w.rewritesRecoveryPoints() || w.extent.IsEmptiedByStart {
		w.facts.recoveryPoint = w.chooseRecoveryPoint()
	}
	w.chooseLogStart()
	lists.AppendAt(w.dirs, w.t, w.facts)
}

func (w *dirPlanner) planActions() {
	before := len(w.Plan.Actions)
	var err error
	w.epochs, w.epochsRefused, err = epochfile.ForRepair(w.Ctx, w.p, w.copy)
	if !w.Check(err) {
		return
	}
	w.lineage = w.epochs.Cache()
	w.begin()
	w.holdBackEarlierEpochs()
	w.compareWithSurvivor(w.facts)
	for _, step := range w.steps() {
		if !w.isLeftAlone {
			step()
		}
	}
	if !w.isLeftAlone {
		w.writeAbsentEpochs(len(w.Plan.Actions) > before)
	}
	w.facts.repairedEnd = w.end
	if w.end != w.log.LogEndOffset {
		w.chooseLogStart()
	}
	if len(w.Plan.Actions) > before {
		if w.changesLogs() {
			w.sizes[w.dir] = sizesOf(w.plannedLog())
		}
		w.setRebuildSources(before)
		if !w.isPatched {
			w.noteChangedTxns(before)
			w.noteCommittedLoss(before)
			w.noteReusedOffsets(before)
			w.noteRemovedProofs(before)
		}
		p := w.promise()
		if w.readInFull() && !w.isPatched { // counting reads the entire log
			p.Records = w.countRecords(&p)
		}
		w.Plan.Promises = append(w.Plan.Promises, p)
		return
	}
	if w.dir.State == logdir.Live { // an action on the log directory may still change its lines
		w.Unchanged = append(w.Unchanged, w.promise())
	}
}

// steps returns the planners that apply to the directory, in their order.
func (w *dirPlanner) steps() []func() {
	ofSegments := []func(){w.resolveCleaning, w.resolveRenames, w.extendOrRepairLog, w.splitSegments}
	fromBatches := []func(){w.rebuildIndexes, w.repairSnapshots}
	ofOtherFiles := []func(){w.removeTempFiles, w.writePartitionMeta, w.correctTopicID, w.fixCheckpointLines, w.rescan}
	switch {
	case w.copy.State == replica.Stray:
		return nil
	case w.epochsRefused != nil && w.epochs.Old.Malformed != nil: // Kafka loads no result, so none can be verified
		return []func(){w.refuseEpochs}
	case w.epochsRefused != nil: // a change of the segments writes leader-epoch-checkpoint too
		return slices.Concat(fromBatches, ofOtherFiles, []func(){w.refuseEpochs})
	case w.EpochsFirst && w.epochs.Changed:
		ofSegments = []func(){w.leaveSegments}
		if w.hasDamagedSegments() { // nothing can be rebuilt from them
			fromBatches = nil
		}
	}
	return slices.Concat(ofSegments, []func(){w.rewriteEpochs, w.decideFirstEntry}, fromBatches, ofOtherFiles)
}

// add is addTo for this directory.
func (w *dirPlanner) add(a plan.Action, repairs []*locatedFinding, subject string, evidence ...string) {
	w.addTo(w.t, w.dir, a, repairs, subject, evidence...)
}

// addEdits adds an action that only lists the files it changes, unless there are none.
func (w *dirPlanner) addEdits(kind plan.Kind, edits []plan.Edit, repairs []*locatedFinding, evidence ...string) {
	if len(edits) > 0 {
		w.add(plan.Action{Kind: kind, Edits: edits}, repairs, "", evidence...)
	}
}

// readInFull reports whether the log's batches can be read again at no great cost. They cannot after a quick run, or
// in a bundle.
func (w *dirPlanner) readInFull() bool { return len(w.log.Unread) == 0 && !w.log.FromBundle() }

// edited reports whether an action of this directory edits a file already.
func (w *dirPlanner) edited(name string) bool { return w.actionEditing(name) != nil }

// path returns the plan's name for a file of the directory.
func (w *dirPlanner) path(name string) string { return assemble.FilePath(w.dir, name) }

// actionEditing returns the action that edits a file of this directory, or nil.
func (w *dirPlanner) actionEditing(name string) *plan.Action {
	name = w.path(name)
	return w.firstWith(w.firstAction, func(e plan.Edit) bool { return e.File == name || e.To == name })
}

// firstWith returns the first action of this root, from an index on, that has a matching edit, or nil.
func (w *dirPlanner) firstWith(from int, match func(plan.Edit) bool) *plan.Action {
	for i := from; i < len(w.Plan.Actions); i++ {
		if a := &w.Plan.Actions[i]; a.Root == w.t.Index && slices.ContainsFunc(a.Edits, match) {
			return a
		}
	}
	return nil
}

// remove returns the edits that remove files of this directory.
func (w *dirPlanner) remove(files ...*logdir.File) (edits []plan.Edit) {
	for _, f := range files {
		edits = append(edits, assemble.Remove(w.path(f.Name)))
	}
	return edits
}

// changesLogs reports whether an action of this directory changes its .log files.
func (w *dirPlanner) changesLogs() bool { return len(w.rebuilt) > 0 }

// indexFiles returns the index files of the segment at base.
func (w *dirPlanner) indexFiles(base int64) (out []*logdir.File) {
	for _, seg := range logdir.SegmentsAt(w.dir.Segments, base) {
		out = append(out, current(seg.Index, seg.TimeIndex, seg.TxnIndex)...)
	}
	return out
}

// current returns those of the files that exist and have no suffix such as .deleted.
func current(files ...*logdir.File) []*logdir.File {
	return slices.DeleteFunc(files, func(f *logdir.File) bool { return f == nil || f.Suffix != logdir.NoSuffix })
}

// offsetOf returns the offset in the name of a segment's file.
func offsetOf(name string) int64 {
	digits, _, _ := strings.Cut(path.Base(name), ".")
	n, _ := strconv.ParseInt(digits, 10, 64)
	return n
}

// worstSummary returns the summary of the most severe finding, or "" if there are none.
func worstSummary(list []*locatedFinding) string {
	if len(list) == 0 {
		return ""
	}
	return lists.MaxBy(list, func(a *locatedFinding) finding.Severity { return a.Severity }).Summary
}
