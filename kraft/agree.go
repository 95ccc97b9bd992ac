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

// runningSum adds up a digest of every batch that was replayed. Two copies hold the same batches
// between two offsets if their sums grow by the same amount there.
type runningSum struct {
	sum   uint64
	end   int64 // the offset after the last batch
	marks []mark
	file  *segmentFile // of the last mark
	due   int64        // position of the next one
}

// mark is the sum before a batch. The first batch of every segment has one.
type mark struct {
	offset, position int64
	file             string
	sum              uint64
}

func (s *runningSum) add(f *segmentFile, position int64, h *batch.Header) {
	if f != s.file || position >= s.due {
		s.marks = append(s.marks, mark{h.BaseOffset, position, f.Name, s.sum})
		s.file, s.due = f, position+markEvery
	}
	s.sum, s.end = s.sum+digest(h), h.NextOffset()
}

func digest(h *batch.Header) uint64 {
	hi, lo := bits.Mul64(uint64(h.BaseOffset)^0x9e3779b97f4a7c15, uint64(h.PartitionLeaderEpoch)<<32^uint64(h.CRC)^0xd1b54a32d192ed03)
	return hi ^ lo
}

// at returns the sum before an offset, if a batch begins or ends there and can be read.
func (s *runningSum) at(in Input, offset int64) (sum uint64, ok bool) {
	if offset == s.end {
		return s.sum, true
	}
	m := s.marks[sort.Search(len(s.marks), func(i int) bool { return s.marks[i].offset > offset })-1]
	i := slices.IndexFunc(in.Logs, func(f File) bool { return f.Name == m.file })
	if m.offset == offset || i < 0 {
		return m.sum, i >= 0
	}
	for f, err := range segment.Walk(in.Logs[i].R, in.Logs[i].Size, segment.ScanOptions{From: m.position, NextOffset: m.offset, Reuse: true}) {
		if err != nil || f.Kind != segment.Batch || f.Damage != nil {
			break
		}
		if m.sum += digest(&f.Batch.Header); f.Batch.NextOffset() >= offset {
			return m.sum, f.Batch.NextOffset() == offset
		}
	}
	return 0, false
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
				if apart[n] = x - y; !foundX || !foundY {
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
