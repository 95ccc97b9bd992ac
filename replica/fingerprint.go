package replica

import (
	"cmp"
	"math/bits"
	"slices"

	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/replica/block"
)

// maxWindows limits the memory of a fingerprint. When a log needs more windows, they are made wider.
var maxWindows = budget.Threshold(1<<14, 64) // takes 1 MiB

// Window is a checksum of all blocks whose base offset lies in one aligned range of offsets. The checksums of two
// adjacent windows add up to that of a window twice as wide.
type Window struct {
	Sum    uint64
	Count  int64 // number of blocks
	Flawed bool  // a block has a flaw, so the window never compares equal

	key       int64 // base offset of its blocks, shifted right by Fingerprint.shift
	segment   int   // segment and position of its first block
	position  int64
	prevNext  int64 // end offset and leader epoch of the block before the window
	prevEpoch int32
	maxTime   int64 // largest timestamp of its intact blocks, in ms
}

// Fingerprint is the sequence of a log's windows, ascending.
type Fingerprint struct {
	shift   uint
	windows []Window
}

// Span is a range of offsets [From, To).
type Span struct{ From, To int64 }

// add adds the next block of the log. prevNext and prevEpoch are the end offset and leader epoch of the previous
// block.
func (f *Fingerprint) add(b *block.Block, prevNext int64, prevEpoch int32) {
	w := f.window(b.Base, Window{segment: b.Segment, position: b.Position, prevNext: prevNext, prevEpoch: prevEpoch})
	w.Sum += digest(b.Base, b.Last, b.Epoch, b.CRC, b.Length)
	w.Count++
	if b.Whole() {
		w.maxTime = max(w.maxTime, b.MaxTimestamp)
	}
	if b.Flaws != 0 {
		w.Flawed = true
	}
}

// window returns the window that contains a base offset. If that window does not exist yet, it is
// initialized from the argument fresh.
func (f *Fingerprint) window(base int64, fresh Window) *Window {
	fresh.key = base >> f.shift
	n := len(f.windows)
	if n == 0 || fresh.key > f.windows[n-1].key {
		if n == maxWindows {
			for len(f.windows) > maxWindows/2 {
				f.widen()
			}
			return f.window(base, fresh)
		}
		if n == cap(f.windows) {
			// Double the capacity. append grows large slices in smaller steps, and would copy five times as much.
			f.windows = slices.Grow(f.windows, min(max(n, 16), maxWindows-n))
		}
		f.windows = append(f.windows, fresh)
		return &f.windows[n]
	}
	if fresh.key == f.windows[n-1].key {
		return &f.windows[n-1]
	}
	// The offsets go backwards, which happens only in a damaged log.
	i, found := slices.BinarySearchFunc(f.windows, fresh.key, func(w Window, k int64) int { return cmp.Compare(w.key, k) })
	if !found {
		f.windows = slices.Insert(f.windows, i, fresh)
	}
	f.windows[i].Flawed = true
	return &f.windows[i]
}

// widen doubles the width of every window.
func (f *Fingerprint) widen() {
	f.shift++
	out := f.windows[:0]
	for _, w := range f.windows {
		w.key >>= 1
		if last := lists.LastOrNil(out); last != nil && last.key == w.key {
			last.Sum += w.Sum
			last.Count += w.Count
			last.maxTime = max(last.maxTime, w.maxTime)
			last.Flawed = last.Flawed || w.Flawed
			continue
		}
		out = append(out, w)
	}
	f.windows = out
}

// Differing returns the ascending spans of offsets, aligned to windows, in which two logs may differ. Outside
// these spans both logs have the same blocks. Any two spans are separated by at least one such block.
func (f *Fingerprint) Differing(o *Fingerprint) (spans []Span) {
	a, b := f.widened(o.shift), o.widened(f.shift)
	joined := false // the previous window differed too
	mark := func(key int64) {
		from := key << a.shift
		to := (key + 1) << a.shift
		if joined {
			lists.LastOrNil(spans).To = to
			return
		}
		spans = append(spans, Span{From: from, To: to})
		joined = true
	}
	var i, j int
	for i < len(a.windows) || j < len(b.windows) {
		switch {
		case j == len(b.windows) || i < len(a.windows) && a.windows[i].key < b.windows[j].key:
			mark(a.windows[i].key)
			i++
		case i == len(a.windows) || b.windows[j].key < a.windows[i].key:
			mark(b.windows[j].key)
			j++
		default:
			x, y := a.windows[i], b.windows[j]
			if x.Flawed || y.Flawed || x.Sum != y.Sum || x.Count != y.Count {
				mark(x.key)
			} else {
				joined = false
			}
			i++
			j++
		}
	}
	return spans
}

// widened returns the fingerprint with windows of at least 1<<shift offsets. It makes a copy if it has to widen
// them.
func (f *Fingerprint) widened(shift uint) *Fingerprint {
	if f.shift >= shift {
		return f
	}
	wide := &Fingerprint{shift: f.shift, windows: slices.Clone(f.windows)}
	for wide.shift < shift {
		wide.widen()
	}
	return wide
}

// Coarsen shrinks the fingerprint to at most 72 KiB, for a log that stays in memory for a long time. Later
// comparisons then read more blocks around each difference.
func (f *Fingerprint) Coarsen() {
	for len(f.windows) > maxWindows/16 {
		f.widen()
	}
	f.windows = slices.Clone(f.windows)
}

// before returns the window at which to start reading in order to find every block with an offset of at least
// from. That is the window before the one containing from, because a block can extend into the next window. nil
// means the start of the log.
func (f *Fingerprint) before(from int64, ascending bool) *Window {
	i, _ := slices.BinarySearchFunc(f.windows, from>>f.shift, func(w Window, k int64) int { return cmp.Compare(w.key, k) })
	if i == 0 {
		return nil
	}
	first := &f.windows[i-1]
	for ; !ascending && i < len(f.windows); i++ { // in an unordered log, a later window may start earlier in the files
		if w := &f.windows[i]; w.segment < first.segment || w.segment == first.segment && w.position < first.position {
			first = w
		}
	}
	return first
}

// digest hashes the fields that identify a block on every replica: offsets, leader epoch, CRC and length. The
// bundle format depends on this exact function.
func digest(base, last int64, epoch int32, crc uint32, length int64) uint64 {
	h := mix(uint64(base)^0x9e3779b97f4a7c15, uint64(last)^0xd1b54a32d192ed03)
	return mix(h^uint64(uint32(epoch))<<32^uint64(crc), uint64(length)^0x8cb92ba72f3d8dd7)
}

func mix(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a, b)
	return hi ^ lo
}
