package apply

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"kafsck/format/checkpoint"
	"kafsck/format/manifest"
	"kafsck/format/restorecall"
	"kafsck/internal/outfile"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// Names of the entries that are written beside the roots of a result.
const (
	lostFound  = "lost+found"
	lostList   = "manifest.json"
	sumsName   = "SHA256SUMS"
	reportName = "repair.json"
	gapsName   = "gaps.json" // of a salvage
)

// Options say where a plan is carried out, and how.
type Options struct {
	// Out is the directory to make. It must not exist.
	Out string
	// Link hard-links every .log but the last of its folder if the file system cannot clone files. A later change to
	// such a file then affects both the input and the result.
	Link bool
	// Resume continues from the files that an interrupted run left beside Out. Files with the right size and SHA-256
	// are kept.
	Resume bool
	// InPlace changes the roots themselves, with a backup and a journal beside each; Out is
	// empty then.
	InPlace bool
	// Command is the command line that repeats this run. A repair in place stores it in the journal.
	Command []string
	// LeaveTails accepts that the next start truncates bytes after the last intact batch of a repaired log.
	LeaveTails bool
	// MayRefetch is called directly before a run with a refetch changes anything, and its error stops that run. Without
	// it, such a plan is refused.
	MayRefetch func(partitions []string) error
	// Cluster, unless nil, returns what the running cluster shows now. The moves and the clean shutdown marker of a repair
	// in place are verified against that, after MayRefetch.
	Cluster func() (*restorecall.Survey, error)
	// Wait, unless nil, sleeps for up to six seconds, in which a repair in place looks for the writes of a running broker.
	Wait func(context.Context, time.Duration)
	// Fetched has the files of the roots with a leader's batches. Without it, a plan with such a root is refused.
	Fetched rofs.FS
	// Aside is the absolute path of a folder on another disk that takes the logs of a refetch, or "".
	Aside string
	// KeepOut are further paths below which nothing may be made.
	KeepOut []string
	// Kafsck is the version of kafsck that performs the repair.
	Kafsck string
	// Progress, unless nil, is called with the number of input bytes read so far and the total. Several goroutines call
	// it.
	Progress func(done, total int64)

	patchData rofs.FS                            // the last root of a patch
	unlisted  []plan.PlanInput                   // further inputs of a patch; the record of the run leaves them out
	open      func(host string) (rofs.FS, error) // tests: how inputs are opened
	sys       system                             // tests: in place of disk
}

// Failed is the error for a result that differs from what the plan promises. Nothing was created under the requested
// name.
type Failed struct {
	Where string // file or partition of the result
	What  string
	Kept  string // where the result is kept for inspection; "" if it is not kept
	// Partition is set if the actions of one log have failed. Log is then the name by which Plan.Select leaves them out.
	Partition, Log string
}

func (f *Failed) Error() string {
	s := fmt.Sprintf("the result does not match the plan: %s: %s", f.Where, f.What)
	if f.Kept != "" {
		s += "; the result is kept in " + f.Kept + " for inspection. Do not start a broker on it"
	}
	return s
}

// Stopped is the error for a run that was interrupted by the user or by a failed read or write. Nothing was created
// under the requested name.
type Stopped struct {
	Err   error
	Stage string // the staging folder from which the run can resume
}

func (s *Stopped) Error() string {
	return fmt.Sprintf("%v; the incomplete result is in %s. Continue with --resume, or remove it", s.Err, s.Stage)
}

// Left describes what remains on disk if a signal ended the run.
func (s *Stopped) Left() string {
	return fmt.Sprintf("the incomplete result is in %s. Run the same command with --resume to continue, or remove it", s.Stage)
}

func (s *Stopped) Unwrap() error { return s.Err }

// run holds the state of one execution of a plan.
type run struct {
	opt     Options
	sys     system
	l       *layout
	stage   string // folder in which everything is made
	inPlace bool
	created []string // new roots of a repair in place
	closers []rofs.FS
	done    Done
	noClone atomic.Bool
	skipped atomic.Int64 // bytes of logs whose index entries were kept

	mu      sync.Mutex
	unread  map[at][]logdir.UnreadRange      // the ranges that verification did not read
	asNewIn map[string]fs.FileInfo           // caches asNew by folder
	starts  map[*root]*checkpoint.OffsetFile // caches logStartsBefore
	effects map[at][]plan.Effect             // caches stated
	read    int64
	total   int64
}

