package logread

import (
	"cmp"
	"context"
	"iter"

	"kafsck/replica"
	"kafsck/replica/block"
)

// Reader remembers the first failed read. It is not safe for concurrent use.
type Reader struct {
	Ctx context.Context
	err error
}

// Err returns the first failure, or the error of the context.
func (r *Reader) Err() error { return cmp.Or(r.err, r.Ctx.Err()) }

// Check records err and reports whether everything has succeeded so far.
func (r *Reader) Check(err error) bool {
	if r.err == nil {
		if r.err = r.Ctx.Err(); r.err == nil { // a cancellation comes first: it may have caused err
			r.err = err
		}
	}
	return r.err == nil
}

// Each yields the values of seq until something fails.
func Each[T any](r *Reader, seq iter.Seq2[T, error]) iter.Seq[T] {
	return func(yield func(T) bool) {
		if r.Err() == nil {
			seq(func(v T, err error) bool { return r.Check(err) && yield(v) })
		}
	}
}

// Blocks yields the blocks that hold an offset in [from, to), in file order.
func (r *Reader) Blocks(l *replica.Log, from, to int64) iter.Seq[block.Block] {
	return Each(r, l.Blocks(from, to))
}

// Find returns the first block at an offset that match accepts, or nil.
func (r *Reader) Find(l *replica.Log, offset int64, match func(*block.Block) bool) *block.Block {
	for b := range r.Blocks(l, offset, offset+1) {
		if match(&b) {
			return &b
		}
	}
	return nil
}

// Cursor steps through blocks. The caller must stop it.
func Cursor(blocks iter.Seq[block.Block]) *replica.Cursor {
	return replica.NewCursor(func(yield func(block.Block, error) bool) {
		blocks(func(b block.Block) bool { return yield(b, nil) })
	})
}
