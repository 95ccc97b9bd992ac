package logmap

import (
	"slices"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/lists"
	"kafsck/tui/internal/ui"
)

// The signs of the second line. Each state has its own, so that none depends on a colour.
const (
	signChecked    = '─'
	signUnchecked  = '?'
	signGap        = '┄'
	signLost       = '×'
	signLoss       = 'L'
	signDamage     = 'D'
	signWarning    = '!'
	signEpoch      = '┼'
	signFirstEpoch = '├'
	signWatermark  = 'H'
)

// nearby are the distances by which a sign may move if another one has its column, in the order of preference.
var nearby = []int{0, 1, -1, 2, -2}

// track is the line of events.
type track struct {
	*Map
	theme  *ui.Theme
	cells  []ui.StyledRune
	signs  []int           // the index of the event that begins in each column, or -1
	levels []narrate.Level // of the loss or damage in each column

	isUnchecked []bool
}

func (m *Map) track(columns int, st *ui.Theme) *track {
	t := &track{Map: m, theme: st, signs: slices.Repeat([]int{-1}, columns), levels: make([]narrate.Level, columns)}
	t.cells = slices.Repeat([]ui.StyledRune{{Char: signChecked, Style: st.Text}}, columns)
	for _, s := range m.unchecked {
		t.fill(s, byteOf, signUnchecked, st.Dim)
	}
	for _, cell := range t.cells {
		t.isUnchecked = append(t.isUnchecked, cell.Char == signUnchecked)
	}
	for _, kind := range []Kind{Gap, Loss, Damage} {
		for e := range lists.Pointers(m.Events) {
			if e.Kind == kind {
				t.fillRange(e)
			}
		}
	}
	for _, kind := range []Kind{Damage, Loss, Watermark, NewEpoch, Gap} {
		t.placeSigns(kind)
	}
	t.drawSigns()
	return t
}

// columnsOf returns the first and the last column of a range of bytes or offsets.
func (t *track) columnsOf(s span, of func(point) int64) (first, last int) {
	const inside = 1e-9 // keeps a range that ends where a column begins out of that column
	first = columnOf(t.shareOf(s.from, of), len(t.cells))
	return first, max(columnOf(t.shareOfEnd(s.to, of)-inside, len(t.cells)), first)
}

func (t *track) fill(s span, of func(point) int64, sign rune, style ui.Style) (first, last int) {
	first, last = t.columnsOf(s, of)
	for c := first; c <= last; c++ {
		t.cells[c] = ui.StyledRune{Char: sign, Style: style}
	}
	return first, last
}

func (t *track) fillRange(e *Event) {
	covered, of := t.rangeOf(e)
	sign := signOf(e)
	if e.Kind == Loss {
		sign = signLost
	}
	if covered.to <= covered.from {
		return
	}
	first, last := t.fill(covered, of, sign, t.styleOf(e))
	for c := first; c <= last && e.Kind != Gap; c++ {
		t.levels[c] = max(t.levels[c], e.Level)
	}
}

// rangeOf returns the bytes of damage, and the offsets of any other event.
func (t *track) rangeOf(e *Event) (span, func(point) int64) {
	if e.Kind == Damage {
		return span{t.extent.byteOf(e.Segment, e.Position), t.extent.byteOf(e.Segment, e.Position+e.length)}, byteOf
	}
	return span{e.Offset, e.end}, offsetOf
}

// placeSigns finds a column for each event of a kind. Those that are near each other share one.
func (t *track) placeSigns(kind Kind) {
	previous := -1
	at := -1
	for i := range t.Events {
		e := &t.Events[i]
		if e.Kind != kind {
			continue
		}
		column, _ := t.columnsOf(t.rangeOf(e))
		if column != previous {
			at = t.freeColumn(column, kind)
		}
		previous = column
		isLessSerious := at >= 0 && t.signs[at] >= 0 && t.Events[t.signs[at]].Level > e.Level
		if at >= 0 && !isLessSerious {
			t.signs[at] = i
		}
	}
}

// freeColumn returns the nearest column without the sign of another kind, or -1.
func (t *track) freeColumn(column int, kind Kind) int {
	for _, distance := range nearby {
		c := column + distance
		isInside := c >= 0 && c < len(t.signs)
		if isInside && (t.signs[c] < 0 || t.Events[t.signs[c]].Kind == kind) {
			return c
		}
	}
	return -1
}

// drawSigns restores the order of the log among signs that have made room for each other, and numbers the epochs.
func (t *track) drawSigns() {
	for from := 0; from < len(t.signs); from++ {
		length := slices.Index(append(slices.Clip(t.signs[from:]), -1), -1)
		slices.Sort(t.signs[from : from+length])
		from += length
	}
	for c, i := range t.signs {
		if i >= 0 {
			t.cells[c] = ui.StyledRune{Char: signOf(&t.Events[i]), Style: t.styleOf(&t.Events[i])}
		}
	}
	if t.firstEpoch >= 0 {
		t.addLabel(0, string(signFirstEpoch)+ui.Itoa(t.firstEpoch))
	}
	for c, i := range t.signs {
		if i >= 0 && t.Events[i].Kind == NewEpoch {
			t.addLabel(c+1, ui.Itoa(t.Events[i].epoch))
		}
	}
}

// addLabel writes a text from a column on, unless that would hide an event.
func (t *track) addLabel(column int, text string) {
	label := []rune(text)
	isEvent := func(c ui.StyledRune) bool {
		return !slices.Contains([]rune{signChecked, signUnchecked, signLost}, c.Char)
	}
	if column+len(label) > len(t.cells) || slices.ContainsFunc(t.cells[column:column+len(label)], isEvent) {
		return
	}
	for i, char := range label {
		t.cells[column+i] = ui.StyledRune{Char: char, Style: t.theme.Key}
	}
}

func signOf(e *Event) rune {
	if e.Kind == Damage && e.Level < narrate.LevelDamage {
		return signWarning
	}
	return [...]rune{Gap: signGap, Damage: signDamage, NewEpoch: signEpoch, Loss: signLoss, Watermark: signWatermark}[e.Kind]
}

func (t *track) styleOf(e *Event) ui.Style {
	switch e.Kind {
	case NewEpoch:
		return t.theme.Key
	case Watermark:
		return t.theme.Strong
	}
	return t.theme.Level(e.Level)
}
