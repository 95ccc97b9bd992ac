package incident

import (
	"math"
	"slices"
	"time"

	"kafsck/commitment"
	"kafsck/diff"
	"kafsck/internal/copywindow"
	"kafsck/kraft"
	"kafsck/replica"
)

// copySlack is how far apart two disks of one snapshot may end: a follower of
// the metadata log lags a little, and its log grows by a record every half
// second.
const copySlack = 2 * time.Second

// findWindows decides for each broker of a cluster whether it was copied while it ran.
func (inc *Inputs) findWindows(cl *Cluster) {
	var nodes []copywindow.Node
	for _, b := range cl.Brokers {
		nodes = append(nodes, copywindow.Node{Broker: b, Metadata: cl.disks[b].metadata})
	}
	for i, w := range copywindow.Find(nodes, cl.Metadata) {
		b := cl.Brokers[i]
		cl.disks[b].window = w
		if w.Hot() {
			inc.HotCopies = append(inc.HotCopies, HotCopy{Broker: cl.brokerRefs[b], FromMs: w.FromMs, ToMs: w.ToMs, Why: w.Why, Proved: w.State == copywindow.Running})
		}
	}
}

// settledBeforeMs is the time before which no file of a running broker was copied.
func (cl *Cluster) settledBeforeMs() (ms int64, hot bool) {
	ms = math.MaxInt64
	for _, d := range cl.disks {
		if d.window.Hot() {
			ms, hot = min(ms, d.window.SettledBeforeMs()), true
		}
	}
	return ms, hot
}

// Hot reports whether the files of the copy may have been read at different moments.
func (c *Copy) Hot() bool { return c.disk != nil && c.disk.window.Hot() }

// logEnd says what it means when other files name offsets beyond the end of a copied log.
type logEnd uint8

const (
	endFinal     logEnd = iota // the broker's log ended there, so they are missing from it
	endUncertain               // they were written after the log was copied, or are lost
	endGrowing                 // they were written after the log was copied
)

// classifyEnds classifies the end of every log that its broker may have been appending to.
func classifyEnds(inc *Inputs, p *Partition) {
	for _, c := range p.Copies {
		if !c.readable() || c.State != replica.Live && c.State != replica.Future {
			continue
		}
		c.end = classifyEnd(inc, p, c)
		for _, mark := range []*int64{c.Log.HighWatermark, c.Log.RecoveryPoint} {
			if mark != nil {
				beyondEnd(p, c, *mark)
			}
		}
	}
}

func classifyEnd(inc *Inputs, p *Partition, c *Copy) logEnd {
	w, l := c.disk.window, c.Log
	short := l.HighWatermark != nil && *l.HighWatermark > l.LogEndOffset
	switch {
	case w.State == copywindow.Stopped:
		return endFinal
	case short && len(l.Segments) > 0 && w.WrittenAfter(l.Segments[len(l.Segments)-1].Log, l.HighWatermarkFile):
		return endFinal // the log was read after the checkpoint, and still lacks what that names
	case w.State == copywindow.Running && (!short || nextWriteMs(inc, p, c) >= w.SettledBeforeMs()):
		return endGrowing
	case w.Hot(), c.disk.metadata != nil && w.ToMs > 0 && nextWriteMs(inc, p, c) >= w.SettledBeforeMs():
		return endUncertain
	}
	return endFinal
}

// nextWriteMs is the earliest time at which the record after the end of a log can have been written.
func nextWriteMs(inc *Inputs, p *Partition, c *Copy) int64 {
	ms, end := c.Log.MaxTimestamp, c.Log.LogEndOffset
	for _, other := range p.readableLive() {
		if !c.Hot() || inc.opt.FilesOnly || other.Log.LogEndOffset <= end {
			continue
		}
		for b, err := range other.Log.Blocks(end, end+1) {
			if err == nil && b.Whole() { // after a failed read the earlier time stands, which is the cautious one
				return max(ms, b.MaxTimestamp)
			}
		}
	}
	return ms
}

// beyondEnd reports whether the moment of the copy may explain that a log does not reach an offset.
// Where that is not certain it records the range as undetermined.
func beyondEnd(p *Partition, c *Copy, to int64) bool {
	if c.end == endUncertain && to > c.Log.LogEndOffset {
		addUndetermined(p, c, c.Log.LogEndOffset, to, "the log was copied before these offsets were written, or it lost its tail")
	}
	return c.end != endFinal
}

// addUndetermined keeps one range for each broker and reason.
func addUndetermined(p *Partition, c *Copy, from, to int64, why string) {
	for i := range p.Undetermined {
		if u := &p.Undetermined[i]; u.Broker == c.Broker && u.Why == why {
			u.From, u.To = min(u.From, from), max(u.To, to)
			return
		}
	}
	p.Undetermined = append(p.Undetermined, Undetermined{Broker: c.Broker, From: from, To: to, Why: why})
}

