package overview

import (
	"math/bits"
	"slices"
	"sort"

	"kafsck/epoch"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// scale places offsets on columns: low is at column 0, high at column room. It may
// show any part of a log, down to a few offsets that take several columns each.
//
//	low                     high
//	0          60     110    200
//	├0──────────┼1─────┼4─────┤
//	column 0            column room
type scale struct {
	low, high int64
	room      int
}

// column returns the column of an offset, clamped to the edges.
func (s scale) column(offset int64) int {
	if s.high <= s.low || s.room <= 0 {
		return 0
	}
	// Use exact arithmetic, because offsets may differ by as little as 1 or as much as 2^63.
	hi, lo := bits.Mul64(uint64(min(max(offset, s.low), s.high)-s.low), uint64(s.room))
	c, _ := bits.Div64(hi, lo, uint64(s.high-s.low))
	return int(c)
}

// holds reports whether an offset is on the scale.
func (s scale) holds(offset int64) bool { return s.low <= offset && offset <= s.high }

// step returns the smallest visible move: one column, but at least one offset.
func (s scale) step() int64 { return max((s.high-s.low)/int64(max(s.room, 1)), 1) }

// zoom halves or doubles the scale around an offset, within bounds.
func (s scale) zoom(around int64, in bool, bounds scale) scale {
	size := s.high - s.low
	switch {
	case in:
		size = max(size/2, 4)
	case size > (bounds.high-bounds.low)/2:
		size = bounds.high - bounds.low
	default:
		size *= 2
	}
	return s.around(around, size, bounds)
}

// showing returns the scale, shifted so that offset is visible.
func (s scale) showing(offset int64, bounds scale) scale {
	if s.holds(offset) {
		return s
	}
	return s.around(offset, s.high-s.low, bounds)
}

// around returns a scale of size offsets, centred on offset as far as bounds allow.
func (s scale) around(offset, size int64, bounds scale) scale {
	size = min(size, bounds.high-bounds.low)
	s.low = max(min(offset-size/2, bounds.high-size), bounds.low)
	s.high = s.low + size
	return s
}

// lane is the bar of one replica.
type lane struct {
	status    state.Status
	sentence  string // what the copy holds
	label     string // not escaped
	from, to  int64  // log start and end
	ranges    epoch.Lineage
	spans     []laneSpan // painted in this order: the last one wins
	marks     []barMark
	empty     string // unescaped text shown in place of the bar; "" draws the bar
	readError string // follows empty, and may be shortened
	level     narrate.Level
}

// laneSpan is a part of a bar with its own fill.
type laneSpan struct {
	from, to int64
	fill     rune
	level    narrate.Level
}

// barMark is a notable offset on a bar. It has a symbol below the bar, and a text that is shown when the cursor is on
// it.
type barMark struct {
	at    int64
	sign  rune
	level narrate.Level
	text  string // not escaped
}

// The characters that bars are drawn with.
const (
	fillSame   = '─'
	fillDiffer = '═'
	fillLost   = '×'
	fillGap    = '┄'
	fillDamage = 'D'
	barBegin   = '├'
	barEpoch   = '┼'
	barEnd     = '┤'
	barCrowd   = '╫' // several epochs begin within one column
)

// bar draws a lane in room+1 cells. cursor is the column to highlight, or -1.
func (s scale) bar(l *lane, cursor int, st *ui.Theme) string {
	cells := slices.Repeat([]ui.StyledRune{{Char: ' ', Style: st.Text}}, s.room+1)
	if l.from < l.to && l.to > s.low && l.from < s.high {
		s.fillBar(l, cells, st)
	}
	if cursor >= 0 && cursor < len(cells) {
		cells[cursor].Style = cells[cursor].Style.Reverse(true)
	}
	return ui.RenderRunes(cells)
}

// columns returns the columns [c0, c1) that a range of offsets covers, which is at least one. ok is false if the range
// is entirely off the scale.
func (s scale) columns(from, to int64) (c0, c1 int, ok bool) {
	from, to = max(from, s.low), min(to, s.high)
	if from >= to {
		return 0, 0, false
	}
	c0 = s.column(from)
	return c0, max(s.column(to), c0+1), true
}

func (s scale) fillBar(l *lane, cells []ui.StyledRune, st *ui.Theme) {
	c0, c1, _ := s.columns(l.from, l.to)
	for c := c0; c < min(c1, len(cells)); c++ {
		cells[c] = ui.StyledRune{Char: fillGap, Style: st.Dim}
	}
	ranges := l.ranges
	// Visit only the epochs on the scale, because a lineage may be long.
	first := sort.Search(len(ranges), func(i int) bool { return ranges[i].To > s.low })
	taken := make([]bool, len(cells))
	for i := first; i < len(ranges) && ranges[i].From < s.high; i++ {
		r := ranges[i]
		from, to := max(r.From, l.from), min(r.To, l.to)
		a, b, ok := s.columns(from, to)
		if !ok {
			continue
		}
		k := st.Epoch(r.Epoch)
		for c := a; c < min(b, len(cells)); c++ {
			if !taken[c] {
				cells[c] = ui.StyledRune{Char: fillSame, Style: k}
			}
		}
		writeName := func(at int) {
			if name := ui.IDOrNone(r.Epoch); at+len(name) <= b {
				for n, c := range name {
					cells[at+n] = ui.StyledRune{Char: c, Style: k.Bold(true)}
				}
			}
		}
		if from < s.low { // the range begins left of the visible part
			if !taken[a] {
				writeName(a)
			}
			continue
		}
		switch {
		case taken[a]:
			cells[a].Char = barCrowd
			continue
		case from == l.from:
			cells[a] = ui.StyledRune{Char: barBegin, Style: k}
		default:
			cells[a] = ui.StyledRune{Char: barEpoch, Style: k}
		}
		taken[a] = true
		writeName(a + 1)
	}
	for _, x := range l.spans {
		a, b, ok := s.columns(max(x.from, l.from), min(x.to, l.to))
		if !ok {
			continue
		}
		for c := a; c < min(b, len(cells)); c++ {
			if r := cells[c].Char; r == fillSame || r == fillGap || r == fillDiffer {
				cells[c] = ui.StyledRune{Char: x.fill, Style: st.Level(x.level)}
			} else {
				cells[c].Style = st.Level(x.level)
			}
		}
	}
	if l.to <= s.high {
		end := min(c1, len(cells)-1)
		cells[end] = ui.StyledRune{Char: barEnd, Style: st.Text}
	}
}

// signs draws the marks and the cursor below a bar. cursor is -1 for none. If several marks share a column, the worst
// is shown.
func (s scale) signs(l *lane, cursor int, st *ui.Theme) string {
	cells := slices.Repeat([]ui.StyledRune{{Char: ' ', Style: st.Text}}, s.room+1)
	level := make([]narrate.Level, len(cells))
	for i := range l.marks {
		m := &l.marks[i]
		if !s.holds(m.at) {
			continue
		}
		c := s.column(m.at)
		if cells[c].Char == ' ' || m.level > level[c] {
			cells[c], level[c] = ui.StyledRune{Char: m.sign, Style: st.Level(m.level)}, m.level
		}
	}
	if cursor >= 0 && cursor < len(cells) {
		if cells[cursor].Char == ' ' {
			cells[cursor].Char = '▲'
		}
		cells[cursor].Style = cells[cursor].Style.Reverse(true)
	}
	return ui.RenderRunes(cells)
}

// axis labels the two ends of the scale and then each of ticks, in order. It skips a label that would run into an
// earlier one.
func (s scale) axis(ticks []int64) string {
	row := slices.Repeat([]rune{' '}, s.room+1)
	put := func(at int, word string) {
		at = min(at, len(row)-len(word))
		if at < 0 {
			return
		}
		for i := max(at-1, 0); i < min(at+len(word)+1, len(row)); i++ {
			if row[i] != ' ' {
				return
			}
		}
		copy(row[at:], []rune(word))
	}
	put(0, ui.Itoa(s.low))
	put(s.room, ui.Itoa(s.high))
	for _, t := range ticks {
		if s.holds(t) {
			put(s.column(t), ui.Itoa(t))
		}
	}
	return string(row)
}
