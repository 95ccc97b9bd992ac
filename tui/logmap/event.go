package logmap

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

// Kind is what happened at an event. At one offset, the events are in this order.
type Kind uint8

// The kinds of event.
const (
	Remote Kind = iota
	LogStart
	NewEpoch
	Gap
	Damage
	Loss
	Truncation
	Finding // that no other event shows
	OpenTransaction
	Watermark
	Fencing
	UncleanElection
)

// Event is a notable place in a log.
type Event struct {
	Kind  Kind
	Level narrate.Level
	Text  string // not escaped
	// Offset is where the event begins. For Damage it may be an estimate, and Segment and Position locate the bytes.
	Offset   int64
	Segment  int
	Position int64

	end    int64 // the offset after a gap or a loss that this log holds, and else 0
	until  int64 // the offset after damage, if that is known
	length int64 // of damage, in bytes
	epoch  int32
	// isInRecords is set for damage that only the decoding of a batch shows.
	isInRecords bool
	isNoBatch   bool // of damaged bytes that do not count as written
	isInDoubt   bool // of a log start that is not proved
}

func epochEvent(epoch int32, offset int64) Event {
	text := fmt.Sprintf("leader epoch %d begins at offset %d", epoch, offset)
	return Event{Kind: NewEpoch, Offset: offset, Text: text, epoch: epoch}
}

func gapEvent(from, to int64, level narrate.Level) Event {
	return Event{Kind: Gap, Level: level, Offset: from, end: to, Text: "gap: no batch has " + words.Offsets(from, to)}
}

// damageEvent takes the bytes within a segment, and -1 for an offset that is not known. Map.describe adds the file.
func damageEvent(what faultName, segment int, bytes, offsets span) Event {
	e := Event{Kind: Damage, Level: what.level, Text: what.text, Offset: offsets.from, Segment: segment, Position: bytes.from, length: bytes.to - bytes.from}
	e.until = offsets.to
	e.isNoBatch = what.isNoBatch
	switch {
	case offsets.from >= 0 && offsets.to > offsets.from:
		e.Text += " at " + words.Offsets(offsets.from, offsets.to)
	case offsets.from > 0:
		e.Text += fmt.Sprintf(" after offset %d", offsets.from-1)
	}
	return e
}

// identity is equal for the reports of one event from several sources.
type identity struct {
	kind    Kind
	segment int
	number  int64
}

func (e *Event) identity() identity {
	switch e.Kind {
	case Damage:
		return identity{e.Kind, e.Segment, e.Position}
	case Gap:
		return identity{kind: e.Kind, number: e.end}
	}
	return identity{kind: e.Kind, number: e.Offset}
}

// inOrder sorts the events, and keeps the first report of each.
func inOrder(events []Event) []Event {
	seen := map[identity]bool{}
	events = slices.DeleteFunc(events, func(e Event) bool {
		isRepeated := seen[e.identity()]
		seen[e.identity()] = true
		return isRepeated
	})
	slices.SortStableFunc(events, func(a, b Event) int {
		return cmp.Or(cmp.Compare(a.Offset, b.Offset), cmp.Compare(a.Kind, b.Kind), a.Segment-b.Segment, cmp.Compare(a.Position, b.Position))
	})
	return events
}

// Cursor is the selected row of a list.
type Cursor struct {
	Segment  int
	Position int64
	// Offset is -1 unless the row is a record of an intact batch.
	Offset int64
	// Reached is the event that has led to this row, or nil.
	Reached *Event
	// IsFirst is set in the first row of the log.
	IsFirst bool
}

// Step returns the index in m.Events of the next event after the cursor, or of the previous one if step is -1. It returns -1
// if there is none.
func (m *Map) Step(from Cursor, step int) int {
	if from.Reached != nil {
		at := slices.IndexFunc(m.Events, func(e Event) bool { return e.identity() == from.Reached.identity() })
		switch {
		case at >= 0 && at+step == len(m.Events):
			return -1
		case at >= 0:
			return at + step
		}
	}
	events := slices.All(m.Events)
	if step < 0 {
		events = slices.Backward(m.Events)
	}
	for i, e := range events {
		if m.sideOf(&e, from) == step {
			return i
		}
	}
	return -1
}

// Fault is like Step, but passes over the events that are no faults, and those of the selected row. From the first row it also
// finds those at or before that row, because no other row leads forward to them.
func (m *Map) Fault(from Cursor, step int) int {
	if from.IsFirst && from.Reached == nil && step > 0 {
		return slices.IndexFunc(m.Events, func(e Event) bool { return e.Level.Fault() })
	}
	for i := m.Step(from, step); i >= 0 && i < len(m.Events); i += step {
		if m.Events[i].Level.Fault() && m.IsAhead(i, from, step) {
			return i
		}
	}
	return -1
}

// IsAhead reports whether an event lies beyond a row in the direction of step.
func (m *Map) IsAhead(index int, row Cursor, step int) bool {
	return m.sideOf(&m.Events[index], row) == step
}

// sideOf returns -1 for an event before the cursor, 1 for one after it, and 0 for one in its row.
func (m *Map) sideOf(e *Event, c Cursor) int {
	if e.Kind == Damage {
		return cmp.Or(cmp.Compare(e.Segment, c.Segment), cmp.Compare(e.Position, c.Position))
	}
	offset := c.Offset
	if offset < 0 {
		offset = m.offsetAt(m.extent.byteOf(c.Segment, c.Position))
	}
	return cmp.Compare(e.Offset, offset)
}
