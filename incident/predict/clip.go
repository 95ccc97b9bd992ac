package predict

import (
	"iter"

	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/block"
)

// clipped is a log without the offsets from end on, which its broker's start truncates.
type clipped struct {
	diff.Content
	end int64
}

// Clip returns a copy of c that ends at end. Finder.Under then finds the truncated records as losses, with c as one of
// their holders. The copy's Log has only offsets and epochs, so batches must be read through Content.
func Clip(p *model.Partition, c *model.Copy, end int64) *model.Copy {
	l := c.Log
	short := &replica.Log{Source: l.Source, LogStartOffset: min(l.LogStartOffset, end), LogStartSource: l.LogStartSource, LogEndOffset: end,
		HighWatermark: l.HighWatermark, HighWatermarkFile: l.HighWatermarkFile, RecoveryPoint: l.RecoveryPoint,
		Checkpoint: epoch.Cache(l.Checkpoint).TruncateFromEnd(end), Loaded: l.Loaded.TruncateFromEnd(end), HasLegacy: l.HasLegacy, EpochStarted: l.EpochStarted}
	if l.Corrected != nil {
		short.Corrected = l.Corrected.TruncateFromEnd(end)
	}
	content := &clipped{c.Content(), end}
	short.Lineage = content.Lineage()
	rest := &model.Copy{Index: c.Index, Broker: c.Broker, State: c.State, Dir: c.Dir, Log: short, Disk: c.Disk, Clipped: true, Override: content}
	logstart.Judge(p, rest)
	return rest
}

// Bounds implements diff.Content.
func (c *clipped) Bounds() (start, end int64) {
	start, _ = c.Content.Bounds()
	return min(start, c.end), c.end
}

// Differing implements diff.Content: all that was cut off differs.
func (c *clipped) Differing(o diff.Content) []replica.Span {
	_, end := c.Content.Bounds()
	return spans.Merge(append(c.Content.Differing(o), replica.Span{From: c.end, To: max(end, c.end+1)}))
}

// Blocks implements diff.Content.
func (c *clipped) Blocks(from, to int64) iter.Seq2[block.Block, error] {
	return func(yield func(block.Block, error) bool) {
		if from >= c.end {
			return
		}
		for b, err := range c.Content.Blocks(from, min(to, c.end)) {
			if err == nil && b.Next() > c.end {
				continue // Kafka truncates the entire batch
			}
			if !yield(b, err) {
				return
			}
		}
	}
}

// Lineage implements diff.Content.
func (c *clipped) Lineage() (out epoch.Lineage) {
	for _, r := range c.Content.Lineage() {
		if r.From < c.end {
			r.To = min(r.To, c.end)
			out = append(out, r)
		}
	}
	return out
}

// Cache implements diff.Content.
func (c *clipped) Cache() epoch.Cache { return c.Content.Cache().TruncateFromEnd(c.end) }
