package logdir

import (
	"cmp"
	"io/fs"
	"iter"
	"maps"
	"slices"

	"kafsck/format/archive"
)

// The permission bits that a broker needs.
const (
	mayRead   fs.FileMode = 4
	mayWrite  fs.FileMode = 2
	maySearch fs.FileMode = 1
)

// Denied is a file or directory that the broker's user may not use in the way that Kafka does.
type Denied struct {
	*File
	Partition *Partition // nil for the log directory and its own files
	// OnlyWriting is set if the user may read it.
	OnlyWriting bool
}

// directoryFile describes a listed directory. It returns nil if nothing is known of it.
func directoryFile(f *folder) *File {
	info := f.info
	if info == nil {
		return nil
	}
	return &File{Name: info.Name(), Path: f.shown, ModTime: info.ModTime(), Mode: info.Mode(), Owner: recordedOwner(info)}
}

// recordedOwner returns the owner of a file on disk, in an archive or in a bundle.
func recordedOwner(info fs.FileInfo) Owner {
	if uid, gid, known := archive.Owner(info); known {
		return Owner{uid, gid, true}
	}
	return OwnerOf(info)
}

// opened yields the directories and files that a broker opens, each with its partition.
func (d *LogDir) opened() iter.Seq2[*File, *Partition] {
	return func(yield func(*File, *Partition) bool) {
		each := func(p *Partition, self *File, files []*File) bool {
			if self != nil && !yield(self, p) {
				return false
			}
			return !slices.ContainsFunc(files, func(f *File) bool {
				return f.Size >= 0 && f.Mode.IsRegular() && f.Kind != KindOther && f.Suffix != Deleted && !yield(f, p)
			})
		}
		if !d.Partial && !each(nil, d.Self, d.files) || d.Metadata != nil && !each(d.Metadata, d.Metadata.Self, d.Metadata.files) {
			return
		}
		for _, p := range d.Partitions {
			if !each(p, p.Self, p.files) {
				return
			}
		}
	}
}

// User returns the user that a broker on this directory runs as: its owner. If that is root, as with a
// mount point or the folder of a copy, it is the owner of most files.
func (d *LogDir) User() Owner {
	if d.Self != nil && !d.Bare && d.Self.Owner.UID != 0 {
		return d.Self.Owner
	}
	counts := map[Owner]int{{}: 0}
	for f := range d.opened() {
		if !f.Mode.IsDir() {
			counts[f.Owner]++
		}
	}
	return slices.MaxFunc(slices.Collect(maps.Keys(counts)), func(a, b Owner) int {
		return cmp.Or(cmp.Compare(counts[a], counts[b]), cmp.Compare(b.UID, a.UID), cmp.Compare(b.GID, a.GID))
	})
}

// Denied lists what User may not read, or may not write although Kafka opens it for writing. A permission that
// most of the user's own files lack is left out, because that is the mode of a copy.
func (d *LogDir) Denied() (list []Denied) {
	user := d.User()
	owns := func(f *File) bool { return !user.Known || !f.Owner.Known || f.Owner.UID == user.UID }
	usuallyLacks := map[bool]int{} // for each value of OnlyWriting: the user's own files that lack the permission, minus those that have it
	for f, p := range d.opened() {
		granted := f.Mode.Perm()
		self := d.Self
		switch {
		case owns(f):
			granted >>= 6
		case user.UID == 0 || f == self:
			continue
		case f.Owner.GID == user.GID || self != nil && self.Owner.GID != 0 && f.Owner.GID == self.Owner.GID:
			granted >>= 3
		}
		lacks := f.needs() &^ granted
		if !f.Owner.Known || user.UID == 0 { // in such a copy, only a file that nobody may read is significant
			lacks &= mayRead
		}
		if owns(f) && !f.Mode.IsDir() {
			usuallyLacks[false] += vote(lacks&mayRead != 0)
			if f.needs()&mayWrite != 0 {
				usuallyLacks[true] += vote(lacks&mayWrite != 0)
			}
		}
		if lacks != 0 {
			list = append(list, Denied{f, p, lacks == mayWrite})
		}
	}
	return slices.DeleteFunc(list, func(x Denied) bool { return owns(x.File) && usuallyLacks[x.OnlyWriting] >= 0 })
}

func vote(yes bool) int {
	if yes {
		return 1
	}
	return -1
}

// needs returns the permissions that Kafka needs for a file. It replaces checkpoints and snapshots by renaming, so
// it only reads those.
//
// Sources: FileRecords.openChannel, AbstractIndex.createAndAssignMmap, TransactionIndex.openChannel, FileLock.
func (f *File) needs() fs.FileMode {
	if f.Mode.IsDir() {
		return mayRead | mayWrite | maySearch
	}
	switch f.Kind {
	case KindLog, KindIndex, KindTimeIndex, KindTxnIndex, KindLock:
		return mayRead | mayWrite
	}
	return mayRead
}
