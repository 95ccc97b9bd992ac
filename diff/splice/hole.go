package splice

import (
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/placement"
)

// maxRuns bounds the size of a Patch.
const maxRuns = 4096

// Hole is a place between two usable batches where bytes are damaged or offsets are missing.
//
//	| batch 180–189 | damaged 190–199 | batch 200–209 |
//	  Prev            Bytes             Next             offsets [190, 200)
type Hole struct {
	replica.Span              // if Next is nil, To comes from the damaged headers
	Prev, Next   *block.Block // nil at the ends of the log
	Bytes        int64
	Headers      []block.Block // batches that fail their CRC, but whose offsets fit
	Undecodable  []block.Block // batches that pass their CRC, but whose records cannot be read
}

// Described reports whether all bytes of the hole belong to Headers.
func (h *Hole) Described() bool {
	rest := h.Bytes
	for i := range h.Headers {
		rest -= h.Headers[i].Length
	}
	return h.Bytes > 0 && rest == 0
}

// offer builds the Offer for appending the donor's batch b to the patch p.
func (h *Hole) offer(p *Patch, b *block.Block) Offer {
	o := Offer{Span: replica.Span{From: b.Base, To: b.Next()}, Epoch: b.Epoch, SameTopic: true,
		Hole: Bounds{h.Span, -1, math.MaxInt32, h.Prev == nil, h.Next == nil},
		Twin: slices.ContainsFunc(h.Headers, func(d block.Block) bool { return Twins(b, &d) })}
	if last := lists.LastOrNil(p.Runs); last != nil {
		o.Hole.Before = last.Epoch
	} else if h.Prev != nil {
		o.Hole.Before = h.Prev.Epoch
	}
	if h.Next != nil {
		o.Hole.After = h.Next.Epoch
	}
	return o
}

// Patch lists the batches of donors that fill one hole.
type Patch struct {
	Runs    []Run
	Batches int
	Bytes   int64
	CRCSum  uint32
}

// Run is a series of adjacent batches from one donor and one epoch, described as a single block. It
// never crosses a segment boundary of the target.
type Run struct {
	block.Block
	Donor *replica.Log
}

// extend adds a batch to p and reports whether p still has at most maxRuns runs.
func (t *Target) extend(p *Patch, b *block.Block, donor *replica.Log) bool {
	p.Batches, p.Bytes, p.CRCSum = p.Batches+1, p.Bytes+b.Length, p.CRCSum+b.CRC
	if n := len(p.Runs); n > 0 {
		r := &p.Runs[n-1]
		begins := func(s *logdir.Segment) bool { return s.BaseOffset > r.Base && s.BaseOffset <= b.Base }
		continues := r.Donor == donor && r.Epoch == b.Epoch && placement.Adjacent(&r.Block, b)
		hasRoom := t.MaxRun == 0 || r.Length+b.Length <= t.MaxRun
		if continues && hasRoom && !slices.ContainsFunc(t.Log.Partition.Segments, begins) {
			r.Length, r.Last = r.Length+b.Length, b.Last
			return true
		}
	}
	p.Runs = append(p.Runs, Run{*b, donor})
	return len(p.Runs) <= maxRuns
}

// Undecodable returns the batches that pass their CRC but have unreadable records, as far as the records
// were checked. It returns nil if there were too many to list.
func Undecodable(l *replica.Log) map[placement.Place]bool {
	out := map[placement.Place]bool{}
	for _, a := range l.Anomalies.Kept {
		if a.Kind == anomaly.RecordInvalid {
			out[placement.Place{Segment: a.Segment, Position: a.Position}] = true
		}
	}
	if len(out) < l.Anomalies.Counts[anomaly.RecordInvalid] {
		return nil
	}
	return out
}
