package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"kafsck/format/archive"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
)

// Options of a discovery.
type Options struct {
	// BrokerIDs names brokers whose directories do not.
	BrokerIDs []BrokerID
	// Opener, if not nil, makes the discovery use content as well as names. It treats archives as directories,
	// recognises compressed and renamed segments, and lists in Case.Errors everything unused that may hold a broker or
	// records.
	Opener *Opener
	// Wanted, if not nil, allows large log directories to defer the listing of all other partitions, except those of
	// internal topics. Such a Partition has only its names, and Partition.Listed gives its files.
	Wanted func(topic string, partition int32) bool
	// Around are the PATHs that nobody has named, but that are the log directories of named partitions. Outside the Wanted
	// partitions and those of internal topics, only files with Kafka's names are opened there.
	Around []string
	// SegmentIndexes adds the indexes beside a segment that is itself a PATH, so that it can be read in part.
	SegmentIndexes bool
	// AsBroker uses only files under the names that a broker reads, for predicting or repairing
	// its start. Compressed and renamed segments are then in Case.Errors.
	AsBroker bool
	// WithEvidence also lists the metadata log and __remote_log_metadata in the log directory around a partition PATH.
	WithEvidence bool
	// PreferUnpacked leaves out a log directory in an archive if a copy of it is on disk.
	PreferUnpacked bool
	// IgnorePrestart leaves Partition.Prestart empty. Without an Opener, the files of kafsck prestart are never read.
	IgnorePrestart bool
	// PairCopies takes logs that were named together as copies of one partition, unless their topic ids or their names
	// contradict that. See Partition.Assumed.
	PairCopies bool
	// CompareLeftovers marks the -stray, -delete and -future directories that were named by themselves as Requested.
	CompareLeftovers bool
	// DeletedSegments takes a .log.deleted file that is itself a PATH as a renamed segment.
	DeletedSegments bool
	// BareCheckpoints takes a leader-epoch-checkpoint that is itself a PATH as a log without segments.
	BareCheckpoints bool
	// PrestartAlone lists such files as log directories if there is no real one. They have only the ends of the logs, so
	// it is for showing records and not for a verdict.
	PrestartAlone bool
	// Progress, if not nil, is called with the number of further entries that were found and that were listed.
	Progress func(found, listed int)
}

// BrokerID assigns a directory and everything below it to a broker, unless meta.properties names one. Path is a path of
// the operating system or a shown path, and the longest match wins.
type BrokerID struct {
	Path string
	ID   int32
}

// input is one PATH.
type input struct {
	given  string // as the user wrote it
	label  string // what to call the log, if it is one
	host   string // absolute, with links resolved; "" if not on disk
	name   string // the absolute slash path with links unresolved, which gives the names of the parent folders
	prefix string // the prefix of all shown paths; "" with a single PATH
	info   fs.FileInfo
	fsys   rofs.FS
	top    *folder // of a partition directory

	isAround bool // see Options.Around
}

// discovery is the state of one Discover.
type discovery struct {
	*Case
	Options
	bad        *badSectors
	listing    sync.Mutex // deferred listings share the Opener
	dirs       []*found
	visited    []visit  // directories that were listed, to notice links to them
	links      []func() // links to directories, looked through at the end
	folders    int      // how many folders the search for log directories has listed
	maxFolders int
	tooDeep    []string // shown paths of folders that were not looked into
	tooMany    string   // shown path of the first folder beyond maxFolders
	trees      map[string]rofs.FS
	looked     bool   // at least one PATH could be examined
	used       []bool // which opt.BrokerIDs matched

	// hasLogDirs is set if a PATH has led to the partitions of a broker, and not only to single logs.
	hasLogDirs bool

	inputs                   []*input
	leftOut                  []leftOut
	emptyPaths               []PathError // PATHs that hold nothing to read
	bundles                  []foundBundle
	prestart                 []prestartFile
	appleDoubles, compressed []string // shown paths
}

// found is a log directory that has not been assigned to a broker yet.
type found struct {
	*LogDir
	in    *input
	info  fs.FileInfo // of the directory; of the partition's, when that stands alone
	name  string      // absolute name of the directory, slashes, as the user would write it
	paths []string    // names by which Options.BrokerIDs may mean it
	whole bool        // the PATH itself is this log directory
	alone bool        // there is no log directory, only the partition or file given
	typed string      // what the user has called it, if it stands for one log
	// hasCopies is set for a folder in which copies of one partition have the names of different ones.
	hasCopies bool
}

