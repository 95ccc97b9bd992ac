package apply

import (
	"cmp"
	"context"
	"io"
	"path"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/format/checkpoint"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/segment"
)

// A result can do harm without losing a record. These checks find such effects in the inputs and the result, for every
// log that a changed file covers, and compare them with what the actions state.

// verifyEffects checks one log as a start on the result loads it.
func (x *run) verifyEffects(ctx context.Context, r *root, p *broker.StartedPartition) error {
	isLoaded := p.Err == nil && !p.Skipped && p.Loaded.Outcome == broker.OK
	isRepaired := r.written && !r.New && x.l.plan.Inseparable() == nil
	if !isRepaired || !isLoaded || p.Partition.State != logdir.Live {
		return nil
	}
	return cmp.Or(x.verifyDeletions(ctx, r, p), x.verifyNextOffset(r, p), x.verifyReturnedSegments(r, p))
}

// stated returns the effects of one kind that the run's actions state for a directory.
func (x *run) stated(r *root, dir string, kind plan.EffectKind) (effects []plan.Effect) {
	if x.effects == nil {
		x.effects = map[at][]plan.Effect{}
		for _, a := range x.l.todo {
			for _, e := range a.Effects {
				where := at{x.l.roots[a.Root], e.Dir}
				x.effects[where] = append(x.effects[where], e)
			}
		}
	}
	for _, e := range x.effects[at{r, dir}] {
		if e.Kind == kind {
			effects = append(effects, e)
		}
	}
	return effects
}

// unstated fails for an effect that no action states. A plan of an earlier release states none, so there it is a note.
func (x *run) unstated(r *root, dir, effect string) error {
	where := path.Join(r.Name, dir)
	if !x.l.plan.StatesEffects {
		x.note("%s: %s", where, effect)
		return nil
	}
	return x.fail(where, "%s, but no action says so", effect)
}

// verifyMarker checks that a clean stop stays clean, unless an action says otherwise.
func (x *run) verifyMarker(r *root) error {
	t := x.l.target(r, cleanMarker)
	isChanged := r.inputs[cleanMarker] != nil && (t == nil || t.edit != nil)
	if !isChanged || !x.l.plan.StatesEffects || len(x.stated(r, "", plan.UncleanStop)) > 0 {
		return nil
	}
	return x.unstated(r, "", "the broker's last stop would count as unclean")
}

// verifyDeletions checks that a changed log-start-offset-checkpoint brings back no deleted record.
func (x *run) verifyDeletions(ctx context.Context, r *root, p *broker.StartedPartition) error {
	t := x.l.target(r, logStartFile)
	isChanged := (t != nil && t.edit != nil) || (t == nil && r.inputs[logStartFile] != nil)
	dir := dirOf(r, p.Partition)
	if !isChanged || len(x.stated(r, dir, plan.RecordsReturn)) > 0 {
		return nil
	}
	before, err := x.logStartsBefore(r)
	if err != nil {
		return err
	}
	l := p.Loaded
	deleted := entryIn(before, p.Partition.Topic, p.Partition.Partition)
	isOutdated := x.repairs(r, p.Partition, func(code string) bool { return code == string(finding.LogStartOutdated) })
	isWrong := deleted > l.LogEndOffset || isOutdated
	if isWrong || (deleted < 0 && isLost(r, before)) {
		deleted = x.trustedEpochStart(r, p.Partition)
	}
	if deleted <= l.LogStartOffset {
		return nil
	}
	returning := int64(-1)
	for _, s := range p.Partition.Segments {
		if !s.HasCurrentLog() || s.BaseOffset >= deleted || returning >= 0 {
			continue
		}
		err := x.walkOutput(ctx, x.l.target(r, dir+"/"+s.Log.Name), func(f *segment.Frame) error {
			base, next, ok := frameOffsets(f)
			if !ok || f.Kind != segment.Batch || next <= l.LogStartOffset { // the epoch file has no entries for older formats
				return nil
			}
			if base < deleted {
				returning = max(base, l.LogStartOffset)
			}
			return io.EOF
		})
		if err != nil {
			return err
		}
	}
	to := min(deleted, l.LogEndOffset)
	if returning < 0 || returning >= to {
		return nil
	}
	return x.unstated(r, dir, "consumers would get the deleted "+words.Offsets(returning, to)+" again")
}

