// This file reads the window that Kafka Streams appends to a key. Nothing marks such a key, so the caller has to
// test whether the bytes before the window are a complete key.
//
// Sources: WindowKeySchema.toBinary and toStoreKeyBinary, SessionKeySchema.toBinary.

package registry

import (
	"encoding/binary"
	"fmt"
	"iter"
	"time"
)

// Window has its times in milliseconds since 1970.
type Window struct {
	StartMs int64 `json:"startMs"`
	// EndMs is stored only for a session.
	EndMs int64 `json:"endMs,omitempty"`
	// Sequence tells apart the records of a join in a changelog.
	Sequence int32 `json:"sequence,omitempty"`
}

// The sizes of the three layouts.
const (
	startOnly        = 8
	startAndSequence = 12
	endAndStart      = 16
)

const year2100Ms = 4_102_444_800_000

// WindowSplits yields each way to divide a stored key into the application's key and a window.
func WindowSplits(stored []byte) iter.Seq2[[]byte, Window] {
	return func(yield func([]byte, Window) bool) {
		for size := startOnly; size <= endAndStart && size < len(stored); size += 4 {
			at := len(stored) - size
			w, isPlausible := read(stored[at:])
			if isPlausible && !yield(stored[:at], w) {
				return
			}
		}
	}
}

func read(b []byte) (w Window, isPlausible bool) {
	latest := int64(binary.BigEndian.Uint64(b))
	w.StartMs = latest
	switch len(b) {
	case startAndSequence:
		w.Sequence = int32(binary.BigEndian.Uint32(b[8:]))
	case endAndStart:
		w.EndMs = latest
		w.StartMs = int64(binary.BigEndian.Uint64(b[8:]))
	}
	hasTimes := 0 <= w.StartMs && w.StartMs <= latest && latest < year2100Ms
	return w, hasTimes && w.Sequence >= 0
}

// String describes the window for people.
func (w Window) String() string {
	format := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339Nano) }
	text := "window from " + format(w.StartMs)
	if w.EndMs != 0 {
		text += " to " + format(w.EndMs)
	}
	if w.Sequence != 0 {
		text += fmt.Sprint(", sequence ", w.Sequence)
	}
	return text
}
