package stats

import (
	"bytes"
	"cmp"
	"hash/maphash"
	"math/bits"
	"slices"
)

// table counts the records of each text. Unlike Go's map, it has no pointer for each key that the garbage collector would
// follow, and its memory is known. The zero value is empty.
type table struct {
	// slots is a hash table with linear probing. A slot has 32 bits of the hash, and then the index of its entry plus one.
	// Its place comes from the highest bits, so that doubling the table reads and writes it in order.
	slots []uint64
	shift int
	pages []*page
	count int
	// size is the memory in bytes that the entries may take. It depends on nothing but the texts.
	size int64
}

// page has some entries. Pages never move, so growing copies no text.
type page struct {
	text    []byte
	entries []entry
}

// entry has the text of its page up to end, from the end of the entry before it.
type entry struct {
	Count
	end int
}

const (
	pageEntries = 1024
	firstSlots  = 64
	// entryBytes is for an entry, and for its slots while the table is doubled.
	entryBytes = 24 + 32
	// maxEntries keeps the index within its 32 bits.
	maxEntries = 1 << 31
)

// seed differs between runs, so that no input can be made to collide. No result depends on it.
var seed = maphash.MakeSeed()

func hashOf(text []byte) uint32 { return uint32(maphash.Bytes(seed, text)) }

// add counts records with a text.
func (t *table) add(text []byte, c Count) { t.addHashed(text, hashOf(text), c) }

// firstSlot returns where the search for a hash begins.
func (t *table) firstSlot(hash uint32) uint64 {
	if t.slots == nil {
		return 0
	}
	return t.slots[hash>>t.shift]
}

func (t *table) addHashed(text []byte, hash uint32, c Count) {
	if t.count >= len(t.slots)/4*3 {
		t.grow()
	}
	at := int(hash >> t.shift)
	for ; t.slots[at] != 0; at = (at + 1) & (len(t.slots) - 1) {
		slot := t.slots[at]
		if i := uint32(slot) - 1; uint32(slot>>32) == hash && bytes.Equal(t.text(i), text) {
			t.entry(i).add(c)
			return
		}
	}
	p := t.lastPage()
	p.text = append(p.text, text...)
	p.entries = append(p.entries, entry{c, len(p.text)})
	t.count++
	t.size += int64(len(text)) + entryBytes
	t.slots[at] = uint64(hash)<<32 | uint64(t.count)
}

// lastPage returns a page with room for an entry.
func (t *table) lastPage() *page {
	const mostReserved = 1 << 20
	switch n := len(t.pages); {
	case n == 0:
		t.pages = append(t.pages, new(page))
	case t.count%pageEntries == 0:
		expected := min(len(t.pages[n-1].text)/16*17, mostReserved)
		t.pages = append(t.pages, &page{make([]byte, 0, expected), make([]entry, 0, pageEntries)})
	}
	return t.pages[len(t.pages)-1]
}

func (t *table) grow() {
	old := t.slots
	t.slots = make([]uint64, max(2*len(old), firstSlots))
	t.shift = 32 - bits.TrailingZeros(uint(len(t.slots)))
	for _, slot := range old {
		if slot == 0 {
			continue
		}
		at := int(slot >> 32 >> t.shift)
		for t.slots[at] != 0 {
			at = (at + 1) & (len(t.slots) - 1)
		}
		t.slots[at] = slot
	}
}

func (t *table) entry(i uint32) *entry { return &t.pages[i/pageEntries].entries[i%pageEntries] }

func (t *table) text(i uint32) []byte {
	start := 0
	if i%pageEntries > 0 {
		start = t.entry(i - 1).end
	}
	return t.pages[i/pageEntries].text[start:t.entry(i).end]
}

// compareTexts puts the shorter text first, so that whole numbers come in their order.
func (t *table) compareTexts(a, b uint32) int {
	x, y := t.text(a), t.text(b)
	return cmp.Or(cmp.Compare(len(x), len(y)), bytes.Compare(x, y))
}

// compare puts the entry with more records first, and then the one with more bytes.
func (t *table) compare(a, b uint32) int {
	x, y := t.entry(a), t.entry(b)
	switch {
	case x.Records != y.Records:
		return cmp.Compare(y.Records, x.Records)
	case x.Bytes != y.Bytes:
		return cmp.Compare(y.Bytes, x.Bytes)
	}
	return t.compareTexts(a, b)
}

// largest returns the indexes of the first n entries in the order of compare.
func (t *table) largest(n int) []uint32 {
	n = min(n, t.count)
	best := make([]uint32, 0, min(2*n, t.count))
	cut := func() {
		slices.SortFunc(best, t.compare)
		best = best[:n]
	}
	isCut := false // best[n-1] is then the entry to beat
	for i := range uint32(t.count) {
		if isCut && t.compare(i, best[n-1]) > 0 {
			continue
		}
		if best = append(best, i); len(best) == 2*n {
			cut()
			isCut = true
		}
	}
	cut()
	return best
}
