package compare

import (
	"math"
	"slices"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/copywindow"
)

// classifyEnds classifies the end of every log that its broker may have been appending to.
func classifyEnds(inc *model.Inputs, p *model.Partition) {
	for c := range p.ReadableCopies {
		if !c.State.Served() {
			continue
		}
		c.End = classifyEnd(inc, p, c)
		for _, mark := range []*int64{c.Log.HighWatermark, c.Log.RecoveryPoint} {
			if mark != nil {
				BeyondEnd(p, c, *mark)
			}
		}
	}
}

func classifyEnd(inc *model.Inputs, p *model.Partition, c *model.Copy) model.LogEnd {
	w, l := c.Disk.Window, c.Log
	short := l.EndsBelowHighWatermark()
	switch {
	case w.State == copywindow.Stopped:
		return model.EndFinal
	case short && len(l.Segments) > 0 && w.WrittenAfter(lists.Last(l.Segments).Log, l.HighWatermarkFile):
		return model.EndFinal // the log is newer than the checkpoint, and still lacks the checkpointed offsets
	case short && w.State != copywindow.Running && model.EndsInUnflushedZeros(inc, p, l):
		return model.EndFinal
	case w.State == copywindow.Running && (!short || nextWriteMs(inc, p, c) >= w.SettledBeforeMs()):
		return model.EndGrowing
	case c.Activity().Serves() && !c.Disk.AwaitsQuorum && !w.Hot() && mayHaveRun(p, c):
		return model.EndGrowing
	case w.Hot(), mayHaveRun(p, c):
		return model.EndUncertain
	}
	return model.EndFinal
}

// mayHaveRun reports whether the metadata leave it open that a broker was running during a copy that was too short to
// show it. A ZooKeeper broker has no metadata log whose end would give the time of the copy, so its logs must be busy.
func mayHaveRun(p *model.Partition, c *model.Copy) bool {
	w := c.Disk.Window
	if c.Disk.Metadata != nil {
		return w.ToMs > 0 && writtenMs(c, c.Log.MaxTimestamp) >= w.SettledBeforeMs()
	}
	return p.Cluster.StateFromZooKeeper() && model.IsInService(p.Cluster, c.Broker.ID) && w.MayBeLater(writtenMs(c, c.Log.MaxTimestamp))
}

// writtenMs returns the latest time at which a copy can have got a record with a timestamp. A producer's clock may be ahead, so
// the time of the file limits it.
func writtenMs(c *model.Copy, timestamp int64) int64 {
	if last := lists.LastOrNil(c.Log.Segments); last != nil {
		return c.Disk.Window.NoLaterThan((*last).Log, timestamp)
	}
	return timestamp
}

// nextWriteMs is the earliest time at which the record after the end of a log can have been written.
func nextWriteMs(inc *model.Inputs, p *model.Partition, c *model.Copy) int64 {
	ms, end := writtenMs(c, c.Log.MaxTimestamp), c.Log.LogEndOffset
	for _, other := range p.ReadableLive() {
		if !c.Hot() || inc.Options.FilesOnly || other.Log.LogEndOffset <= end {
			continue
		}
		for b, err := range other.Blocks(end, end+1) {
			if err == nil && b.Whole() { // after a failed read the earlier time is kept, which is the cautious choice
				return max(ms, writtenMs(other, b.MaxTimestamp))
			}
		}
	}
	return ms
}

// BeyondEnd reports whether the moment of the copy may explain that a log does not reach an offset.
// Where that is not certain it records the range as undetermined.
func BeyondEnd(p *model.Partition, c *model.Copy, to int64) bool {
	if c.End == model.EndUncertain && to > c.Log.LogEndOffset {
		AddUndetermined(p, c, c.Log.LogEndOffset, to, "the log was copied before these offsets were written, or the end of the log was lost")
	}
	return c.End != model.EndFinal
}

// AddUndetermined records a range as undetermined. It joins ranges that have the same broker and reason.
func AddUndetermined(p *model.Partition, c *model.Copy, from, to int64, why string) *model.Undetermined {
	for u := range lists.Pointers(p.Undetermined) {
		if u.Broker == c.Broker && u.Why == why {
			u.From, u.To = min(u.From, from), max(u.To, to)
			return u
		}
	}
	p.Undetermined = append(p.Undetermined, model.Undetermined{Broker: c.Broker, From: from, To: to, Why: why})
	return lists.LastOrNil(p.Undetermined)
}

// CopiedLater reports whether the records [from, to) that holder has beyond the end of a log may
// have reached that log after it was copied.
func CopiedLater(p *model.Partition, log, holder *model.Copy, from, to int64) (bool, error) {
	isEarlier := (holder.State == replica.Prestart || holder.IsEarlier) && holder.Broker == log.Broker
	if from < log.Log.LogEndOffset || isEarlier {
		return false, nil
	}
	if log.End == model.EndGrowing && continuesLog(p, log, holder, from) {
		return true, nil
	}
	if later, err := writtenAfterMetadata(p, log, holder, from, to); later || err != nil {
		return later, err
	}
	if log.End == model.EndFinal || !continuesLog(p, log, holder, from) {
		return false, nil
	}
	return log != p.Ruling.LeaderCopy || BeyondEnd(p, log, to), nil
}