// Run carries out a plan into a new directory, skipping actions that lack a required confirmation. It verifies the
// result before giving it its final name.
//
//	refuse?   OUT exists or lies in an input; a broker runs; a file came, went, or has another size or hash
//	copy      .OUT.kafsck-ID/  unchanged files, composed files, lost+found
//	write     texts; indexes and snapshots from the logs as they are in the result
//	verify    losses, findings gone, a start of it as promised
//	appear    everything flushed, one rename
//
// The error is a *Refused (nothing was written), a *Failed, a *Stopped, or a failed read or
// write before anything was made.
func Run(ctx context.Context, p *plan.Plan, opt Options) (*Done, error) {
	x := &run{opt: opt, sys: opt.sys, inPlace: opt.InPlace}
	if x.sys == nil {
		x.sys = disk{}
	}
	defer x.closeRoots()
	var err error
	complete := p
	if opt.unlisted != nil {
		complete = editable(p)
		complete.Inputs = slices.Concat(p.Inputs, opt.unlisted)
	}
	x.l, err = newLayout(complete)
	if err != nil {
		return nil, err
	}
	switch {
	case p.FromBundles():
		return nil, refused("this plan was made from bundles, so its directories are not on this machine. Write a patch for each broker with --patches DIR; nothing was written")
	case p.Patch != nil && opt.patchData == nil:
		return nil, refused("this plan was taken out of %s. Give that file instead; nothing was written", p.Patch.Name)
	case p.Patch != nil:
		x.l.roots[len(x.l.roots)-1].fsys = opt.patchData
	}
	for _, r := range x.l.roots {
		if r.Fetched && opt.Fetched == nil {
			return nil, refused("this plan has batches of a running leader, which were not stored. Run kafsck repair LOGDIR --bootstrap-server HOST:PORT; nothing was written")
		}
		if r.Fetched {
			r.fsys = opt.Fetched
		}
	}
	x.done.Type, x.done.Version, x.done.Plan, x.done.Kafsck = "repair", plan.DoneVersion, p, opt.Kafsck
	x.done.NotDone = append([]NotDone{}, x.l.left...)
	for _, a := range x.l.todo {
		x.done.Carried = append(x.done.Carried, a.ID)
	}
	for _, o := range x.l.overtaken {
		x.note("%s is not needed, because %s moves %s out of the log directory", o.ID, o.By, o.Dir)
	}
	if len(x.l.todo) == 0 {
		return &x.done, nothingToDo(x.l)
	}
	if err := x.refuseUnasked(); err != nil {
		return nil, err
	}
	if opt.InPlace {
		return x.runInPlace(ctx)
	}
	return x.runOut(ctx)
}

// nothingToDo returns the refusal for a plan with no action to carry out.
func nothingToDo(l *layout) error {
	if len(l.left) == 0 {
		return refused("the plan has no actions; nothing was written")
	}
	return refused("none of the %d actions is confirmed; choose actions with --only or --confirm; nothing was written", len(l.left))
}

func (x *run) closeRoots() {
	for _, f := range x.closers {
		rofs.Close(f)
	}
}

func (x *run) runOut(ctx context.Context) (*Done, error) {
	out := filepath.Clean(x.opt.Out)
	if err := x.openRoots(ctx); err != nil {
		return nil, err
	}
	keepOut := slices.Clone(x.opt.KeepOut)
	for _, r := range x.l.roots {
		switch {
		case r.host == "", r.File: // OUT may lie beside a file
		case r.Partition: // a foreign folder in its log directory stops a broker
			keepOut = append(keepOut, filepath.Dir(r.host))
		default:
			keepOut = append(keepOut, r.host)
		}
	}
	x.stage = filepath.Join(filepath.Dir(out), "."+filepath.Base(out)+".kafsck-"+x.l.plan.ID)
	x.done.Out = filepath.ToSlash(x.opt.Out)
	release, found, err := x.holdStage(out, keepOut)
	if err != nil {
		return nil, err
	}
	defer release()
	if err := outfile.MakeDirPrivate(x.stage); err != nil {
		return nil, &Stopped{err, x.stage}
	}
	if found {
		if err := x.prune(); err != nil {
			return nil, &Stopped{err, x.stage}
		}
	}
	if err := x.fill(ctx, out); err != nil {
		return nil, x.giveUp(err, out, found)
	}
	return &x.done, nil
}

