package logdir

import (
	"io/fs"
	"path"
	"slices"

	"kafsck/internal/rofs"
)

// Relist lists a partition directory again, through a tree that stands for its LogDir.FS. The result
// is not part of the Case.
func (p *Partition) Relist(fsys rofs.FS) (*Partition, []PathError) {
	d := newDiscovery(Options{Opener: new(Opener), AsBroker: true})
	defer d.Opener.Close()
	f := d.list(&input{fsys: fsys}, p.Root, p.Dir, nil, false)
	d.report(f)
	again := d.partition(f, DirName{Topic: p.Topic, Partition: p.Partition, State: p.State, TopicCut: p.TopicCut})
	again.LogDir, again.HostPath, again.Self = p.LogDir, p.HostPath, p.Self
	again.Prestart = p.Prestart
	d.reportUnused()
	return again, d.Errors
}

// HasPlainListing reports whether the directory has only readable files with Kafka's names, which every discovery lists alike.
func (p *Partition) HasPlainListing() bool {
	isWhole := !p.IsDeferred() && !p.Incomplete && !p.LogDir.Partial
	return isWhole && !slices.ContainsFunc(p.files, func(f *File) bool {
		isUsual := f.Why == "" && !f.Link && KnownName(f.Name)
		return !isUsual || f.Err != nil || f.Unreadable() != nil
	})
}

// RelistFrom is Relist without the disk. It takes the files from a plain listing of the same directory, which another discovery
// may have made.
func (p *Partition) RelistFrom(earlier *Partition, fsys rofs.FS) *Partition {
	d := newDiscovery(Options{AsBroker: true})
	again := &Partition{
		LogDir: p.LogDir, Topic: p.Topic, Partition: p.Partition, State: p.State, TopicCut: p.TopicCut,
		Dir: p.Dir, Root: p.Root, HostPath: p.HostPath, Self: earlier.Self, Prestart: p.Prestart,
	}
	files := make([]File, len(earlier.files))
	for i, listed := range earlier.files {
		f := &files[i]
		*f = *listed
		f.Path = joinShown(p.Dir, f.Name)
		f.fsys, f.name, f.bad = fsys, endOf(f.Path, path.Join(p.Root, f.Name)), d.bad
		again.files = append(again.files, f)
	}
	d.arrange(again, new(folder))
	return again
}

// IsAsListed reports whether the directory still has exactly the files of its listing, with their sizes and times.
func (p *Partition) IsAsListed(fsys rofs.FS) bool {
	entries, err := fsys.ReadDir(p.Root)
	return err == nil && slices.EqualFunc(entries, p.files, func(e fs.DirEntry, f *File) bool {
		info, err := e.Info()
		isSameFile := err == nil && e.Name() == f.Name
		return isSameFile && info.Size() == f.Size && info.ModTime().Equal(f.ModTime)
	})
}
