package segment

import (
	"hash/crc32"
	"math"

	"kafsck/batch"
)

const (
	sideBuffer = 256 << 10 // bytes of one read while searching
	// maxItems bounds what one search remembers of the stretch it has passed. Where there
	// is more, the stretch is searched in parts.
	maxItems = 4096
	// maxTornKey bounds the key of a message that the file cuts off before its value length. With a longer key, the
	// bytes are probably not a message. 1 MiB is Kafka's default limit for an entire message.
	maxTornKey = 1 << 20
	// slack is what may be read beyond the budget, for files of a few batches.
	slack = 2 * sideBuffer
)

// search finds where the chain continues after damage. It has its own window, so that the main one only moves forward,
// and it keeps track of its cost.
type search struct {
	*scanner
	span int64 // the size of the scan, on which the budget is based

	side   window // where the search is
	stream []byte // a buffer for bytes that are in neither window
	peeked [headPeek]byte
	aside  int64 // bytes read past both windows
	work   int64 // bytes looked at or checksummed, read or not
	// doubtful counts the bytes claimed by headers that no records seem to follow, whether or not their CRC was
	// computed.
	doubtful int64
	walked   chain // the last one that was walked to its end
	items    []item
	run      zeroRun
	covered  runningCRC

	// sure is the position of the next proven header that an earlier search found, or the size if there is none. A
	// header is proven if its batch is intact and another header follows. sure is below the current position if it is
	// unknown.
	sure     int64
	sureBase int64 // its base offset; the highest int64 if there is none
	// unfinished is set if the last search stopped in the middle of a gap.
	unfinished bool
}

// item is a run of zeros or an embedded batch inside a gap.
type item struct {
	pos, end int64
	embedded bool // else zeros
	head     head // of the embedded batch
	// fits is set for an intact batch with possible offsets that no plausible header follows.
	fits bool
}

// found is the result of a search.
type found struct {
	end     int64 // the gap ends here, or its first part if the search is unfinished
	resume  int64 // where the chain goes on; the size if nowhere
	trueEnd int64 // > 0: the suspect's CRC verifies up to here
}

// next finds where the chain continues after the suspect a. It also fills items.
func (s *search) next(a *suspect) (found, error) {
	from := a.pos + 1
	if s.unfinished {
		from = a.pos
	}
	s.unfinished = false
	return s.look(a, from, s.size)
}

// behindZeros is next for a run of zeros [from, end).
func (s *search) behindZeros(from, end int64) (found, error) {
	s.unfinished = false
	return s.look(&suspect{pos: end}, max(from+1, end-overhead+2), s.size)
}

// trueEnd looks inside a damaged batch for an end up to which its CRC verifies: then the
// length is what was damaged. 0 if there is none.
func (s *search) trueEnd(a *suspect) (int64, error) {
	if !a.sane || a.total() > MaxRaw {
		return 0, nil
	}
	found, err := s.look(a, a.pos+a.minTotal(), a.end())
	return found.trueEnd, err
}

// look searches the positions [from, to). If to is below the size, it looks only for the true end of the suspect a.
func (s *search) look(a *suspect, from, to int64) (found, error) {
	s.items = s.items[:0]
	s.run = zeroRun{start: -1}
	s.covered = newRunningCRC(a)
	accept := to == s.size
	known := accept && s.sure > from
	if known {
		to = s.sure
	}
	cut := int64(-1) // beyond it items are not remembered

	p := from
	for p < to {
		if s.spent(0) {
			return found{}, errSpent
		}
		if len(s.items) >= maxItems && cut < 0 {
			cut = p
			if known {
				break
			}
		}
		b, err := s.bytes(p)
		if err != nil {
			return found{}, err
		}
		i, passed := candidate(b, p+int64(len(b)) == s.size)
		c := p + int64(i)
		if i < 0 || c >= to {
			passed = int(min(int64(passed), to-p))
			if err := s.pass(b[:passed], p, cut); err != nil {
				return found{}, err
			}
			p += int64(passed)
			continue
		}
		h := readHead(b[i:])
		ok, fits, err := s.header(c, &h)
		if err != nil {
			return found{}, err
		}
		if ok && s.covered.active && c-a.pos >= a.minTotal() {
			if err := s.feed(c); err != nil {
				return found{}, err
			}
			if s.covered.sum == a.crc {
				return found{trueEnd: c}, nil
			}
		}
		if ok = ok && fits && accept && (!known || h.total() <= to-c); ok {
			if ok, err = s.worth(c, &h); err == nil && ok {
				ok, err = s.sound(c, &h)
			}
			if err != nil {
				return found{}, err
			}
		}
		if !ok {
			if err := s.pass(b[:i+1], p, cut); err != nil {
				return found{}, err
			}
			p = c + 1
			continue
		}
		if err := s.pass(b[:i], p, cut); err != nil {
			return found{}, err
		}
		s.endRun(c, cut)
		it := item{pos: c, end: c + h.total(), embedded: true, head: h}
		proven, err := s.judge(a, &it)
		switch {
		case err != nil:
			return found{}, err
		case proven:
			s.sure, s.sureBase = c, h.base
			return s.settle(cut), nil
		case known && it.fits && h.next <= s.sureBase:
			return found{end: c, resume: c}, nil
		}
		if cut < 0 {
			s.items = append(s.items, it)
		}
		if err := s.feed(it.end); err != nil {
			return found{}, err
		}
		p = it.end
	}
	if !accept {
		return found{}, nil
	}
	s.endRun(min(p, to), cut)
	if cut >= 0 && known {
		s.unfinished = true
		return found{end: cut, resume: s.sure}, nil
	}
	if end, err := s.endsHere(a, p); err != nil || end > 0 {
		return found{trueEnd: end}, err
	}
	if known {
		return found{end: s.sure, resume: s.sure}, nil
	}
	s.sure, s.sureBase = s.size, math.MaxInt64
	return s.settle(cut), nil
}

