package logdir

import (
	"iter"
	"slices"
	"strings"
	"sync"

	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/internal/spans"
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
	if len(ranges) == 0 {
		return
	}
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

// FailingDir is a log directory in which reads have met bad sectors.
type FailingDir struct {
	Dir   *LogDir
	Files []string // slash paths below it
}

// FailingDirs lists the log directories in which reads have met bad sectors so far.
func (c *Case) FailingDirs() (list []FailingDir) {
	if c.bad == nil {
		return nil
	}
	c.bad.mu.RLock()
	paths := lists.SortedKeys(c.bad.byPath)
	c.bad.mu.RUnlock()
	for _, d := range c.LogDirs() {
		x := FailingDir{Dir: d}
		for _, path := range paths {
			if name, below := strings.CutPrefix(path, joinShown(d.Path, "")); below {
				x.Files = append(x.Files, name)
			}
		}
		if x.Files != nil && d.Origin() != "" {
			list = append(list, x)
		}
	}
	return list
}
