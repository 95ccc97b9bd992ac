package tui

import (
	"cmp"
	"context"
	"fmt"

	"kafsck/internal/logseek"
	"kafsck/logdir"
)

// hexPane shows bytes in hex and as ASCII, with a cursor, a lit range and no more of
// them in memory than are looked at.
//
//	1577  00 00 00 00 00 00 00 64  00 00 01 34 00 00 00 02 │.......d...4....│
//	└ position in the file         └ lit: the field that is selected
type hexPane struct {
	src         *hexSource
	cursor      int64 // byte of src
	topRow      int64 // first visible row
	highlighted [2]int64
	perRow      int
	height      int
}

// hexSource is size bytes, labelled with positions from base on. If file is set, window holds only
// the part from at on, and the rest is read on demand.
type hexSource struct {
	file       *logdir.File
	base, size int64
	window     []byte
	at         int64
	loading    bool
}

// memoryBytes returns a source for bytes that are in memory.
func memoryBytes(b []byte, base int64) *hexSource {
	return &hexSource{base: base, size: int64(len(b)), window: b}
}

// bytes returns the range [from, to) if it is in memory.
func (s *hexSource) bytes(from, to int64) ([]byte, bool) {
	if from < s.at || to > s.at+int64(len(s.window)) {
		return nil, false
	}
	return s.window[from-s.at : to-s.at], true
}

const hexWindow = 256 << 10

// hexWidth is the cells that n bytes a row take, with positions of digits digits.
func hexWidth(n, digits int) int { return digits + 2 + 3*n + (n-1)/8 + 2 + n }

// bytesPerRow is how many bytes fit on a row of w cells: 32, 16, 8 or 4.
func bytesPerRow(w, digits int) int {
	for _, n := range []int{32, 16, 8} {
		if hexWidth(n, digits) <= w {
			return n
		}
	}
	return 4
}

// moveTo moves the cursor and keeps it in sight.
func (p *hexPane) moveTo(pos int64) {
	p.cursor = max(min(pos, p.src.size-1), 0)
	if p.perRow > 0 {
		row := p.cursor / int64(p.perRow)
		p.topRow = max(min(p.topRow, row), row-int64(max(p.height, 1))+1)
	}
}

// highlight lights a range and brings its beginning into sight.
func (p *hexPane) highlight(from, to int64) {
	p.highlighted = [2]int64{from, to}
	p.moveTo(from)
	if p.perRow == 0 {
		return
	}
	// With its end as well if there is room.
	h := int64(max(p.height, 1))
	if last := (to - 1) / int64(p.perRow); last >= p.topRow+h {
		p.topRow = min(last-h+1, from/int64(p.perRow))
	}
}

// handle takes a navigation intent; false: it is none.
func (p *hexPane) handle(in intent) bool {
	rows, moves := step(in, max(p.height, 1))
	switch pos := p.cursor + int64(rows*max(p.perRow, 1)); {
	case in == left:
		p.moveTo(pos - 1)
	case in == right:
		p.moveTo(pos + 1)
	case in == top:
		p.moveTo(0)
	case in == bottom:
		p.moveTo(p.src.size - 1)
	case !moves:
		return false
	case in != up && in != down || 0 <= pos && pos < p.src.size: // up and down keep the column
		p.moveTo(pos)
	}
	return true
}

// load is work for the bytes that are visible and not in memory.
func (p *hexPane) load() task {
	s := p.src
	if s == nil || s.loading {
		return nil
	}
	from, to := p.window()
	if _, ok := s.bytes(from, to); ok {
		return nil
	}
	s.loading = true
	return func(ctx context.Context) any {
		f, err := logseek.Open(ctx, s.file)
		if err != nil {
			return err
		}
		defer f.Close()
		at := max(from-hexWindow/2, 0)
		b, err := f.Bytes(s.base+at, min(hexWindow, s.size-at))
		return result(callback(func() task {
			s.loading, s.at, s.window = false, at, b
			return p.load()
		}), err)
	}
}

// failed allows another load after one that ended with an error.
func (p *hexPane) failed() {
	if p.src != nil {
		p.src.loading = false
	}
}

// window is the part that is visible, or would be on a usual screen.
func (p *hexPane) window() (from, to int64) {
	per, h := int64(cmp.Or(p.perRow, 16)), int64(max(p.height, 64))
	from = min(p.topRow*per, max(p.src.size-1, 0))
	return from, min(from+h*per, p.src.size)
}

// view draws h rows of at most w cells.
func (p *hexPane) view(w, h int, focus bool, st *theme) []string {
	if p.src == nil {
		return nil
	}
	size := p.src.size
	digits := len(itoa(p.src.base + max(size-1, 0)))
	per := bytesPerRow(w, digits)
	if per != p.perRow || h != p.height {
		p.perRow, p.height = per, h
		p.topRow = min(p.topRow, p.cursor/int64(per))
		p.moveTo(p.cursor)
	}
	var out []string
	for row := p.topRow; row < p.topRow+int64(h) && row*int64(per) < size; row++ {
		from := row * int64(per)
		to := min(from+int64(per), size)
		label := fmt.Sprintf("%*d", digits, p.src.base+from)
		if b, ok := p.src.bytes(from, to); ok {
			out = append(out, st.dim.Render(label)+"  "+hexRow(b, per, func(i int) style { return p.styleOf(from+int64(i), b[i], focus, st) }))
		} else {
			out = append(out, st.dim.Render(label+"  …"))
		}
	}
	return out
}

func (p *hexPane) styleOf(pos int64, c byte, focus bool, st *theme) style {
	switch {
	case pos == p.cursor && focus:
		return st.cell
	case pos >= p.highlighted[0] && pos < p.highlighted[1]:
		return st.highlight
	case c == 0:
		return st.dim
	case c >= 0x20 && c < 0x7f:
		return st.text
	}
	return st.key
}

// hexRow draws up to perRow bytes in hex and as ASCII. The space between two bytes of the same look
// has that look too.
func hexRow(b []byte, perRow int, lookOf func(i int) style) string {
	var hex, ascii []styledRune
	for i := range perRow {
		digits, k, gap := "  ", style{}, styledRune{char: ' '}
		if i < len(b) {
			digits, k = fmt.Sprintf("%02x", b[i]), lookOf(i)
			if ascii = append(ascii, styledRune{rune(b[i]), k}); b[i] < 0x20 || b[i] > 0x7e {
				ascii[i].char = '.'
			}
		}
		if i > 0 {
			if hex[len(hex)-1].style == k {
				gap.style = k
			}
			if hex = append(hex, gap); i%8 == 0 {
				hex = append(hex, gap)
			}
		}
		hex = append(hex, styledRune{rune(digits[0]), k}, styledRune{rune(digits[1]), k})
	}
	return renderRunes(hex) + "  " + renderRunes(ascii)
}
