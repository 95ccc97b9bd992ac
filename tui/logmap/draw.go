package logmap

import (
	"time"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// Height is the number of lines of a map.
const Height = 2

// labelsFrom is the width from which the map has labels on both sides.
const labelsFrom = 60

// Picture is a map at one width.
type Picture struct {
	Lines []string
	// Legend has a styled entry for each sign that the lines have, apart from Extras. Those are not worth a line of the screen.
	Legend, Extras []string
}

// Draw returns the map in w cells. cursor is nil in an empty list.
func (m *Map) Draw(w int, cursor *Cursor, st *ui.Theme) Picture {
	if m.extent.size() == 0 {
		return m.drawEmpty(w, st)
	}
	left, right := m.labels(w)
	leftWidth := max(ui.Width(left[0]), ui.Width(left[1]))
	rightWidth := max(ui.Width(right[0]), ui.Width(right[1]))
	if w >= labelsFrom { // The bars then stay in place while the labels change.
		leftWidth = max(leftWidth, len(unsortedLog))
		rightWidth = max(rightWidth, len("99% checked"))
	}
	columns := max(w-leftWidth-1-rightWidth-min(rightWidth, 1), 1)
	t := m.track(columns, st)
	var lines []string
	for i, cells := range [Height][]ui.StyledRune{t.volume(cursor), t.cells} {
		line := st.Dim.Render(ui.Fit(left[i], leftWidth)) + " " + ui.RenderRunes(cells)
		lines = append(lines, line+words.Prefixed(" ", st.Dim.Render(right[i])))
	}
	return Picture{Lines: lines, Legend: t.legend(false), Extras: t.legend(true)}
}

// drawEmpty describes a log without bytes in one line, with its faults first.
func (m *Map) drawEmpty(w int, st *ui.Theme) Picture {
	events := lists.Filter(m.Events, func(e Event) bool { return e.Kind != Remote }) // The list names the remote part.
	lists.SortStableBy(events, func(e Event) int { return -int(e.Level) })
	text := "The " + words.When(len(events) < len(m.Events), "local ") + "log is empty at offset " + ui.Itoa(m.first().offset)
	for _, e := range events {
		text += "; " + e.Text
	}
	style := st.Dim
	if len(events) > 0 && events[0].Level.Fault() {
		style = st.Level(events[0].Level)
		text = string(signOf(&events[0])) + " " + text
	}
	return Picture{Lines: []string{style.Render(ui.Cut(visible.Escape(text)+".", w))}}
}

// labels returns the texts beside the two lines.
func (m *Map) labels(w int) (left, right [Height]string) {
	period, _ := m.Period()
	isTime := m.axis.whyOffsets == ""
	switch {
	case w < labelsFrom:
		return [Height]string{"by", words.If(isTime, "time", "offset")}, right
	case isTime:
		left[0], right[0] = periodLabels(period.First, period.Last)
		left[1] = "bytes by time"
	default:
		left = [Height]string{"by offset " + ui.Itoa(m.first().offset), m.axis.whyOffsets}
		right[0] = words.If(m.axis.hasEnd, ui.Itoa(max(m.last().offset-1, m.first().offset)), "?")
	}
	right[1] = "all checked"
	if !m.IsChecked() {
		right[1] = ui.Itoa(m.percentChecked()) + "% checked"
	}
	return left, right
}

func (m *Map) percentChecked() int64 {
	checked := m.extent.size()
	for _, s := range m.unchecked {
		checked -= s.to - s.from
	}
	return min(int64(100*float64(checked)/float64(m.extent.size())), 99)
}

// periodLabels returns the ends of a period in UTC, as exactly as its length calls for.
func periodLabels(fromMs, toMs int64) (from, to string) {
	const (
		second = 1000
		day    = 24 * 60 * 60 * second
	)
	first := time.UnixMilli(fromMs).UTC()
	last := time.UnixMilli(toMs).UTC()
	switch {
	case last.Year() > 9999:
		return ui.Timestamp(fromMs), "far future"
	case toMs-fromMs < 2*second:
		return first.Format("15:04:05.000"), last.Format("15:04:05.000")
	case toMs-fromMs > 180*day:
		return first.Format(time.DateOnly), last.Format(time.DateOnly)
	case fromMs/day != toMs/day:
		return first.Format("Jan 02 15:04"), last.Format("Jan 02 15:04")
	}
	return first.Format("Jan 02 15:04:05"), last.Format(time.TimeOnly)
}

// volume returns the first line. The cursor lies there, so that it hides no event.
func (t *track) volume(cursor *Cursor) []ui.StyledRune {
	var cells []ui.StyledRune
	for c, bar := range t.volumes {
		style := t.theme.Field()
		switch {
		case t.levels[c] != narrate.LevelNone:
			style = t.theme.Level(t.levels[c]).Bold(false)
		case bar == unknownVolume || t.isUnchecked[c]:
			style = t.theme.Dim
		}
		cells = append(cells, ui.StyledRune{Char: bar, Style: style})
	}
	if cursor != nil {
		share := t.shareOf(cursor.Offset, offsetOf)
		if cursor.Offset < 0 {
			share = t.shareOf(t.extent.byteOf(cursor.Segment, cursor.Position), byteOf)
		}
		cells[columnOf(share, len(cells))] = ui.StyledRune{Char: signCursor, Style: t.theme.Strong}
	}
	return cells
}
