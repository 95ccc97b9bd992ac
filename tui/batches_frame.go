package tui

import (
	"errors"
	"slices"
	"strings"

	"kafsck/batch"
	"kafsck/internal/logseek"
	"kafsck/internal/words"
	"kafsck/segment"
)

// timestamp is milliseconds since 1970, or the number where that is no year of people;
// "-" for none.
func timestamp(ms int64) string {
	const lastYear = 253402300799999
	switch {
	case ms == -1:
		return "-"
	case ms < 0 || ms > lastYear:
		return itoa(ms) + " ms"
	}
	return clock(ms)
}

// frameColumns are the columns of a list of batches.
var frameColumns = []column{
	{name: "position", right: true},
	{name: "offset", right: true},
	{name: "last", right: true},
	{name: "epoch", right: true},
	{name: "records", right: true},
	{name: "size", right: true},
	{name: "codec"},
	{name: "crc"},
	{name: "time", min: 24},
	{name: "what", grow: true, max: 100},
}

// The columns by name.
const (
	framePosition = iota
	frameOffset
	frameLast
	frameEpoch
	frameRecords
	frameSize
	frameCodec
	frameCRC
	frameTime
	frameWhat
)

// frameRows are frames that lie in memory. They are not changed after they were made.
type frameRows struct {
	list []logseek.Frame
	gaps bool
	file string // shown path
	path string // as typed
}

func (r *frameRows) Len() int               { return len(r.list) }
func (r *frameRows) Severity(row int) level { return frameLevel(&r.list[row], r.gaps) }
func (r *frameRows) Path(int) string        { return r.path }

func (r *frameRows) Cell(row, col int) string { return frameCell(&r.list[row], col) }

func frameCell(f *logseek.Frame, col int) string {
	switch col {
	case framePosition:
		return itoa(f.Pos)
	case frameSize:
		return itoa(f.Len)
	case frameWhat:
		return frameText(f)
	}
	if !f.HasHeader() {
		return ""
	}
	first, last := f.Offsets()
	switch col {
	case frameOffset:
		if f.IsMessage() && f.Legacy.Codec() != batch.None {
			return "≤" + itoa(first) // a wrapper does not say where its messages begin
		}
		return itoa(first)
	case frameLast:
		return itoa(last)
	case frameTime:
		return timestamp(f.MaxTimestamp())
	case frameCRC:
		if f.BadCRC() {
			return "BAD"
		}
		return "ok"
	}
	if f.IsMessage() {
		if col == frameCodec {
			return f.Legacy.Codec().String()
		}
		return "-"
	}
	switch col {
	case frameEpoch:
		return itoa(f.Batch.PartitionLeaderEpoch)
	case frameRecords:
		return itoa(f.Batch.RecordCount)
	}
	return f.Batch.Attributes.Codec().String()
}

func (r *frameRows) Value(row, col int) any { return frameValue(&r.list[row], col) }

func frameValue(f *logseek.Frame, col int) any {
	switch col {
	case framePosition:
		return f.Pos
	case frameSize:
		return f.Len
	case frameWhat:
		return frameText(f)
	}
	if !f.HasHeader() {
		return nil
	}
	first, last := f.Offsets()
	switch col {
	case frameOffset:
		return first
	case frameLast:
		return last
	case frameTime:
		if ms := f.MaxTimestamp(); ms >= 0 {
			return timeOf(ms)
		}
		return nil
	case frameEpoch, frameRecords:
		if f.IsMessage() {
			return nil
		}
		if col == frameEpoch {
			return int64(f.Batch.PartitionLeaderEpoch)
		}
		return int64(f.Batch.RecordCount)
	}
	return frameCell(f, col)
}

func (r *frameRows) Level(row, col int) level {
	f := &r.list[row]
	switch {
	case col == frameCRC && f.BadCRC():
		return levelDamage
	case col == frameWhat:
		if l := frameLevel(f, r.gaps); l >= levelNote {
			return l
		}
	}
	return levelNone
}

// JSON is the line of dump --json.
func (r *frameRows) JSON(row int) any { return frameJSON(&r.list[row], r.file) }

