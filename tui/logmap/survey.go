package logmap

import (
	"context"
	"maps"
	"slices"
	"sync"

	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/replica/anomaly"
	"kafsck/segment"
	"kafsck/verdict/narrate"
)

// These limit the memory of a survey. Beyond allBatches, it keeps one batch for each of thinnedBatches equal parts of the log.
const (
	allBatches     = 4096
	thinnedBatches = 1024
	mostEvents     = 1024 // of each kind
	mostSpans      = 4096
)

// smallLog is the size up to which Explore reads all of a log, whose index has too few entries to show a shape.
const smallLog = 256 << 10

var unknownOffsets = span{-1, -1}

// Survey collects what has been read of a log. It is safe for concurrent use.
type Survey struct {
	segments []*logdir.Segment
	extent   extent

	lock     sync.Mutex
	revision int
	batches  map[int64]stretch // by their first byte
	parts    map[int64]bool    // the parts that have a batch from the thinning
	checked  spans
	events   map[identity]Event
	counts   map[Kind]int
	sawEnd   bool // no batch follows the last one of batches
}

// NewSurvey returns an empty survey. It reads nothing.
func NewSurvey(segments []*logdir.Segment) *Survey {
	return &Survey{
		segments: segments, extent: extentOf(segments),
		batches: map[int64]stretch{}, parts: map[int64]bool{}, events: map[identity]Event{}, counts: map[Kind]int{},
	}
}

// Revision changes whenever the survey may have learned something.
func (s *Survey) Revision() int {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.revision
}

// Explore finds the shape of the log. What it cannot read remains unchecked, and the list reports the failure if it gets there.
// around, if set, is the directory of named segments, which has their indexes.
func (s *Survey) Explore(ctx context.Context, around *logdir.Partition) {
	if s.extent.size() <= smallLog {
		s.readAll(ctx)
		return
	}
	found, sawEnd := sample(ctx, withIndexes(s.segments, around), s.extent)
	s.lock.Lock()
	defer s.lock.Unlock()
	for _, b := range found {
		s.batches[b.from.byte] = b
	}
	s.sawEnd = s.sawEnd || sawEnd
	s.revision++
}

func withIndexes(segments []*logdir.Segment, around *logdir.Partition) (indexed []*logdir.Segment) {
	if around == nil {
		return segments
	}
	indexes := map[string]*logdir.File{}
	for _, s := range around.Segments {
		if s.Log != nil {
			indexes[s.Log.Name] = s.Index
		}
	}
	for _, s := range segments {
		indexed = append(indexed, &logdir.Segment{BaseOffset: s.BaseOffset, Log: s.Log, Index: indexes[s.Log.Name]})
	}
	return indexed
}

func (s *Survey) readAll(ctx context.Context) {
	walk := s.Walk()
	for i, seg := range s.segments {
		if seg.Log.Size <= 0 {
			continue
		}
		file, err := logseek.Open(ctx, seg.Log)
		if err != nil {
			continue
		}
		size := min(file.Size, seg.Log.Size)
		for f, err := range segment.Walk(file, size, segment.ScanOptions{NextOffset: seg.BaseOffset, BufferSize: 64 << 10}) {
			if err != nil {
				break
			}
			walk.Add(i, f)
		}
		file.Close()
	}
}

// Walk reports consecutive frames to a survey. It is for one goroutine.
type Walk struct {
	survey *Survey
	end    int64 // the byte after the previous frame
	next   int64 // the offset after it; -1 unless that frame was an intact batch
	epoch  int32
}

// Walk begins a series of frames.
func (s *Survey) Walk() *Walk { return &Walk{survey: s, next: -1} }

// Add notes a frame of a segment, whose CRC has been computed.
func (w *Walk) Add(inSegment int, f *segment.Frame) {
	s := w.survey
	bytes := span{s.extent.byteOf(inSegment, f.Pos), s.extent.byteOf(inSegment, f.End())}
	if bytes.from != w.end {
		w.next = -1
	}
	s.lock.Lock()
	defer s.lock.Unlock()
	s.revision++
	s.sawEnd = s.sawEnd || bytes.to == s.extent.size()
	hasRoom := true
	for _, e := range w.eventsAt(inSegment, f) {
		hasRoom = s.addEvent(e) && hasRoom
	}
	if hasRoom && len(s.checked) < mostSpans { // A fault that is not kept must not look intact.
		s.checked = s.checked.with(bytes)
	}
	w.end = bytes.to
	w.next = -1
	if !isIntact(f) {
		return
	}
	b := stretchOfFrame(bytes.from, f)
	b.to.byte = bytes.to
	s.addBatch(b)
	if f.Kind == segment.Batch {
		w.next = b.to.offset
		w.epoch = f.Batch.PartitionLeaderEpoch
	}
}

// AddUndecodable notes that the records of a frame cannot be decoded, although its CRC may be right.
func (w *Walk) AddUndecodable(inSegment int, f *segment.Frame) {
	offsets := unknownOffsets
	if isIntact(f) {
		b := stretchOfFrame(0, f)
		offsets = span{b.from.offset, b.to.offset}
	}
	e := damageEvent(faultNames[anomaly.RecordInvalid], inSegment, span{f.Pos, f.End()}, offsets)
	e.isInRecords = true
	w.survey.lock.Lock()
	defer w.survey.lock.Unlock()
	w.survey.addEvent(e)
	w.survey.revision++
}

func isIntact(f *segment.Frame) bool {
	return f.Damage == nil && (f.Kind == segment.Batch || f.Kind == segment.Legacy)
}

// eventsAt returns what is wrong with a frame, or how it differs from the previous one.
func (w *Walk) eventsAt(inSegment int, f *segment.Frame) (events []Event) {
	if !isIntact(f) {
		return []Event{damageEvent(faultNames[kindOfFault(f)], inSegment, span{f.Pos, f.End()}, span{w.next, -1})}
	}
	if w.next < 0 || f.Kind != segment.Batch {
		return nil
	}
	h := &f.Batch.Header
	switch {
	case h.BaseOffset > w.next:
		events = append(events, gapEvent(w.next, h.BaseOffset, narrate.LevelNote))
	case h.BaseOffset < w.next:
		events = append(events, damageEvent(goesBack, inSegment, span{f.Pos, f.End()}, span{w.next, -1}))
	}
	if h.PartitionLeaderEpoch != w.epoch {
		events = append(events, epochEvent(h.PartitionLeaderEpoch, h.BaseOffset))
	}
	return events
}

// addEvent reports whether the event is kept.
func (s *Survey) addEvent(e Event) bool {
	if _, isKnown := s.events[e.identity()]; isKnown {
		return true
	}
	if s.counts[e.Kind] == mostEvents {
		return false
	}
	s.counts[e.Kind]++
	s.events[e.identity()] = e
	return true
}

func (s *Survey) addBatch(b stretch) {
	part := b.from.byte / (s.extent.size()/thinnedBatches + 1)
	isLast := b.to.byte == s.extent.size()
	if len(s.batches) < allBatches || !s.parts[part] || isLast {
		s.batches[b.from.byte] = b
		s.parts[part] = true
	}
}

// findings is a copy of what a survey has collected.
type findings struct {
	stretches []stretch
	checked   spans
	events    []Event
	sawEnd    bool
}

func (s *Survey) findings() findings {
	s.lock.Lock()
	defer s.lock.Unlock()
	return findings{slices.Collect(maps.Values(s.batches)), slices.Clone(s.checked), slices.Collect(maps.Values(s.events)), s.sawEnd}
}
