package replica

import "slices"

// strayRuns finds several batches in a row whose offsets are too high, as a write leaves them that reached
// the wrong place of a disk:
//
//	| 210 … 213 | 273 … 285 | 229 … 272 273 … 299 |      the second run is astray
//
// It begins with a jump, what follows steps back into that jump, and more batches stand against it than it has.
// A step back where a segment begins is an overlap of two segments.
type strayRuns struct {
	believed []strayCandidate // the last ones, ascending
	against  []strayCandidate // that have stepped back since, ascending
	floor    int64            // behind what was believed before those
	found    map[place]int64
}

type strayCandidate struct {
	place
	base, next int64
}

// see takes the next batch that passes its CRC.
func (r *strayRuns) see(b *Block) {
	c := strayCandidate{place{b.Segment, b.Position}, b.Base, b.Next()}
	n := len(r.believed)
	if n == 0 || c.base >= r.believed[n-1].next {
		if n >= 2*maxAstray {
			r.floor = r.believed[maxAstray-1].next
			r.believed = slices.Delete(r.believed, 0, maxAstray)
		}
		r.believed, r.against = append(r.believed, c), r.against[:0]
		return
	}
	if k := len(r.against); k > 0 && c.base < r.against[k-1].next {
		r.against = r.against[:0]
	}
	if len(r.against) > maxAstray {
		return
	}
	r.against = append(r.against, c)
	back := r.against[0].base
	first, _ := slices.BinarySearchFunc(r.believed, back, func(x strayCandidate, at int64) int {
		if x.next <= at {
			return -1
		}
		return 1
	})
	floor := r.floor
	if first > 0 {
		floor = r.believed[first-1].next
	}
	if first == n || r.against[0].position == 0 || back <= floor || r.believed[first].base <= back || len(r.against) <= n-first || len(r.found)+n-first > maxAstray {
		return
	}
	for _, x := range r.believed[first:] {
		r.found[x.place] = back
	}
	r.believed, r.against = append(r.believed[:first], r.against...), r.against[:0]
}
