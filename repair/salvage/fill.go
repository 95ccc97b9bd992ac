package salvage

import (
	"cmp"
	"math"
	"slices"

	"kafsck/internal/lists"
)

// fillHoles fills the holes of the line from the other copies. Batches that a damaged header describes come first,
// because they are certainly right, and live copies come before the others. It makes several rounds, because a batch
// from one copy may prove that batches from another belong to the line.
func (w *partitionBuilder) fillHoles() {
	order := where(w.sources, func(x *source) bool { return x != w.ref })
	slices.SortStableFunc(order, func(a, b *source) int {
		return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(b.Lineage.Latest(), a.Lineage.Latest()), cmp.Compare(b.Usable.To, a.Usable.To))
	})
	if w.twinsOnly = len(w.damagedHeaders) > 0; w.twinsOnly {
		for _, x := range order {
			w.insert(w.compare(x))
		}
		w.twinsOnly = false
	}
	for round := range 4 {
		progress := false
		for _, x := range order {
			if round > 0 && !x.needsRecheck {
				continue
			}
			taken := w.compare(x)
			progress = progress || len(taken) > 0
			w.insert(taken)
		}
		if !progress {
			break
		}
	}
	// The last comparison adds nothing to the line. It only classifies the remaining batches against the finished line.
	w.final = true
	for _, x := range w.sources {
		if x == w.ref || x.needsRecheck {
			w.compare(x)
		}
	}
}

// insert puts runs into the line's holes, or in place of a batch with a wrong epoch.
func (w *partitionBuilder) insert(taken []lineRun) {
	if len(taken) == 0 {
		return
	}
	starts, instead := map[int64]bool{}, map[int64]bool{}
	for t := range lists.Pointers(taken) {
		starts[t.from] = true
		instead[t.from] = t.replaces
		t.replaces = false
	}
	before := len(w.line)
	w.line = slices.DeleteFunc(w.line, func(r lineRun) bool { return r.blocks == 1 && (r.suspectEpoch && starts[r.from] || instead[r.from]) })
	gone := len(w.line) < before
	w.line = append(w.line, taken...)
	lists.SortStableBy(w.line, func(a lineRun) int64 { return a.from })
	// If two runs overlap, keep the first.
	end := int64(math.MinInt64)
	w.line = slices.DeleteFunc(w.line, func(r lineRun) bool {
		if r.from < end {
			gone = true
			return true
		}
		end = r.to
		return false
	})
	for _, x := range w.sources { // a copy may have counted a removed run as shared
		x.needsRecheck = x.needsRecheck || gone
	}
}
