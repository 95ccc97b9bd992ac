package logdir

import (
	"iter"

	"kafsck/format/archive"
	"kafsck/internal/budget"
	"kafsck/internal/overlap"
	"kafsck/internal/rofs"
)

// maxPrefetched is the size of the largest text file that is read ahead. It bounds the memory of the
// directories that wait for their turn.
const maxPrefetched = 64 << 10

// prefetch returns a function that gives, for each entry of a log directory in turn, the partition
// directory that it names, already listed. It gives nil for other entries. Several directories are read
// at once, because on network storage the time goes into waiting for each small request.
//
// The workers only read. The discovery itself stays in one goroutine, so its results keep their order.
func prefetch(f *folder, listed map[string]*folder) (next func() *folder, stop func()) {
	if budget.Requests() == 1 || archive.Of(f.in.fsys) != nil { // an archive has its listing in memory
		return func() *folder { return nil }, func() {}
	}
	pull, stop := iter.Pull(overlap.Map(len(f.entries), budget.Requests(), func(i int) *folder {
		e := &f.entries[i]
		name, link, info := e.name, e.link, e.info
		if _, err := ParseDirName(name); err != nil || link || info == nil || !info.IsDir() || listed[name] != nil {
			return nil
		}
		child := f.readChild(name, info)
		child.prefetchTextFiles()
		return child
	}))
	return func() *folder {
		child, _ := pull()
		return child
	}, stop
}

// prefetchTextFiles reads the two small files that every partition directory has. It ignores a failed
// read, which the discovery repeats and reports.
func (f *folder) prefetchTextFiles() {
	for _, name := range []string{"leader-epoch-checkpoint", "partition.metadata"} {
		if e := f.entry(name); e != nil && !e.link && e.unusable() == "" && e.info.Size() <= maxPrefetched {
			e.text, _ = rofs.ReadFile(rofs.Listed(f.in.fsys), f.nameOf(name), maxPrefetched)
		}
	}
}