// copiedLater reports whether the records [from, to) that holder has beyond the end of a log may
// have reached that log after it was copied.
func copiedLater(p *Partition, log, holder *Copy, from, to int64) (bool, error) {
	if from < log.Log.LogEndOffset {
		return false, nil
	}
	if log.end == endGrowing && continuesLog(p, log, holder, from) {
		return true, nil
	}
	if later, err := writtenAfterMetadata(log, holder, from, to); later || err != nil {
		return later, err
	}
	if log.end == endFinal || !continuesLog(p, log, holder, from) {
		return false, nil
	}
	return log != p.Ruling.leaderCopy || beyondEnd(p, log, to), nil
}

// continuesLog reports whether what holder has from an offset on can be the continuation of a log:
// both agree where that ends, and no election has replaced those records.
func continuesLog(p *Partition, log, holder *Copy, from int64) bool {
	epochs := holder.Log.Lineage.In(from, math.MaxInt64)
	if len(epochs) == 0 {
		return true
	}
	last := log.Log.LogEndOffset - 1
	if a, b := log.Log.Lineage.At(last), holder.Log.Lineage.At(last); a >= 0 && b >= 0 && a != b {
		return false
	}
	if left, ok := startAtOrAfter(log, epochs[0]+1); ok && left <= from {
		return false
	}
	return !slices.ContainsFunc(p.Changes, func(c kraft.Change) bool { return c.Unclean && c.LeaderEpoch > epochs[0] })
}

// writtenAfterMetadata compares copies taken at different times: the holder's metadata reach
// further, and its records are of the log's newest epoch and newer than the log's metadata.
func writtenAfterMetadata(log, holder *Copy, from, to int64) (bool, error) {
	r, h := log.disk.metadata, holder.disk.metadata
	if r == nil || h == nil || h.EndOffset <= r.EndOffset || h.EndTimeMs-r.EndTimeMs <= copySlack.Milliseconds() {
		return false, nil
	}
	newest := log.Log.LatestEpoch()
	for b, err := range holder.Log.Blocks(from, to) {
		if err != nil {
			return false, err
		}
		if newest >= 0 && b.Epoch != newest || b.MaxTimestamp < r.EndTimeMs-copySlack.Milliseconds() {
			return false, nil
		}
	}
	return true, nil
}

// withoutCopySkew leaves out what a log lacks only because of the moment at which it was copied.
// A replica that does not lead is taken as it was copied, unless it was running and in sync.
func withoutCopySkew(p *Partition, log, holder *Copy, list []diff.Gone) ([]diff.Gone, error) {
	r := &p.Ruling
	inSync := log.Hot() && r.Leader != nil && (r.Guess || slices.Contains(r.Eligible, log.Broker.ID))
	if log != r.leaderCopy && !inSync {
		return list, nil
	}
	var out []diff.Gone
	for _, g := range list {
		later, err := copiedLater(p, log, holder, g.From, g.To)
		if err != nil {
			return nil, err
		}
		switch {
		case later:
		case g.Reason == diff.Latest && cleanedMeanwhile(p, log, g.From, g.To):
		case g.Reason == diff.Absent && deletedMeanwhile(p, log, g.From, g.To):
		default:
			out = append(out, g)
		}
	}
	return out, nil
}

// markCopySkew marks a divergence that comes from the moments at which its two logs were copied.
func markCopySkew(p *Partition, d *diff.Divergence, sides [2]*Copy) (err error) {
	switch d.Kind {
	case diff.LeaderBehind:
		d.CopiedLater, err = copiedLater(p, sides[0], sides[1], d.From, d.To)
	case diff.RecordLoss:
		if cleanedMeanwhile(p, sides[d.Bad], d.From, d.To) {
			d.Kind, d.Bad = diff.Compaction, -1
		}
	case diff.MissingRange:
		c := sides[d.Bad]
		if d.From >= c.Log.LogEndOffset && beyondEnd(p, c, d.To) {
			d.Kind, d.Bad = diff.Behind, -1
		} else {
			d.CopiedLater = deletedMeanwhile(p, c, d.From, d.To)
		}
	}
	return err
}

// withoutSkewedTraces leaves out traces of offsets that a running broker wrote or deleted while its
// log was being copied.
func withoutSkewedTraces(p *Partition, log *Copy, traces []Loss) []Loss {
	return slices.DeleteFunc(traces, func(l Loss) bool {
		switch {
		case l.From == nil || l.To == nil:
			return false
		case l.Cause == CauseMissingRange:
			return deletedMeanwhile(p, log, *l.From, *l.To)
		case l.Cause == CauseDamage || l.Cause == CauseUnclean || *l.From < log.Log.LogEndOffset:
			return false
		}
		if len(l.Epochs) > 0 {
			if left, ok := startAtOrAfter(log, slices.Max(l.Epochs)+1); ok && left < *l.To {
				return false
			}
		}
		if l.Acknowledged != commitment.AckedUnknown {
			if slices.ContainsFunc(p.Changes, func(c kraft.Change) bool { return c.Unclean }) {
				return false
			}
			// Producers go on after a snapshot of a serving leader, and so does their log.
			if w := log.disk.window; !w.Hot() && w.MayBeLater(w.ToMs) {
				addUndetermined(p, log, *l.From, *l.To, "they were acknowledged after the copy was taken, or the log lost its tail")
				return true
			}
		}
		return log.Hot() && beyondEnd(p, log, *l.To)
	})
}
