package logmap

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// track is the line of events.
type track struct {
	*Map
	theme  *ui.Theme
	cells  []ui.StyledRune
	levels []narrate.Level // of the loss or damage in each column

	isUnchecked []bool
	volumes     []rune // the bars of the first line
}

func (m *Map) track(columns int, st *ui.Theme) *track {
	if m.drawn != nil && len(m.drawn.cells) == columns && m.drawn.theme == st {
		return m.drawn
	}
	t := &track{Map: m, theme: st, levels: make([]narrate.Level, columns)}
	t.cells = slices.Repeat([]ui.StyledRune{{Char: signChecked, Style: st.Text}}, columns)
	for _, s := range m.unchecked {
		t.fill(s, byteOf, signUnchecked, st.Dim)
	}
	for _, cell := range t.cells {
		t.isUnchecked = append(t.isUnchecked, cell.Char == signUnchecked)
	}
	for _, kind := range []Kind{Gap, OpenTransaction, Watermark, LogStart, Truncation, Loss, Damage} { // A later range covers an earlier one.
		for e := range lists.Pointers(m.Events) {
			if e.Kind == kind {
				t.fillRange(e)
			}
		}
	}
	isMark := make([]bool, columns)
	for _, p := range arrange(t.marks(), columns) {
		for i, char := range p.text {
			t.cells[p.at+i] = ui.StyledRune{Char: char, Style: p.style}
			isMark[p.at+i] = true
		}
	}
	t.markSegments(isMark)
	t.volumes = t.bars(columns)
	m.drawn = t
	return t
}

// markSegments draws where segments begin, unless they are too many. A boundary hides no mark, and no range of one column.
func (t *track) markSegments(isMark []bool) {
	starts := t.extent[1 : len(t.extent)-1]
	if len(starts) > len(t.cells)/2 {
		return
	}
	for _, start := range starts {
		c := columnOf(t.shareOf(start, byteOf), len(t.cells))
		continuesRange := c > 0 && t.cells[c-1].Char == t.cells[c].Char
		if !isMark[c] && (t.cells[c].Char == signChecked || continuesRange) {
			t.cells[c].Char = signSegment
		}
	}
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
	switch {
	case e.Kind == LogStart && !e.isInDoubt:
		t.fill(span{t.first().offset, e.Offset}, offsetOf, SignDeleted, t.theme.Dim)
	case covered.from < covered.to:
		first, last := t.fill(covered, of, signOf(e), t.styleOf(e))
		isMissing := e.Kind == Loss || e.Kind == Damage
		for c := first; c <= last && isMissing; c++ {
			t.levels[c] = max(t.levels[c], e.Level)
		}
	}
}

// rangeOf returns the bytes of damage, and the offsets of any other event.
func (t *track) rangeOf(e *Event) (span, func(point) int64) {
	switch e.Kind {
	case Damage:
		return t.bytesOf(e), byteOf
	case OpenTransaction, Watermark:
		return span{e.Offset, t.last().offset}, offsetOf
	}
	return span{e.Offset, e.end}, offsetOf
}

// marks returns the signs of the events in the order of the log. Neighbours of one kind share a mark.
func (t *track) marks() (marks []mark) {
	events := t.Events
	if len(events) > 0 && events[0].Kind == Remote { // It lies before the first epoch of the segments.
		marks = append(marks, mark{kind: Remote, text: []rune{signRemote}, style: t.theme.Strong})
		events = events[1:]
	}
	if t.firstEpoch >= 0 {
		marks = append(marks, mark{kind: NewEpoch, text: epochLabel(signFirstEpoch, t.firstEpoch), style: t.theme.Key})
	}
	latest := map[Kind]int{} // the index of the last mark of each kind
	for e := range lists.Pointers(events) {
		m := mark{kind: e.Kind, level: e.Level, text: []rune{signOf(e)}, style: t.styleOf(e)}
		m.column, m.lastColumn = t.columnsOf(t.rangeOf(e))
		if e.Kind == NewEpoch {
			m.text = epochLabel(signEpoch, e.epoch)
		}
		i, hasPrevious := latest[e.Kind]
		switch {
		case hasPrevious && e.Kind == NewEpoch && m.column < marks[i].column+len(marks[i].text):
			marks[i].text = epochLabel(signEpochs, e.epoch)
		case hasPrevious && e.Kind != NewEpoch && marks[i].covers(&m):
			marks[i].lastColumn = max(marks[i].lastColumn, m.lastColumn)
		default:
			latest[e.Kind] = len(marks)
			marks = append(marks, m)
		}
	}
	return marks
}

func epochLabel(sign rune, epoch int32) []rune { return []rune(string(sign) + ui.Itoa(epoch)) }

func (t *track) styleOf(e *Event) ui.Style {
	switch e.Kind {
	case NewEpoch:
		return t.theme.Key
	case Watermark, LogStart, Remote, Fencing:
		return t.theme.Strong
	}
	return t.theme.Level(e.Level)
}
