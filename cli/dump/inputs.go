package dump

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/format/archive"
	"kafsck/incident"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/records/search"
)

// Inputs finds the files that the arguments of dump or grep stand for. They can be read until Close is called.
type Inputs struct {
	*console.App
	*Options
	// Failed reports an input that cannot be used.
	Failed func(path string, err error)

	// HasSegments is set by Logs if the inputs have a segment, even one that is not selected.
	HasSegments bool

	// NewestEvidence is what the first call of EvidenceLogs has listed.
	NewestEvidence *logdir.Case

	open   []*logdir.Case
	around []*logdir.Case // the directories of named files, which are no inputs
	// fileDirs are the partition directories of the files that were named by themselves, and aroundFiles is their listing.
	fileDirs    []string
	aroundFiles *logdir.Case
	namedFiles  *logdir.Case // the listing of Options.Named
	// selected and leftOut count those files, and noted has the kinds of notes about them.
	selected, leftOut int
	noted             []string
}

// Close releases the inputs that were found so far.
func (in *Inputs) Close() {
	for _, c := range slices.Concat(in.open, in.around) {
		c.Close()
	}
	in.around = nil
	in.namedFiles = nil
	in.open = nil
}

// split tells files from directories. What cannot be examined counts as a file, so that its error is reported.
func (in *Inputs) split(args []string) (files, dirs []string) {
	for _, arg := range args {
		if info, err := in.Opener.Stat(arg); arg != input.StdinName && err == nil && info.IsDir() {
			dirs = append(dirs, arg)
		} else {
			files = append(files, arg)
		}
	}
	return files, dirs
}

// directories lists directories and archives. It returns nil if they cannot be used.
func (in *Inputs) directories(dirs []string) *logdir.Case {
	c, _ := logdir.Discover(dirs, in.Input.SelectedDiscovery(in.App)) // The error is also in c.Errors.
	in.open = append(in.open, c)
	if err := input.RefuseBundlesForVerb(in.App, c); err != nil {
		in.Failed(strings.Join(dirs, " "), err)
		return nil
	}
	input.WarnOfUnfinishedRepairs(in.App, c)
	in.findEarlierCopies(c)
	c.Errors = slices.Concat(c.Errors, in.Input.Unmatched(c), in.AbsentBrokers(c))
	return c
}

// findEarlierCopies sets Broker.IsEarlier if two directories of one broker have a selected log. That takes the cluster's
// metadata, which a search does not read otherwise.
func (in *Inputs) findEarlierCopies(c *logdir.Case) {
	type replicaID struct {
		broker int32
		log    input.PartitionID
	}
	seen := map[replicaID]bool{}
	for p := range c.AllPartitions() {
		if b := p.LogDir.Broker; b.IDKnown && p.State == logdir.Live && !p.IsLoose() && in.selects(p) {
			id := replicaID{b.ID, idOf(p)}
			if seen[id] {
				incident.Open(c, incident.Options{Quick: true, Match: in.Input.Selects})
				return
			}
			seen[id] = true
		}
	}
}

// file returns a file that was named on the command line, or nil if it cannot be read.
func (in *Inputs) file(arg string) *target {
	if arg == input.StdinName {
		return in.stdin()
	}
	c, _ := logdir.Discover([]string{arg}, input.DiscoveryOptions(in.App, nil)) // The error is also in c.Errors.
	in.open = append(in.open, c)
	for _, e := range c.Errors {
		in.Failed(arg, e.Err)
	}
	f := onlyFile(c)
	if f == nil {
		return nil
	}
	t := &target{file: f, kind: cmp.Or(in.As, kindOfFile(f)), path: filepath.ToSlash(arg), baseOffset: baseOffsetOf(f)}
	if t.kind != kindNone {
		t.owner = in.ownerOf(arg, f, in.Input.Brokers)
	}
	if t.owner.dir != nil && isLiveSegment(f) {
		t.nextBaseOffset = nextBaseOffsets(t.owner.dir)[segmentName{f.BaseOffset, f.Suffix}]
	}
	return t
}

// AreLoneFiles reports whether each argument is a file that dump decodes, but that is no part of a log for the other verbs.
func AreLoneFiles(a *console.App, args []string) bool {
	for _, arg := range args {
		info, err := a.Opener.Stat(arg)
		if err != nil || !info.Mode().IsRegular() {
			return false
		}
	}
	c, _ := logdir.Discover(args, input.DiscoveryOptions(a, nil)) // It is an error for the other verbs that there is no log.
	defer c.Close()
	isUnknown := func(f *logdir.File) bool { return kindOfFile(f) == kindNone }
	return len(c.Unknown) == len(args) && !slices.ContainsFunc(c.Unknown, isUnknown)
}

