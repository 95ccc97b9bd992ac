package logdir

import (
	"cmp"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"kafsck/internal/base/lists"
	"kafsck/internal/base/words"
	"kafsck/internal/files/archive"
	"kafsck/internal/files/bundle"
	"kafsck/internal/files/rofs"
)

// PrestartOrigin says where the end of a log comes from that kafsck prestart has kept.
type PrestartOrigin struct {
	*bundle.LogEnd
	// Path is the shown path of the file.
	Path string
	// Bundle is that file. It is nil if only a bundle of kafsck collect describes it.
	Bundle *bundle.Bundle
}

// Checkpoint describes the source of the high watermark. The result cannot be opened.
func (o *PrestartOrigin) Checkpoint() *File {
	return &File{Name: o.File, Path: o.Path, ModTime: time.UnixMicro(o.CheckpointUs), Kind: KindHighWatermarks, BaseOffset: -1, Epoch: -1, fsys: archive.Empty}
}

// isPrestartFile also matches an unfinished file. Neither kind is listed with Kafka's files, because its time says
// nothing about the broker, and a repair must not depend on it.
func isPrestartFile(name string) bool {
	return bundle.IsPrestartName(strings.TrimSuffix(name, ".partial"))
}

// prestartFile is a file of kafsck prestart among the inputs.
type prestartFile struct {
	*bundle.Bundle
	content rofs.FS
	shown   string
}

// openPrestartFiles opens those of a folder.
func (d *discovery) openPrestartFiles(f *folder) {
	if d.Opener == nil || d.IgnorePrestart {
		return
	}
	for _, name := range f.prestart {
		if _, err := d.enter(f, &entry{name: name}); err != nil {
			d.fail(f.shownOf(name), err)
		}
	}
}

// notePrestartFile remembers an input if it is a file of kafsck prestart, under whatever name.
func (d *discovery) notePrestartFile(in *input, shown string) {
	b := archive.BundleOf(in.fsys)
	if b == nil || !b.Prestart || (in.host != "" && in.host != b.Path) { // a PATH inside it is an ordinary partition
		return
	}
	if !slices.ContainsFunc(d.prestart, func(f prestartFile) bool { return f.Bundle == b }) {
		d.prestart = append(d.prestart, prestartFile{b, in.fsys, shown})
	}
}

// attachPrestartFiles fills in Partition.Prestart, once the brokers are known.
func (d *discovery) attachPrestartFiles() {
	if d.IgnorePrestart {
		return
	}
	for _, f := range d.prestart {
		d.attach(f)
	}
	leftOut := map[string]map[string][]string{} // partitions, by file and cause
	for p := range d.AllPartitions() {
		if p.Collected != nil {
			for _, l := range p.Collected.Ends {
				d.addEnd(p, &PrestartOrigin{LogEnd: l, Path: joinShown(p.LogDir.Path, l.File)}, archive.Empty)
			}
		}
		// The logs give the order, because the clock is often wrong when a machine has just booted.
		slices.SortStableFunc(p.Prestart, func(a, b *Partition) int {
			return cmp.Or(cmp.Compare(a.Origin.Last.Epoch, b.Origin.Last.Epoch), cmp.Compare(a.Origin.Last.End, b.Origin.Last.End))
		})
		for _, end := range p.Prestart {
			if o := end.Origin; o.LeftOut != "" {
				if leftOut[o.Path] == nil {
					leftOut[o.Path] = map[string][]string{}
				}
				lists.AppendAt(leftOut[o.Path], o.LeftOut, p.Name())
			}
		}
	}
	for _, file := range slices.Sorted(maps.Keys(leftOut)) {
		for _, why := range slices.Sorted(maps.Keys(leftOut[file])) {
			d.note(NotePrestart, []string{file}, "%q lacks some records of %s that the start could truncate: %s", file, words.Few(leftOut[file][why], 3), why)
		}
	}
}

// attach gives each log of a file to the directory of that partition on the same node.
func (d *discovery) attach(f prestartFile) {
	b, found := lists.Find(d.Brokers, func(b *Broker) bool {
		return slices.ContainsFunc(b.Dirs, func(ld *LogDir) bool { return ld.Path == path.Dir(f.shown) && ld.Collected == nil })
	})
	if !found {
		b, found = lists.Find(d.Brokers, func(b *Broker) bool { return b.PrestartName() == f.Ends.Node })
	}
	if !found {
		d.fail(f.shown, errors.New("it only has the ends of logs from before a start; give the log directories or the bundle of the same broker too"))
		return
	}
	byName := map[string][]*Partition{}
	for _, ld := range b.Dirs {
		for _, p := range ld.Partitions {
			lists.AppendAt(byName, p.Name(), p)
		}
	}
	var gone []string
	for _, l := range f.Ends.Logs {
		dirs := lists.Filter(byName[l.Partition], func(p *Partition) bool {
			return l.TopicID == "" || !p.HasTopicID || p.TopicID.String() == l.TopicID
		})
		if len(dirs) == 0 {
			gone = append(gone, l.Partition)
			continue
		}
		p := slices.MinFunc(dirs, func(a, b *Partition) int { return cmp.Compare(a.State, b.State) })
		d.addEnd(p, &PrestartOrigin{LogEnd: l, Path: f.shown, Bundle: f.Bundle}, f.content)
	}
	if len(gone) > 0 {
		d.note(NotePrestart, []string{f.shown}, "the records of %s in %q were not read, because the inputs have no such directory of broker %s; to read them, give a PATH such as %q",
			words.Few(gone, 3), f.shown, b, f.shown+"/"+gone[0])
	}
}

// addEnd adds the end of a log to its directory, unless another copy of the same file has added it.
func (d *discovery) addEnd(p *Partition, origin *PrestartOrigin, content rofs.FS) {
	if slices.ContainsFunc(p.Prestart, func(other *Partition) bool { return other.Origin.File == origin.File }) {
		return
	}
	end := &Partition{
		LogDir: p.LogDir, Topic: p.Topic, Partition: p.Partition, TopicID: p.TopicID, HasTopicID: p.HasTopicID,
		State: p.State, Dir: p.Dir, Root: p.Root, HostPath: p.HostPath, Origin: origin,
	}
	if origin.Bundle == nil {
		end.Collected = p.Collected
	}
	for _, s := range origin.Segments {
		// A bundle finds a log by the names of its segments, so those differ from all others in the directory.
		name := archive.SegmentName(origin.LogEnd, s)
		file := &File{
			Name: origin.File + ":" + path.Base(name), Path: origin.Path + "/" + name, Size: max(s.Size, 0), ModTime: time.UnixMicro(s.ModifiedUs), Mode: 0o400,
			Kind: KindLog, BaseOffset: max(s.Base, 0), Epoch: -1, fsys: content, name: name, bad: d.bad,
		}
		end.files = append(end.files, file)
		end.Segments = append(end.Segments, &Segment{BaseOffset: file.BaseOffset, Log: file})
	}
	p.Prestart = append(p.Prestart, end)
}

// PrestartName is how a prestart file names the node that it was taken on.
func (b *Broker) PrestartName() string { return b.ClusterID + "/" + b.String() }
