package diagnosis

import (
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strings"

	"kafsck/epoch"
	"kafsck/internal/spans"
	"kafsck/internal/visible"
	"kafsck/replica"
)

// barStyle is the set of characters that bars are drawn with.
type barStyle struct {
	begin, fill, end rune
	crowd            rune // several epochs begin within one column
	gap              rune // offsets without a batch
	damage           rune
}

var (
	unicodeBars = barStyle{begin: '├', fill: '─', end: '┤', crowd: '╫', gap: '┄', damage: 'D'}
	asciiBars   = barStyle{begin: '|', fill: '-', end: '|', crowd: '#', gap: '.', damage: 'D'}
)

// bar is one line of the drawing. It shows the leader epochs of the offsets [from, to) of a log.
type bar struct {
	label    string
	from, to int64
	ranges   epoch.Lineage
	damaged  []replica.Span
	// These are set if the log has offsets outside [from, to).
	beginsEarlier, endsLater bool
	// isOpen is set if the end of the log is not known.
	isOpen bool
}

// drawBars draws bars to a common scale, below an axis of offsets. Each epoch's range begins with a mark, and shows the
// epoch number if there is room.
//
//	          0       60     110                  200
//	broker 1  ├0──────┼1─────┤
//	broker 2  ├0──────┼1─────┼4────────────────────┤
//
// width is the width of a line in columns. crowded is set if some column covers several epochs, and gaps
// if offsets without a batch were drawn.
func drawBars(bars []bar, width int, style barStyle, indent string) (lines []string, crowded, gaps bool) {
	low, high, labels := int64(math.MaxInt64), int64(math.MinInt64), 0
	for _, b := range bars {
		if b.from < b.to {
			low, high = min(low, b.from), max(high, b.to)
		}
		labels = max(labels, visible.Width(b.label))
	}
	if low >= high {
		return nil, false, false
	}
	room := max(width-len(indent)-labels-3, 20) // columns 0 … room; the last is the end mark of the longest log
	column := func(offset int64) int {          // use exact arithmetic, since offsets may differ by as little as 1 or as much as 2^63
		hi, lo := bits.Mul64(uint64(min(max(offset, low), high)-low), uint64(room))
		c, _ := bits.Div64(hi, lo, uint64(high-low))
		return int(c)
	}
	var ticks []int64
	end := fmt.Sprint(high)
	for _, b := range bars {
		if b.from >= b.to {
			lines = append(lines, fmt.Sprintf("%s%s  (no batches)", indent, visible.Pad(b.label, labels, false)))
			continue
		}
		cells := slices.Repeat([]rune{' '}, room+1)
		last := max(column(b.to), column(b.from)+1)
		for i := column(b.from); i < last; i++ {
			cells[i] = style.gap
		}
		cells[min(last, room)] = style.end
		marks := make([]int, room+1)
		for i, r := range b.ranges {
			from, to := max(r.From, b.from), min(r.To, b.to)
			if from >= to {
				continue
			}
			ticks = append(ticks, from)
			c0 := min(column(from), last-1)
			c1 := min(max(column(to), c0+1), last)
			for c := c0 + 1; c < c1; c++ {
				cells[c] = style.fill
			}
			if marks[c0]++; marks[c0] > 1 {
				cells[c0], crowded = style.crowd, true
				continue
			}
			cells[c0] = style.begin
			name := epochName(r.Epoch)
			until := c1
			if i+1 < len(b.ranges) {
				until = min(until, column(b.ranges[i+1].From))
			}
			if c0+len(name) < until {
				copy(cells[c0+1:], []rune(name))
			}
		}
		for _, d := range spans.Clip(b.damaged, b.from, b.to) {
			style.markDamage(cells, column(d.From), column(d.To))
		}
		if b.beginsEarlier {
			cells[column(b.from)] = '<'
		}
		if b.endsLater {
			cells[min(last, room)] = '>'
		}
		if b.isOpen {
			cells[min(last, room)] = '?'
			end = "?"
		}
		gaps = gaps || slices.Contains(cells, style.gap)
		lines = append(lines, fmt.Sprintf("%s%s  %s", indent, visible.Pad(b.label, labels, false), strings.TrimRight(string(cells), " ")))
	}
	return append([]string{indent + strings.Repeat(" ", labels) + "  " + axis(ticks, low, end, room, column)}, lines...), crowded, gaps
}

// markDamage marks the columns [from, to) of a bar, but keeps the marks and numbers of epochs. If those take all of the
// columns, it marks the next free one, or else the first.
func (s barStyle) markDamage(cells []rune, from, to int) {
	isMarked := false
	for c := from; c < len(cells) && (c < to || !isMarked); c++ {
		if cells[c] == s.fill || cells[c] == s.gap || cells[c] == s.damage {
			cells[c] = s.damage
			isMarked = true
		}
	}
	if !isMarked {
		cells[from] = s.damage
	}
}

// axis returns the line of offsets above the bars: the start of each epoch where there is room, and the greatest
// log end offset.
func axis(ticks []int64, low int64, end string, room int, column func(int64) int) string {
	slices.Sort(ticks)
	ticks = slices.Compact(append([]int64{low}, ticks...))
	limit := room + 1 - len(end)
	var line strings.Builder
	for _, t := range ticks {
		word := fmt.Sprint(t)
		at := column(t)
		if line.Len() > 0 && at <= line.Len() || at+len(word) >= limit {
			continue
		}
		line.WriteString(strings.Repeat(" ", at-line.Len()) + word)
	}
	return line.String() + strings.Repeat(" ", max(limit-line.Len(), 0)) + end
}
