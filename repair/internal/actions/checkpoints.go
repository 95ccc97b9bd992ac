package actions

import (
	"fmt"
	"slices"

	"kafsck/checkpoint"
	"kafsck/finding"
	"kafsck/internal/base/lists"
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
	log := w.log
	first := log.LogStartOffset
	if len(log.Segments) > 0 {
		first = log.Segments[0].BaseOffset
	}
	start := first
	startsAt := "the log starts at its first segment"
	if tier := w.p.TierOf(w.copy); tier.HasRemotePart() {
		start = tier.Start
		startsAt = "the log counts as tiered, and this start keeps its remote segments"
	}
	for _, l := range []struct {
		code   finding.Code
		name   string
		offset int64
		why    string
	}{
		{finding.LogStartBeyondEnd, plan.LogStarts, start, startsAt},
		{finding.LogStartNegative, plan.LogStarts, start, startsAt},
		{finding.RecoveryPointBeyondEnd, plan.RecoveryPoints, w.end, "a recovery point cannot be above the log end"},
		{finding.CleanerPositionOutOfRange, plan.CleanerOffsets, log.LogStartOffset, "the log cleaner begins again at the log start, which only costs time"},
	} {
		list := w.findingsIn(w.dir, l.code)
		if len(list) == 0 || w.setsLine(l.name) {
			dismiss(list)
			continue
		}
		if l.name == plan.LogStarts {
			w.start = first // a promise is about the local part
		}
		a := plan.Action{Kind: plan.FixLine}
		w.setLine(&a, l.name, l.offset)
		w.add(a, list, fmt.Sprintf("%s: sets %s to %d", l.name, w.p.Name, l.offset), l.why)
	}
}

// lineKey identifies a line of an offset checkpoint.
type lineKey struct {
	root        *assemble.Target
	file, topic string
	partition   int32
}

// editLine makes an action set a line, or remove it if offset is nil.
func (b *builder) editLine(a *plan.Action, key lineKey, offset *int64) {
	a.AddEdits(plan.Edit{Op: plan.Line, File: key.file, Line: &plan.OffsetLine{Topic: key.topic, Partition: key.partition, Offset: offset}})
	b.lines[key] = true
}

// setLine makes an action set the partition's line of a checkpoint.
func (w *dirPlanner) setLine(a *plan.Action, name string, offset int64) {
	w.editLine(a, lineKey{w.t, name, w.dir.Topic, w.dir.Partition}, &offset)
}

// setsLine reports whether an action sets the partition's line of a checkpoint already.
func (w *dirPlanner) setsLine(name string) bool {
	return w.lines[lineKey{w.t, name, w.dir.Topic, w.dir.Partition}]
}

// line returns the partition's line of a checkpoint, if there is one that the plan can edit.
func (w *dirPlanner) line(name string) (int64, bool) { return w.t.Checkpoint(name).Line(w.dir) }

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
		b.moveUnparsableAside(t)
		b.moveDirsAside(t)
		b.cleanRemoteCache(t)
	}
}

// raiseRecoveryPoints shortens the next start. It moves the recovery point to the log end for each log whose batches,
// indexes and snapshots were all verified without a finding.
func (b *builder) raiseRecoveryPoints(t *assemble.Target) {
	list := b.findingsOfRoot(t, finding.RecoveryWillScan)
	if len(list) == 0 || t.Dir.CleanShutdown || t.Dir.RecoveryPoints == nil || t.Dir.RecoveryPoints.Malformed != nil || b.writes(t, plan.RecoveryPoints) {
		return
	}
	a := plan.Action{Kind: plan.FixLine}
	for _, f := range b.dirs[t] {
		dir := f.dir
		key := lineKey{t, plan.RecoveryPoints, dir.Topic, dir.Partition}
		verified := !f.partlyRead && !slices.ContainsFunc(b.findingsByDir[dir], func(x *locatedFinding) bool { return x.Severity > finding.Note })
		if at, _ := t.Dir.RecoveryPoints.Line(dir); dir.State == logdir.Live && verified && at < f.end && !b.lines[key] && !b.hasAction(t, dir) {
			b.editLine(&a, key, new(f.end))
		}
	}
	if len(a.Edits) > 0 {
		b.addTo(t, nil, a, list, plan.RecoveryPoints+": raises "+words.Quantity(len(a.Edits), "line")+" to the log end",
			"every CRC, index and snapshot of these logs was verified, so scanning their last segments is enough")
	}
}

// namedLogStarts is how many partitions the description of a new log-start-offset-checkpoint names in each list.
const namedLogStarts = 20

