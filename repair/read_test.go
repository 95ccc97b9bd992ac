package repair_test

import (
	"context"
	"errors"
	"math"
	"path"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/internal/rofstest"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/salvage"
)

// countdown is a context that is cancelled once it has been checked often enough.
type countdown struct {
	context.Context
	left *atomic.Int64
}

func (c countdown) Err() error {
	if c.left.Add(-1) <= 0 {
		return context.Canceled
	}
	return nil
}

// TestFailedReadYieldsNoPlan fails each read of a planner in turn, with its retry, and then cancels it at
// each batch. A plan made from a log that only seemed to end there would drop sound batches.
func TestFailedReadYieldsNoPlan(t *testing.T) {
	const log = " clusterid=c ; topic t-0 id=AAAAAAAAAAAAAAAAAAAABQ ; segment 0\nbatch epoch=1 ; batch ; batch ; batch ; batch ; batch\n"
	files := rofs.FromFS(logtest.FS(t, "broker 1"+log+"damage batch=1 flip=20\nbroker 2"+log+"damage batch=4 field=baseoffset flip=9\n"))
	for mode := range 4 {
		sv, cancel := mode&1 != 0, mode&2 != 0
		for n := int64(1); ; n++ {
			var left atomic.Int64 // reads until the failure, once the partition is judged
			left.Store(math.MaxInt64)
			c, err := logdir.DiscoverFS(rofstest.Fault(files, func(op, name string, _, _ int64) error {
				if !cancel && op == "read" && path.Ext(name) == ".log" && slices.Contains([]int64{0, -1}, left.Add(-1)) {
					return syscall.EIO
				}
				return nil
			}), "made", logdir.Options{})
			if err != nil {
				t.Fatal(err)
			}
			inc := incident.Open(c, incident.Options{Files: true, Tell: true, Compare: true})
			arm := func(*model.Partition) { left.Store(n) }
			ctx, want := t.Context(), error(syscall.EIO)
			if cancel {
				ctx, want = countdown{ctx, &left}, context.Canceled
			}
			if sv {
				_, err = salvage.Salvage(ctx, inc, salvage.SalvageOptions{Seen: arm})
			} else {
				_, err = repair.Build(ctx, inc, repair.BuildOptions{Seen: arm})
			}
			if left.Load() > 0 && err == nil && n > 2 {
				break
			}
			if !errors.Is(err, want) {
				t.Fatalf("salvage %v, step %d: got %v, want %v", sv, n, err, want)
			}
		}
	}
}
