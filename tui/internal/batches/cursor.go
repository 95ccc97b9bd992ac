package batches

import (
	"slices"

	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// batchCursor is one batch, and the ways to another.
type batchCursor struct {
	w       *state.Session
	log     *Log
	target  logseek.Target // where to start; once a batch is shown, its position
	data    *batchData
	reading bool
	unread  error
}

// read starts to read the batch at a target.
func (c *batchCursor) read(l *Log, t logseek.Target, bounds []int64) ui.Task {
	c.reading = true
	return readBatch(l, t, bounds)
}

// step starts to read the next or the previous frame, in a neighbouring segment if need be.
func (c *batchCursor) step(forward bool, ctl ui.Control) ui.Task {
	if c.data == nil || c.reading {
		return nil
	}
	switch f, l := &c.data.frame, c.log; {
	case forward && f.End() < c.data.fileSize:
		return c.read(l, logseek.Position.At(f.End()), []int64{f.Pos})
	case forward && l.At+1 < len(l.Segments):
		return c.read(l.AtSegment(l.At+1), logseek.Target{}, nil)
	case !forward && f.Pos > 0:
		return c.read(l, logseek.Position.At(f.Pos-1), nil)
	case !forward && l.At > 0:
		return c.read(l.AtSegment(l.At-1), logseek.End.At(0), nil)
	}
	ctl.Notify("this is the %s of the log", words.If(forward, "end", "first batch"))
	return nil
}

// accept records the result of a read and reports whether it is a new batch.
func (c *batchCursor) accept(v any, ctl ui.Control) bool {
	c.reading = false
	c.unread, _ = v.(error)
	d, ok := v.(*batchData)
	if ok {
		c.data, c.log, c.target = d, d.log, logseek.Position.At(d.frame.Pos)
		d.decoder = c.w.Decoders.For(d.log.part.Topic)
		if d.note != "" {
			ctl.Warn("%s", d.note)
		}
	}
	return ok
}

// dumpCommand returns the dump command for the batch, with flags before and after its position.
func (c *batchCursor) dumpCommand(before []string, after ...string) string {
	if c.data != nil {
		before = append(before, "--positions", ui.Itoa(c.data.frame.Pos)+".."+ui.Itoa(c.data.frame.End()-1))
	}
	return visible.Command(slices.Concat([]string{"kafsck", "dump"}, before, after, []string{c.w.Typed(c.log.File().Path)})...)
}