// pass records bytes at pos in which no batch begins.
func (s *search) pass(b []byte, pos, cut int64) error {
	s.work += int64(len(b))
	s.zeros(b, pos, cut)
	return s.feed(pos + int64(len(b)))
}

// header reports whether a plausible header begins at pos, and whether the file has all the bytes that it claims. A
// message counts as plausible only if it is complete.
func (s *search) header(pos int64, h *head) (sane, fits bool, err error) {
	fits = h.total() >= h.minTotal() && h.total() <= s.size-pos
	if !h.legacy() || !h.sane {
		return h.sane, fits, nil
	}
	sane, err = s.fillsExactly(pos, h)
	return sane, fits, err
}

// judge decides whether an intact batch after or inside the suspect is proven to belong to the log. If it is not, judge
// sets it.fits.
func (s *search) judge(a *suspect, it *item) (proven bool, err error) {
	base, floor := it.head.base, s.offsets.floor
	// A real batch inside or after the suspect must have higher offsets than the suspect; any other is embedded. Use
	// the lowest possible end of the suspect's offsets, because its last offset delta may be the damaged field.
	holds := a.holds(it.end)
	above := int64(0)
	if (holds || a.sane && !a.sized && a.damage != nil && !a.legacy()) && s.offsets.near(a.base) {
		above = a.base + int64(max(a.count, 1))
	}
	switch {
	case base >= floor && base >= above:
		// An embedded batch may have any offset. A real one follows the suspect closely: no more offsets are missing
		// than bytes were skipped.
		it.fits = !holds || base >= a.next && base-a.next <= it.pos-a.pos
		if it.end == s.size {
			return it.fits, nil
		}
		return s.headerAt(it.end)
	case base >= floor:
		// Only the suspect's header contradicts this batch, and a chain to the tail outweighs that header.
		return s.leads(it.pos, &it.head, toTail)
	case !holds:
		return s.leads(it.pos, &it.head, toEnd)
	}
	return false, nil
}

// settle decides, now that the next proven header is known, which of the intact batches before it belongs to the log:
// the first whose offsets agree with that header.
func (s *search) settle(cut int64) found {
	f := found{end: s.sure, resume: s.sure}
	for i, it := range s.items {
		if it.fits && it.head.next <= s.sureBase {
			f.end, f.resume = it.pos, it.pos
			s.items = s.items[:i]
			return f
		}
	}
	if cut >= 0 {
		f.end = cut
		s.unfinished = true
	}
	return f
}

// endsHere tests whether the suspect ends at a place that no header marks: the end of the file, or the zeros of a
// preallocated file. The first of those zeros may belong to the batch.
func (s *search) endsHere(a *suspect, p int64) (int64, error) {
	if !s.covered.active {
		return 0, nil
	}
	if p == s.size && s.covered.sum == a.crc && s.size-a.pos >= a.minTotal() {
		return s.size, nil
	}
	for _, it := range s.items {
		from := max(it.pos, a.pos+a.minTotal())
		if it.embedded || from > it.end {
			continue
		}
		sum, err := s.crc(0, a.table(), a.pos+a.covered(), from)
		if err != nil {
			return 0, err
		}
		for end := from; end <= min(from+headPeek, it.end); end++ {
			if sum == a.crc {
				return end, nil
			}
			sum = crc32.Update(sum, a.table(), zeroBlock[:1])
		}
		break
	}
	return 0, nil
}

// candidate returns the index of the next position in b where a header may stand, or -1,
// and how many positions it has ruled out. atEnd: the file ends with b.
func candidate(b []byte, atEnd bool) (i, passed int) {
	n := len(b) - headPeek + 1
	if atEnd {
		n = len(b) - minLegacy + 1
	}
	for i := range max(n, 0) {
		magic := b[i+16]
		if magic > 2 || b[i] >= 0x80 || b[i+8] >= 0x80 {
			continue
		}
		if magic == 2 {
			if i+headPeek <= len(b) && saneAttributes(b[i:]) {
				return i, i
			}
			continue
		}
		if b[i+17] <= 15 && be32(b[i+8:]) >= batch.LegacyMinSize {
			return i, i
		}
	}
	if atEnd {
		return -1, len(b)
	}
	return -1, n
}
