package replica

import (
	"iter"

	"kafsck/replica/block"
)

// Cursor steps through blocks one at a time, so that a caller can walk two logs side by side. The caller must call
// Stop when it is done.
type Cursor struct {
	Block block.Block // the next block, if OK
	OK    bool
	Err   error // the failed read that stopped the cursor

	next func() (block.Block, error, bool)
	stop func()
}

// NewCursor returns a cursor at the first block of seq.
func NewCursor(seq iter.Seq2[block.Block, error]) *Cursor {
	next, stop := iter.Pull2(seq)
	c := &Cursor{next: next, stop: stop}
	c.Advance()
	return c
}

// Advance moves to the next block.
func (c *Cursor) Advance() {
	b, err, ok := c.next()
	c.Block, c.OK = b, ok && err == nil
	if err != nil {
		c.Err = err
	}
}

// Stop releases the cursor.
func (c *Cursor) Stop() { c.stop() }
