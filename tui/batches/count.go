package batches

import (
	"context"

	"kafsck/batch"
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/tui/ui"
)

// FrameCount holds the totals of a segment. Records are counted from the headers.
type FrameCount struct {
	Batches, records, other int64
	faults                  int64
	First, Last             int64 // smallest and largest timestamp in milliseconds, or -1 if there is none
	Contents                logseek.Contents
}

func (c FrameCount) Text() string {
	t := words.Batches(c.Batches) + ", " + words.Records(c.records)
	if c.other > 0 {
		t += ", " + words.Count(c.other, "byte range", "byte ranges") + " without a batch"
	}
	if c.faults > 0 {
		return t + ", " + words.Count(c.faults, "fault", "faults")
	}
	return t + ", all CRCs verify"
}

func (c *FrameCount) add(f *logseek.Frame) {
	c.Contents.Add(f)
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
	if c.First < 0 {
		c.First = first
	}
	c.Batches, c.records, c.Last = c.Batches+1, c.records+records, max(c.Last, f.MaxTimestamp())
}

// CountFrames reads an entire segment, shows its totals in the status line, and passes them to done.
func CountFrames(l *Log, ctl ui.Control, done func(FrameCount)) {
	ctl.Run(ui.Then(func(ctx context.Context) (FrameCount, error) {
		c := FrameCount{First: -1, Last: -1}
		_, err := l.reader(ctx, "checking every CRC").Scan(ctx, false, func(f *logseek.Frame) bool {
			if c.add(f); frameLevel(f, l.Gaps).Fault() {
				c.faults++
			}
			return true
		})
		return c, err
	}, func(c FrameCount) ui.Task {
		ctl.Notify("%s", c.Text())
		done(c)
		return nil
	}))
}
