package collect

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/format/bundle"
	"kafsck/internal/exit"
	"kafsck/internal/outfile"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// Stdout is the value of --out that means standard output.
const Stdout = "-"

// maxResumeAge is how long an interrupted collection of a running broker can be resumed.
const maxResumeAge = 6 * time.Hour

// Run is kafsck collect.
func Run(ctx context.Context, a *console.App, paths []string, out string, opt Options) error {
	header := bundle.Header{Writer: a.Version, StartedMs: now(), SinceMs: opt.SinceMs, WithRecords: opt.TailBytes > 0, Supplement: opt.Supplement, Quick: opt.Quick}
	header.WithRecords = header.WithRecords || slices.ContainsFunc(opt.Ranges, func(r Request) bool { return r.Detail == bundle.Records })
	c, err := discover(a, paths, opt)
	if err != nil {
		return err
	}
	defer c.Close()
	input.AddLoweredWatermarks(c)
	x := plan(ctx, c, opt)
	header.Request, header.ZooKeeper = x.request(opt), len(x.zooKeeper) > 0
	header.ListsEnds = !opt.Supplement && slices.ContainsFunc(x.jobs, func(j *job) bool { return len(j.Prestart) > 0 })
	commit := func() error { return nil }
	if out == Stdout {
		x.Writer = bundle.NewWriter(a.RawOut, header)
	} else {
		f, err := console.ResumeFile(out, paths)
		if err != nil {
			return err
		}
		defer f.Close()
		if err := x.resume(a, f, header); err != nil {
			return err
		}
		commit, a.Aftermath = f.Commit, "run the same command again to resume from "+f.Name()
	}
	bar := a.NewScanProgress(x.bytes())
	bar.Verb = "collected"
	var mu sync.Mutex
	x.progress = func(n int64) {
		mu.Lock()
		defer mu.Unlock()
		bar.Add(n)
	}
	index, err := x.write()
	bar.Finish()
	var size int64
	if err == nil {
		index.Errors = x.failuresOutsidePartitions(c)
		size, err = x.Close(index)
	}
	if err == nil {
		err = commit()
	}
	if err != nil { // %v, not %w: a closed pipe must count as a failure here
		return fmt.Errorf("writing the bundle: %v%s", err, words.Prefixed("; ", a.Aftermath))
	}
	a.Committed(ctx)
	for _, j := range x.jobs {
		if opt.Gone != nil && len(j.truncated) > 0 {
			opt.Gone(j.Name(), j.truncated)
		}
	}
	return x.report(a, c, out, size, index)
}

