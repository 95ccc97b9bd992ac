package logmap

import (
	"slices"
	"sort"

	"kafsck/internal/lists"
	"kafsck/internal/parse"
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
	period     *parse.Span // nil unless the times are complete and in order
}

// The reasons for an axis of offsets.
const (
	noEnd       = "end not read"
	inBundle    = "from a bundle"
	noTimes     = "no timestamps"
	someTimes   = "times missing"
	oneTime     = "all at one time"
	unsortedLog = "times unordered"
	inBursts    = "times in bursts"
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
	if a.whyOffsets == "" {
		var latest int64
		for _, p := range points {
			latest = max(latest, p.time)
			a.values = append(a.values, latest)
		}
		a.period = &parse.Span{First: a.values[0], Last: latest}
		if !a.isCrowded(points) {
			return a
		}
		a.whyOffsets = inBursts
	}
	a.values = nil
	for _, p := range points {
		a.values = append(a.values, p.offset)
	}
	return a
}

// isCrowded reports whether a tenth of the columns would have most of the offsets. It assumes one width, so that the axis
// does not change with the window.
func (a *axis) isCrowded(points []point) bool {
	const columns = 60
	offsets := make([]float64, columns)
	for i := 1; i < len(points); i++ {
		first := columnOf(a.share(i-1), columns)
		last := columnOf(a.share(i), columns)
		for c := first; c <= last; c++ {
			offsets[c] += float64(points[i].offset-points[i-1].offset) / float64(last-first+1)
		}
	}
	slices.Sort(offsets)
	var inFullest float64
	for _, n := range offsets[columns-columns/10:] {
		inFullest += n
	}
	return inFullest > float64(lists.Last(points).offset-points[0].offset)/2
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

// Period returns the times of the log, if they are complete and in order.
func (m *Map) Period() (period parse.Span, isKnown bool) {
	if m.axis.period == nil {
		return period, false
	}
	return *m.axis.period, true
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
