package logdir

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/internal/words"
)

// PrestartOrigin says where the end of a log comes from that kafsck prestart has kept.
type PrestartOrigin struct {
	*bundle.LogEnd
	// Path is the shown path of the file.
	Path string
	// Bundle is that file. It is nil if only a bundle of kafsck collect describes it.
	Bundle *bundle.Bundle
	// IsMoved is set for an entire log that kafsck repair has moved aside. Path is then its folder, and Bundle is nil.
	IsMoved bool
	// IsAside is set if that folder is on another disk, outside the backup.
	IsAside bool
}

// Checkpoint describes the source of the high watermark. The result cannot be opened.
func (o *PrestartOrigin) Checkpoint() *File {
	return &File{Name: o.File, Path: o.Path, ModTime: time.UnixMicro(o.CheckpointUs), Kind: KindHighWatermarks, BaseOffset: -1, Epoch: -1, fsys: archive.Empty}
}

// PrestartFile is a file of kafsck prestart.
type PrestartFile struct {
	Path string // shown path
	// Owner is known only if the file was found in a folder.
	Owner Owner
	// Bundle is nil if only a bundle of kafsck collect describes the file.
	Bundle *bundle.Bundle
	Ends   *bundle.Ends
	// Logs is empty for a file of another cluster.
	Logs []*PrestartLog

	hostPath string // on its broker, if only a bundle describes the file
}

// PathOf returns the PATH under which kafsck reads the kept end of a partition as a directory of its own.
func (f *PrestartFile) PathOf(partition string) string {
	return f.hostPath + "/" + partition
}

// PrestartLog is one log of such a file.
type PrestartLog struct {
	*bundle.LogEnd
	// Dir is the node's directory of that partition, and End the entry of Dir.Prestart. Both are nil if there is no such
	// directory on a disk.
	Dir, End *Partition

	kept []*Segment
}

// Kept returns the segments in the file, even if Dir is nil. It returns nil if only a bundle describes the file.
func (l *PrestartLog) Kept() []*Segment {
	return l.kept
}

// attachPrestartFiles fills in Partition.Prestart, once the brokers are known.
func (d *discovery) attachPrestartFiles() {
	if d.IgnorePrestart {
		return
	}
	for _, ld := range d.LogDirs() {
		ld.addCollectedFormerReplicas()
	}
	for _, f := range d.prestart {
		d.attach(f)
	}
	withEnds := slices.Collect(d.AllPartitions())
	for _, ld := range d.LogDirs() {
		ld.addCollectedPrestartFiles()
		withEnds = append(withEnds, ld.FormerReplicas...)
	}
	for _, p := range withEnds {
		if p.Collected != nil {
			for _, l := range p.Collected.Ends {
				d.addEnd(p, &PrestartOrigin{LogEnd: l, Path: joinShown(p.LogDir.Path, l.File)}, archive.Empty)
			}
		}
		sortEnds(p)
	}
	d.noteShortEnds()
	d.noteUnreadEnds()
}

// sortEnds goes by the logs, because the clock is often wrong when a machine has just booted.
func sortEnds(p *Partition) {
	slices.SortStableFunc(p.Prestart, func(a, b *Partition) int {
		return cmp.Or(cmp.Compare(a.Origin.Last.Epoch, b.Origin.Last.Epoch), cmp.Compare(a.Origin.Last.End, b.Origin.Last.End))
	})
}

func (d *LogDir) addCollectedPrestartFiles() {
	if d.Collected == nil {
		return
	}
	for described := range lists.Pointers(d.Collected.PrestartFiles) {
		f := &PrestartFile{Path: joinShown(d.Path, described.Name), Ends: &described.Ends, hostPath: path.Join(d.Origin(), described.Name)}
		for _, l := range described.Logs {
			f.Logs = append(f.Logs, &PrestartLog{LogEnd: l})
		}
		d.PrestartFiles = append(d.PrestartFiles, f)
	}
}

// noteShortEnds names the ends that were cut short and not completed later, those at the highest risk first.
func (d *discovery) noteShortEnds() {
	var short []*PrestartOrigin
	for p := range d.AllPartitions() {
		for _, end := range p.Prestart {
			isCompletion := func(other *Partition) bool { return other.Origin.Last == end.Origin.Last && other.Origin.LeftOut == "" }
			if !slices.ContainsFunc(p.Prestart, isCompletion) {
				short = append(short, end.Origin)
			}
		}
	}
	lists.SortStableBy(short, func(o *PrestartOrigin) int { return o.Risk })
	leftOut := map[string]map[string][]string{} // partitions, by file and cause
	for _, o := range short {
		if leftOut[o.Path] == nil {
			leftOut[o.Path] = map[string][]string{}
		}
		lists.AppendAt(leftOut[o.Path], o.LeftOut, o.Partition)
	}
	for _, file := range lists.SortedKeys(leftOut) {
		for _, why := range lists.SortedKeys(leftOut[file]) {
			d.note(NotePrestart, []string{file}, "%q lacks some records of %s that the start could truncate: %s", file, words.Few(leftOut[file][why], 3), why)
		}
	}
}

