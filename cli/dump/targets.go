package dump

import (
	"context"
	"errors"
	"math"
	"path/filepath"
	"slices"
	"strconv"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/format/checkpoint"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/records/query"
	"kafsck/records/search"
	"kafsck/replica"
	"kafsck/report/dumptext"
)

// Dumper decodes files one after the other.
type Dumper struct {
	*console.App
	*Options
	*totals
	out dumptext.Dump

	schemas *Schemas
	where   *whereFilter // nil without --where

	search *search.Search // nil unless records are tested by --where, or counted for --first or --last
	reader *search.Reader
	window Window // of the current log

	lostOwners lostOwners // of the current replica; nil without --lost

	marker  *Marker      // of the current listing or directory
	listing *logdir.Case // nil for a file that was named by itself

	// With --format value, the run's Dumper has values and only gathers the logs. Those that read them have copy.
	values    *valueOutput
	valueLogs valueLogs
	copy      *copyOutput
}

// totals is what a run has found so far.
type totals struct {
	sum            dumptext.DumpSummary
	printedAnyFile bool  // the heading of at least one file has been printed
	searched       int64 // records
	unsearched     Unsearched
	caveats        search.Caveats
	notShown       damageCount // frames that were read, less those that were printed

	changed input.Changes // detects .log files that change while they are read

	readAnyIndex      bool // at least one index file or snapshot was read
	printedKnownFiles bool // KnownFiles has been printed

	skippedFiles           bool // some segment lies outside --offsets, or a filter has left out a named file
	skipsPrestart          bool // some log directory has files of kafsck prestart
	explained              bool // the output says why some offsets have no record
	mayBeInEarlierEvidence bool // such a record may have existed once
}

// target is one file to decode.
type target struct {
	file           *logdir.File
	kind           Kind
	path           string // as it is shown to the user
	owner          fileOwner
	baseOffset     int64 // from the file's name; -1 if the name has none
	nextBaseOffset int64 // that of the log's next segment; 0 if it is unknown
	from           int64 // the position at which a search begins
	// found is what the search for --last has kept of the file, or nil.
	found *search.Found
	// listing is set for --lost, whose files come from several.
	listing *logdir.Case
	// keptOf is set if the file is no segment, but joins the records that a bundle has of this log.
	keptOf *replica.Log
	// coverage is shared by the files of a directory. It is nil for a file that was named by itself.
	coverage *coverage
}

// decoder returns the format of the file's records, or kindNone for a user topic.
func (t *target) decoder() Kind {
	if t.kind != kindLog {
		return t.kind
	}
	return t.owner.decoder
}

func (t *target) place() query.Place {
	at := query.Place{Partition: t.owner.partition, TopicID: t.owner.topicID, File: t.path}
	if b := t.owner.broker; b != nil {
		at.Broker = b.ID
		at.BrokerKnown = b.Known
	}
	return at
}

func (t *target) heading(size int64) *dumptext.DumpFile {
	return &dumptext.DumpFile{Path: t.path, Size: size, Partition: t.owner.partition, TopicID: t.owner.topicID, Broker: t.owner.broker, Ignored: t.ignored()}
}

// ignored reports whether a broker would ignore the file as an unfinished write.
func (t *target) ignored() bool { return t.file != nil && t.file.Kind == logdir.KindTemporary }

// fileOwner identifies the partition and the broker that a file belongs to.
type fileOwner struct {
	partition string // such as "orders-0"; empty if unknown or if the file belongs to no partition
	topicID   string
	dir       *logdir.Partition // nil if unknown
	broker    *model.BrokerRef
	decoder   Kind // the format of the partition's records; kindNone for a user topic
}

// stopped reports whether the run was interrupted or its output failed.
func (d *Dumper) stopped(ctx context.Context) bool { return ctx.Err() != nil || d.out.Err() != nil }

// args decodes the arguments that are files in the order given, and then the directories.
func (d *Dumper) args(ctx context.Context, args []string) {
	in := Inputs{App: d.App, Options: d.Options, Failed: d.failed}
	defer in.Close()
	if d.search != nil {
		d.reader = d.search.Reader(ctx, 1)
		defer d.reader.Close()
	}
	defer d.closeMarker()
	if d.Lost {
		d.dumpLost(ctx, &in, args)
		return
	}
	files, dirs := in.split(args)
	d.Named = files
	var aroundFiles []string
	for _, arg := range files {
		if d.stopped(ctx) {
			return
		}
		if t := in.file(arg); t != nil && t.kind == kindNone {
			d.unknownKind(t)
		} else if t != nil && in.selectsFile(t) {
			d.dumpFiles(ctx, []*target{t})
			if t.owner.dir != nil && isLiveSegment(t.file) {
				aroundFiles = lists.AppendNew(aroundFiles, t.owner.dir.HostPath)
			}
		}
		if !d.OnlyValues {
			in.Close()
		}
	}
	in.noteLeftOut()
	d.skippedFiles = d.skippedFiles || in.leftOut > 0
	if !d.OnlyValues {
		d.explainFiles(ctx, aroundFiles)
	}
	if len(dirs) > 0 && !d.stopped(ctx) {
		if c := in.directories(dirs); c != nil {
			d.DumpCase(ctx, c)
		}
	}
	if d.OnlyValues {
		d.writeValues(ctx)
		d.explainFiles(ctx, aroundFiles)
	}
}