// nothingElse refuses to resume if the interrupted run was for another plan. It is called when this plan has no staging
// folder, so one that it does find belongs to a run that has just started.
func (x *run) nothingElse(out string) error {
	list, err := os.ReadDir(filepath.Dir(out))
	if err != nil {
		return err
	}
	for _, e := range list {
		id, hasPrefix := strings.CutPrefix(e.Name(), "."+filepath.Base(out)+".kafsck-")
		isUnfinishedResult := hasPrefix && e.IsDir() && goodID(id)
		if isUnfinishedResult && id != x.l.plan.ID {
			return refused("cannot resume: %s is from a run with a different plan, inputs, options or kafsck version. "+
				"Use the plan or options of that run, or remove that folder and run without --resume; nothing was written", filepath.Join(filepath.Dir(out), e.Name()))
		}
	}
	return nil
}

// giveUp cleans up after a failed run. After a refusal it removes the staging folder, unless an earlier run created it
// (found). After any other error it keeps everything, for inspection or for resuming.
func (x *run) giveUp(err error, out string, found bool) error {
	if r, ok := errors.AsType[*Refused](err); ok {
		if found {
			return refused("%s; the files of the interrupted run remain in %s", r.Reason, x.stage)
		}
		if removeErr := removeAll(x.sys, x.stage); removeErr != nil {
			return fmt.Errorf("%w (but %s could not be removed: %v)", err, x.stage, removeErr)
		}
		return err
	}
	failed, ok := errors.AsType[*Failed](err)
	if !ok {
		return &Stopped{err, x.stage}
	}
	failed.Kept = x.stage
	aside := out + ".failed"
	if there, lookErr := exists(aside); lookErr == nil && !there {
		if x.sys.Rename(x.stage, aside) == nil {
			failed.Kept = aside
		}
	}
	return failed
}