// repairs reports whether an action on a log answers a finding whose code matches.
func (x *run) repairs(r *root, p *logdir.Partition, matches func(code string) bool) bool {
	return slices.ContainsFunc(x.l.plan.Actions, func(a plan.Action) bool {
		return a.Root == r.index && slices.ContainsFunc(a.Findings, matches) && a.Partition == p.Name()
	})
}

// trustedEpochStart is firstEpochStart, or 0 if the plan has found that file damaged.
func (x *run) trustedEpochStart(r *root, p *logdir.Partition) int64 {
	isOfFile := func(code string) bool { return check.Has(finding.Code(code), check.EpochFile) }
	isLeft := slices.ContainsFunc(x.l.unrepaired[p.Name()], func(l plan.Left) bool {
		return isOfFile(l.Code) || l.Code == plan.SkippedLog
	})
	if x.repairs(r, p, isOfFile) || isLeft {
		return 0
	}
	return firstEpochStart(r, dirOf(r, p))
}

// verifyNextOffset checks that a repaired log does not go on below an offset that it had passed.
func (x *run) verifyNextOffset(r *root, p *broker.StartedPartition) error {
	dir := dirOf(r, p.Partition)
	promise := x.l.promiseOf(r, dir)
	if !x.l.plan.StatesEffects || promise == nil || x.waits(promise) {
		return nil
	}
	var reached int64
	for _, lost := range x.l.loses(r, dir) {
		reached = max(reached, lost.To)
	}
	for _, name := range r.inputsBelow(dir) {
		if base, err := baseOf(name); err == nil && isLog(name) && x.l.target(r, name) == nil {
			reached = max(reached, base)
		}
	}
	before, err := x.logStartsBefore(r)
	if err != nil {
		return err
	}
	next := p.Loaded.LogEndOffset
	if line := entryIn(before, p.Partition.Topic, p.Partition.Partition); line > next && line == firstEpochStart(r, dir) {
		reached = max(reached, line)
	}
	isStated := slices.ContainsFunc(x.stated(r, dir, plan.OffsetsReused), func(e plan.Effect) bool { return e.From <= next && e.To >= reached })
	if reached <= next || isStated {
		return nil
	}
	return x.unstated(r, dir, "new records would get "+words.Offsets(next, reached)+" again")
}

// verifyReturnedSegments checks that no segment which the cleaner has replaced returns to the log. The cleaner takes the
// keys below its line for unique, so an old value there outlives its tombstone.
func (x *run) verifyReturnedSegments(r *root, p *broker.StartedPartition) error {
	dir := dirOf(r, p.Partition)
	if len(x.stated(r, dir, plan.KeysReturn)) > 0 {
		return nil
	}
	cleanedBelow, _ := p.Partition.LogDir.CleanerOffsets.Line(p.Partition)
	for _, a := range x.l.todoFor[at{r, p.Partition.Name()}] {
		hadRenamedNothing := slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return strings.HasSuffix(e.File, ".cleaned") })
		for _, e := range a.Edits {
			base, err := baseOf(e.To)
			returns := e.Op == plan.Rename && strings.HasSuffix(e.File, ".log.deleted") && err == nil
			if returns && (hadRenamedNothing || base < cleanedBelow) {
				return x.unstated(r, dir, "deleted keys may come back from "+path.Base(e.File))
			}
		}
	}
	return nil
}

// logStartsBefore returns the input's log-start-offset-checkpoint, which has no entries if it is missing.
func (x *run) logStartsBefore(r *root) (*checkpoint.OffsetFile, error) {
	if file := x.starts[r]; file != nil {
		return file, nil
	}
	var text []byte
	if in := r.inputs[logStartFile]; in != nil {
		var err error
		if text, err = x.small(r, in); err != nil {
			return nil, err
		}
	}
	if x.starts == nil {
		x.starts = map[*root]*checkpoint.OffsetFile{}
	}
	x.starts[r] = checkpoint.ParseOffsets(text)
	return x.starts[r], nil
}

// entryIn returns the line of a partition, or the first complete one if the file is malformed. It returns -1 if there is none.
func entryIn(f *checkpoint.OffsetFile, topic string, partition int32) int64 {
	offset, ok := f.Lookup(topic, partition)
	if !ok {
		return -1
	}
	if f.Malformed == nil {
		return offset
	}
	for _, e := range f.CompleteEntries() {
		if e.Partition == partition && e.Topic == topic {
			return e.Offset
		}
	}
	return -1
}