// unknownKind reports a file on the command line that dump cannot decode.
func (d *Dumper) unknownKind(t *target) {
	d.Complain("%s: %s", t.path, errUnknownKind)
	if !d.printedKnownFiles {
		d.printedKnownFiles = true
		d.Complain("%s", KnownFiles())
	}
	d.Fail(exit.Incomplete)
	d.sum.Failed++
	if d.JSON {
		d.out.Failed(t.path, errUnknownKind)
	}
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
func (in *Inputs) ownerOf(arg string, f *logdir.File, ids []logdir.BrokerID) fileOwner {
	abs, err := filepath.Abs(arg)
	if err != nil {
		return fileOwner{}
	}
	dir := filepath.Dir(abs)
	if _, err := logdir.ParseDirName(filepath.Base(dir)); err == nil && f.Kind.MarksPartition() { // other parents may be very large
		c, _ := logdir.Discover([]string{dir}, logdir.Options{BrokerIDs: ids, Opener: in.Opener, AsBroker: true})
		if in.Last > 0 { // it reads the index
			in.around = append(in.around, c)
		} else {
			defer c.Close()
		}
		for _, p := range input.AllPartitions(c) {
			return ownerOfPartition(p)
		}
		return fileOwner{}
	}
	if filepath.Base(dir) == remoteIndexCache {
		dir = filepath.Dir(dir)
	}
	fsys, err := in.Opener.Dir(dir)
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
		return fileOwner{broker: &model.BrokerRef{ID: m.NodeID, Known: true, Name: strconv.Itoa(int(m.NodeID))}}
	}
	return fileOwner{}
}