// Discover examines paths. A path or a part of one that cannot be read goes to Case.Errors, and everything else is
// still reported. It returns an error only if nothing at all could be examined, and the Case is never nil. The package
// comment says what a path may be.
//
// Shown paths have slashes and are relative to the PATH; with several PATHs they begin with its base
// name, lengthened by the folders above where two would be equal. A partition directory and a file
// are shown by their own name. The log directory around a partition PATH is shown by its folder's name.
func Discover(paths []string, opt Options) (*Case, error) {
	d := newDiscovery(opt)
	d.walk(paths, nil)
	if logs, labels := d.looseLogs(paths); !slices.Equal(logs, paths) {
		d.Close()
		d = newDiscovery(opt)
		d.walk(logs, labels)
	}
	d.Inputs = slices.Clone(paths)
	return d.finish()
}

// walk examines paths. labels has the name of each that the user has typed in another way.
func (d *discovery) walk(paths []string, labels map[string]string) {
	inputs := d.openInputs(paths)
	setPrefixes(inputs)
	d.inputs = inputs

	// Whole directories come first, so that a partition PATH inside one of them is noticed.
	var partitions, files []*input
	for _, in := range inputs {
		in.isAround = slices.Contains(d.Around, in.given)
		in.label = filepath.ToSlash(filepath.Clean(cmp.Or(labels[in.given], in.given)))
		if in.info.Mode().IsRegular() {
			files = append(files, in)
			continue
		}
		fsys, err := d.Opener.Dir(in.host)
		if err != nil {
			d.fail(in.given, err)
			continue
		}
		in.fsys = fsys
		d.reportMembers(in, in.given)
		d.notePrestartFile(in, filepath.ToSlash(in.given))
		if d.visitInput(in) {
			// A shell pattern may give thousands of these: do not hold them all open.
			rofs.Close(fsys)
			in.fsys = nil
			partitions = append(partitions, in)
			continue
		}
		d.Case.trees = append(d.Case.trees, fsys)
	}
	d.followLinks()
	for _, fd := range d.dirs {
		fd.hasCopies = d.PairCopies && fd.Bare && len(copiesByContent(fd.Partitions)) > 0
	}
	d.hasLogDirs = slices.ContainsFunc(d.dirs, (*found).isOfBroker)
	for _, in := range partitions {
		d.partitionInput(in)
	}
	if d.WithEvidence {
		d.addEvidence()
	}
	d.fileInputs(files)
}

// DiscoverFS looks at the tree fsys as Discover does at one directory; name is what to call it
// (shown in Case.Inputs, and the folder's name of the root).
func DiscoverFS(fsys rofs.FS, name string, opt Options) (*Case, error) {
	return newDiscovery(opt).oneTree(fsys, name)
}

func (d *discovery) oneTree(fsys rofs.FS, name string) (*Case, error) {
	d.Inputs = []string{name}
	in := &input{given: name, name: filepath.ToSlash(name), fsys: fsys}
	info, err := fsys.Lstat(".")
	if err != nil {
		d.fail(name, err)
		return d.finish()
	}
	in.info = info
	d.Case.trees = append(d.Case.trees, fsys)
	if d.visitInput(in) {
		d.partitionInput(in)
	}
	d.followLinks()
	return d.finish()
}

func newDiscovery(opt Options) *discovery {
	bad := new(badSectors)
	return &discovery{Case: &Case{bad: bad}, Options: opt, bad: bad, used: make([]bool, len(opt.BrokerIDs)), maxFolders: maxFolders}
}

func (d *discovery) finish() (*Case, error) {
	d.listAllDeferred()
	if d.PreferUnpacked {
		d.preferUnpacked()
	}
	d.pairCopies()
	d.listPrestartFilesAlone()
	d.assignBrokers()
	d.markSharedSpace()
	d.nameCutTopics()
	d.attachPrestartFiles()
	d.noteLimits()
	d.reportUnused()
	d.reportDumpTexts()
	d.reportBundles()
	for i, used := range d.used {
		if !used {
			b := d.BrokerIDs[i]
			d.note(NoteBroker, []string{b.Path}, "--broker %d=%q was ignored, because it matches no log directory without a broker id", b.ID, b.Path)
			if d.Opener != nil {
				d.fail(b.Path, fmt.Errorf("--broker %d names no log directory among the inputs; give that directory as a PATH too", b.ID))
			}
		}
	}
	if d.looked {
		return d.Case, nil
	}
	var errs []error
	for _, e := range d.Errors {
		errs = append(errs, e)
	}
	if len(errs) == 0 {
		return d.Case, errors.New("no path given")
	}
	return d.Case, errors.Join(errs...)
}

