package logdir

import (
	"hash/crc32"
	"slices"
	"strings"
	"sync"

	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/overlap"
	"kafsck/internal/rofs"
	"kafsck/internal/words"
)

// deferFrom is the number of entries from which a log directory is worth listing only in part.
var deferFrom = budget.Threshold(256, 0)

// mostSampled limits the deferred directories around a named partition whose active segments are looked for. Without it, a
// loop over the partitions would open each directory once for each other one.
const mostSampled = 128

// deferred stands for the files of a partition directory that Options.Wanted has left out.
type deferred struct {
	list   func() *Partition
	active *File // set by LogDir.findActiveLogs
}

// IsDeferred reports whether only the name of the directory is known. See [Options.Wanted].
func (p *Partition) IsDeferred() bool { return p.deferred != nil }

// Listed returns p or, if p is deferred, the same directory with its files. That is listed once, and is Incomplete if
// anything in it could not be read. Listed may be called from several goroutines.
func (p *Partition) Listed() *Partition {
	if p.deferred == nil {
		return p
	}
	return p.deferred.list()
}

// ActiveLog returns the .log file that a broker appends to, or nil. Of a deferred directory it may have only the name, the
// size and the time, which cost a fraction of a listing. Within [Options.Around], only a sample of those has one.
func (p *Partition) ActiveLog() *File {
	if p.deferred != nil {
		p.LogDir.findActiveLogs()
		return p.deferred.active
	}
	for _, s := range slices.Backward(p.Segments) {
		if s.HasCurrentLog() {
			return s.Log
		}
	}
	return nil
}

// needs reports whether a partition is wanted, or belongs to an internal topic, which may describe a wanted one.
func (d *discovery) needs(name DirName) bool {
	return d.Wanted == nil || strings.HasPrefix(name.Topic, "_") || d.Wanted(name.Topic, name.Partition)
}

// deferUnwanted adds the deferred partitions to a log directory, and returns its other entries.
func (d *discovery) deferUnwanted(ld *LogDir, f *folder) *folder {
	isLarge := len(f.entries) >= deferFrom && !ld.Bare && !ld.Archived()
	if d.Wanted == nil || !isLarge {
		return f
	}
	ld.findActiveLogs = sync.OnceFunc(func() { ld.statActiveLogs(f.in.isAround) })
	rest := *f
	rest.entries = nil
	for _, e := range f.entries {
		name, err := ParseDirName(e.name)
		isOrdinary := err == nil && name.State == Live
		isPlainDir := e.isDir() && !e.link
		if !isOrdinary || !isPlainDir || d.needs(name) {
			rest.entries = append(rest.entries, e)
			continue
		}
		p := &Partition{LogDir: ld, Topic: name.Topic, Partition: name.Partition, Dir: f.shownOf(e.name), Root: f.nameOf(e.name)}
		p.HostPath = f.in.hostPath(p.Root)
		p.deferred = &deferred{list: sync.OnceValue(func() *Partition { return d.listDeferred(ld, f.readChild(e.name, e.info), name) })}
		d.visited = append(d.visited, visit{e.info, p})
		ld.Partitions = append(ld.Partitions, p)
	}
	return &rest
}

// listDeferred uses a discovery of its own, because others read the Case by now.
func (d *discovery) listDeferred(ld *LogDir, f *folder, name DirName) *Partition {
	d.listing.Lock()
	defer d.listing.Unlock()
	own := newDiscovery(d.Options)
	own.report(own.recovered(f))
	p := own.partition(f, name)
	p.LogDir = ld
	p.Incomplete = p.Incomplete || len(own.Errors) > 0
	return p
}

// listAllDeferred gives up deferring if the discovery itself needs the topic ids of all directories.
func (d *discovery) listAllDeferred() {
	needsIDs := func(fd *found) bool {
		return fd.Bare || slices.ContainsFunc(fd.Partitions, func(p *Partition) bool { return p.TopicCut })
	}
	if len(d.prestart) == 0 && !slices.ContainsFunc(d.dirs, needsIDs) {
		return
	}
	for _, fd := range d.dirs {
		forEach(fd.deferredPartitions(), func(p *Partition) { *p = *p.Listed() })
	}
}

func (d *LogDir) deferredPartitions() []*Partition {
	return lists.Filter(d.Partitions, (*Partition).IsDeferred)
}

// forEach works on several directories at once, because on network storage the time goes into waiting.
func forEach(partitions []*Partition, work func(*Partition)) {
	const chunkSize = 64
	chunks := slices.Collect(slices.Chunk(partitions, chunkSize))
	for range overlap.Map(len(chunks), budget.Requests(), func(i int) bool {
		for _, p := range chunks[i] {
			work(p)
		}
		return true
	}) {
	}
}

// statActiveLogs chooses a sample by name, so that all brokers choose the same partitions.
func (d *LogDir) statActiveLogs(onlySample bool) {
	partitions := d.deferredPartitions()
	if onlySample {
		hashes := map[*Partition]uint32{}
		for _, p := range partitions {
			hashes[p] = crc32.ChecksumIEEE([]byte(p.Name()))
		}
		lists.SortStableBy(partitions, func(p *Partition) uint32 { return hashes[p] })
		partitions = lists.Head(partitions, mostSampled)
	}
	forEach(partitions, func(p *Partition) {
		info, err := rofs.StatOne(d.FS, p.Root, activeLogName)
		if err != nil || !info.Mode().IsRegular() {
			p.deferred.active = p.Listed().ActiveLog()
			return
		}
		p.deferred.active = &File{Name: info.Name(), Kind: KindLog, Size: info.Size(), ModTime: info.ModTime(), Mode: info.Mode()}
	})
}

// activeLogName returns the last segment among sorted names, or "" if that was renamed or compressed.
func activeLogName(names []string) string {
	for _, name := range slices.Backward(names) {
		if strings.Contains(name, ".log") {
			parsed := parseFileName(name)
			return words.When(parsed.kind == KindLog && parsed.suffix == NoSuffix && parsed.why == "", name)
		}
	}
	return ""
}
