package tui

import (
	"slices"

	"kafsck/internal/logseek"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// batchCursor is what the batch and the records screen share: one batch, and the ways to another.
type batchCursor struct {
	w       *session
	log     *logFiles
	target  logseek.Target // where to start; once a batch is shown, its position
	data    *batchData
	reading bool
	unread  error
}

// read starts to read the batch at a target.
func (c *batchCursor) read(l *logFiles, t logseek.Target, bounds []int64) task {
	c.reading = true
	return readBatch(l, t, bounds)
}

// step starts to read the next or the previous frame, in a neighbouring segment if need be.
func (c *batchCursor) step(forward bool, ctl control) task {
	if c.data == nil || c.reading {
		return nil
	}
	switch f, l := &c.data.frame, c.log; {
	case forward && f.End() < c.data.fileSize:
		return c.read(l, logseek.Position.At(f.End()), []int64{f.Pos})
	case forward && l.At+1 < len(l.Segments):
		return c.read(l.atSegment(l.At+1), logseek.Target{}, nil)
	case !forward && f.Pos > 0:
		return c.read(l, logseek.Position.At(f.Pos-1), nil)
	case !forward && l.At > 0:
		return c.read(l.atSegment(l.At-1), logseek.End.At(0), nil)
	}
	ctl.notify("this is the %s of the log", words.If(forward, "end", "first batch"))
	return nil
}

// accept records the result of a read and reports whether it is a new batch.
func (c *batchCursor) accept(v any, ctl control) bool {
	c.reading = false
	c.unread, _ = v.(error)
	d, ok := v.(*batchData)
	if ok {
		c.data, c.log, c.target = d, d.log, logseek.Position.At(d.frame.Pos)
		if d.note != "" {
			ctl.warn("%s", d.note)
		}
	}
	return ok
}

// dumpCommand returns the dump command for the batch, with flags before and after its position.
func (c *batchCursor) dumpCommand(before []string, after ...string) string {
	if c.data != nil {
		before = append(before, "--positions", itoa(c.data.frame.Pos)+".."+itoa(c.data.frame.End()-1))
	}
	return visible.Command(slices.Concat([]string{"kafsck", "dump"}, before, after, []string{c.w.typed(c.log.File().Path)})...)
}
