package dump

import (
	"cmp"
	"context"
	"errors"
	"math"
	"path/filepath"
	"strconv"
	"strings"

	"kafsck/checkpoint"
	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/incident"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/words"
	"kafsck/internal/files/archive"
	"kafsck/internal/files/rofs"
	"kafsck/logdir"
	"kafsck/report"
)

// Dumper decodes files one after the other.
type Dumper struct {
	*console.App
	*Options
	out report.Dump
	sum report.DumpSummary

	schemas        *Schemas
	where          *whereFilter // nil without --where
	printedAnyFile bool         // the heading of at least one file has been printed

	changed input.Changes // detects .log files that change while they are read

	readAnyIndex      bool // at least one index file or snapshot was read
	printedKnownFiles bool // KnownFiles has been printed
}

// target is one file to decode.
type target struct {
	file       *logdir.File
	kind       Kind
	path       string // as it is shown to the user
	owner      fileOwner
	baseOffset int64 // from the file's name; -1 if the name has none
}

// ignored reports whether a broker would ignore the file as an unfinished write.
func (t *target) ignored() bool { return t.file != nil && t.file.Kind == logdir.KindTemporary }

// fileOwner identifies the partition and the broker that a file belongs to.
type fileOwner struct {
	partition string // such as "orders-0"; empty if unknown or if the file belongs to no partition
	topicID   string
	broker    *incident.BrokerRef
	decoder   Kind // the format of the partition's records; kindNone for a user topic
}

// stopped reports whether the run was interrupted or its output failed.
func (d *Dumper) stopped(ctx context.Context) bool { return ctx.Err() != nil || d.out.Err() != nil }

// args decodes the arguments that are files in the order given, and then the directories.
func (d *Dumper) args(ctx context.Context, args []string) {
	var dirs []string
	a := d.App
	for _, arg := range args {
		if d.stopped(ctx) {
			return
		}
		info, err := a.Opener.Stat(arg)
		switch {
		case arg == input.StdinName:
			d.stdinArg(ctx)
		case err == nil && info.IsDir():
			dirs = append(dirs, arg)
		default: // If Stat failed, fileArg reports the error.
			d.fileArg(ctx, arg)
		}
	}
	if len(dirs) == 0 || d.stopped(ctx) {
		return
	}
	c, _ := logdir.Discover(dirs, input.DiscoveryOptions(a, d.Input.Brokers)) // The error is also in c.Errors.
	defer c.Close()
	if err := input.RefuseBundlesForVerb(a, c); err != nil {
		d.failed(strings.Join(dirs, " "), err)
		return
	}
	input.WarnOfUnfinishedRepairs(a, c)
	c.Errors = append(c.Errors, d.Input.Unmatched(c)...)
	d.DumpCase(ctx, c)
}

// stdinArg decodes standard input, as a segment unless --as says otherwise.
func (d *Dumper) stdinArg(ctx context.Context) {
	const name = "standard input"
	r, err := input.OpenSide(d.App, input.StdinName)
	var fsys rofs.FS
	if err == nil {
		fsys, err = d.Opener.Expand(r, name, nil)
	}
	if err != nil {
		d.failed(name, err)
		return
	}
	c, _ := logdir.DiscoverFS(fsys, name, logdir.Options{}) // Listing a tree in memory cannot fail.
	defer c.Close()
	file := onlyFile(c)
	if content, err := file.Open(); err == nil && archive.ReadHead(content).IsArchive(name) {
		d.failed(name, errors.New("it is an archive; save it to a file and pass the file name instead"))
	} else if file.Size == 0 {
		d.failed(name, errors.New("it is empty"))
	} else {
		d.dumpFile(ctx, &target{file: file, kind: cmp.Or(d.As, kindLog), path: name, baseOffset: -1})
	}
}

