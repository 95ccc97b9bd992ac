package repair

import (
	"slices"

	"kafsck/format/checkpoint"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// offsetFiles are the checkpoints with one line for each log of a log directory.
var offsetFiles = []struct {
	code    finding.Code
	name    string
	without string // what happens to a partition without a usable line
}{
	{finding.RecoveryPointFileMalformed, plan.RecoveryPoints, "is recovered from the first segment that may not have been flushed"},
	{finding.WatermarkFileMalformed, plan.HighWatermarks, "loses its high watermark, so where this broker leads, consumers get no records until its in-sync followers have fetched. " +
		"Kafka then fills the file again. No value is taken from a log or another replica, because one that is too high would show uncommitted records to consumers"},
	{finding.LogStartFileMalformed, plan.LogStarts, "keeps its log start if its epoch file proves it, together with its batches or another replica. Otherwise it starts at its first segment, local or remote"},
	{finding.CleanerFileMalformed, plan.CleanerOffsets, "is compacted again from its start"},
}

// namedLogStarts is how many partitions the description of a new log-start-offset-checkpoint names.
const namedLogStarts = 20

// noEntry stands for a line that an old file lacks.
const noEntry = -1

// entryOf returns what a damaged checkpoint of a root still says about a log, or noEntry.
func entryOf(t *assemble.Target, name string, dir *logdir.Partition) int64 {
	file := t.Checkpoint(name)
	offset, ok := file.Line(dir) // it may repeat a line, and Kafka uses the last one
	if !ok && file != nil && file.OffsetFile != nil {
		offset, ok = file.IntactLine(dir.Topic, dir.Partition)
	}
	if !ok {
		return noEntry
	}
	return offset
}

// readUnselectedLogs learns the offsets of the logs that a filter has left out, if a file that covers them is to be
// written again.
func (b *builder) readUnselectedLogs() {
	var codes []finding.Code
	for _, c := range offsetFiles {
		codes = append(codes, c.code)
	}
	isNeeded := func(t *assemble.Target) bool { return t.Partition == nil && len(b.findingsOfRoot(t, codes...)) > 0 }
	if !slices.ContainsFunc(b.Roots, isNeeded) {
		return
	}
	for p := range b.inc.UnselectedLogs(b.Ctx) {
		for _, c := range p.ReadableLive() {
			if t := b.ByDir[c.Dir]; t != nil && t.Partition == nil {
				w := &dirPlanner{builder: b, t: t, p: p, copy: c, log: c.Log, dir: c.Log.Partition, isUnchecked: true}
				w.begin()
				w.facts.repairedEnd = w.end
			}
		}
	}
}

// rewriteCheckpoints replaces damaged offset checkpoints, from their complete entries and from the logs.
func (b *builder) rewriteCheckpoints(t *assemble.Target) {
	facts := map[string]*dirFacts{}
	isEmptiedByStart := slices.ContainsFunc(b.dirs[t], func(f *dirFacts) bool { return f.isEmptiedByStart })
	for _, f := range b.dirs[t] {
		if f.dir.State == logdir.Live {
			facts[f.dir.Name()] = f
		}
	}
	// A line that is left to the user has an action of its own.
	ofLogStarts := lists.Without(b.findingsOfRoot(t, finding.LogStartFileMalformed), func(x *locatedFinding) bool { return x.answered })
	for _, c := range offsetFiles {
		list := b.findingsOfRoot(t, c.code)
		if c.name == plan.LogStarts || (c.name == plan.RecoveryPoints && isEmptiedByStart) {
			list = ofLogStarts
		}
		isLeftToKafka := t.Checkpoint(c.name) == nil && c.name != plan.LogStarts
		if len(list) == 0 || isLeftToKafka {
			continue
		}
		a := plan.Action{Kind: plan.RewriteOffsets}
		var lines []checkpoint.OffsetEntry
		var starts words.Phrases
		for _, name := range lists.SortedKeys(t.Live) {
			dir := t.Live[name]
			f := facts[name]
			offset := entryOf(t, c.name, dir)
			if f != nil { // the entry of a log that cannot be read stays as it is
				offset = f.newLine(c.name, offset)
			}
			if offset >= 0 {
				lines = append(lines, checkpoint.OffsetEntry{Topic: dir.Topic, Partition: dir.Partition, Offset: offset})
			}
			switch {
			case c.name != plan.LogStarts:
			case f == nil && offset < 0:
				a.Effects = append(a.Effects, plan.Effect{Kind: plan.RecordsReturn, Dir: assemble.DirName(dir), Unsure: true})
			case f != nil && f.newStart != nil:
				a.Effects = append(a.Effects, f.newStart.Effects...)
				if f.keepsDeletion {
					a.Kind = plan.KeepDeletion
					a.Confirm = true
				}
				if offset > f.first {
					starts.Addf("%s starts at %d", name, offset)
				}
			}
		}
		a.AddEdits(assemble.Write(c.name, string(checkpoint.FormatOffsets(lines))))
		subject := c.name + " with lines for " + words.Comma(len(lines)) + " of " + words.Partitions(len(t.Live))
		subject = words.If(len(lines) == 0, "an empty "+c.name, subject) + words.Prefixed(": ", words.Some(starts, namedLogStarts))
		b.addTo(t, nil, a, list, subject, "a partition without a usable line "+c.without)
	}
}

// newLine returns the log's line in a checkpoint that is written again, or noEntry. entry is its old line.
func (f *dirFacts) newLine(name string, entry int64) int64 {
	switch {
	case name == plan.LogStarts && f.newStart == nil:
		return entry
	case name == plan.LogStarts:
		// Kafka lists every tiered log, and assumes 0 without a line.
		isListed := f.hasRemotePart && (f.newStart.Offset > 0 || f.isTiered)
		if isListed || f.newStart.Offset > f.first {
			return f.newStart.Offset
		}
		return noEntry
	case name == plan.RecoveryPoints:
		return min(f.recoveryPoint, f.repairedEnd)
	case name == plan.HighWatermarks && f.isShort && f.repairedEnd == f.end:
		return entry // it may be the only proof of a loss, and Kafka lowers it to the log end by itself
	case entry < f.first || entry > f.end:
		return noEntry
	case name == plan.CleanerOffsets:
		return min(entry, f.cleanedBelow, f.repairedEnd)
	}
	return min(entry, f.repairedEnd)
}

// chooseLogStart decides the log's line for a log-start-offset-checkpoint that is lost.
func (w *dirPlanner) chooseLogStart() {
	if !w.extent.IsLineLost || w.t.Partition != nil || w.dir.State != logdir.Live {
		return
	}
	entry := entryOf(w.t, plan.LogStarts, w.dir)
	if w.extent.LeftLine > 0 {
		entry = w.extent.LeftLine
	}
	if w.facts.keepsDeletion = w.keepsDeletion(); w.facts.keepsDeletion {
		entry = w.extent.Undecided
	}
	start := assemble.ChooseLogStart(w.p, w.copy, entry, w.end)
	if w.lowersStart && start.Offset > w.end {
		start.Offset = w.end
		// The truncation that removes the deleted records above the new line is another action, which can be left out.
		start.Effects = append(start.Effects, plan.Effect{Kind: plan.RecordsReturn, Dir: assemble.DirName(w.dir), Unsure: true})
	}
	w.facts.newStart = &start
	w.facts.isEmptiedByStart = w.extent.IsEmptiedByStart
	if start.Offset > w.extent.Local {
		w.startAt(start.Offset)
	}
	if w.extent.Local < start.Offset && start.Offset < w.end { // an epoch file that begins earlier would contradict the new line
		w.lineage = w.lineage.TruncateFromStart(start.Offset)
	}
}

// startAt notes that the log gets a new line in log-start-offset-checkpoint.
func (w *dirPlanner) startAt(line int64) {
	w.start = max(line, w.extent.Local) // a promise is about the local part
	w.isStartProved = true
	w.newStartLine = line
}
