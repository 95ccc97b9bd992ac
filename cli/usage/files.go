package usage

import (
	"cmp"
	"path"
	"slices"

	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/stored"
)

// Sizes holds byte counts by kind of file. It counts file sizes, not the disk blocks that the files occupy.
type Sizes struct {
	Records int64 `json:"records"`
	Indexes int64 `json:"indexes"`
	// Preallocated is the unused end of index files, which most file systems do not store.
	Preallocated int64 `json:"preallocated"`
	Leftovers    int64 `json:"leftovers"`
	Metadata     int64 `json:"metadata"`
	Other        int64 `json:"other"`
	// Kafsck is the size of Disk.Own.
	Kafsck int64 `json:"kafsck"`
}

// Total is the size of all files.
func (s Sizes) Total() int64 {
	return s.Records + s.Indexes + s.Preallocated + s.Leftovers + s.Metadata + s.Other + s.Kafsck
}

// Used is Total without the preallocated bytes, which on a running broker can exceed the size of
// the records.
func (s Sizes) Used() int64 { return s.Total() - s.Preallocated }

func (s *Sizes) add(x Sizes) {
	*s = Sizes{s.Records + x.Records, s.Indexes + x.Indexes, s.Preallocated + x.Preallocated, s.Leftovers + x.Leftovers, s.Metadata + x.Metadata, s.Other + x.Other, s.Kafsck + x.Kafsck}
}

// LeftoverKind says why files are no longer part of a log.
type LeftoverKind string

// The kinds of leftover.
const (
	DeleteDirectory LeftoverKind = "delete-directory"
	StrayDirectory  LeftoverKind = "stray-directory"
	DeletedTopic    LeftoverKind = "deleted-topic"
	DeletedFiles    LeftoverKind = "deleted-files"
	CleanedFiles    LeftoverKind = "cleaned-files"
	// InterruptedSwap files must never be moved, because a starting broker uses the .cleaned files
	// to decide which .swap files are complete.
	InterruptedSwap LeftoverKind = "interrupted-swap"
)

// Leftover is a directory, or the files of one kind in a directory, that no log uses.
type Leftover struct {
	Kind  LeftoverKind
	Dir   *logdir.Partition
	Files []*logdir.File // nil for the entire directory
	Bytes int64
}

// Movable reports whether the files can be moved away from a stopped broker without changing what
// its next start does.
func (l *Leftover) Movable() bool { return l.Kind != InterruptedSwap }

// Disk is one log directory.
type Disk struct {
	Node      *Node
	Dir       *logdir.LogDir
	Sizes     Sizes
	DueBytes  int64
	Leftovers []*Leftover
	Own       []logdir.OwnFile
	// Unmeasured are the subdirectories that could not be listed, such as a lost+found that belongs
	// to root.
	Unmeasured []string

	// foreign is the largest entry that is not Kafka's.
	foreign      string
	foreignBytes int64
}

// newDisk measures the files of a log directory that belong to no partition.
func newDisk(node *Node, d *logdir.LogDir) *Disk {
	disk := &Disk{Node: node, Dir: d, Own: logdir.OwnFiles(d)}
	disk.Sizes.Kafsck = logdir.OwnFileBytes(disk.Own)
	for f := range d.AllFiles() {
		disk.Sizes.Other += disk.sizeOf(f)
	}
	if d.Metadata != nil {
		for _, s := range d.Metadata.Segments {
			unused, _ := stored.UnusedIndexBytes(s) // an index that cannot be read counts as metadata
			disk.Sizes.Preallocated += unused
		}
		disk.Sizes.Metadata = disk.sizeOfAll(d.Metadata) - disk.Sizes.Preallocated
	}
	return disk
}

func (d *Disk) sizeOfAll(p *logdir.Partition) (n int64) {
	for f := range p.AllFiles() {
		n += d.sizeOf(f)
	}
	return n
}

func (d *Disk) used() int64 { return d.Sizes.Used() }

// sizeOf returns the size of a file, or of all files below a directory.
func (d *Disk) sizeOf(f *logdir.File) int64 {
	n := max(f.Size, 0)
	if f.Mode.IsDir() {
		var complete bool
		fsys, name := f.Source()
		if n, complete = sizeOfTree(fsys, name, maxDepth); !complete || d.Dir.Collected != nil {
			d.Unmeasured = append(d.Unmeasured, f.Path)
		}
	}
	if f.Kind == logdir.KindOther && n > d.foreignBytes {
		d.foreign, d.foreignBytes = f.Path, n
	}
	return n
}

