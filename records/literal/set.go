package literal

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
)

const (
	// maxWindow is the number of bytes by which a text is first recognised.
	maxWindow = 2 * wordBytes
	// maxPieceBits keeps the table of pieces within the processor's second cache.
	maxPieceBits = 20
	// minPrefix is the length from which a beginning that all texts share is rare enough to be looked for.
	minPrefix = 4
)

// Set finds any of very many texts, such as a list of ids. Its speed hardly depends on their number, or on how much they
// have in common.
//
// All texts have a window of the same length at the same place, which is after their common beginning if possible. As in a
// [Filter], the input is sampled so that each window has a piece at a sample. A first table says where in a window such a
// piece occurs, and a second whether that window exists. Only then are the texts looked up, once for each of their lengths.
// If the common beginning is long enough, a search for it replaces the sampling.
type Set struct {
	indexes map[string]int
	lengths []int
	prefix  string // "" if the input is sampled

	windowStart, window, step int
	pieceMask                 uint64
	windowMasks               [2]uint64 // for the two words that a window may have
	pieces                    []uint8   // by hash, a bit for each offset in a window
	pieceShift                uint
	windows                   []uint64 // by hash, one bit
	windowShift               uint
}

// NewSet prepares the search for at least one text. It keeps the map, in which each text has an index and none is empty.
func NewSet(indexes map[string]int) *Set {
	s := &Set{indexes: indexes}
	var prefix string
	for t := range indexes {
		if len(s.lengths) == 0 {
			prefix = t
		}
		for !strings.HasPrefix(t, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
		if i, known := slices.BinarySearch(s.lengths, len(t)); !known {
			s.lengths = slices.Insert(s.lengths, i, len(t))
		}
	}
	if len(prefix) >= minPrefix && hasVectors {
		s.prefix = prefix
	}
	s.window = min(s.lengths[0], maxWindow)
	s.windowStart = min(len(prefix), s.lengths[0]-s.window)
	piece := max(min(s.window, 4), (s.window+1)/2)
	s.step = min(s.window-piece+1, 8)
	s.pieceMask = firstBytes(piece)
	s.windowMasks = [2]uint64{firstBytes(min(s.window, wordBytes)), firstBytes(max(s.window-wordBytes, 0))}

	const sparseness = 6 // One entry in 2⁶ is used.
	pieceBits := min(bits.Len(uint(len(indexes)*s.step))+sparseness, maxPieceBits)
	if s.prefix != "" {
		pieceBits = 1 // Nothing is sampled.
	}
	s.pieces = make([]uint8, 1<<pieceBits)
	s.pieceShift = uint(64 - pieceBits)
	windowBits := bits.Len(uint(len(indexes))) + sparseness
	s.windows = make([]uint64, 1<<windowBits/64)
	s.windowShift = uint(64 - windowBits)
	for t := range indexes {
		window := []byte(t[s.windowStart:][:s.window])
		h := s.windowHash(window)
		s.windows[h/64] |= 1 << (h % 64)
		for offset := range s.step {
			s.pieces[s.pieceHash(paddedWord(window[offset:]))] |= 1 << offset
		}
	}
	return s
}

func firstBytes(n int) uint64 { return ^uint64(0) >> (8 * (wordBytes - n)) }

func (s *Set) pieceHash(word uint64) uint64 {
	return (word & s.pieceMask) * goldenRatio >> (s.pieceShift % 64)
}

// windowHash returns the hash of the window that b begins with.
func (s *Set) windowHash(b []byte) uint64 {
	return s.hashOfWords(paddedWord(b), paddedWord(b[min(len(b), wordBytes):]))
}

// hashOfWords returns the hash of the window that two words begin with.
func (s *Set) hashOfWords(first, second uint64) uint64 {
	h := bits.RotateLeft64((first&s.windowMasks[0])*goldenRatio, 29)
	return (h ^ (second & s.windowMasks[1])) * goldenRatio >> (s.windowShift % 64)
}

func (s *Set) hasWindow(hash uint64) bool { return s.windows[hash/64]&(1<<(hash%64)) != 0 }

// Any calls accept with the index and the range of each occurrence of a text in b, until it returns true. It reports
// whether that happened. The occurrences are not in order.
func (s *Set) Any(b []byte, accept func(index, start, end int) bool) bool {
	if s.prefix != "" {
		return s.anyAfterPrefix(b, accept)
	}
	for at := s.skip(b, 0); at < len(b); at = s.skip(b, at+s.step) {
		for offsets := s.pieces[s.pieceHash(paddedWord(b[at:]))]; offsets != 0; offsets &= offsets - 1 {
			if s.anyAt(b, at-bits.TrailingZeros8(offsets)-s.windowStart, accept) {
				return true
			}
		}
	}
	return false
}

// anyAfterPrefix gathers many positions before it tests them, because nearly every record has the prefix. Stopping at each
// one would cost two mispredicted branches.
func (s *Set) anyAfterPrefix(b []byte, accept func(index, start, end int) bool) bool {
	var found candidates
	positions := make([]uint16, 0, 2*len(found))
	at := 0
	last := len(b) - len(s.prefix) - maxWindow // up to here, a full window can be read
	for last-at >= groupBytes {
		groups := min((last-at)/groupBytes, len(found))
		used := allOfThree(b[at:], s.prefix, groups, &found)
		positions = found.appendPositions(positions[:0], used)
		for _, position := range positions {
			start := at + int(position)
			// anyAt makes this test too, but the call would cost more than the test.
			window := (*[maxWindow]byte)(b[start+s.windowStart:])
			hash := s.hashOfWords(binary.LittleEndian.Uint64(window[:]), binary.LittleEndian.Uint64(window[wordBytes:]))
			if s.hasWindow(hash) && s.anyAt(b, start, accept) {
				return true
			}
		}
		at += groups * groupBytes
	}
	for {
		i := index(b[at:], s.prefix)
		if i < 0 || s.anyAt(b, at+i, accept) {
			return i >= 0
		}
		at += i + 1
	}
}

// skip passes over the samples that are no piece of a window, and stops early near the end of b.
func (s *Set) skip(b []byte, at int) int {
	for at+wordBytes <= len(b) && s.pieces[s.pieceHash(binary.LittleEndian.Uint64(b[at:]))] == 0 {
		at += s.step
	}
	return at
}

// anyAt is Any for the texts that begin at one position.
func (s *Set) anyAt(b []byte, start int, accept func(index, start, end int) bool) bool {
	if start < 0 || start+s.lengths[0] > len(b) {
		return false
	}
	if !s.hasWindow(s.windowHash(b[start+s.windowStart:])) {
		return false
	}
	for _, length := range s.lengths {
		end := start + length
		if end > len(b) {
			break
		}
		if i, found := s.indexes[string(b[start:end])]; found && accept(i, start, end) {
			return true
		}
	}
	return false
}
