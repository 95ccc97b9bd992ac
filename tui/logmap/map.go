package logmap

import (
	"math"
	"slices"
	"sort"

	"kafsck/internal/lists"
	"kafsck/replica"
)

// Map is what is known about the shape of a log at one moment.
type Map struct {
	// Events are in the order of the log.
	Events []Event

	extent     extent
	points     []point // never empty
	axis       axis
	firstEpoch int32 // -1 if it is not known
	unchecked  spans
	drawn      *track // the last one, because a map can have thousands of events
}

// New joins a survey with the other evidence. It reads no file.
func New(s *Survey, e Evidence) *Map {
	found := s.findings()
	m := &Map{extent: s.extent, points: pointsOf(append(found.stretches, e.waypoints(s.extent)...))}
	hasEnd := m.addEnds(s.segments[0].BaseOffset, found.sawEnd, e.Analysed)
	m.axis = chooseAxis(m.points, hasEnd, e.Dir.Collected != nil)

	checked := e.checked(s.extent)
	if e.Analysed != nil && len(checked.rest(s.extent.size())) == 0 {
		// The analysis knows more than one batch and its neighbour, such as which base offset is wrong. It decodes no records.
		found.events = lists.Filter(found.events, func(e Event) bool { return e.isInRecords })
	}
	for _, c := range found.checked {
		checked = checked.with(c)
	}
	m.unchecked = checked.rest(s.extent.size())
	m.addEvents(append(e.events(), found.events...), hasEnd, e.Dir.NamedFiles)
	m.addFindings(e.Findings)
	m.describe(s.segments, e.Changes)
	return m
}

// IsChecked reports whether all of the log has been checked.
func (m *Map) IsChecked() bool { return len(m.unchecked) == 0 }

func (m *Map) first() point { return m.points[0] }
func (m *Map) last() point  { return lists.Last(m.points) }

// addEnds makes the points reach over all of the log, and reports whether its end is known. Otherwise that is extrapolated.
func (m *Map) addEnds(baseOffset int64, sawEnd bool, analysed *replica.Log) (hasEnd bool) {
	if len(m.points) == 0 {
		m.points = []point{{offset: max(baseOffset, 0), time: -1}}
	} else if first := m.first(); first.byte > 0 {
		m.points = slices.Insert(m.points, 0, point{offset: max(min(baseOffset, first.offset), 0), time: first.time})
	}
	last := m.last()
	size := m.extent.size()
	switch {
	case last.byte >= size:
	case analysed != nil && analysed.LogEndOffset > last.offset:
		m.points = append(m.points, point{byte: size, offset: analysed.LogEndOffset, time: analysed.MaxTimestamp})
	case analysed == nil && !sawEnd:
		perByte := float64(last.offset-m.first().offset+1) / float64(last.byte+1)
		more := min(perByte*float64(size-last.byte), float64(math.MaxInt64-last.offset)/2)
		m.points = append(m.points, point{byte: size, offset: last.offset + int64(more), time: -1})
		return false
	}
	return true
}

// addEvents keeps the events that lie within the log. isPart is set for named segments, whose log goes on in others.
func (m *Map) addEvents(events []Event, hasEnd, isPart bool) {
	m.firstEpoch = -1
	for _, e := range events {
		isAtStart := e.Offset <= m.first().offset
		isBeyond := hasEnd && e.Offset > m.last().offset
		isOutside := isBeyond || e.Offset < m.first().offset
		switch {
		case e.Kind == NewEpoch && isAtStart:
			m.firstEpoch = max(m.firstEpoch, e.epoch)
			continue
		case e.Kind == NewEpoch && isBeyond, e.Kind == LogStart && isAtStart:
			continue
		case (e.Kind == Fencing || e.Kind == UncleanElection) && (isOutside || e.Offset == m.last().offset):
			continue
		case e.Kind == Damage && isOutside:
			e.Offset = m.offsetAt(m.extent.byteOf(e.Segment, e.Position))
		case e.Kind == Watermark && isPart && isBeyond:
			continue
		case e.Kind == Watermark && isBeyond:
			e.Text += ", which is beyond the end of this log"
		}
		m.Events = append(m.Events, e)
	}
	m.Events = inOrder(m.Events)
}

// offsetAt estimates the offset at a byte.
func (m *Map) offsetAt(at int64) int64 {
	i, share := m.locate(at, byteOf)
	if share == 0 {
		return m.points[i].offset
	}
	return m.points[i].offset + int64(share*float64(m.points[i+1].offset-m.points[i].offset))
}

func byteOf(p point) int64   { return p.byte }
func offsetOf(p point) int64 { return p.offset }

// locate returns the last point at or before a byte or an offset, and how far that lies on the way to the next point.
func (m *Map) locate(n int64, of func(point) int64) (index int, share float64) {
	next := sort.Search(len(m.points), func(i int) bool { return of(m.points[i]) > n })
	if next == 0 || next == len(m.points) {
		return max(next-1, 0), 0
	}
	from := of(m.points[next-1])
	return next - 1, float64(n-from) / float64(of(m.points[next])-from)
}