// continuesLog reports whether the records that holder has from an offset on can continue a log. Both must have the
// same history up to the end of that log, and no election may have replaced those records.
func continuesLog(p *model.Partition, log, holder *model.Copy, from int64) bool {
	epochs := holder.Log.Epochs().In(from, math.MaxInt64)
	if len(epochs) == 0 {
		return true
	}
	if log.Log.DivergesFrom(holder.Log) {
		return false
	}
	if left, ok := model.StartAtOrAfter(log, epochs[0]+1); ok && left <= from {
		return false
	}
	return !model.UncleanAfter(p, epochs[0])
}

// writtenAfterMetadata reports whether the holder's records were written after the log was copied. That needs the
// holder's metadata to reach further than the log's. The records must also be in the log's newest epoch, and newer than
// the end of its metadata.
func writtenAfterMetadata(p *model.Partition, log, holder *model.Copy, from, to int64) (bool, error) {
	r, h := log.Disk.Metadata, holder.Disk.Metadata
	if r == nil || h == nil || h.EndOffset <= r.EndOffset || h.EndTimeMs-r.EndTimeMs <= model.CopySlack.Milliseconds() {
		return false, nil
	}
	// A broker that went down and has not started since still has the log that was copied.
	if runs := p.Cluster.Runs[log.Broker.ID]; len(runs) > 0 && log.Activity().LooksStopped {
		if last := lists.Last(runs); last.Down.Recorded() && last.Registered.Offset < r.EndOffset {
			return false, nil
		}
	}
	newest := log.Log.LatestEpoch()
	copiedMs := r.EndTimeMs - model.CopySlack.Milliseconds()
	undated := false // the first of the records have no header in a bundle, and the record before them is too old
	for b, err := range holder.Blocks(from, to) {
		if err != nil {
			return false, err
		}
		if newest >= 0 && b.Epoch != newest || writtenMs(holder, b.MaxTimestamp) < copiedMs {
			return false, nil
		}
		if b.Summary && b.Base <= from {
			undated = log.Log.MaxTimestamp < copiedMs
		}
	}
	if lack := holder.Log.Lacks(from, from+1, bundle.Batches); undated && lack != nil {
		return false, lack
	}
	return true, nil
}

// WithoutCopySkew leaves out the records that a log lacks only because it was copied earlier than the holder. This
// applies to the leader and to followers that were running and in sync. Any other replica is judged as it was copied.
func WithoutCopySkew(known *knownfile.List, p *model.Partition, log, holder *model.Copy, list []diff.Gone) (out []diff.Gone, err error) {
	r := &p.Ruling
	inSync := log.Hot() && r.Leader != nil && (r.Guess || slices.Contains(r.Eligible, log.Broker.ID))
	if log != r.LeaderCopy && !inSync {
		return list, nil
	}
	for _, g := range list {
		later, err := CopiedLater(p, log, holder, g.From, g.To)
		if err != nil {
			return nil, err
		}
		switch {
		case later:
		case g.Reason == diff.Latest && !isKnownLost(known, p, holder, g.From, g.To) && CleanedMeanwhile(p, log, g.From, g.To):
		case g.Reason == diff.Absent && DeletedMeanwhile(p, log, g.From, g.To):
		default:
			out = append(out, g)
		}
	}
	return out, nil
}

// isKnownLost reports whether a file lists some records of a holder as lost. A log then lacks them however it was copied.
func isKnownLost(known *knownfile.List, p *model.Partition, holder *model.Copy, from, to int64) bool {
	covers := func(r knownfile.Range) bool {
		hasOffsets := r.From != nil && r.To != nil
		isAround := hasOffsets && *r.From <= from && to <= *r.To
		return isAround && !r.AtRisk && slices.Contains(r.Epochs, holder.EpochAt(from))
	}
	return slices.ContainsFunc(known.Of(p.Cluster.ID, p.TopicID, p.Name), func(f *knownfile.Partition) bool { return slices.ContainsFunc(f.Ranges, covers) })
}

// mayHaveLostLater reports whether records after an offset of the leader's log may have been lost. A former leader may have
// compacted its keys against those. Metadata that were rebuilt or have expired lack the election, so known losses count too.
func mayHaveLostLater(known *knownfile.List, p *model.Partition, leader *model.Copy, offset int64) bool {
	isLater := func(r knownfile.Range) bool { return !r.AtRisk && r.From != nil && *r.From > offset }
	listsLater := func(f *knownfile.Partition) bool { return slices.ContainsFunc(f.Ranges, isLater) }
	return model.UncleanAfter(p, leader.Log.Epochs().At(offset)) || slices.ContainsFunc(known.Of(p.Cluster.ID, p.TopicID, p.Name), listsLater)
}

// markCopySkew marks a divergence that comes from the moments at which its two logs were copied.
func markCopySkew(known *knownfile.List, p *model.Partition, d *diff.Divergence, sides [2]*model.Copy) (err error) {
	switch d.Kind {
	case diff.LeaderBehind:
		d.CopiedLater, err = CopiedLater(p, sides[0], sides[1], d.From, d.To)
	case diff.RecordLoss:
		deposed := d.Bad == 1 && mayHaveLostLater(known, p, sides[0], d.From)
		isExplained := deposed || isKnownLost(known, p, sides[1-d.Bad], d.From, d.To)
		if !isExplained && CleanedMeanwhile(p, sides[d.Bad], d.From, d.To) {
			d.Kind, d.Bad = diff.Compaction, -1
		}
	case diff.MissingRange:
		c := sides[d.Bad]
		if d.From >= c.Log.LogEndOffset && BeyondEnd(p, c, d.To) {
			d.Kind, d.Bad = diff.Behind, -1
		} else {
			d.CopiedLater = DeletedMeanwhile(p, c, d.From, d.To)
		}
	}
	return err
}