// attach gives each log of a file to the directory of that partition on the same node.
func (d *discovery) attach(f prestartFile) {
	home, found := lists.Find(d.LogDirs(), func(ld *LogDir) bool { return ld.Path == path.Dir(f.shown) && ld.Collected == nil })
	if !found {
		home, found = lists.Find(d.LogDirs(), func(ld *LogDir) bool { return ld.Broker.PrestartName() == f.Ends.Node })
	}
	switch {
	case !found && f.Ends.Node == "":
		d.fail(f.shown, ErrPrestartDamaged)
		return
	case !found:
		d.fail(f.shown, errors.New("it only has the ends of logs from before a start; give the log directories or the bundle of the same broker too"))
		return
	}
	file := &PrestartFile{Path: f.shown, Owner: f.owner, Bundle: f.Bundle, Ends: f.Ends, hostPath: cmp.Or(f.Bundle.Path, f.shown)}
	home.PrestartFiles = append(home.PrestartFiles, file)
	b := home.Broker
	if cluster, _, _ := strings.Cut(f.Ends.Node, "/"); !sameCluster(identity{clusterID: cluster}, identity{clusterID: b.ClusterID}) {
		d.note(NotePrestart, []string{f.shown}, "%q was not read, because it is from the cluster %q; to read it, give it as the only PATH of dump or grep", f.shown, cluster)
		return
	}
	if f.Ends.Damaged {
		d.note(NotePrestart, []string{f.shown}, "%q: %v", f.shown, ErrPrestartDamaged)
	}
	byName := map[string][]*Partition{}
	for _, ld := range b.Dirs {
		for _, p := range ld.Partitions {
			lists.AppendAt(byName, p.Name(), p)
		}
	}
	for _, l := range f.Ends.Logs {
		kept := &PrestartLog{LogEnd: l}
		file.Logs = append(file.Logs, kept)
		origin := &PrestartOrigin{LogEnd: l, Path: f.shown, Bundle: f.Bundle}
		dirs := lists.Filter(byName[l.Partition], func(p *Partition) bool {
			return l.TopicID == "" || !p.HasTopicID || p.TopicID.String() == l.TopicID
		})
		if len(dirs) == 0 {
			kept.kept = d.segmentsOf(origin, f.in.fsys)
			if len(l.Segments) > 0 || l.EndsBelowWatermark() {
				d.addFormerEnd(home, origin, f.in.fsys)
			}
			continue
		}
		p := slices.MinFunc(dirs, func(a, b *Partition) int { return cmp.Compare(a.State, b.State) })
		end := d.addEnd(p, origin, f.in.fsys)
		if p.Collected == nil {
			kept.Dir = p
			kept.End = end
			kept.kept = end.Segments
		} else {
			file.Logs = file.Logs[:len(file.Logs)-1] // a bundle has no batches to compare it with
		}
	}
}

func newEnd(p *Partition, origin *PrestartOrigin) *Partition {
	return &Partition{
		LogDir: p.LogDir, Topic: p.Topic, Partition: p.Partition, TopicID: p.TopicID, HasTopicID: p.HasTopicID,
		State: p.State, Dir: p.Dir, Root: p.Root, HostPath: p.HostPath, Origin: origin,
	}
}

// addEnd returns the end of a log, and adds it to its directory unless another copy of the same file has done that.
func (d *discovery) addEnd(p *Partition, origin *PrestartOrigin, content rofs.FS) *Partition {
	end := newEnd(p, origin)
	if origin.Bundle == nil {
		end.Collected = p.Collected
	}
	end.Segments = d.segmentsOf(origin, content)
	for _, s := range end.Segments {
		end.files = append(end.files, s.Log)
	}
	i := slices.IndexFunc(p.Prestart, func(other *Partition) bool { return other.Origin.File == origin.File })
	if i < 0 {
		p.Prestart = append(p.Prestart, end)
	} else if origin.Bundle != nil && end.LogBytes() > p.Prestart[i].LogBytes() { // the other copy is damaged
		p.Prestart[i] = end
	}
	return end
}

func (d *discovery) segmentsOf(origin *PrestartOrigin, content rofs.FS) (segments []*Segment) {
	for _, s := range origin.Segments {
		// A bundle finds a log by the names of its segments, so those differ from all others in the directory.
		name := archive.SegmentName(origin.LogEnd, s)
		file := &File{
			Name: origin.File + ":" + path.Base(name), Path: origin.Path + "/" + name, Size: max(s.Size, 0), ModTime: time.UnixMicro(s.ModifiedUs), Mode: 0o400,
			Kind: KindLog, BaseOffset: max(s.Base, 0), Epoch: -1, fsys: content, name: name, bad: d.bad,
		}
		segments = append(segments, &Segment{BaseOffset: file.BaseOffset, Log: file})
	}
	return segments
}

// PrestartFrom returns an entry of Prestart as if it had been kept only from a batch on, which is given by its segment,
// position and base offset.
func (p *Partition) PrestartFrom(segment int, position, base int64) *Partition {
	first := *p.Segments[segment].Log
	content, err := archive.Tail(first.fsys, first.name, position)
	if err != nil {
		return p // reading it reports the error
	}
	kept := p.Origin.Described()
	kept.Segments = kept.SegmentsFrom(segment, position, base)
	name := archive.SegmentName(kept, kept.Segments[0])
	first.Name = kept.File + ":" + path.Base(name)
	first.Path = p.Origin.Path + "/" + name
	first.BaseOffset = base
	first.Size -= position
	first.fsys = content

	end := *p
	end.Origin = &PrestartOrigin{LogEnd: kept, Path: p.Origin.Path, Bundle: p.Origin.Bundle, IsMoved: p.Origin.IsMoved}
	end.files = slices.Concat([]*File{&first}, p.files[segment+1:])
	end.Segments = slices.Concat([]*Segment{{BaseOffset: base, Log: &first}}, p.Segments[segment+1:])
	return &end
}

// PrestartName is how a prestart file names the node that it was taken on.
func (b *Broker) PrestartName() string { return b.ClusterID + "/" + b.String() }