// openInputs looks at each path and drops those that are the same as an earlier one.
func (d *discovery) openInputs(paths []string) []*input {
	var inputs []*input
next:
	for _, p := range paths {
		if isBackupAmong(p, paths) {
			d.note(NoteDuplicate, []string{p}, "%q has the originals from before a repair, and was not read", p)
			continue
		}
		in, err := d.openInput(p)
		if err != nil {
			d.fail(p, err)
			continue
		}
		for _, earlier := range inputs {
			if archive.SameFile(earlier.info, in.info) {
				d.note(NoteDuplicate, []string{earlier.given, p}, "%q and %q are the same; it was read once", earlier.given, p)
				continue next
			}
		}
		inputs = append(inputs, in)
	}
	return inputs
}

func (d *discovery) openInput(p string) (*input, error) {
	if d.recovers() && archive.IsPipe(p) {
		return d.pipeInput(p)
	}
	info, err := d.Opener.Stat(p)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() && !info.Mode().IsRegular() {
		return nil, &fs.PathError{Op: "open", Path: p, Err: errors.New("neither a directory nor a regular file")}
	}
	abs, err := filepath.Abs(p)
	if err != nil {
		return nil, err
	}
	host, err := archive.RealPath(abs) // the user may name a link, whose target is the tree
	return &input{given: p, host: host, name: filepath.ToSlash(abs), info: info}, err
}

// setPrefixes gives each of several inputs the shortest unique end of its path.
func setPrefixes(inputs []*input) {
	if len(inputs) < 2 {
		return
	}
	depth := make([]int, len(inputs))
	for i, in := range inputs {
		depth[i] = 1
		in.prefix = lastParts(in.name, 1)
	}
	for {
		byPrefix := map[string][]int{}
		for i, in := range inputs {
			lists.AppendAt(byPrefix, in.prefix, i)
		}
		longer := false
		for _, same := range byPrefix {
			if len(same) < 2 {
				continue
			}
			for _, i := range same {
				depth[i]++
				if p := lastParts(inputs[i].name, depth[i]); p != inputs[i].prefix {
					inputs[i].prefix, longer = p, true
				}
			}
		}
		if !longer {
			break
		}
	}
}

// lastParts returns the last n folders of a slash path, all if there are fewer. The root of the
// file system has no name and is called "root".
func lastParts(name string, n int) string {
	parts := strings.FieldsFunc(name, func(r rune) bool { return r == '/' })
	if len(parts) == 0 {
		return "root"
	}
	return strings.Join(parts[max(0, len(parts)-n):], "/")
}

// fail records what could not be read.
func (d *discovery) fail(shown string, err error) {
	d.Errors = append(d.Errors, PathError{Path: shown, Err: plainError(err)})
}

// plainError removes the path from an error, because it will be reported with the shown path.
func plainError(err error) error {
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("%s: %w", pe.Op, pe.Err)
	}
	return err
}

func (d *discovery) noteLimits() {
	if d.tooMany != "" {
		d.note(NoteLimit, []string{d.tooMany}, "there are more than %d folders to search; those from %q on were skipped", d.maxFolders, d.tooMany)
		d.fail(d.tooMany, errors.New("too many folders to search; give a PATH closer to the log directories"))
	}
	if n := len(d.tooDeep); n > 0 {
		d.note(NoteLimit, d.tooDeep, "%d folders are nested too deeply and were skipped, starting with %q; give a PATH closer to the log directories", n, d.tooDeep[0])
		d.fail(d.tooDeep[0], errors.New("nested too deeply; give a PATH closer to the log directories"))
	}
}

func (d *discovery) note(kind NoteKind, paths []string, format string, args ...any) {
	d.Notes = append(d.Notes, Note{Kind: kind, Paths: paths, Text: fmt.Sprintf(format, args...)})
}

func (d *discovery) progress(found, listed int) {
	if d.Progress != nil {
		d.Progress(found, listed)
	}
}
