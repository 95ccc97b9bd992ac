package prestart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// Options are the flags of kafsck prestart.
type Options struct {
	// Out is the folder for the files. If it is "", each log directory gets its own.
	Out string
	// MaxBytes limits all files together, or is nil for the default. Timeout is the time until the new ones are finished.
	MaxBytes *int64
	Timeout  time.Duration
	Repair   bool
	// Truncated has the offsets from which the start is known to truncate some logs. Those records come first.
	Truncated map[string]int64
	// Properties are the files that have named the log directories.
	Properties []clusterstate.Properties
	// Version is that of kafsck, and Command is this run's command line, which the journal of a repair stores.
	Version string
	Command []string

	// Tests replace the clock and the grades.
	now   time.Time
	grade grader
}

// Result is what a run has done.
type Result struct {
	Running bool // a broker uses the directories
	Kept    []Kept
	// From has the first offset of each end that a new or an earlier file has.
	From map[string]int64
	// Unchanged counts the logs whose ends an earlier file has.
	Unchanged int
	// IsIncomplete is set if no file has some records that are known to be at risk.
	IsIncomplete bool
	Shortfall    Shortfall
	// Removed and Earlier are the files of earlier runs that were removed, and that stay. Shrunk are among the latter.
	Removed, Earlier, Shrunk []string
	// Evicted counts the removed files whose space was needed, although their topics would still have the records.
	Evicted int
	// Short are the logs that end below their high watermarks.
	Short []ShortLog
	// Repaired are the files that a repair has changed.
	Repaired []string
	// Returning are the records that those repairs make readable, although they may have been deleted.
	Returning []plan.Effect
	Errors    []logdir.PathError

	spare []spareFile
}

// IsComplete reports whether the files have all records that are known to be at risk.
func (r *Result) IsComplete() bool { return !r.Running && !r.IsIncomplete && len(r.Errors) == 0 }

// Kept describes a new file.
type Kept struct {
	File  string
	Logs  int
	Bytes int64
	// LeftOut counts the logs of which the file has less than the start can truncate.
	LeftOut int
	// IsSetAside is set if the file has segments that a truncation had renamed to .deleted.
	IsSetAside bool
}

// ShortLog is a log that lacks the committed offsets [End, HighWatermark).
type ShortLog struct {
	Partition          string
	End, HighWatermark int64
}

// finishingTime is how long a file may take to be finished and flushed, after the last read.
const finishingTime = 5 * time.Second

var errTimeout = errors.New("the time limit was reached")

// Run does all that kafsck prestart does, for the log directories of one node.
func Run(ctx context.Context, paths []string, opt Options) *Result {
	opt.now = cmp.Or(opt.now, time.Now())
	if opt.grade == nil {
		opt.grade = gradeTruncations
	}
	r := new(Result)
	r.finishRepairs(ctx, paths, opt.Timeout)

	readTime := opt.Timeout - min(finishingTime, opt.Timeout/6)
	reading, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	finishing, cancel := context.WithTimeout(context.WithoutCancel(ctx), readTime+finishingTime)
	defer cancel()
	preparing, cancel := context.WithTimeout(ctx, readTime/3) // most of the time belongs to the copy
	defer cancel()

	n := r.inspect(preparing, paths)
	n.timing = clusterstate.TimingOf(nil, opt.Properties)
	if r.Running {
		preparing = ctx // no start is waiting
	}
	r.removeFiles(preparing, n, opt)
	if r.Running {
		return r
	}
	r.keepWithinLimits(reading, finishing, n, opt)
	n.noteMounts(finishing, opt)
	if opt.Repair && len(n.dirs) > 0 {
		r.repair(ctx, n, opt)
	}
	return r
}

func (r *Result) fail(path string, err error) {
	r.Errors = append(r.Errors, logdir.PathError{Path: path, Err: err})
}

// await runs work, and abandons it when ctx ends, because a read from a failing disk cannot be interrupted.
func await[T any](ctx context.Context, work func() (T, error)) (T, error) {
	done := make(chan outcome[struct{}, T], 1)
	go func() {
		var o outcome[struct{}, T]
		defer func() {
			if cause := recover(); cause != nil {
				o.err = fmt.Errorf("internal error: %v; please report this bug", cause)
			}
			done <- o
		}()
		o.value, o.err = work()
	}()
	select {
	case o := <-done:
		return o.value, o.err
	case <-ctx.Done():
		var none T
		return none, errTimeout
	}
}

// outcome is the result of the work on one item.
type outcome[I, T any] struct {
	item  I
	value T
	err   error
}

// inParallel is await for each item at once, so that one disk does not delay the others.
func inParallel[I, T any](ctx context.Context, items []I, work func(I) (T, error)) []outcome[I, T] {
	list := make([]outcome[I, T], len(items))
	for i, item := range items {
		list[i].item = item
	}
	var wg sync.WaitGroup
	for o := range lists.Pointers(list) {
		wg.Go(func() {
			o.value, o.err = await(ctx, func() (T, error) { return work(o.item) })
		})
	}
	wg.Wait()
	return list
}
