package actions

import (
	"fmt"
	"slices"

	"kafsck/checkpoint"
	"kafsck/finding"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
)

// fixCheckpointLines corrects the partition's lines in the checkpoints of its log directory.
func (w *dirPlanner) fixCheckpointLines() {
	if w.t.Partition != nil || w.dir.State != logdir.Live {
		return
	}
	first := w.log.LogStartOffset
	if len(w.log.Segments) > 0 {
		first = w.log.Segments[0].BaseOffset
	}
	for _, l := range []struct {
		code    finding.Code
		name    string
		offset  int64
		what    string
		because string
	}{
		{finding.LogStartBeyondEnd, plan.LogStarts, first, "the base offset of the first segment", "with the current value, the next start would delete every record"},
		{finding.LogStartNegative, plan.LogStarts, first, "the base offset of the first segment", "a log start offset cannot be negative"},
		{finding.RecoveryPointBeyondEnd, plan.RecoveryPoints, w.end, "the log end", "a recovery point cannot be above the log end"},
		{finding.CleanerPositionOutOfRange, plan.CleanerOffsets, w.log.LogStartOffset, "the log start", "the log cleaner starts again from there, which only costs time"},
	} {
		list := w.findingsIn(w.dir, l.code)
		if len(list) == 0 || w.lines[lineKey{w.t, l.name, w.dir.Topic, w.dir.Partition}] {
			for _, x := range list {
				x.answered = true // the action on the log sets the line
			}
			continue
		}
		a := plan.Action{Kind: plan.FixLine, Does: fmt.Sprintf("%s: sets %s to %d, %s; other lines are unchanged", l.name, w.p.Name, l.offset, l.what), Why: worstSummary(list) + "; " + l.because,
			Undo: "the old file is in lost+found"}
		w.setLine(&a, l.name, l.offset)
		if l.name == plan.LogStarts {
			w.start = l.offset
		}
		w.addAction(w.t, w.dir, a, list)
	}
}

// planLogDirs plans for the files of log directories, when all partitions are known.
func (b *builder) planLogDirs() {
	for _, t := range b.Roots {
		b.fixTopicIDs(t)
		if t.Partition != nil {
			continue
		}
		b.rewriteCheckpoints(t)
		b.removeStaleLines(t)
		b.raiseRecoveryPoints(t)
		b.writeMetaProperties(t)
		b.moveDirsAside(t)
		b.cleanRemoteCache(t)
	}
}

// raiseRecoveryPoints shortens the next start: a log whose batches, indexes and snapshots were all verified
// without a finding gets its recovery point at the log end.
func (b *builder) raiseRecoveryPoints(t *assemble.Target) {
	list := b.findingsOfRoot(t, finding.RecoveryWillScan)
	if len(list) == 0 || t.Dir.CleanShutdown || t.Dir.RecoveryPoints == nil || t.Dir.RecoveryPoints.Malformed != nil || b.writes(t, plan.RecoveryPoints) {
		return
	}
	a := plan.Action{Kind: plan.FixLine, Undo: "the old file is in lost+found"}
	for _, f := range b.dirs[t] {
		key := lineKey{t, plan.RecoveryPoints, f.dir.Topic, f.dir.Partition}
		told := slices.ContainsFunc(b.findingsByDir[f.dir], func(x *locatedFinding) bool { return x.Severity > finding.Note })
		at, _ := t.Dir.RecoveryPoints.Line(f.dir)
		if f.dir.State != logdir.Live || f.partlyRead || told || b.lines[key] || at >= f.end || slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool { return a.Root == t.Index && a.Dir == assemble.DirName(f.dir) }) {
			continue
		}
		b.lines[key] = true
		end := f.end
		a.Edits = append(a.Edits, plan.Edit{Op: plan.Line, File: plan.RecoveryPoints, Line: &plan.OffsetLine{Topic: f.dir.Topic, Partition: f.dir.Partition, Offset: &end}})
	}
	if len(a.Edits) == 0 {
		return
	}
	a.Does = fmt.Sprintf("%s: %s to the log end; other lines are unchanged", plan.RecoveryPoints, words.Count(len(a.Edits), "line is raised", "lines are raised"))
	a.Why = worstSummary(list) + "; every CRC, index and snapshot of these logs was verified, so scanning their last segments is enough"
	b.addAction(t, nil, a, list)
}