func frameJSON(f *logseek.Frame, file string) any {
	m := map[string]any{"file": file, "position": f.Pos, "length": f.Len, "damage": nil}
	if damageText(f) != "" {
		m["damage"] = damageText(f)
	}
	if f.Kind != segment.Batch {
		m["type"], m["kind"] = "frame", f.Kind.String()
		if f.InLog() || f.Kind == segment.Embedded {
			first, last := f.Offsets()
			m["from"], m["to"] = first, last+1
		}
		return m
	}
	h := &f.Batch.Header
	m["type"], m["from"], m["to"], m["crcOk"] = "batch", h.BaseOffset, h.NextOffset(), !f.BadCRC()
	m["baseOffset"], m["batchLength"], m["partitionLeaderEpoch"], m["magic"] = h.BaseOffset, h.Length, h.PartitionLeaderEpoch, h.Magic
	m["crc"], m["attributes"], m["codec"] = hex32(h.CRC), int16(h.Attributes), h.Attributes.Codec().String()
	m["timestampType"], m["transactional"], m["control"] = h.Attributes.TimestampType().String(), h.Attributes.Transactional(), h.Attributes.Control()
	m["deleteHorizon"], m["lastOffsetDelta"] = h.Attributes.DeleteHorizon(), h.LastOffsetDelta
	m["baseTimestampMs"], m["maxTimestampMs"] = h.BaseTimestamp, h.MaxTimestamp
	m["producerId"], m["producerEpoch"], m["baseSequence"], m["recordCount"] = h.ProducerID, h.ProducerEpoch, h.BaseSequence, h.RecordCount
	return m
}

// frameLevel grades a frame. With gaps, offsets may be missing, as in a compacted log.
func frameLevel(f *logseek.Frame, gaps bool) level {
	switch {
	case f.Kind == segment.Junk, f.InLog() && f.Damage != nil, f.Order == logseek.Overlaps:
		return levelDamage
	case !f.InLog():
		return levelWarning // normal at the end of a log after a kill; check decides whether it matters
	case f.Order == logseek.EpochDrops, f.Order == logseek.AfterGap && !gaps:
		return levelWarning
	case f.Order == logseek.AfterGap:
		return levelNote
	}
	return levelNone
}

// damageText returns what is wrong with a frame, beyond being junk.
func damageText(f *logseek.Frame) string {
	if f.Damage == nil || errors.Is(f.Damage, segment.ErrNoBatch) {
		return ""
	}
	return f.Damage.Error()
}

// frameText describes what the columns do not show, most important first.
func frameText(f *logseek.Frame) string {
	switch f.Kind {
	case segment.Zeros:
		return "zeros: no batch (preallocated, not written before a crash, or a hole)"
	case segment.Torn:
		if f.Claimed > f.Len {
			return "torn: a batch of " + itoa(f.Claimed) + " bytes of which " + itoa(f.Len) + " are in the file"
		}
		return "torn: too few bytes for a batch; Kafka ignores them"
	case segment.Junk:
		return "junk: no batch can be made out" + words.Prefixed(": ", damageText(f))
	case segment.Embedded:
		return "embedded: a whole batch that is no part of this log"
	}
	parts := []string{damageText(f)}
	switch first, _ := f.Offsets(); f.Order {
	case logseek.Overlaps:
		parts = append(parts, "starts below offset "+itoa(f.Expected)+", the end of the one before")
	case logseek.EpochDrops:
		parts = append(parts, "epoch below "+itoa(f.Expected)+" before it")
	case logseek.AfterGap:
		parts = append(parts, "offsets "+span(f.Expected, first)+" are missing before it")
	}
	if f.IsMessage() {
		parts = append(parts, "message format "+itoa(int32(f.Legacy.Magic)),
			words.If(f.Legacy.Codec() != batch.None, "wrapper: its offset is that of the last message in it", ""))
	} else {
		a := f.Batch.Attributes
		parts = append(parts, producerText(&f.Batch.Header), words.If(a.Transactional(), "transactional", ""),
			words.If(a.Control(), "control", ""), words.If(a.TimestampType() == batch.LogAppendTime, "LogAppendTime", ""))
		if a.DeleteHorizon() {
			parts = append(parts, "delete horizon "+timestamp(f.Batch.BaseTimestamp))
		}
	}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ", ")
}

func producerText(h *batch.Header) string {
	if !h.HasProducer() {
		return ""
	}
	text := "producer " + itoa(h.ProducerID) + " epoch " + itoa(int32(h.ProducerEpoch))
	if last := h.LastSequence(); h.BaseSequence != -1 {
		text += " seq " + itoa(h.BaseSequence) + words.If(last != h.BaseSequence, "–"+itoa(last), "")
	}
	return text
}
