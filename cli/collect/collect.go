package collect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"kafsck/cli/input"
	"kafsck/format/bundle"
	"kafsck/format/zookeeper"
	"kafsck/internal/budget"
	"kafsck/logdir"
	"kafsck/replica"
)

// Options say what goes into a bundle.
type Options struct {
	// SinceMs leaves out the segments that were last written before this time. With 0, none are
	// left out.
	SinceMs int64
	// Rate limits reading, in bytes per second. 0 means no limit.
	Rate int64
	// Detail is how many bytes of batch headers and record hashes the bundle may hold for each log.
	// If it is 0, a default total is divided among all logs.
	Detail int64
	// Whole selects the partitions that get full detail.
	Whole input.Patterns
	// WholeIsOfCluster is set if several nodes get the same Whole, so that each may lack some of those partitions.
	WholeIsOfCluster bool `json:"-"`
	// TailBytes is how much of the end of each log is saved with its records. If it is set, all
	// files that are about to be deleted are saved with their records too.
	TailBytes int64
	// Quick reads only the end of each log and the batches around its leader changes.
	// QuickProbeBytes, unless it is 0, is how much is read at each of those places.
	Quick           bool
	QuickProbeBytes int64
	// Supplement makes a bundle of only the Ranges.
	Supplement bool
	Ranges     []Request

	// listed has the partition directories that the caller has listed already, by their paths on this machine.
	listed map[string]*logdir.Partition
	// Gone, if it is set, gets the requested records that a log no longer has.
	Gone func(partition string, offsets []replica.Span) `json:"-"`
}

// The default budget for detail is bundleDetail bytes for a bundle, of which each log gets between
// minDetail and maxDetail.
const bundleDetail, minDetail, maxDetail = 32 << 20, 16 << 10, 256 << 10

// collection is the state of one run.
type collection struct {
	Options
	ctx context.Context
	*bundle.Writer
	done     map[string]bundle.Done // the directories that an interrupted run completed
	pace     pacer
	progress func(bytes int64)
	dirs     []*logDir
	jobs     []*job
	removed  []removedDir

	zooKeeper        []*logdir.ZooKeeperDir
	zooKeeperMembers []zookeeper.Member
	zooKeeperErrors  []bundle.Failure
}

// logDir is a log directory that is being collected.
type logDir struct {
	*logdir.LogDir
	listing *bundle.Listing
	changed atomic.Bool // something wrote to it during the collection
}

// job is one partition directory to collect. Its snapshot was listed after the checkpoints were read, or has no files if
// earlier is set. A copy of that listing is made only for the read, because thousands of them would fill the memory.
type job struct {
	snapshot
	earlier *logdir.Partition
	dir     *logDir
	ranges  []bundle.Range // the offsets to collect, in a supplement
	// requests are those made from the directory's first bundle, and truncated has their records that are gone.
	requests  []Request
	truncated []replica.Span
	result    bundle.Done
	// unread is what a quick read left out of the directory's own log, and skippedBytes is its size.
	unread       []logdir.UnreadRange
	skippedBytes int64
}

// plan reads the files of the log directories themselves, and lists their partitions.
func plan(ctx context.Context, c *logdir.Case, opt Options) *collection {
	x := &collection{Options: opt, ctx: ctx, pace: pacer{ctx: ctx, rate: opt.Rate}}
	if !x.Supplement {
		x.zooKeeper, x.zooKeeperMembers = c.ZooKeeper, c.ZooKeeperMembers()
	}
	for _, b := range c.Brokers {
		for _, d := range b.Dirs {
			dir := &logDir{LogDir: d, listing: &bundle.Listing{Path: d.Path, ReadFromMs: now(), State: stateOfLogDir(d), Space: d.Space}}
			if !x.Supplement {
				listFiles(dir.listing, d.Self, d.AllFiles())
				dir.listing.PrestartFiles = describePrestartFiles(ctx, d)
			}
			dir.listing.ReadToMs = now()
			x.dirs = append(x.dirs, dir)
		}
	}
	requests := map[string][]Request{}
	for _, r := range x.Ranges {
		requests[r.Partition] = append(requests[r.Partition], r)
	}
	for _, d := range x.dirs {
		for _, p := range slices.Concat(input.PartitionsOf(d.LogDir), d.FormerReplicas, x.setAsideIn(d.LogDir)) {
			if j := x.newJob(d, p, requests[p.Name()]); ctx.Err() == nil && (!x.Supplement || len(j.ranges) > 0) {
				j.Partition = p
				if j.earlier = x.callersListing(p); j.earlier == nil {
					j.snapshot = x.list(p.Listed())
				}
				x.jobs = append(x.jobs, j)
			}
		}
		if x.Supplement {
			x.removed = append(x.removed, x.findRemoved(d)...)
		}
	}
	x.Detail = cmp.Or(x.Detail, min(max(bundleDetail/int64(len(x.jobs)+1), minDetail), budget.Threshold[int64](maxDetail, 1<<10)))
	return x
}

func now() int64 { return time.Now().UnixMilli() }

// stateOfLogDir returns a digest of a log directory that changes when the broker starts or stops,
// but not while it runs.
func stateOfLogDir(d *logdir.LogDir) string {
	pid, held := d.LockHolder()
	files := slices.DeleteFunc(slices.Collect(d.AllFiles()), func(f *logdir.File) bool { return held && f.Kind != logdir.KindLock })
	return fmt.Sprint(pid, held, " ", stateOf(slices.Values(files)))
}