// stdin returns standard input, as a segment unless --as says otherwise.
func (in *Inputs) stdin() *target {
	const name = "standard input"
	r, err := input.OpenSide(in.App, input.StdinName)
	var fsys rofs.FS
	if err == nil {
		fsys, err = in.Opener.Expand(r, name, nil)
	}
	if err != nil {
		in.Failed(name, err)
		return nil
	}
	c, _ := logdir.DiscoverFS(fsys, name, logdir.Options{}) // Listing a tree in memory cannot fail.
	in.open = append(in.open, c)
	file := onlyFile(c)
	if content, err := file.Open(); err == nil && archive.ReadHead(content).IsArchive(name) {
		in.Failed(name, errors.New("it is an archive; save it to a file and pass the file name instead"))
		return nil
	}
	if file.Size == 0 {
		in.Failed(name, errors.New("it is empty"))
		return nil
	}
	return &target{file: file, kind: cmp.Or(in.As, kindLog), path: name, baseOffset: -1}
}

// Logs returns the selected files of record batches, and the remarks about the directories.
func (in *Inputs) Logs(args []string, schemas *Schemas) (logs []LogFile, notes []logdir.Note) {
	files, dirs := in.split(args)
	in.Named = files
	for _, arg := range files {
		switch t := in.file(arg); {
		case t == nil:
		case t.kind == kindNone || t.kind.isZooKeeper():
			in.Failed(t.path, errors.New("this is not a log segment; if it is one that was renamed, pass it on standard input as -"))
		case !t.kind.isLog(): // A shell pattern also names the indexes and checkpoints, which have no records.
		case !in.selectsFile(t):
		case t.owner.dir == nil:
			logs = append(logs, in.logFile(t, nil, schemas))
		default:
			logs = append(logs, in.logFile(t, nil, schemas))
			in.fileDirs = lists.AppendNew(in.fileDirs, t.owner.dir.HostPath)
		}
	}
	in.noteLeftOut()
	if len(dirs) > 0 {
		if c := in.directories(dirs); c != nil {
			for _, e := range c.Errors {
				in.Failed(e.Path, e.Err)
			}
			for _, t := range in.logsOf(c) {
				logs = append(logs, in.logFile(t, c, schemas))
			}
			notes = c.Notes
			in.HasSegments = slices.ContainsFunc(input.AllPartitions(c), func(p *logdir.Partition) bool { return p.Listed().LogBytes() > 0 })
		}
	}
	in.HasSegments = in.HasSegments || len(logs) > 0
	return logs, notes
}

// logsOf returns the selected files of record batches in all partition directories, in the order of dump.
func (o *Options) logsOf(c *logdir.Case) (logs []*target) {
	for _, p := range input.AllPartitions(c) {
		if !o.selects(p) || o.omitsValuesOf(p) {
			continue
		}
		targets, _ := o.targetsOf(p)
		for _, t := range targets {
			if t.kind.isLog() {
				logs = append(logs, t)
			}
		}
	}
	return logs
}

// searchFile describes a file of record batches for a search within the ranges.
func (o *Options) searchFile(t *target, schemas *Schemas) *search.File {
	recognised := o.recognise(t)
	f := &search.File{Log: schemas.logAt(t.place(), cmp.Or(recognised, t.decoder())), Content: t.file, From: t.from, Found: t.found, BaseOffset: t.baseOffset, NextBaseOffset: cmp.Or(t.nextBaseOffset, -1)}
	f.Recognised = recognised != kindNone
	f.Offsets = o.Offsets.Range
	f.Times = o.Times.Range
	f.Epochs = o.Epochs.Range
	if t.file.Kind == logdir.KindMetadataSnapshot {
		f.BaseOffset = 0 // Its name has the offset at which it was taken.
	}
	return f
}

// ReportAbsent reports the selected partitions that had records according to the inputs, but have no directory in them.
func (in *Inputs) ReportAbsent() {
	if in.Input.NamesPartitions() { // a pattern that matches no directory has been reported
		return
	}
	for _, c := range in.open {
		for _, e := range incident.Open(c, incident.Options{Quick: true, Match: in.Input.Selects}).MissingPartitions() {
			in.Failed(e.Path, e.Err)
		}
	}
}
