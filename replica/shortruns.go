package replica

import (
	"kafsck/epoch"
	"kafsck/internal/lists"
	"kafsck/replica/block"
)

// Run is a sequence of consecutive batches with the same leader epoch. It is so short that a flipped bit could
// explain it, because no CRC covers the epoch. A batch whose epoch was corrected counts with the corrected value.
type Run struct {
	block.Block // its first batch
	Batches     int64
	End         int64 // end offset of its last batch, exclusive
	// Before and After are the epochs of the neighbouring runs, or -1 at the start or end of the log.
	Before, After int32
}

// AtStart reports whether the log begins with the run.
func (r *Run) AtStart() bool { return r.Before < 0 }

// AtEnd reports whether the log ends with the run.
func (r *Run) AtEnd() bool { return r.After < 0 }

const (
	shortRun = 2   // a run of at most this many batches is short
	maxRuns  = 256 // limit on the short runs that are stored
)

// runFinder finds the short runs of a log.
type runFinder struct {
	listed map[epoch.Entry]bool // see isListed
	run    Run                  // the current run
	any    bool                 // run is valid
	more   bool                 // another run came before it
	out    []Run
	log    *Log
}

func (w *runFinder) see(b *block.Block) {
	switch {
	case !b.Whole() || b.Legacy:
	case w.any && b.Epoch == w.run.Epoch:
		w.grow(1, b.Next())
	default:
		before := int32(-1)
		if w.any {
			before = w.run.Epoch
			w.close(b.Epoch)
			w.more = true
		}
		w.run = Run{Block: *b, Batches: 1, End: b.Next(), Before: before, After: -1}
		w.any = true
	}
}

// grow adds n batches to the current run. end is the offset after the last of them.
func (w *runFinder) grow(n, end int64) {
	w.run.Batches += n
	w.run.End = max(w.run.End, end)
}

// close stores the current run if it is short, unless the log's own leader-epoch-checkpoint confirms it.
func (w *runFinder) close(after int32) {
	w.run.After = after
	if w.run.Batches <= shortRun && len(w.out) < maxRuns && !w.isListed() {
		w.out = append(w.out, w.run)
	}
}

// result returns the short runs. A log with only one run has none, since no neighbour contradicts its epoch.
func (w *runFinder) result() []Run {
	if !w.more {
		return nil
	}
	w.close(-1)
	return w.out
}

// isListed reports whether leader-epoch-checkpoint says that the current run starts its epoch.
func (w *runFinder) isListed() bool {
	if w.listed == nil {
		w.listed = lists.SetOf(w.log.Checkpoint)
	}
	return w.listed[epoch.Entry{Epoch: w.run.Epoch, StartOffset: w.run.Base}]
}
