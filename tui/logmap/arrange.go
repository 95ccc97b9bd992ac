package logmap

import (
	"slices"

	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// farthestMove is the number of columns by which a mark may move to make room for others.
const farthestMove = 6

// mark is the sign of an event, or of an epoch with its number. It is drawn entirely or not at all.
type mark struct {
	kind               Kind
	level              narrate.Level
	text               []rune
	style              ui.Style
	column, lastColumn int // where its event begins and ends
}

// covers reports whether the next mark only continues the range of this one.
func (m *mark) covers(next *mark) bool { return next.column <= m.lastColumn+1 && next.level <= m.level }

// placed is a mark with the column at which it is drawn.
type placed struct {
	*mark
	index int // in the order of the log
	at    int
}

// arrange places the marks side by side in the order of the log. Where they are too many, it leaves out the less important.
func arrange(marks []mark, columns int) (row []placed) {
	var trial []placed
	for _, kind := range []Kind{Damage, Loss, Finding, Truncation, UncleanElection, OpenTransaction, LogStart, Watermark, Remote, NewEpoch, Fencing, Gap} {
		for i := range marks {
			if marks[i].kind != kind {
				continue
			}
			after, _ := slices.BinarySearchFunc(row, i, func(p placed, index int) int { return p.index - index })
			trial = slices.Insert(append(trial[:0], row...), after, placed{mark: &marks[i], index: i})
			if spread(trial, columns) {
				row, trial = trial, row
			}
		}
	}
	return row
}

// spread moves marks that overlap to the right, and those beyond the edge back. It reports whether all stay near their places.
func spread(row []placed, columns int) bool {
	free := 0
	for i := range row {
		row[i].at = max(row[i].column, free)
		free = row[i].at + len(row[i].text)
	}
	end := columns
	for i := len(row) - 1; i >= 0; i-- {
		p := &row[i]
		p.at = min(p.at, end-len(p.text))
		end = p.at
		if p.at < 0 || max(p.at-p.column, p.column-p.at) > farthestMove {
			return false
		}
	}
	return true
}
