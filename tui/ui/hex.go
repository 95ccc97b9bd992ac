package ui

import (
	"cmp"
	"context"
	"fmt"

	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
)

// HexPane shows bytes in hex and as ASCII, with a cursor and a highlighted range.
//
//	1577  00 00 00 00 00 00 00 64  00 00 01 34 00 00 00 02 │.......d...4....│
//	└ position in the file         └ lit: the field that is selected
type HexPane struct {
	Src         *HexSource
	Cursor      int64 // byte of src
	TopRow      int64 // first visible row
	Highlighted [2]int64
	perRow      int
	height      int
}

// HexSource provides size bytes, whose displayed positions start at base. If file is set, window holds only the part
// that starts at position at, and the rest is read on demand.
type HexSource struct {
	File       *logdir.File
	Base, Size int64
	window     []byte
	at         int64
	loading    bool
}

// MemoryBytes returns a source for bytes that are in memory.
func MemoryBytes(b []byte, base int64) *HexSource {
	return &HexSource{Base: base, Size: int64(len(b)), window: b}
}

// Bytes returns the range [from, to) if it is in memory.
func (s *HexSource) Bytes(from, to int64) ([]byte, bool) {
	if from < s.at || to > s.at+int64(len(s.window)) {
		return nil, false
	}
	return s.window[from-s.at : to-s.at], true
}

const hexWindow = 256 << 10

// HexWidth returns the width in cells of a row of n bytes whose position has the given number of digits.
func HexWidth(n, digits int) int { return digits + 2 + 3*n + (n-1)/8 + 2 + n }

// bytesPerRow is how many bytes fit on a row of w cells: 32, 16, 8 or 4.
func bytesPerRow(w, digits int) int {
	for _, n := range []int{32, 16, 8} {
		if HexWidth(n, digits) <= w {
			return n
		}
	}
	return 4
}

// MoveTo moves the cursor and keeps it in sight.
func (p *HexPane) MoveTo(pos int64) {
	p.Cursor = max(min(pos, p.Src.Size-1), 0)
	if p.perRow > 0 {
		row := p.Cursor / int64(p.perRow)
		p.TopRow = max(min(p.TopRow, row), row-int64(max(p.height, 1))+1)
	}
}

// Highlight marks a range and scrolls to its start.
func (p *HexPane) Highlight(from, to int64) {
	p.Highlighted = [2]int64{from, to}
	p.MoveTo(from)
	if p.perRow == 0 {
		return
	}
	// Also show the end of the range if there is room.
	h := int64(max(p.height, 1))
	if last := (to - 1) / int64(p.perRow); last >= p.TopRow+h {
		p.TopRow = min(last-h+1, from/int64(p.perRow))
	}
}

// Handle applies a navigation intent. It returns false for any other intent.
func (p *HexPane) Handle(in Intent) bool {
	rows, moves := Step(in, max(p.height, 1))
	switch pos := p.Cursor + int64(rows*max(p.perRow, 1)); {
	case in == Left:
		p.MoveTo(pos - 1)
	case in == Right:
		p.MoveTo(pos + 1)
	case in == Top:
		p.MoveTo(0)
	case in == Bottom:
		p.MoveTo(p.Src.Size - 1)
	case !moves:
		return false
	case in != Up && in != Down || 0 <= pos && pos < p.Src.Size: // up and down keep the column
		p.MoveTo(pos)
	}
	return true
}

// Load returns a task for the bytes that are visible and not in memory.
func (p *HexPane) Load() Task {
	s := p.Src
	if s == nil || s.loading {
		return nil
	}
	from, to := p.window()
	if _, ok := s.Bytes(from, to); ok {
		return nil
	}
	s.loading = true
	return func(ctx context.Context) any {
		f, err := logseek.Open(ctx, s.File)
		if err != nil {
			return err
		}
		defer f.Close()
		at := max(from-hexWindow/2, 0)
		b, err := f.Bytes(s.Base+at, min(hexWindow, s.Size-at))
		return Result(Callback(func() Task {
			s.loading, s.at, s.window = false, at, b
			return p.Load()
		}), err)
	}
}

// Failed allows another load after one that ended with an error.
func (p *HexPane) Failed() {
	if p.Src != nil {
		p.Src.loading = false
	}
}

// window is the part that is visible, or would be on a usual screen.
func (p *HexPane) window() (from, to int64) {
	per, h := int64(cmp.Or(p.perRow, 16)), int64(max(p.height, 64))
	from = min(p.TopRow*per, max(p.Src.Size-1, 0))
	return from, min(from+h*per, p.Src.Size)
}

// View draws h rows of at most w cells.
func (p *HexPane) View(w, h int, focus bool, st *Theme) []string {
	if p.Src == nil {
		return nil
	}
	size := p.Src.Size
	digits := len(Itoa(p.Src.Base + max(size-1, 0)))
	per := bytesPerRow(w, digits)
	if per != p.perRow || h != p.height {
		p.perRow, p.height = per, h
		p.TopRow = min(p.TopRow, p.Cursor/int64(per))
		p.MoveTo(p.Cursor)
	}
	var out []string
	for row := p.TopRow; row < p.TopRow+int64(h) && row*int64(per) < size; row++ {
		from := row * int64(per)
		to := min(from+int64(per), size)
		label := fmt.Sprintf("%*d", digits, p.Src.Base+from)
		if b, ok := p.Src.Bytes(from, to); ok {
			out = append(out, st.Dim.Render(label)+"  "+HexRow(b, per, func(i int) Style { return p.styleOf(from+int64(i), b[i], focus, st) }))
		} else {
			out = append(out, st.Dim.Render(label+"  …"))
		}
	}
	return out
}

func (p *HexPane) styleOf(pos int64, c byte, focus bool, st *Theme) Style {
	switch {
	case pos == p.Cursor && focus:
		return st.Cell
	case pos >= p.Highlighted[0] && pos < p.Highlighted[1]:
		return st.highlight
	case c == 0:
		return st.Dim
	case c >= 0x20 && c < 0x7f:
		return st.Text
	}
	return st.Key
}

// HexRow draws up to perRow bytes in hex and as ASCII. The space between two bytes of the same style has that style
// too.
func HexRow(b []byte, perRow int, lookOf func(i int) Style) string {
	var hex, ascii []StyledRune
	for i := range perRow {
		digits, k, gap := "  ", Style{}, StyledRune{Char: ' '}
		if i < len(b) {
			digits, k = fmt.Sprintf("%02x", b[i]), lookOf(i)
			if ascii = append(ascii, StyledRune{rune(b[i]), k}); b[i] < 0x20 || b[i] > 0x7e {
				ascii[i].Char = '.'
			}
		}
		if i > 0 {
			if lists.Last(hex).Style == k {
				gap.Style = k
			}
			if hex = append(hex, gap); i%8 == 0 {
				hex = append(hex, gap)
			}
		}
		hex = append(hex, StyledRune{rune(digits[0]), k}, StyledRune{rune(digits[1]), k})
	}
	return RenderRunes(hex) + "  " + RenderRunes(ascii)
}
