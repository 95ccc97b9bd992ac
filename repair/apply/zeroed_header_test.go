package apply

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/repair/plan"
)

// Zeros that end within the base offset of a batch, or just after it, leave a valid batch with too low an offset.
// That batch is not a duplicate of the one at the offset that it claims.
func TestZerosThatEndInABatchHeader(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "base/R3")
	want := logBytes(t, filepath.Join(dir, "b1", "orders-0"))
	const recordsPerBatch, logEnd = 10, 300
	for _, c := range []struct {
		name              string
		segment           int64
		batch, zeroedHead int
	}{
		{"second batch of the log", 0, 1, 8},
		{"inside a segment", 0, 7, 10},
		{"last batch of a segment", 0, 9, 8},
		{"second batch of a segment", 200, 1, 8},
		{"part of the offset", 200, 7, 7},
		{"last batch of the log", 200, 9, 8},
		{"length of the last batch", 200, 9, 12},
	} {
		batches, name := batchesOf(t, dir, "b1/orders-0/"+logtest.LogName(c.segment))
		position := len(slices.Concat(batches[:c.batch]...))
		from := c.segment + int64(c.batch-1)*recordsPerBatch
		to := from + 2*recordsPerBatch
		for _, before := range []int{20, len(batches[c.batch-1])} {
			t.Run(fmt.Sprintf("%s, and %d bytes before it", c.name, before), func(t *testing.T) {
				data := slices.Concat(batches...)
				clear(data[position-before : position+c.zeroedHead])
				must(t, os.WriteFile(name, data, 0o644))
				checkLosesOnly(t, plannedFor(t, filepath.Join(dir, "b1"), false), from, to)
				if to == logEnd { // a damaged end is cut off, and the follower fetches it again
					checkLosesOnly(t, plannedFor(t, dir, false), from, to, 2, 3)
				} else {
					checkRestoredWithoutLoss(t, plannedFor(t, dir, false), want)
				}
			})
		}
		must(t, os.WriteFile(name, slices.Concat(batches...), 0o644))
	}
}

func checkRestoredWithoutLoss(t *testing.T, p *plan.Plan, want []byte) {
	t.Helper()
	for _, a := range p.Actions {
		if a.Confirm || len(a.Loses) > 0 {
			t.Errorf("with intact replicas, %s needs a confirmation and loses %+v, want neither", a.Kind, a.Loses)
		}
	}
	if !bytes.Equal(logBytes(t, filepath.Join(confirmedInto(t, p), "b1", "orders-0")), want) {
		t.Error("the result is not the original log")
	}
}

func checkLosesOnly(t *testing.T, p *plan.Plan, from, to int64, heldBy ...int32) {
	t.Helper()
	var got []string
	for _, a := range p.Actions {
		for _, l := range a.Loses {
			got = append(got, fmt.Sprint(l.From, l.To, l.HeldBy))
		}
	}
	if want := []string{fmt.Sprint(from, to, heldBy)}; !slices.Equal(got, want) {
		t.Errorf("the lost offsets and their holders are %q, want %q", got, want)
	}
}