func ownerOfPartition(p *logdir.Partition) fileOwner {
	o := fileOwner{dir: p, broker: brokerRef(p.LogDir.Broker), decoder: decoderOf(p.Topic)}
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

func brokerRef(b *logdir.Broker) *model.BrokerRef {
	if b == nil {
		return nil
	}
	return &model.BrokerRef{ID: b.ID, Known: b.IDKnown, Name: b.String()}
}

// DumpCase decodes all files of a known kind in the discovered directories.
func (d *Dumper) DumpCase(ctx context.Context, c *logdir.Case) {
	d.closeMarker()
	defer d.closeMarker()
	d.listing = c
	d.out.Notes(c.Notes)
	for p := range c.AllPartitions() {
		d.skipsPrestart = d.skipsPrestart || len(p.Prestart) > 0
	}
	for range c.ComparedFormerReplicas() {
		d.skipsPrestart = true
	}
	for _, e := range c.Errors {
		d.failed(e.Path, e.Err)
	}
	if d.reader != nil && d.Limit() == 0 && !d.OnlyValues {
		for _, t := range d.logsOf(c) {
			d.reader.Plan(d.searchFile(t, d.schemas))
		}
	}
	var omitted []string
	unanswered := map[*logdir.Partition]*coverage{}
	var afterValues []func()
	for _, b := range c.Brokers {
		if !d.SelectsBroker(brokerRef(b)) {
			continue
		}
		for _, ld := range b.Dirs {
			// Skip the log directory's own files if only partitions were requested. Their values would pass for the user's.
			if !ld.Partial && !d.selective() && !d.OnlyValues {
				for f := range ld.AllFiles() {
					if f.Kind == logdir.KindRemoteIndexCache {
						d.indexCache(ctx, f, fileOwner{broker: brokerRef(b)})
						continue
					}
					d.dumpIfSelected(ctx, f, fileOwner{broker: brokerRef(b)})
				}
			}
			for _, p := range input.PartitionsOf(ld) {
				switch {
				case !d.Input.Selects(p.Topic, p.Partition):
				case d.omitsValuesOf(p):
					omitted = lists.AppendNew(omitted, p.Topic)
				case d.OnlyValues:
					afterValues = append(afterValues, d.partition(ctx, p, unanswered))
				default:
					d.partition(ctx, p, unanswered)()
				}
			}
		}
	}
	d.writeValues(ctx)
	for _, conclude := range afterValues {
		conclude()
	}
	if len(omitted) > 0 {
		d.out.Note("note: the values of %s are left out; select Kafka's own logs with --topic, or name their directories", words.List(omitted))
	}
	if !d.OnlyValues && len(d.Brokers) == 0 {
		d.zooKeeperDirs(ctx, c)
	}
	d.explainAbsent(ctx, c, unanswered)
}

// segmentName identifies a segment by the parts that its file names share.
type segmentName struct {
	base   int64
	suffix logdir.Suffix
}

// nextBaseOffsets gives for each segment the base offset of the next one with the same suffix.
func nextBaseOffsets(p *logdir.Partition) map[segmentName]int64 {
	next := map[segmentName]int64{}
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
	return next
}

// partition passes the files of a partition directory to dumpFiles. Once they are read, conclude adds the directory to
// unanswered if --offsets asks for more than its records.
func (d *Dumper) partition(ctx context.Context, p *logdir.Partition, unanswered map[*logdir.Partition]*coverage) (conclude func()) {
	targets, skipped := d.targetsOf(p)
	found := new(coverage)
	for _, t := range targets {
		t.coverage = found
	}
	d.dumpFiles(ctx, targets)
	d.skippedFiles = d.skippedFiles || skipped > 0
	return func() {
		isAsked := d.asksOnlyOffsets() || (d.Offsets.Given && len(targets) == 0)
		if isAsked && p != p.LogDir.Metadata && (d.needsAnswer(p, found) || found.afterElection) {
			unanswered[p] = found
		}
		mentionsSkipped := !d.OnlyValues && (found.batches > 0 || unanswered[p] == nil)
		if skipped > 0 && !d.stopped(ctx) && mentionsSkipped {
			d.out.Note("%s: skipped %s outside --offsets", p.Dir, words.Quantity(skipped, ".log file"))
		}
	}
}

// targetsOf returns the selected files of a partition directory, and the number of segments outside --offsets.
func (o *Options) targetsOf(p *logdir.Partition) (targets []*target, skipped int) {
	owner := ownerOfPartition(p)
	next := nextBaseOffsets(p)
	isInLog := o.filesInOrder(p)
	for f := range p.AllFiles() {
		switch f.Kind {
		case logdir.KindLog, logdir.KindIndex, logdir.KindTimeIndex, logdir.KindTxnIndex:
			end, known := next[segmentName{f.BaseOffset, f.Suffix}]
			if !known {
				end = math.MaxInt64
			}
			if !o.Offsets.Overlaps(f.BaseOffset, end-1) {
				if f.Kind == logdir.KindLog {
					skipped++
				}
				continue
			}
		}
		if t := o.targetOf(f, owner); t != nil && isInLog(f) {
			if isLiveSegment(f) {
				t.nextBaseOffset = next[segmentName{f.BaseOffset, f.Suffix}]
			}
			targets = append(targets, t)
		}
	}
	return targets, skipped
}

// filesInOrder returns a test for the files in which --first, --last and --committed select. Those are the segments that a
// broker would load, as for export, because other files have no place in the order of the log.
func (o *Options) filesInOrder(p *logdir.Partition) func(*logdir.File) bool {
	if !o.picksRecords() || o.Lost {
		return func(*logdir.File) bool { return true }
	}
	if !slices.ContainsFunc(p.Segments, func(s *logdir.Segment) bool { return s.Suffix == logdir.Swap }) {
		return isLiveSegment
	}
	sources, err := replica.View(p)
	if err != nil { // The search reports the file that cannot be read.
		return func(f *logdir.File) bool {
			return isLiveSegment(f) || (f.Kind == logdir.KindLog && f.Suffix == logdir.Swap)
		}
	}
	return func(f *logdir.File) bool {
		return slices.ContainsFunc(sources[0].Segments, func(s *logdir.Segment) bool { return s.Log == f })
	}
}

func isLiveSegment(f *logdir.File) bool {
	return f.Kind == logdir.KindLog && f.Suffix == logdir.NoSuffix
}

// dumpIfSelected decodes a file found in a directory, unless the flags or its kind exclude it.
func (d *Dumper) dumpIfSelected(ctx context.Context, f *logdir.File, owner fileOwner) {
	if t := d.targetOf(f, owner); t != nil && !d.stopped(ctx) {
		d.dumpFile(ctx, t)
	}
}

// targetOf returns the target for a file found in a directory, or nil if the flags or its kind exclude it.
func (o *Options) targetOf(f *logdir.File, owner fileOwner) *target {
	kind := kindOfFile(f)
	switch {
	case kind == kindNone || kind == kindOther || kind.isZooKeeper():
		return nil
	case !f.Mode.IsRegular() || f.Err != nil:
		return nil
	case o.OnlyValues && !kind.isLog():
		return nil
	case kind.isIndex():
		if !o.Indexes || !o.canMatch(kind) {
			return nil
		}
	case o.hasRange() && kind != kindLog:
		return nil // Text files have no offsets, and the offsets in a metadata snapshot always start at 0.
	}
	return &target{file: f, kind: kind, path: f.Path, owner: owner, baseOffset: baseOffsetOf(f)}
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
