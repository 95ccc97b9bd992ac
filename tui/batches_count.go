package tui

import (
	"context"

	"kafsck/batch"
	"kafsck/internal/logseek"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// frameCount is what there is in a segment; records as the headers count them.
type frameCount struct {
	file                    *logdir.File
	batches, records, other int64
	faults                  int64
	first, last             int64 // smallest and largest timestamp, ms; -1 none
}

func (c frameCount) text() string {
	t := words.Count(c.batches, "batch", "batches") + ", " + words.Count(c.records, "record", "records")
	if c.other > 0 {
		t += ", " + words.Count(c.other, "stretch", "stretches") + " that is no batch"
	}
	if c.faults > 0 {
		return t + ", " + words.Count(c.faults, "fault", "faults")
	}
	return t + ", all CRCs verify"
}

func (c *frameCount) add(f *logseek.Frame) {
	if !f.InLog() {
		c.other++
		return
	}
	records, first := int64(max(f.Batch.RecordCount, 0)), f.MaxTimestamp()
	if a := f.Batch.Attributes; f.IsMessage() {
		records = 1
	} else if first >= 0 && a.TimestampType() == batch.CreateTime && !a.DeleteHorizon() {
		first = f.Batch.BaseTimestamp
	}
	if c.first < 0 {
		c.first = first
	}
	c.batches, c.records, c.last = c.batches+1, c.records+records, max(c.last, f.MaxTimestamp())
}

// countFrames counts all frames of a segment; it delivers a frameCount.
func countFrames(l *logFiles) task {
	return func(ctx context.Context) any {
		c := frameCount{file: l.File(), first: -1, last: -1}
		_, err := l.reader(ctx, "scanning").Scan(ctx, false, func(f *logseek.Frame) bool {
			if c.add(f); frameLevel(f, l.gaps).fault() {
				c.faults++
			}
			return true
		})
		return result(c, err)
	}
}