func (x *collection) bytes() (n int64) {
	for _, j := range x.jobs {
		n += j.LogBytes()
	}
	return n
}

// write writes all of the bundle except the index, and returns the index.
func (x *collection) write() (*bundle.Index, error) {
	index, entries := new(bundle.Index), map[*logDir]*bundle.LogDir{}
	for _, d := range x.dirs {
		done, resumed := x.done[d.Path]
		if !resumed {
			x.saveContents(d.listing, d.AllFiles(), func(f *logdir.File) bool { return f == d.Bootstrap })
			addBadSectors(d.listing, slices.Values([]*logdir.File{d.Bootstrap}))
			done.Ref = x.AddListing(d.listing)
		}
		entries[d] = &bundle.LogDir{Source: d.HostPath, Node: d.Broker.ClusterID + "/" + d.Broker.String(), Listings: []bundle.Ref{done.Ref}}
		index.LogDirs = append(index.LogDirs, entries[d])
	}
	x.each(func(j *job) bool { return !j.isMetadata() })
	x.each((*job).isMetadata)
	for _, j := range x.jobs {
		switch e := entries[j.dir]; {
		case j.result.Ref == 0:
		case j.IsFormerReplica() && !x.Supplement:
			e.Former = append(e.Former, j.result.Ref)
		default:
			e.Listings = append(e.Listings, j.result.Ref)
		}
	}
	for _, gone := range x.removed {
		e := entries[gone.dir]
		e.Listings = append(e.Listings, x.saveRemoved(gone))
	}
	repairs := input.NewCrashRepairs()
	for d, e := range entries {
		e.Running = d.Live || d.changed.Load()
		e.Mounts = d.Mounts
		if !e.Running {
			e.UnlockedSinceMs = d.UnlockedSinceMs()
		}
		if at := repairs.Last(d.LogDir); !at.IsZero() {
			e.RepairedMs = at.UnixMilli() + 1 // rounded up, so that no file of the repair seems to be later
		}
	}
	x.saveZooKeeper(index)
	index.EndedMs = now()
	return index, cmp.Or(x.ctx.Err(), x.Err())
}

// each runs the selected jobs on all cores.
func (x *collection) each(selected func(*job) bool) {
	var wg sync.WaitGroup
	slots := make(chan struct{}, budget.Jobs())
	for _, j := range x.jobs {
		if selected(j) && x.ctx.Err() == nil && x.Err() == nil {
			slots <- struct{}{}
			wg.Go(func() {
				defer func() { <-slots }()
				x.run(j)
			})
		}
	}
	wg.Wait()
}

// A directory that keeps changing is read up to this many times. The pause grows with each attempt.
const attempts, pause = 6, 50 * time.Millisecond

// run collects one directory. It starts over if the directory changed during the read in any way other than by appends.
func (x *collection) run(j *job) {
	left := j.LogBytes()
	progress := func(n int64) {
		x.progress(min(n, left))
		left -= min(n, left)
	}
	defer func() { progress(left) }()
	if done, ok := x.done[j.Dir]; ok && len(done.Errors) == 0 && (done.State == stateOf(j.AllFiles()) || j.dir.Live && !j.isMetadata()) {
		j.result = done
		return
	}
	s := j.snapshot
	if j.earlier != nil {
		s = x.listFrom(j.Partition, j.earlier)
	}
	hasChanged := false
	relist := func() snapshot {
		later := x.list(s.Partition)
		if hasChanged = stateOf(later.AllFiles()) != stateOf(s.AllFiles()); hasChanged {
			j.dir.changed.Store(true)
		}
		return later
	}
	// A directory that no broker is known to use is listed again only after the read, which shows any change too.
	if j.dir.Live || j.isMetadata() {
		if later := relist(); j.isMetadata() || !s.sameFiles(later) {
			s = later
		}
	}
	for attempt := 1; !s.gone; attempt++ {
		describe := x.describe
		if x.Supplement && j.isMetadata() {
			describe = x.saveUnmasked
		}
		listing, clean := describe(j, s, progress)
		later := s
		if !s.isOlderThanCheckpoints || !s.IsAsListed(s.tree) {
			later = relist()
		}
		if x.ctx.Err() != nil {
			return
		}
		if s.isOlderThanCheckpoints && hasChanged {
			s = later
			continue
		}
		// A running broker may delete and roll segments at any time. That matters only if it
		// interfered with reading the directory.
		settled := s.stillValid(later) && (clean || s.sameFiles(later) && (!j.dir.Live || attempt > 1 && !s.swapping()))
		if !settled && attempt == attempts {
			listing.Facts = x.AddJSON(factsName, bundle.Facts{Error: errUnsettled})
			listing.Errors = append(listing.Errors, bundle.Failure{Path: j.Dir, Why: errUnsettled})
		} else if !settled {
			time.Sleep(time.Duration(attempt) * pause)
			s = relist()
			continue
		}
		j.result = bundle.Done{Ref: x.AddListing(listing), Errors: listing.Errors}
		return
	}
}

const errUnsettled = "its files were replaced every time they were read; collect again, with a higher --rate if one was set"
