package literal

import (
	"encoding/binary"
)

const (
	// maxLength limits the part of a text that is sampled. Longer steps would gain nothing, since memory is read in
	// cache lines.
	maxLength = 64
	// maxDirect is the length up to which sampling is slower than a direct search.
	maxDirect = 3
	tableBits = 14
	wordBytes = 8
	// goldenRatio spreads the bits of a word over the upper half of a product.
	goldenRatio = 0x9e3779b97f4a7c15
	// caseBits makes ASCII letters equal in both cases. It does that to other bytes too, so candidates are compared again.
	caseBits = 0x2020202020202020
)

// finder looks for any of several texts at once, by sampling. A text of n bytes has n-q+1 overlapping pieces of q bytes.
// So if the input is sampled every n-q+1 bytes, each occurrence has one of its pieces at a sample. Unlike the shifts of
// Boyer and Moore, the samples do not depend on each other, so the processor tests several at a time.
type finder struct {
	direct choice    // short texts or a single one, which are looked for one by one
	single *rareByte // nil unless one text is sampled, and its case matters

	step   int
	mask   uint64               // selects the q bytes of a sample
	table  [1 << tableBits]bool // which hashes have pieces
	pieces map[uint32][]piece   // by hash
}

// piece is the part of a text that begins at an offset.
type piece struct {
	text   *text
	offset int
}

func newFinder(c choice) *finder {
	f := &finder{pieces: map[uint32][]piece{}}
	var sampled choice
	for _, t := range c {
		isShort := len(t.bytes) <= maxDirect && !t.fold && len(c) <= maxDirect
		isSingle := len(c) == 1 && !t.fold && hasVectors
		if t.rare || isShort || isSingle {
			f.direct = append(f.direct, t)
		} else {
			sampled = append(sampled, t)
		}
	}
	n := sampled.shortest()
	q := min(n, max(n/2, 3), wordBytes)
	f.step = n - q + 1
	f.mask = firstBytes(q) &^ caseBits
	if len(sampled) == 1 && !sampled[0].fold {
		f.single = &rareByte{text: &sampled[0], distance: stopCost * f.step}
	}
	for i := range sampled {
		t := &sampled[i]
		// The end of a text is sampled, because ids have their common part at the start.
		first := len(t.bytes) - n
		for offset := first; offset < first+f.step; offset++ {
			h := hash(paddedWord([]byte(t.bytes[offset:])), f.mask)
			f.table[h] = true
			f.pieces[h] = append(f.pieces[h], piece{t, offset})
		}
	}
	return f
}

func hash(word, mask uint64) uint32 {
	return uint32((word & mask) * goldenRatio >> (64 - tableBits))
}

// paddedWord returns the first eight bytes, with zeros for those that are missing.
func paddedWord(b []byte) uint64 {
	if len(b) >= wordBytes {
		return binary.LittleEndian.Uint64(b)
	}
	var word [wordBytes]byte
	copy(word[:], b)
	return binary.LittleEndian.Uint64(word[:])
}

// in reports whether b contains one of the texts.
func (f *finder) in(b []byte) bool {
	for _, t := range f.direct {
		if t.in(b) {
			return true
		}
	}
	if len(f.pieces) == 0 {
		return false
	}
	if f.single != nil {
		if found, known := f.single.in(b); known {
			return found
		}
	}
	for at := f.skip(b, 0); at < len(b); at = f.skip(b, at+f.step) {
		h := hash(paddedWord(b[at:]), f.mask)
		if !f.table[h] {
			continue
		}
		for _, p := range f.pieces[h] {
			if at >= p.offset && p.text.begins(b[at-p.offset:]) {
				return true
			}
		}
	}
	return false
}

// skip passes over the samples that are no piece of a text, and stops early near the end of b. Nearly all time is spent
// here. The array and the remainder let the compiler drop the bounds checks.
func (f *finder) skip(b []byte, at int) int {
	const reach = 4 * maxLength
	step := int(uint(f.step) % maxLength)
	mask := f.mask
	table := &f.table
	for ; at+reach <= len(b); at += 4 * step {
		window := (*[reach]byte)(b[at : at+reach])
		switch {
		case table[hash(binary.LittleEndian.Uint64(window[:]), mask)]:
			return at
		case table[hash(binary.LittleEndian.Uint64(window[step:]), mask)]:
			return at + step
		case table[hash(binary.LittleEndian.Uint64(window[2*step:]), mask)]:
			return at + 2*step
		case table[hash(binary.LittleEndian.Uint64(window[3*step:]), mask)]:
			return at + 3*step
		}
	}
	for at+wordBytes <= len(b) && !table[hash(binary.LittleEndian.Uint64(b[at:]), mask)] {
		at += step
	}
	return at
}

// in reports whether b contains a text whose case matters.
func (t *text) in(b []byte) bool {
	for {
		i := index(b, t.bytes)
		if i < 0 || t.begins(b[i:]) {
			return i >= 0
		}
		b = b[i+1:]
	}
}

// begins reports whether b may begin with the text.
func (t *text) begins(b []byte) bool {
	if len(b) < len(t.bytes) {
		return false
	}
	if !t.fold {
		return string(b[:len(t.bytes)]) == t.bytes && (t.accepts == nil || (*t.accepts)(b[len(t.bytes):]))
	}
	for i := range len(t.bytes) {
		if b[i]|0x20 != t.bytes[i]|0x20 {
			return false
		}
	}
	return true
}