// fileArg decodes a file that was named on the command line.
func (d *Dumper) fileArg(ctx context.Context, arg string) {
	a := d.App
	c, _ := logdir.Discover([]string{arg}, input.DiscoveryOptions(a, nil)) // The error is also in c.Errors.
	defer c.Close()
	for _, e := range c.Errors {
		d.failed(arg, e.Err)
	}
	f := onlyFile(c)
	if f == nil {
		return
	}
	t := target{file: f, kind: cmp.Or(d.As, kindOfFile(f)), path: filepath.ToSlash(arg), baseOffset: baseOffsetOf(f)}
	if t.kind == kindNone {
		a.Complain("%s: dump does not know this kind of file", arg)
		if !d.printedKnownFiles {
			d.printedKnownFiles = true
			a.Complain("%s", KnownFiles())
		}
		a.Fail(exit.Incomplete)
		d.sum.Failed++
		if a.JSON {
			d.out.Failed(t.path, errUnknownKind)
		}
		return
	}
	t.owner = d.ownerOf(arg, f, d.Input.Brokers)
	d.dumpFile(ctx, &t)
}

var errUnknownKind = errors.New("dump does not know this kind of file")

func onlyFile(c *logdir.Case) *logdir.File {
	for _, p := range input.AllPartitions(c) {
		for f := range p.AllFiles() {
			return f
		}
	}
	for _, f := range c.Unknown {
		return f
	}
	return nil
}

// ownerOf finds the partition and broker of a file from the directories that contain it. It ignores
// errors in those directories, because the file can be dumped without knowing its owner.
func (d *Dumper) ownerOf(arg string, f *logdir.File, ids []logdir.BrokerID) fileOwner {
	abs, err := filepath.Abs(arg)
	if err != nil {
		return fileOwner{}
	}
	dir := filepath.Dir(abs)
	if _, err := logdir.ParseDirName(filepath.Base(dir)); err == nil && isPartitionFile(f.Kind) {
		c, _ := logdir.Discover([]string{dir}, logdir.Options{BrokerIDs: ids, Opener: d.Opener, AsBroker: true})
		defer c.Close()
		for _, p := range input.AllPartitions(c) {
			return ownerOfPartition(p)
		}
		return fileOwner{}
	}
	if filepath.Base(dir) == remoteIndexCache {
		dir = filepath.Dir(dir)
	}
	fsys, err := d.Opener.Dir(dir)
	if err != nil {
		return fileOwner{}
	}
	defer rofs.Close(fsys)
	const enough = 1 << 20
	b, err := rofs.ReadFile(fsys, "meta.properties", enough)
	if err != nil {
		return fileOwner{}
	}
	if m := checkpoint.ParseMetaProperties(b); m.HasNodeID {
		return fileOwner{broker: &incident.BrokerRef{ID: m.NodeID, Known: true, Name: strconv.Itoa(int(m.NodeID))}}
	}
	return fileOwner{}
}

// isPartitionFile reports whether files of this kind belong in a partition directory. ownerOf lists
// the parent directory only for these, since other parents may be very large.
func isPartitionFile(k logdir.Kind) bool {
	switch k {
	case logdir.KindLog, logdir.KindIndex, logdir.KindTimeIndex, logdir.KindTxnIndex, logdir.KindProducerSnapshot,
		logdir.KindMetadataSnapshot, logdir.KindEpochs, logdir.KindPartitionMetadata, logdir.KindQuorumState:
		return true
	}
	return false
}

func ownerOfPartition(p *logdir.Partition) fileOwner {
	o := fileOwner{broker: brokerRef(p.LogDir.Broker), decoder: decoderOf(p.Topic)}
	if p == p.LogDir.Metadata {
		o.decoder = kindMetadata
	}
	if p.Partition >= 0 {
		o.partition = p.Name()
	}
	if p.HasTopicID {
		o.topicID = p.TopicID.String()
	}
	return o
}

func brokerRef(b *logdir.Broker) *incident.BrokerRef {
	if b == nil {
		return nil
	}
	return &incident.BrokerRef{ID: b.ID, Known: b.IDKnown, Name: b.String()}
}