// fill builds the result in the staging folder and then gives it its final name.
func (x *run) fill(ctx context.Context, out string) error {
	if err := x.makeFolders(); err != nil {
		return err
	}
	if err := x.makeFiles(ctx); err != nil {
		return err
	}
	if err := x.stillListed(); err != nil {
		return err
	}
	// Flush in the background while the result is verified.
	flushed := make(chan error, 1)
	go func() { flushed <- x.sys.SyncAll(x.stage) }()
	err := x.verify(ctx)
	if flushErr := <-flushed; err == nil {
		err = flushErr
	}
	if err != nil {
		return err
	}
	if err := x.writeLists(); err != nil {
		return err
	}
	if err := cmp.Or(x.copyFolderAttributes(x.stage), x.copyFolderAttributes(filepath.Join(x.stage, lostFound)), x.setUpNewFolders()); err != nil {
		return err
	}
	if err := syncTree(x.sys, x.stage); err != nil {
		return err
	}
	if there, err := exists(out); err != nil {
		return err
	} else if there {
		return refused("%s exists; nothing was written", x.opt.Out)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	if err := x.sys.Rename(x.stage, out); err != nil {
		return err
	}
	return x.sys.SyncDir(filepath.Dir(out))
}

// makeFiles makes every file that is not left where it is.
func (x *run) makeFiles(ctx context.Context) error {
	if err := x.verifyPieces(ctx); err != nil {
		return err
	}
	if err := x.copyAll(ctx); err != nil {
		return err
	}
	if err := x.writeTexts(ctx); err != nil {
		return err
	}
	return x.rebuildAll(ctx)
}

// makeFolders creates every folder of the inputs that the plan does not remove, including empty ones.
func (x *run) makeFolders() error {
	for _, r := range x.l.roots {
		if !r.written {
			continue
		}
		for _, dir := range append([]string{"."}, r.folders...) {
			if x.l.removes(r, dir) {
				continue
			}
			if err := makeParents(x.sys, filepath.Join(x.stage, filepath.FromSlash(path.Join(r.Name, dir)), "x")); err != nil {
				return err
			}
		}
	}
	return nil
}

// removes reports whether an action removes a folder, or one above it.
func (l *layout) removes(r *root, dir string) bool {
	for ; dir != "."; dir = parent(dir) {
		if r.removed[dir] {
			return true
		}
	}
	return false
}

// copyFolderAttributes gives the folders below top the owner and mode that they have in the inputs.
func (x *run) copyFolderAttributes(top string) error {
	for _, r := range x.l.roots {
		if !r.written {
			continue
		}
		for _, dir := range append([]string{"."}, r.folders...) {
			info := r.infos[dir]
			at := filepath.Join(top, filepath.FromSlash(path.Join(r.Name, dir)))
			if info == nil || at == x.stage {
				continue
			}
			if err := x.sys.CopyAttributes(at, info); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// prune cleans the staging folder of an interrupted run. It keeps only the files that this result copies unchanged from
// an input.
func (x *run) prune() error {
	wanted := map[string]bool{}
	for _, t := range x.l.files {
		wanted[x.staged(t)] = x.l.copyOf(t) != nil
	}
	var extra []string
	err := filepath.WalkDir(x.stage, func(p string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && !wanted[p] {
			extra = append(extra, p)
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, p := range extra {
		if err := x.sys.Remove(p); err != nil {
			return err
		}
	}
	return nil
}

// staged returns the path at which a file of the result is built.
func (x *run) staged(t *target) string {
	if x.inPlace {
		return t.root.backup.path(newFolder, t.file)
	}
	return filepath.Join(x.stage, filepath.FromSlash(t.name()))
}

// makeParents makes the folders for a file. Several goroutines may call it.
func (x *run) makeParents(file string) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	return makeParents(x.sys, file)
}

// progress reports that n more bytes of the inputs were read.
func (x *run) progress(n int64) {
	x.mu.Lock()
	x.read += n
	read, total := x.read, x.total
	x.mu.Unlock()
	if x.opt.Progress != nil {
		x.opt.Progress(read, total)
	}
}

// writeLists writes the files beside the roots that list the dropped bytes, the work done, and the SHA-256 of every
// file.
func (x *run) writeLists() error {
	entries := []manifest.Entry{}
	for _, t := range x.l.files {
		entries = append(entries, manifest.Entry{Path: t.name(), SHA256: t.sum})
	}
	for _, d := range x.l.drops {
		x.done.Dropped = append(x.done.Dropped, d.told())
		entries = append(entries, manifest.Entry{Path: path.Join(lostFound, d.kept()), SHA256: d.sum})
	}
	if len(x.l.drops) > 0 {
		if err := x.writeJSON(path.Join(lostFound, lostList), lostManifest{"lost+found", plan.DoneVersion, x.l.plan.ID, x.done.Dropped}, &entries); err != nil {
			return err
		}
	}
	if s := x.l.plan.Salvaged; s != nil {
		if err := x.writeJSON(gapsName, s, &entries); err != nil {
			return err
		}
	}
	if err := x.writeJSON(reportName, &x.done, &entries); err != nil {
		return err
	}
	slices.SortFunc(entries, func(a, b manifest.Entry) int { return cmp.Compare(a.Path, b.Path) })
	var b bytes.Buffer
	for _, e := range entries {
		b.WriteString(e.Line() + "\n")
	}
	return writeFile(x.sys, filepath.Join(x.stage, sumsName), b.Bytes())
}

func (x *run) writeJSON(name string, v any, entries *[]manifest.Entry) error {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return err
	}
	b = append(b, '\n')
	at := filepath.Join(x.stage, filepath.FromSlash(name))
	if err := makeParents(x.sys, at); err != nil {
		return err
	}
	if err := writeFile(x.sys, at, b); err != nil {
		return err
	}
	*entries = append(*entries, manifest.Entry{Path: name, SHA256: sumOfBytes(b)})
	return nil
}

// parallel runs tasks on all cores until one fails. If several fail, it returns the error of the one that comes first
// in tasks.
func parallel(tasks []func() error) error {
	next := make(chan int, len(tasks))
	for i := range tasks {
		next <- i
	}
	close(next)
	errs := make([]error, len(tasks))
	var wg sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), len(tasks)) {
		wg.Go(func() {
			for i := range next {
				errs[i] = tasks[i]()
				if errs[i] != nil {
					for range next { // no further task begins
					}
				}
			}
		})
	}
	wg.Wait()
	return cmp.Or(errs...)
}
