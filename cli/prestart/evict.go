package prestart

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/outfile"
	"kafsck/segment"
)

// spareFile has only batches that were never committed, and whose 30 days have passed. It stays for the acks=1 producers
// whose topic would still have those records, unless its space is needed.
type spareFile struct {
	earlierFile
	gradedMs int64 // when its newest batches were graded
}

// keepWithinLimits is keep, and removes spare files for as long as they leave too little room for it.
func (r *Result) keepWithinLimits(reading, finishing context.Context, n *node, opt Options) {
	before := len(r.Errors)
	r.keep(reading, finishing, n, opt)
	for r.Shortfall.needsRoom {
		failures := r.Errors[before:]
		r.Errors = r.Errors[:before:before]
		// Shortfall.Bytes is a lower bound, and has neither labels nor an index.
		if !r.evict(reading, n, opt, r.Shortfall.Bytes+r.Shortfall.Bytes/2+2*bytesPerFile) {
			r.Errors = append(r.Errors, failures...)
			return
		}
		before = len(r.Errors)
		r.Unchanged = 0
		r.Short = nil
		r.IsIncomplete = false
		r.Shortfall = Shortfall{}
		r.keep(reading, finishing, n, opt)
	}
}

// evict removes spare files, the oldest first, until a run may write some bytes to each file system. It reports whether
// it has removed one.
func (r *Result) evict(ctx context.Context, n *node, opt Options, bytes int64) (hasRemoved bool) {
	if len(r.spare) == 0 {
		return false
	}
	var folders []*folder
	for _, done := range inParallel(ctx, n.folders(opt.Out), readFolder) {
		if done.err == nil {
			folders = append(folders, done.value)
		}
	}
	room := newRoom(folders, opt.MaxBytes)
	lists.SortStableBy(r.spare, func(f spareFile) int64 { return f.gradedMs })
	r.spare = slices.DeleteFunc(r.spare, func(f spareFile) bool {
		home, found := lists.Find(folders, func(d *folder) bool { return filepath.Clean(d.path) == filepath.Dir(f.path) })
		if !found || room.space(home.fileSystem, passes[0]) >= bytes {
			return false
		}
		if _, err := await(ctx, func() (struct{}, error) { return struct{}{}, outfile.Remove(f.path) }); err != nil {
			r.fail(f.path, fmt.Errorf("its space is needed, but it could not be removed: %w", segment.PlainCause(err)))
			return true
		}
		room.release(home.fileSystem, f.size)
		r.noteEvicted(f.path)
		hasRemoved = true
		return true
	})
	return hasRemoved
}

func (r *Result) noteEvicted(path string) {
	isIt := func(other string) bool { return other == path }
	r.Earlier = slices.DeleteFunc(r.Earlier, isIt)
	r.Shrunk = slices.DeleteFunc(r.Shrunk, isIt)
	r.Removed = append(r.Removed, path)
	r.Evicted++
}