// DumpCase decodes all files of a known kind in the discovered directories.
func (d *Dumper) DumpCase(ctx context.Context, c *logdir.Case) {
	d.out.Notes(c.Notes)
	for _, e := range c.Errors {
		d.failed(e.Path, e.Err)
	}
	for _, b := range c.Brokers {
		for _, ld := range b.Dirs {
			if !ld.Partial && !d.selective() { // Skip the log directory's own files if only partitions were requested.
				for f := range ld.AllFiles() {
					if f.Kind == logdir.KindRemoteIndexCache {
						d.indexCache(ctx, f, fileOwner{broker: brokerRef(b)})
						continue
					}
					d.dumpIfSelected(ctx, f, fileOwner{broker: brokerRef(b)})
				}
			}
			for _, p := range input.PartitionsOf(ld) {
				if d.Input.Selects(p.Topic, p.Partition) {
					d.partition(ctx, p)
				}
			}
		}
	}
	d.zooKeeperDirs(ctx, c)
}

// segmentName identifies a segment by the parts that its file names share.
type segmentName struct {
	base   int64
	suffix logdir.Suffix
}

// partition decodes the files of a partition directory. It skips segments outside --offsets.
func (d *Dumper) partition(ctx context.Context, p *logdir.Partition) {
	owner := ownerOfPartition(p)
	next := map[segmentName]int64{} // the base offset of the next segment with the same suffix
	last := map[logdir.Suffix]int64{}
	for _, s := range p.Segments {
		if s.Log == nil {
			continue
		}
		if before, known := last[s.Suffix]; known {
			next[segmentName{before, s.Suffix}] = s.BaseOffset
		}
		last[s.Suffix] = s.BaseOffset
	}
	skipped := 0
	for f := range p.AllFiles() {
		switch f.Kind {
		case logdir.KindLog, logdir.KindIndex, logdir.KindTimeIndex, logdir.KindTxnIndex:
			end, known := next[segmentName{f.BaseOffset, f.Suffix}]
			if !known {
				end = math.MaxInt64
			}
			if !d.Offsets.overlaps(f.BaseOffset, end-1) {
				if f.Kind == logdir.KindLog {
					skipped++
				}
				continue
			}
		}
		d.dumpIfSelected(ctx, f, owner)
	}
	if skipped > 0 && !d.stopped(ctx) {
		d.out.Note("%s: skipped %s outside --offsets", p.Dir, words.Quantity(skipped, ".log file"))
	}
}

// dumpIfSelected decodes a file found in a directory, unless the flags or its kind exclude it.
func (d *Dumper) dumpIfSelected(ctx context.Context, f *logdir.File, owner fileOwner) {
	kind := kindOfFile(f)
	if d.stopped(ctx) || kind == kindNone || kind == kindOther || kind.isZooKeeper() || !f.Mode.IsRegular() || f.Err != nil {
		return
	}
	switch {
	case kind.isIndex():
		if !d.Indexes || !d.canMatch(kind) {
			return
		}
	case d.hasRange() && kind != kindLog:
		return // Text files have no offsets, and the offsets in a metadata snapshot always start at 0.
	}
	d.dumpFile(ctx, &target{file: f, kind: kind, path: f.Path, owner: owner, baseOffset: baseOffsetOf(f)})
}

// remoteIndexCache is the directory of indexes that were fetched from a remote tier.
const remoteIndexCache = "remote-log-index-cache"

// indexCache decodes the indexes in a remote-log-index-cache directory.
func (d *Dumper) indexCache(ctx context.Context, f *logdir.File, owner fileOwner) {
	if !d.Indexes {
		return
	}
	files, err := f.Cached()
	if err != nil {
		d.failed(f.Path, err)
	}
	for _, cached := range files {
		if cached.Err != nil {
			d.failed(cached.Path, cached.Err)
			continue
		}
		d.dumpIfSelected(ctx, cached, owner)
	}
}

// failed reports a file that could not be read to its end.
func (d *Dumper) failed(path string, err error) {
	d.sum.Failed++
	d.Fail(exit.Incomplete)
	d.Complain("%s: %s", path, err)
	d.out.Failed(path, err)
}