const maxDepth = 16

func sizeOfTree(fsys rofs.FS, dir string, depth int) (n int64, complete bool) {
	entries, err := fsys.ReadDir(dir)
	complete = err == nil
	for _, e := range entries {
		info, err := e.Info()
		switch {
		case err != nil || e.IsDir() && depth == 0:
			complete = false
		case e.IsDir():
			below, all := sizeOfTree(fsys, path.Join(dir, e.Name()), depth-1)
			n, complete = n+below, complete && all
		case info.Mode().IsRegular():
			n += info.Size()
		}
	}
	return n, complete
}

// addUnusedDirectory counts a partition directory as a leftover if the broker does not serve it.
func (d *Disk) addUnusedDirectory(p *logdir.Partition) bool {
	l := &Leftover{Dir: p}
	switch state := d.Node.Cluster.State; {
	case p.State == logdir.Delete:
		l.Kind = DeleteDirectory
	case p.State == logdir.Stray:
		l.Kind = StrayDirectory
	case p.HasTopicID && state != nil && state.Topics[p.TopicID] != nil && state.Topics[p.TopicID].RemovedAt >= 0:
		l.Kind = DeletedTopic
	default:
		return false
	}
	unused := preallocated(p, func(*logdir.File) bool { return true })
	l.Bytes, d.Sizes.Preallocated = d.sizeOfAll(p)-unused, d.Sizes.Preallocated+unused
	d.Leftovers, d.Sizes.Leftovers = append(d.Leftovers, l), d.Sizes.Leftovers+l.Bytes
	return true
}

// measure sorts the files of a replica by kind, and lists its leftovers.
func (d *Disk) measure(p *logdir.Partition) (s Sizes) {
	var deleted, cleaned []*logdir.File
	cleanerKind := CleanedFiles
	for f := range p.AllFiles() {
		if logdir.SuffixOf(f.Name) == logdir.Swap {
			cleanerKind = InterruptedSwap
		}
		switch size := d.sizeOf(f); {
		case f.Suffix == logdir.Deleted:
			deleted = append(deleted, f)
		case f.Suffix != logdir.NoSuffix:
			cleaned = append(cleaned, f)
		case f.Kind == logdir.KindLog:
			s.Records += size
		case f.Kind == logdir.KindIndex, f.Kind == logdir.KindTimeIndex, f.Kind == logdir.KindTxnIndex:
			s.Indexes += size
		default:
			s.Other += size
		}
	}
	d.addLeftover(&s, DeletedFiles, p, deleted)
	d.addLeftover(&s, cleanerKind, p, cleaned)
	return s
}

func (d *Disk) addLeftover(s *Sizes, kind LeftoverKind, p *logdir.Partition, files []*logdir.File) {
	if len(files) == 0 {
		return
	}
	unused := preallocated(p, func(f *logdir.File) bool {
		return f.Suffix != logdir.NoSuffix && (f.Suffix == logdir.Deleted) == (kind == DeletedFiles)
	})
	l := &Leftover{Kind: kind, Dir: p, Files: files, Bytes: sum(files, func(f *logdir.File) int64 { return max(f.Size, 0) }) - unused}
	d.Leftovers, s.Leftovers, s.Preallocated = append(d.Leftovers, l), s.Leftovers+l.Bytes, s.Preallocated+unused
}

// preallocated adds up the sizes of the selected index files that are larger than their .log, and
// so must be nearly empty. It uses only file sizes, because a bundle stores nothing else about
// leftover files.
func preallocated(p *logdir.Partition, selected func(*logdir.File) bool) (n int64) {
	for _, s := range p.Segments {
		for _, index := range []*logdir.File{s.Index, s.TimeIndex} {
			if index != nil && s.Log != nil && index.Size > max(s.Log.Size, 0) && selected(index) {
				n += index.Size
			}
		}
	}
	return n
}

func largestFirst[T any](list []T, size func(T) int64) {
	slices.SortStableFunc(list, func(a, b T) int { return cmp.Compare(size(b), size(a)) })
}

func sum[T any](list []T, size func(T) int64) (n int64) {
	for _, x := range list {
		n += size(x)
	}
	return n
}
