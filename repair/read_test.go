package repair_test

import (
	"errors"
	"math"
	"path"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"

	"kafsck/incident"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/repair"
)

// TestFailedReadYieldsNoPlan fails each read of a planner in turn, and its retry. A plan made from a log that
// only seemed to end there would drop sound batches.
func TestFailedReadYieldsNoPlan(t *testing.T) {
	const log = " clusterid=c ; topic t-0 id=AAAAAAAAAAAAAAAAAAAABQ ; segment 0\nbatch epoch=1 ; batch ; batch ; batch ; batch ; batch\n"
	files := rofs.FromFS(logtest.FS(t, "broker 1"+log+"damage batch=1 flip=20\nbroker 2"+log+"damage batch=4 field=baseoffset flip=9\n"))
	for _, salvage := range []bool{false, true} {
		for n := int64(1); ; n++ {
			var left atomic.Int64 // reads until the failure, once the partition is judged
			left.Store(math.MaxInt64)
			c, err := logdir.DiscoverFS(rofs.Fault(files, func(op, name string, _, _ int64) error {
				if op == "read" && path.Ext(name) == ".log" && slices.Contains([]int64{0, -1}, left.Add(-1)) {
					return syscall.EIO
				}
				return nil
			}), "made", logdir.Options{})
			if err != nil {
				t.Fatal(err)
			}
			inc := incident.Open(c, incident.Options{Files: true, Tell: true, Compare: true})
			arm := func(*incident.Partition) { left.Store(n) }
			if salvage {
				_, err = repair.Salvage(t.Context(), inc, repair.SalvageOptions{Seen: arm})
			} else {
				_, err = repair.Build(t.Context(), inc, repair.BuildOptions{Seen: arm})
			}
			if left.Load() > 0 && err == nil && n > 5 {
				break
			}
			if !errors.Is(err, syscall.EIO) {
				t.Fatalf("salvage %v, read %d: got %v", salvage, n, err)
			}
		}
	}
}
