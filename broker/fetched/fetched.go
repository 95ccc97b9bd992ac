// Package fetched turns a leader's responses to Fetch requests into the answer to a restorecall.BatchQuestion. It passes on
// only whole batches with a valid CRC and ascending offsets. Whether they fit another log is not decided here.
package fetched

import (
	"cmp"
	"encoding/binary"
	"io"
	"math"

	"kafsck/batch"
	"kafsck/format/restorecall"
)

// Most damage is one batch, so the first request for a range is small. Kafka sends its first batch whatever the limit.
const (
	firstBytes = 64 << 10
	mostBytes  = 1 << 20
)

const magicAt = 16

// Source returns the bytes of a log from the batch that has an offset, or else from the next one. They may end within a batch.
// The ending is nil unless the leader has given none.
type Source func(offset int64, maxBytes int32) ([]byte, *restorecall.Ending)

// Answer writes the batches of each range, and the ending. The error is that of w.
func Answer(w io.Writer, q *restorecall.BatchQuestion, read Source) error {
	a := &answer{w: w, read: read, room: q.MaxBytes, sample: cmp.Or(q.SampleBytes, math.MaxInt64)}
	for _, r := range q.Ranges {
		ending, err := a.add(r)
		if err != nil {
			return err
		}
		if ending != nil {
			return restorecall.WriteEnding(w, *ending)
		}
	}
	return restorecall.WriteEnding(w, restorecall.Ending{Outcome: restorecall.Complete})
}

type answer struct {
	w    io.Writer
	read Source
	// room limits the answer, and sample each range.
	room, sample int64
	// next is the offset after the last batch that was written.
	next int64
}

// add writes the batches of one range. It returns nil if they are complete.
func (a *answer) add(r restorecall.Range) (*restorecall.Ending, error) {
	before := a.room
	for size := int32(firstBytes); a.next < r.To && before-a.room < a.sample; size = min(2*size, mostBytes) {
		offset := max(a.next, r.From)
		data, ending := a.read(offset, size)
		if ending != nil {
			return ending, nil
		}
		n, outcome := a.take(data, r.To)
		a.room -= int64(n)
		switch {
		case a.room < 0:
			outcome = restorecall.TooLarge
		case outcome == "" && n == 0:
			outcome = restorecall.Empty
		case outcome == "" && a.next <= offset:
			outcome = restorecall.NotServed
		}
		if outcome != "" {
			return &restorecall.Ending{Outcome: outcome, Offset: max(a.next, offset)}, nil
		}
		if err := restorecall.WriteBatches(a.w, data[:n]); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// take returns the size of the batches at the beginning of data, up to the first one that reaches an offset. The outcome is ""
// unless something else than such a batch, or the beginning of one, is in the way.
func (a *answer) take(data []byte, to int64) (n int, outcome restorecall.Outcome) {
	for a.next < to && len(data)-n > magicAt {
		rest := data[n:]
		if rest[magicAt] <= 1 {
			return n, judgeLegacy(rest, n == 0)
		}
		if len(rest) < batch.HeaderSize {
			break
		}
		h, err := batch.ParseHeader(rest)
		if err != nil {
			return n, restorecall.Corrupt
		}
		if h.Size() > int64(len(rest)) {
			break
		}
		view := batch.View{Header: h, Raw: rest[:h.Size()]}
		if view.CheckCRC() != nil || h.BaseOffset < a.next {
			return n, restorecall.Corrupt
		}
		n += int(h.Size())
		a.next = h.NextOffset()
	}
	return n, ""
}

// judgeLegacy tells a message of format 0 or 1 from damage. No CRC covers the magic byte of a batch, and zeros have that magic
// too. The outcome is "" for a later message that the response has cut off.
func judgeLegacy(data []byte, isFirst bool) restorecall.Outcome {
	size := batch.LogOverhead + int64(binary.BigEndian.Uint32(data[8:]))
	switch {
	case size > int64(len(data)) && !isFirst:
		return ""
	case size > int64(len(data)), batch.CheckLegacyCRC(data[:size]) != nil:
		return restorecall.Corrupt
	}
	return restorecall.OldFormat
}
