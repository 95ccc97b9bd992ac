package logmap

import (
	"slices"
	"sort"

	"kafsck/internal/base/lists"
	"kafsck/internal/base/parse"
)

// tolerance is the share of a log's period by which its timestamps may step back. The clocks of producers always differ a
// little, and such a step is about as wide as a column.
const tolerance = 50

// axis gives each point its distance from the left edge.
type axis struct {
	// whyOffsets is "" if the axis is the time.
	whyOffsets string
	values     []int64 // ascending, one for each point
	hasEnd     bool
}

// The reasons for an axis of offsets.
const (
	noEnd       = "end not read"
	inBundle    = "from a bundle"
	noTimes     = "no timestamps"
	someTimes   = "times missing"
	oneTime     = "all at one time"
	unsortedLog = "times unordered"
)

func chooseAxis(points []point, hasEnd, isBundle bool) axis {
	a := axis{hasEnd: hasEnd}
	switch {
	case isBundle: // It has no segments to sample.
		a.whyOffsets = inBundle
	case !hasEnd:
		a.whyOffsets = noEnd
	default:
		a.whyOffsets = whyNotTime(points)
	}
	var latest int64
	for _, p := range points {
		latest = max(latest, p.time)
		if a.whyOffsets == "" {
			a.values = append(a.values, latest)
		} else {
			a.values = append(a.values, p.offset)
		}
	}
	return a
}

func whyNotTime(points []point) string {
	latest := int64(-1)
	var stepBack int64
	for _, p := range points {
		latest = max(latest, p.time)
		stepBack = max(stepBack, latest-p.time)
	}
	switch {
	case latest < 0:
		return noTimes
	case slices.ContainsFunc(points, func(p point) bool { return p.time < 0 }):
		return someTimes
	case stepBack > (latest-points[0].time)/tolerance:
		return unsortedLog
	case latest == points[0].time:
		return oneTime
	}
	return ""
}

// Period returns the times of the log, if they are its axis.
func (m *Map) Period() (period parse.Span, isKnown bool) {
	return parse.Span{First: m.axis.values[0], Last: lists.Last(m.axis.values)}, m.axis.whyOffsets == ""
}

// share returns where a point lies, from 0 to 1.
func (a *axis) share(index int) float64 {
	length := lists.Last(a.values) - a.values[0]
	if length <= 0 {
		return 0
	}
	return float64(a.values[index]-a.values[0]) / float64(length)
}

// shareOf returns where a byte or an offset lies on the axis.
func (m *Map) shareOf(n int64, of func(point) int64) float64 {
	i, part := m.locate(n, of)
	if part == 0 {
		return m.axis.share(i)
	}
	return m.axis.share(i) + part*(m.axis.share(i+1)-m.axis.share(i))
}

// shareOfEnd is shareOf for the end of a range, which lies before a pause at that place.
func (m *Map) shareOfEnd(n int64, of func(point) int64) float64 {
	i := sort.Search(len(m.points), func(i int) bool { return of(m.points[i]) >= n })
	if i < len(m.points) && of(m.points[i]) == n {
		return m.axis.share(i)
	}
	return m.shareOf(n, of)
}
