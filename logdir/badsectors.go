package logdir

import (
	"iter"
	"slices"
	"sync"

	"kafsck/internal/base/spans"
	"kafsck/internal/files/rofs"
)

// ByteRange is the bytes [From, To) of a file.
type ByteRange = rofs.Range

// badSectors has the unreadable bytes that the readers of a case have met. Few files have any, so they are
// not kept in each File.
type badSectors struct {
	mu     sync.RWMutex
	byPath map[string][]ByteRange // by shown path; a stored slice is never changed
}

func (b *badSectors) add(path string, ranges ...ByteRange) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.byPath == nil {
		b.byPath = map[string][]ByteRange{}
	}
	b.byPath[path] = spans.Merge(slices.Concat(b.byPath[path], ranges))
}

// Unreadable returns the bad sectors that reads of the file have met so far, also when it was collected into a
// bundle. Those bytes were read as zeros, and what they hold is unknown.
func (f *File) Unreadable() []ByteRange {
	if f == nil || f.bad == nil {
		return nil
	}
	f.bad.mu.RLock()
	defer f.bad.mu.RUnlock()
	return f.bad.byPath[f.Path]
}

// BadSectors returns an error for each of the files in which reads have met bad sectors so far.
func BadSectors(files iter.Seq[*File]) (list []PathError) {
	for f := range files {
		if ranges := f.Unreadable(); ranges != nil {
			list = append(list, PathError{f.Path, &rofs.BadSectors{Ranges: ranges}})
		}
	}
	return list
}
