package apply

import (
	"context"
	"path"

	"kafsck/format/checkpoint"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/segment"
)

const logStartFile = "log-start-offset-checkpoint"

// verifyLogStarts checks the log start offsets in a root's checkpoint, because a broker deletes the records below them.
func (x *run) verifyLogStarts(ctx context.Context, r *root) error {
	file := x.l.target(r, logStartFile)
	if file == nil || file.edit == nil { // a missing or unedited file raises no log start
		return nil
	}
	before, after, err := x.offsetsBeforeAndAfter(file)
	if err != nil {
		return err
	}
	for _, g := range x.l.logs(r) {
		d, err := logdir.ParseDirName(g.dir)
		if err != nil || len(g.out) == 0 || g.comesFromElsewhere() {
			continue
		}
		from, _ := baseOf(g.out[0].file)
		to, ok := after.Lookup(d.Topic, d.Partition)
		from = max(from, entryIn(before, d.Topic, d.Partition))
		line, hasLine := before.Lookup(d.Topic, d.Partition)
		isInDoubt := isLost(r, before) || before.EndsInDigit || (hasLine && line < 0)
		if to > from && (isInDoubt || replacesStarts(file)) {
			from = max(from, x.provedStart(r, g.dir, file))
		}
		loses := x.l.loses(r, g.dir)
		raisesLogStart := ok && after.Malformed == nil && to > from
		if !raisesLogStart || covers(loses, from, to) {
			continue
		}
		for _, t := range g.out {
			if base, err := baseOf(t.file); err == nil && base >= to {
				break
			}
			err := x.walkOutput(ctx, t, func(f *segment.Frame) error {
				base, next, ok := frameOffsets(f)
				base, next = max(base, from), min(next, to)
				if !ok || base >= next || covers(loses, base, next) {
					return nil
				}
				return x.fail(path.Join(r.Name, logStartFile), "the log start offset of %s becomes %d, which deletes offsets %d–%d, but no action lists them as lost", g.dir, to, base, next-1)
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// isLost reports whether a root's log-start-offset-checkpoint is malformed, empty or missing.
func isLost(r *root, starts *checkpoint.OffsetFile) bool {
	return starts.Malformed != nil || r.inputs[logStartFile] == nil || r.inputs[logStartFile].Size == 0
}

// replacesStarts reports whether the action on log-start-offset-checkpoint takes its old lines for lost or too low.
func replacesStarts(file *target) bool {
	return file.action != nil && (file.action.Kind == plan.RewriteOffsets || file.action.Kind == plan.KeepDeletion)
}

// provedStart returns how high a new log start may be if the old one is lost. If the epoch file is lost too, only other
// replicas show the start, and the promise for the new epoch file has to name it.
func (x *run) provedStart(r *root, dir string, starts *target) int64 {
	start := firstEpochStart(r, dir)
	if start > 0 || !replacesStarts(starts) {
		return start
	}
	if p := x.l.promiseOf(r, dir); p != nil && x.writesEpochs(r, p.Partition) {
		return p.LogStartOffset
	}
	return start
}

// comesFromElsewhere reports whether the log is that of a -delete or -stray directory that is put back. A broker has
// dropped the lines of such a directory, so the input has no log start to compare with.
func (g *logOf) comesFromElsewhere() bool {
	a := g.out[0].action
	return a != nil && (a.Kind == plan.Adopt || a.Kind == plan.RebuildMetadata)
}

// firstEpochStart returns the first offset in the epoch checkpoint of an input partition directory, or 0 if it is
// unknown. A broker truncates that file at the log start, so the offset can replace an unreadable log start line.
func firstEpochStart(r *root, dir string) int64 {
	b, err := rofs.ReadFile(r.fsys, r.inside(dir+"/leader-epoch-checkpoint"), maxText)
	if f := checkpoint.ParseEpochs(b); err == nil && f.Malformed == nil && len(f.Entries) > 0 {
		return f.Entries[0].StartOffset
	}
	return 0
}

// verifyRecords compares the number of records in a repaired log with the promise. Like the plan, it counts the records
// from the log start on, using the batch headers that verification has read.
func (x *run) verifyRecords(r *root, log *replica.Log) error {
	p, got := x.l.promiseOf(r, dirOf(r, log.Partition)), log.Records
	hasPromisedCount := p != nil && p.Records != nil && !x.waits(p)
	isCountable := !log.HasLegacy && len(log.Unread) == 0 && len(log.Segments) > 0
	if !hasPromisedCount || !isCountable {
		return nil
	}
	if first := log.Segments[0].BaseOffset; first < p.LogStartOffset {
		for b, err := range log.Blocks(first, p.LogStartOffset) {
			switch {
			case err != nil:
				return err
			case b.Control() || b.Records < 0:
			case b.Next() <= p.LogStartOffset:
				got -= int64(b.Records)
			case int64(b.Records) == b.Next()-b.Base:
				got -= p.LogStartOffset - b.Base
			default:
				return nil // a batch with fewer records than offsets spans the log start, so the count is unknown
			}
		}
	}
	if got != *p.Records {
		return x.fail(path.Join(r.Name, p.Dir), "it has %d records, but the plan expects %d", got, *p.Records)
	}
	return nil
}