func discover(a *console.App, paths []string, opt Options) (*logdir.Case, error) {
	how := logdir.Options{Opener: a.Opener, AsBroker: true}
	if opt.listed != nil {
		how.Wanted = func(string, int32) bool { return false }
	}
	c, err := logdir.Discover(paths, how)
	if err == nil && len(c.Brokers)+len(c.ZooKeeper) == 0 {
		a.ComplainAll(c.Errors)
		err = fmt.Errorf("no log directory in %s; give the directories of the broker's log.dirs and metadata.log.dir, or ZooKeeper's dataDir and dataLogDir", strings.Join(paths, ", "))
	}
	for _, b := range c.Brokers {
		for _, d := range b.Dirs {
			if d.Collected != nil {
				err = exit.Usagef("%s is already a bundle", d.HostPath)
			} else if d.Partial {
				err = exit.Usagef("collect needs entire log directories, not partitions or files").Hint("give the directories of the broker's log.dirs")
			}
		}
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	for _, u := range input.UnfinishedRepairs(c) { // the bundle is still complete, so the exit code is unchanged
		fmt.Fprintln(a.Stderr, strings.Join(u.Warning(), "\n"))
	}
	if slices.ContainsFunc(c.LogDirs(), func(d *logdir.LogDir) bool { return len(d.Process.Endangered()) > 0 }) {
		a.Complain("%s", runbook.BeforeCollect(paths))
		a.Fail(exit.Incomplete)
	}
	return c, nil
}

// request returns a hash of what is being collected. It leaves out the time of --since, because a
// relative value such as "2h" gives a different time in each run.
func (x *collection) request(opt Options) string {
	text := fmt.Sprint(opt.Detail, opt.Whole, opt.TailBytes, opt.Supplement, opt.Ranges, opt.Quick)
	for _, d := range x.dirs {
		text += fmt.Sprintln(d.Path, d.HostPath, d.listing.State)
	}
	for _, j := range x.jobs {
		for _, end := range j.Prestart {
			text += end.Origin.File
		}
	}
	for _, d := range x.zooKeeper {
		text += fmt.Sprintln(d.Path, d.HostPath)
	}
	return fmt.Sprintf("%x", uint64(bundle.Hash([]byte(text))))
}

// resume continues an unfinished bundle if it was started with the same request, and otherwise
// starts a new one.
func (x *collection) resume(a *console.App, f *outfile.Resumable, h bundle.Header) error {
	var head [64]byte
	if n, _ := f.ReadAt(head[:], 0); n > 0 && !bundle.Recognize("", head[:n]) {
		return console.RefuseExisting(f.Name(), outfile.ErrExists)
	}
	w, size, done := bundle.Resume(f, f)
	if w != nil {
		old := w.Header
		age := h.StartedMs - old.StartedMs
		stale := age > maxResumeAge.Milliseconds() && slices.ContainsFunc(x.dirs, func(d *logDir) bool { return d.Live })
		if old.Writer == h.Writer && old.Request == h.Request && old.SinceMs <= h.SinceMs && h.SinceMs <= old.SinceMs+age+time.Second.Milliseconds() && !stale {
			if x.Writer, x.done = w, done; x.SinceMs != old.SinceMs {
				x.SinceMs = old.SinceMs
				for _, j := range x.jobs {
					j.snapshot = x.list(j.Partition)
				}
			}
			tell(a, "resuming %s: %s done", f.Name(), words.Count(len(done), "directory is", "directories are"))
			return f.Keep(size)
		}
		tell(a, "starting over: %s is too old or was made with other arguments, or the broker has started or stopped since", f.Name())
	}
	err := f.Keep(0)
	x.Writer = bundle.NewWriter(f, h)
	return err
}

func tell(a *console.App, format string, args ...any) {
	if !a.Quiet {
		a.Complain(format, args...)
	}
}

// failuresOutsidePartitions returns the errors of discovery, except those in partition directories.
// Those were listed again later, and that listing has its own errors.
func (x *collection) failuresOutsidePartitions(c *logdir.Case) (list []bundle.Failure) {
	relisted := map[string]bool{}
	for _, j := range x.jobs {
		relisted[j.Dir] = true
		relisted[path.Join(j.LogDir.Path, path.Base(j.Root))] = true // a directory that was set aside has another name in the bundle
	}
	for _, e := range c.Errors {
		if !x.Supplement && !relisted[e.Path] && !relisted[path.Dir(e.Path)] {
			list = append(list, failure(e))
		}
	}
	return list
}

func (x *collection) report(a *console.App, c *logdir.Case, out string, size int64, index *bundle.Index) error {
	failures, errs, replicas := slices.Concat(index.Errors, x.zooKeeperErrors), append(x.unmatched(c), x.truncatedSince()...), 0
	for _, d := range x.dirs {
		failures = append(failures, d.listing.Errors...)
	}
	for _, j := range x.jobs {
		if failures = append(failures, j.result.Errors...); j.result.Ref != 0 && !j.isMetadata() && !j.IsFormerReplica() {
			replicas++
		}
	}
	for _, f := range failures {
		errs = append(errs, logdir.PathError{Path: f.Path, Err: fmt.Errorf("%s", f.Why)})
	}
	if a.ComplainAll(errs); len(errs) > 0 {
		a.Fail(exit.Incomplete)
	}
	what := words.When(x.Supplement, "detail of ") + words.Quantity(replicas, "replica") + words.If(x.Supplement, "", " ("+words.Bytes(x.bytes())+")")
	if len(x.zooKeeper) > 0 {
		what = words.When(len(x.dirs) > 0, what+" and ") + "Kafka's state in ZooKeeper"
	}
	holds := words.If(x.Header.WithRecords, "It holds records.", "It holds no keys, values or credentials.")
	quick := verdict.QuickScope{Used: x.Quick}
	for _, j := range x.jobs {
		quick.SkippedBytes, quick.SkippedLogs = quick.SkippedBytes+j.skippedBytes, quick.SkippedLogs+int(min(j.skippedBytes, 1))
	}
	holds += words.Prefixed("\n", strings.Join(visible.Wrap("", "", quick.Sentence(), words.Width()), "\n"))
	switch {
	case a.JSON:
		j := a.JSONWriter("collect")
		j.Errors(errs)
		j.Summary(&page.Scope{Brokers: len(c.Brokers), Replicas: replicas, Bytes: x.bytes(), Errors: len(errs), Quick: quick}, a.Bits, false)
		return j.Err()
	case out == Stdout || a.Quiet:
		tell(a, "collected %s into %s", what, words.Bytes(size))
		return nil
	}
	next := runbook.AfterCollect(len(x.zooKeeper) == 0 && slices.ContainsFunc(x.dirs, (*logDir).usesZooKeeper), x.Supplement)
	if file, err := filepath.Abs(out); err == nil && outfile.IsKeptFromCaller() {
		next = append(runbook.BeforeFetch(file, os.Geteuid()), next...)
	}
	_, err := fmt.Fprintf(a.Stdout, "Collected %s into %s (%s). %s\n%s\n", what, visible.Escape(out), words.Bytes(size), holds, strings.Join(next.After(nil, true), "\n"))
	return err
}

// usesZooKeeper reports whether the directory has the meta.properties of a ZooKeeper cluster's broker.
func (d *logDir) usesZooKeeper() bool {
	return d.Meta != nil && d.Meta.Malformed == nil && len(d.Meta.Properties) > 0 && d.Meta.Version == 0
}
