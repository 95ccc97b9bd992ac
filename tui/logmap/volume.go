package logmap

import (
	"slices"

	"kafsck/internal/lists"
)

// blindShare is the share of a log from which the bytes between two points are too many to be spread evenly.
const blindShare = 16

var barRunes = []rune(" ▁▂▃▄▅▆▇█")

const unknownVolume = '░'

// columnOf returns the column at a share of the axis.
func columnOf(share float64, columns int) int {
	return max(min(int(share*float64(columns)), columns-1), 0)
}

// notBatches returns the bytes that are known to be zeros, junk or the like.
func (m *Map) notBatches() (bytes spans) {
	for e := range lists.Pointers(m.Events) {
		if e.isNoBatch {
			bytes = bytes.with(m.bytesOf(e))
		}
	}
	return bytes
}

// bytesOf returns where damage lies.
func (m *Map) bytesOf(e *Event) span {
	return span{m.extent.byteOf(e.Segment, e.Position), m.extent.byteOf(e.Segment, e.Position+e.length)}
}

// bars returns the bytes of the batches in each column as a bar. Only a column without any is blank.
func (m *Map) bars(columns int) []rune {
	bytes := make([]float64, columns)
	isBlind := make([]bool, columns)
	notBatches := m.notBatches()
	for i := 1; i < len(m.points); i++ {
		size := m.points[i].byte - m.points[i-1].byte - notBatches.within(span{m.points[i-1].byte, m.points[i].byte})
		from := m.axis.share(i - 1)
		to := m.axis.share(i)
		first := columnOf(from, columns)
		last := columnOf(to, columns)
		isUnexplored := !m.points[i].endsBatch && size > m.extent.size()/blindShare
		if first == last {
			bytes[first] += float64(size)
			continue
		}
		for c := first; c <= last && size > 0; c++ {
			overlap := min(to, float64(c+1)/float64(columns)) - max(from, float64(c)/float64(columns))
			if isUnexplored {
				isBlind[c] = isBlind[c] || overlap > 0
			} else {
				bytes[c] += float64(size) * max(overlap, 0) / (to - from)
			}
		}
	}
	most := slices.Max(bytes)
	bars := make([]rune, columns)
	for c, n := range bytes {
		switch {
		case isBlind[c]:
			bars[c] = unknownVolume
		case n > 0:
			bars[c] = barRunes[max(int(n/most*float64(len(barRunes)-1)+0.5), 1)]
		default:
			bars[c] = barRunes[0]
		}
	}
	return bars
}