// rewriteCheckpoints replaces malformed offset checkpoints, from their plausible lines and from the logs.
func (b *builder) rewriteCheckpoints(t *assemble.Target) {
	for _, c := range []struct {
		code finding.Code
		name string
		file *logdir.CheckpointFile
		how  string
	}{
		{finding.RecoveryPointFileMalformed, plan.RecoveryPoints, t.Dir.RecoveryPoints, "a partition without a usable line is recovered from its last segment"},
		{finding.WatermarkFileMalformed, plan.HighWatermarks, t.Dir.HighWatermarks, "a partition without a usable line is left out, and replication restores its high watermark"},
		{finding.LogStartFileMalformed, plan.LogStarts, t.Dir.LogStarts, "a partition without a usable line gets the start offset on which its epoch file and another replica agree. " +
			"Otherwise it starts at its first segment, and deleted records in that segment reappear"},
		{finding.CleanerFileMalformed, plan.CleanerOffsets, t.Dir.CleanerOffsets, "a partition without a line is compacted again from its start"},
	} {
		list := b.findingsOfRoot(t, c.code)
		if len(list) == 0 || c.file == nil {
			continue
		}
		var lines []checkpoint.OffsetEntry
		leftOut := 0
		for _, f := range b.dirs[t] {
			if f.dir.State != logdir.Live {
				continue
			}
			lowest, stands := f.plausibleLine(c.file)
			e := checkpoint.OffsetEntry{Topic: f.dir.Topic, Partition: f.dir.Partition, Offset: lowest}
			switch {
			case stands:
			case c.name == plan.RecoveryPoints:
				e.Offset = f.last
			case c.name == plan.LogStarts && f.start > f.first:
				e.Offset = f.start
			default:
				leftOut++
				continue
			}
			e.Offset = min(e.Offset, f.repairedEnd)
			lines = append(lines, e)
		}
		text := string(checkpoint.FormatOffsets(lines))
		does := fmt.Sprintf("%s with %s", c.name, words.Count(len(lines), "line", "lines"))
		if c.name == plan.HighWatermarks && leftOut > 0 {
			does += fmt.Sprintf(". The high watermark is lost for %s of %s; where this broker leads, consumers get no records until its in-sync followers have fetched",
				words.Comma(leftOut), words.Count(leftOut+len(lines), "partition", "partitions"))
		}
		b.addAction(t, nil, plan.Action{Kind: plan.RewriteOffsets, Does: does, Why: worstSummary(list) + "; " + c.how,
			Undo: "the old file is in lost+found", Edits: []plan.Edit{{Op: plan.Write, File: c.name, Text: &text}}}, list)
	}
}

// plausibleLine returns the partition's lowest line in a malformed checkpoint that lies within the log.
func (f *dirFacts) plausibleLine(c *logdir.CheckpointFile) (int64, bool) {
	offset, ok := int64(0), false
	for _, e := range c.Entries {
		if e.Topic == f.dir.Topic && e.Partition == f.dir.Partition && e.Offset >= f.first && e.Offset <= f.end && (!ok || e.Offset < offset) {
			offset, ok = e.Offset, true
		}
	}
	// The last line of a truncated file may have lost digits.
	if n := len(c.Entries); ok && c.Malformed != nil && n > 0 && c.Malformed.Line > n+2 && c.Entries[n-1].Topic == f.dir.Topic && c.Entries[n-1].Partition == f.dir.Partition {
		return 0, false
	}
	return offset, ok
}

// removeStaleLines removes the lines of partitions that have no directory here.
func (b *builder) removeStaleLines(t *assemble.Target) {
	for _, c := range []struct {
		name string
		file *logdir.CheckpointFile
	}{{plan.HighWatermarks, t.Dir.HighWatermarks}, {plan.RecoveryPoints, t.Dir.RecoveryPoints}, {plan.LogStarts, t.Dir.LogStarts}, {plan.CleanerOffsets, t.Dir.CleanerOffsets}} {
		if c.file == nil || c.file.Malformed != nil || t.Dir.Incomplete {
			continue
		}
		list := b.findingsOfRoot(t, finding.CheckpointEntryOrphan)
		if c.name == plan.CleanerOffsets {
			list = append(list, b.findingsOfRoot(t, finding.CleanerCheckpointForForeignPartition)...)
		}
		list = slices.DeleteFunc(list, func(x *locatedFinding) bool { return !x.Concerns(c.file.File.Path) })
		if len(list) == 0 {
			continue
		}
		a := plan.Action{Kind: plan.FixLine, Why: worstSummary(list) + "; that partition has no directory here", Undo: "the old file is in lost+found"}
		var gone []string
		for _, e := range c.file.Entries {
			here := slices.ContainsFunc(t.Dir.Partitions, func(p *logdir.Partition) bool {
				return p.Topic == e.Topic && p.Partition == e.Partition && (p.State == logdir.Live || p.State == logdir.Future)
			})
			key := lineKey{t, c.name, e.Topic, e.Partition}
			if here || b.lines[key] {
				continue
			}
			b.lines[key] = true
			gone = append(gone, fmt.Sprintf("%s-%d", e.Topic, e.Partition))
			a.Edits = append(a.Edits, plan.Edit{Op: plan.Line, File: c.name, Line: &plan.OffsetLine{Topic: e.Topic, Partition: e.Partition}})
		}
		if len(a.Edits) == 0 {
			continue
		}

		a.Does = fmt.Sprintf("%s: removes the lines of %s; other lines are unchanged", c.name, words.Few(gone, 3))
		b.addAction(t, nil, a, list)
	}
}