// rewriteCheckpoints replaces malformed offset checkpoints, from their plausible lines and from the logs.
func (b *builder) rewriteCheckpoints(t *assemble.Target) {
	for _, c := range []struct {
		code    finding.Code
		name    string
		without string // what happens to a partition without a usable line
	}{
		{finding.RecoveryPointFileMalformed, plan.RecoveryPoints, "is recovered from its last segment"},
		{finding.WatermarkFileMalformed, plan.HighWatermarks, "loses its high watermark, so where this broker leads, consumers get no records until its in-sync followers have fetched. " +
			"Kafka then fills the file again. No value is taken from a log or another replica, because one that is too high would show uncommitted records to consumers"},
		{finding.LogStartFileMalformed, plan.LogStarts, "keeps its log start if its epoch file proves it, together with its batches or another replica. Otherwise it starts at its first segment, local or remote"},
		{finding.CleanerFileMalformed, plan.CleanerOffsets, "is compacted again from its start"},
	} {
		name := c.name
		list, file := b.findingsOfRoot(t, c.code), t.Checkpoint(name)
		if len(list) == 0 || file == nil {
			continue
		}
		var lines []checkpoint.OffsetEntry
		var kept, returning, unknown words.Phrases
		for _, f := range b.dirs[t] {
			offset, known := f.plausibleLine(file)
			if name == plan.LogStarts && f.startUnknown && !known {
				unknown.Add(f.dir.Name())
			}
			switch {
			case name == plan.LogStarts && f.remoteStart != nil:
				offset = *f.remoteStart
				known = offset > 0 || f.isTiered // Kafka lists every tiered log, and assumes 0 without a line
			case known:
			case name == plan.RecoveryPoints:
				offset, known = f.last, true
			case name == plan.LogStarts:
				offset, known = f.start, f.start > f.first
				if known && f.dir.State == logdir.Live {
					kept.Addf("%s starts at %d", f.dir.Name(), f.start)
				}
				if r := f.returning; r.From < r.To && f.dir.State == logdir.Live {
					returning.Addf("%s of %s", words.Offsets(r.From, r.To), f.dir.Name())
				}
			}
			if known && f.dir.State == logdir.Live {
				lines = append(lines, checkpoint.OffsetEntry{Topic: f.dir.Topic, Partition: f.dir.Partition, Offset: min(offset, f.repairedEnd)})
			}
		}
		a := plan.Action{Kind: plan.RewriteOffsets, Edits: []plan.Edit{assemble.Write(name, string(checkpoint.FormatOffsets(lines)))}}
		subject := name + " with lines for " + words.Comma(len(lines)) + " of " + words.Partitions(len(t.Live))
		subject = words.If(len(lines) == 0, "an empty "+name, subject) + words.Prefixed(": ", words.Some(kept, namedLogStarts))
		subject += words.Prefixed("; consumers get these records again, although they may have been deleted: ", words.Some(returning, namedLogStarts))
		subject += words.Prefixed("; if records were deleted from the first segment of these logs, consumers get them again: ", words.Some(unknown, namedLogStarts))
		b.addTo(t, nil, a, list, subject, "a partition without a usable line "+c.without)
	}
}

// plausibleLine returns the partition's lowest line in a malformed checkpoint that lies within the log.
func (f *dirFacts) plausibleLine(c *logdir.CheckpointFile) (int64, bool) {
	offset, ok := int64(0), false
	dir := f.dir
	for _, e := range c.Entries {
		if e.Topic == dir.Topic && e.Partition == dir.Partition && e.Offset >= f.first && e.Offset <= f.end && (!ok || e.Offset < offset) {
			offset, ok = e.Offset, true
		}
	}
	// The last line of a truncated file may have lost digits.
	if n := len(c.Entries); ok && c.Malformed != nil && n > 0 && c.Malformed.Line > n+2 && c.Entries[n-1].Topic == dir.Topic && c.Entries[n-1].Partition == dir.Partition {
		return 0, false
	}
	return offset, ok
}

// removeStaleLines removes the lines of partitions that have no directory here.
func (b *builder) removeStaleLines(t *assemble.Target) {
	for _, name := range []string{plan.HighWatermarks, plan.RecoveryPoints, plan.LogStarts, plan.CleanerOffsets} {
		file := t.Checkpoint(name)
		if file == nil || file.Malformed != nil || t.Dir.Incomplete {
			continue
		}
		list := lists.Filter(b.findingsOfRoot(t, finding.CheckpointEntryOrphan, finding.CleanerCheckpointForForeignPartition), func(x *locatedFinding) bool {
			return x.Concerns(file.File.Path)
		})
		if len(list) == 0 {
			continue
		}
		a := plan.Action{Kind: plan.FixLine}
		var gone words.Phrases
		for _, e := range file.Entries {
			here := slices.ContainsFunc(t.Dir.Partitions, func(p *logdir.Partition) bool {
				return p.Topic == e.Topic && p.Partition == e.Partition && (p.State == logdir.Live || p.State == logdir.Future)
			})
			if key := (lineKey{t, name, e.Topic, e.Partition}); !here && !b.lines[key] {
				b.editLine(&a, key, nil)
				gone.Addf("%s-%d", e.Topic, e.Partition)
			}
		}
		if len(gone) > 0 {
			b.addTo(t, nil, a, list, name+": removes the lines of "+words.Few(gone, 3))
		}
	}
}
