package kraft

import (
	"math/bits"
	"slices"
	"sort"

	"kafsck/batch"
	"kafsck/segment"
)

// markEvery is the distance between two marks, in bytes.
const markEvery = 32 << 10

// probeBuffer is the size of a read that looks at a few batches.
const probeBuffer = 2 * markEvery

// runningSum adds up a digest of every batch that was replayed. Two copies hold the same batches
// between two offsets if their sums grow by the same amount there.
type runningSum struct {
	total
	end   int64 // the offset after the last batch
	marks []mark
	file  *segmentFile // of the last mark
	due   int64        // position of the next one
}

// total is the sum of the digests of some batches, and their number.
type total struct {
	sum   uint64
	count int
}

// mark is the total before a batch. The first batch of every segment has one.
type mark struct {
	offset, position int64
	file             string
	total
}

func (s *runningSum) add(f *segmentFile, position int64, h *batch.Header) {
	if f != s.file || position >= s.due {
		s.marks = append(s.marks, mark{h.BaseOffset, position, f.Name, s.total})
		s.file, s.due = f, position+markEvery
	}
	s.total.add(h)
	s.end = h.NextOffset()
}

func (t *total) add(h *batch.Header) {
	t.sum += digest(h)
	t.count++
}

func digest(h *batch.Header) uint64 {
	hi, lo := bits.Mul64(uint64(h.BaseOffset)^0x9e3779b97f4a7c15, uint64(h.PartitionLeaderEpoch)<<32^uint64(h.CRC)^0xd1b54a32d192ed03)
	return hi ^ lo
}

// at returns the total before an offset, if a batch begins or ends there and can be read.
func (s *runningSum) at(in Input, offset int64) (t total, ok bool) {
	if offset == s.end {
		return s.total, true
	}
	m := s.marks[sort.Search(len(s.marks), func(i int) bool { return s.marks[i].offset > offset })-1]
	i := slices.IndexFunc(in.Logs, func(f File) bool { return f.Name == m.file })
	if m.offset == offset || i < 0 {
		return m.total, i >= 0
	}
	for f, err := range segment.Walk(in.Logs[i].R, in.Logs[i].Size, segment.ScanOptions{From: m.position, NextOffset: m.offset, BufferSize: probeBuffer, Reuse: true}) {
		if err != nil || f.Kind != segment.Batch || f.Damage != nil {
			break
		}
		if m.add(&f.Batch.Header); f.Batch.NextOffset() >= offset {
			return m.total, f.Batch.NextOffset() == offset
		}
	}
	return total{}, false
}

// Agree reports whether undamaged copies hold the same batches wherever they overlap, so that [Merge]
// would find no fork. logs are what [Read] returned for copies. It reads only a few batches; if it
// returns false, Merge has to decide.
func Agree(copies []Input, logs []*Log) bool {
	for i, l := range logs {
		if len(l.Damaged) > 0 || len(l.Gaps) > 0 {
			return false
		}
		for k, other := range logs[:i] {
			a, b := &l.batches, &other.batches
			if len(a.marks) == 0 || len(b.marks) == 0 {
				continue
			}
			from, to := max(a.marks[0].offset, b.marks[0].offset), min(a.end, b.end)
			if from >= to {
				continue
			}
			var apart [2]uint64
			for n, offset := range []int64{from, to} {
				x, foundX := a.at(copies[i], offset)
				y, foundY := b.at(copies[k], offset)
				if apart[n] = x.sum - y.sum; !foundX || !foundY {
					return false
				}
			}
			if apart[0] != apart[1] {
				return false
			}
		}
	}
	return true
}
