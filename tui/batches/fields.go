package batches

import (
	"encoding/binary"
	"fmt"

	"kafsck/batch"
	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/report/jsonline"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// space says which bytes a field's positions refer to.
type space uint8

const (
	inFrame   space = iota // bytes of the frame, as they lie in the file
	inRecords              // decompressed records of a compressed batch: not in the file
	nowhere                // computed or explained; no bytes of its own
)

// field is a line of the field tree.
type field struct {
	name     string // as Kafka names it
	value    string // not escaped
	from, to int64  // bytes [from, to) in its space
	in       space
	depth    int
	level    narrate.Level
	// jump is the byte of the frame to go to when the field is opened; -1 means none.
	jump int64
}

type fieldList []field

// add appends a field of the frame. The result is valid until the next call.
func (l *fieldList) add(name string, from, to int64, value string) *field {
	*l = append(*l, field{name: name, value: value, from: from, to: to, jump: -1})
	return &(*l)[len(*l)-1]
}

func (l *fieldList) addMaxTimeAndProducer(h *batch.Header) {
	l.add("maxTimestamp", 35, 43, timestampAndMs(h.MaxTimestamp))
	l.add("producerId", 43, 51, ui.NumberOrNone(h.ProducerID))
	l.add("producerEpoch", 51, 53, ui.NumberOrNone(h.ProducerEpoch))
}

// remark returns a line that has no bytes of its own.
func remark(name, value string, level narrate.Level) field {
	return field{name: name, value: value, in: nowhere, level: level, jump: -1}
}

// batchFields returns the header fields of a magic 2 batch in byte order (see batch.Header). If the frame is not in
// memory, raw holds only its first bytes.
//
// Source: org.apache.kafka.common.record.DefaultRecordBatch.
func batchFields(d *batchData) []field {
	h := &d.frame.Batch.Header
	var out fieldList
	add := out.add
	bit := func(name, value string) *field {
		f := add(name, 21, 23, value)
		f.depth = 1
		return f
	}
	add("baseOffset", 0, 8, ui.Itoa(h.BaseOffset))
	if f := add("batchLength", 8, 12, ui.Itoa(h.Length)+": the batch has "+ui.Itoa(h.Size())+" bytes"); d.frame.Len != h.Size() && d.frame.Kind != segment.Embedded {
		f.level = narrate.LevelDamage
		f.value = ui.Itoa(h.Length) + ": " + ui.Itoa(h.Size()) + " bytes, but the file has " + ui.Itoa(d.frame.Len)
	}
	add("partitionLeaderEpoch", 12, 16, ui.Itoa(h.PartitionLeaderEpoch))
	add("magic", 16, 17, ui.Itoa(h.Magic))
	crc := add("crc", 17, 21, jsonline.Hex32(h.CRC)+" stored")
	switch {
	case d.raw == nil:
		crc.value += "; not computed here"
	case d.computed == h.CRC:
		crc.value += ", matches"
		crc.level = narrate.LevelOK
	default:
		crc.level = narrate.LevelDamage
		f := add("computed", 21, d.frame.Len, jsonline.Hex32(d.computed)+" over bytes 21 to the end")
		f.depth, f.level = 1, narrate.LevelDamage
		if d.flip != nil {
			f = add("one bit flipped", d.flip.Position, d.flip.Position+1, fmt.Sprintf("bit %d of byte %d (%s) is flipped; enter goes there", d.flip.Bit, d.flip.Position, d.flip.Field))
			f.jump = d.flip.Position
		} else {
			f = add("more than one bit differs", 21, d.frame.Len, "no single flipped bit makes the CRC match")
		}
		f.depth, f.level = 1, narrate.LevelDamage
	}
	a := h.Attributes
	add("attributes", 21, 23, fmt.Sprintf("0x%04x", uint16(a)))
	codec := bit("bits 0–2 compression", a.Codec().String())
	if a.Codec() > 4 {
		codec.level = narrate.LevelDamage
	}
	bit("bit 3 timestamp type", a.TimestampType().String())
	bit("bit 4 transactional", yesNo(a.Transactional()))
	bit("bit 5 control", yesNo(a.Control()))
	bit("bit 6 delete horizon", yesNo(a.DeleteHorizon()))
	if rest := uint16(a) >> 7; rest != 0 {
		bit("bits 7–15 unused", fmt.Sprintf("0x%03x: not 0", rest)).level = narrate.LevelWarning
	}
	add("lastOffsetDelta", 23, 27, ui.Itoa(h.LastOffsetDelta)+": the last offset is "+ui.Itoa(h.LastOffset()))
	base := add("baseTimestamp", 27, 35, timestampAndMs(h.BaseTimestamp))
	if a.DeleteHorizon() {
		base.value += ": the delete horizon"
	}
	out.addMaxTimeAndProducer(h)
	seq := ui.NumberOrNone(h.BaseSequence)
	if last := h.LastSequence(); last >= 0 && last != h.BaseSequence {
		seq += ": the last one is " + ui.Itoa(last)
	}
	add("baseSequence", 53, 57, seq)
	count := add("recordsCount", 57, 61, ui.Itoa(h.RecordCount))
	if d.problem != "" && !d.overLimit {
		count.level = narrate.LevelDamage
	}
	if d.frame.Len > batch.HeaderSize {
		text := words.ExactBytes(d.frame.Len - batch.HeaderSize)
		if d.compressed {
			text += " of " + a.Codec().String()
			if d.payload != nil {
				text += ", decompressed " + words.Comma(len(d.payload))
			}
		}
		add("records", batch.HeaderSize, d.frame.Len, text)
	}
	return d.withProblem(out, "records end here")
}

// withProblem appends a line that says why records are missing, if any are.
func (d *batchData) withProblem(list []field, name string) []field {
	switch {
	case d.problem == "":
		return list
	case d.overLimit:
		return append(list, remark("not decoded", d.problem, narrate.LevelNote))
	}
	return append(list, remark(name, d.problem, narrate.LevelDamage))
}

func yesNo(b bool) string { return words.If(b, "1, yes", "0, no") }

func timestampAndMs(ms int64) string {
	if t := ui.Clock(ms); t != "" && ui.Timestamp(ms) == t {
		return ui.Itoa(ms) + "  " + t
	}
	return ui.NumberOrNone(ms)
}

// legacyFields are the fields of a message of magic 0 or 1 (see batch.LegacyHeader), as
// far as they fit.
//
// Source: org.apache.kafka.common.record.LegacyRecord.
func legacyFields(d *batchData) []field {
	out := messageFields(d.raw, &d.frame.Legacy)
	if d.compressed && len(out) > 0 {
		out[0].value += ": of the last message inside"
		if f := &out[len(out)-1]; f.name == "value" && d.payload != nil {
			f.value = words.ExactBytes(f.to-f.from) + " of " + d.frame.Legacy.Codec().String() + ", decompressed " + words.Comma(len(d.payload)) + ", " + d.recordsText()
		}
	}
	return d.withProblem(out, "messages end here")
}

// innerFields are the fields of a message inside a wrapper.
func innerFields(r *record.Record, wrapper *batch.LegacyHeader) []field {
	h, _ := batch.ParseLegacyHeader(r.Legacy.Raw) // the message has been decoded
	out := messageFields(r.Legacy.Raw, &h)
	if h.Offset != r.Offset {
		out[0].value += ": offset " + ui.Itoa(r.Offset)
	}
	for i := range out {
		f := &out[i]
		f.from, f.to, f.in, f.depth = f.from+r.Pos, f.to+r.Pos, inRecords, 1
		if f.name == "timestamp" && h.Magic == 1 && wrapper.TimestampType() == batch.LogAppendTime {
			f.value += ": not used, the wrapper has LogAppendTime"
		}
	}
	return out
}

// messageFields returns the fields of the message in raw. raw is nil if the message is not in memory.
func messageFields(raw []byte, h *batch.LegacyHeader) []field {
	var out fieldList
	add := out.add
	add("offset", 0, 8, ui.Itoa(h.Offset))
	add("messageSize", 8, 12, ui.Itoa(h.Size))
	crc := add("crc", 12, 16, jsonline.Hex32(h.CRC)+" stored")
	switch {
	case raw == nil:
		crc.value += "; not computed here"
	case batch.CheckLegacyCRC(raw) != nil:
		crc.level = narrate.LevelDamage
		crc.value += "; the computed one differs"
	default:
		crc.value += ", matches"
		crc.level = narrate.LevelOK
	}
	add("magic", 16, 17, ui.Itoa(h.Magic))
	attributes := add("attributes", 17, 18, fmt.Sprintf("0x%02x: %s", uint8(h.Attributes), h.Codec()))
	at := int64(18)
	if h.Magic > 0 {
		attributes.value += ", " + h.TimestampType().String()
		add("timestamp", 18, 26, timestampAndMs(h.Timestamp))
		at = 26
	}
	for _, name := range []string{"key", "value"} {
		if at+4 > int64(len(raw)) {
			return out
		}
		n := int64(int32(binary.BigEndian.Uint32(raw[at:])))
		add(name+"Length", at, at+4, ui.NumberOrNone(n))
		at += 4
		if n < 0 {
			continue
		}
		if n > int64(len(raw))-at {
			add(name, at, int64(len(raw)), "longer than the message").level = narrate.LevelDamage
			return out
		}
		add(name, at, at+n, record.Quoted(raw[at:at+n]))
		at += n
	}
	return out
}

// otherFields describes bytes that are not a batch.
func otherFields(d *batchData) []field {
	f := &d.frame
	out := fieldList{remark(f.Kind.String(), frameText(f), frameLevel(f, true))}
	add := out.add
	switch f.Kind {
	case segment.Zeros:
		add("zeros", 0, f.Len, words.Count(f.Len, "zero byte", "zero bytes"))
		return out
	case segment.Junk:
		add("bytes", 0, f.Len, words.ExactBytes(f.Len))
	}
	if len(d.start) < 12 {
		return out
	}
	// Show the header that Kafka would read from these bytes.
	add("baseOffset as read", 0, 8, ui.Itoa(int64(binary.BigEndian.Uint64(d.start))))
	length := int64(int32(binary.BigEndian.Uint32(d.start[8:])))
	claim := add("batchLength as read", 8, 12, ui.Itoa(length))
	switch {
	case length < 14:
		claim.value += ": Kafka refuses a length below 14"
		claim.level = narrate.LevelDamage
	case 12+length > f.Len:
		claim.value += ": " + words.Comma(12+length-f.Len) + " more than there are"
		claim.level = narrate.LevelWarning
	}
	if h, err := batch.ParseHeader(d.start); err == nil || h.Magic == 2 && len(d.start) >= batch.HeaderSize {
		add("partitionLeaderEpoch", 12, 16, ui.Itoa(h.PartitionLeaderEpoch))
		add("magic", 16, 17, ui.Itoa(h.Magic))
		add("crc", 17, 21, jsonline.Hex32(h.CRC))
		add("attributes", 21, 23, fmt.Sprintf("0x%04x: %s", uint16(h.Attributes), h.Attributes.Codec()))
		add("lastOffsetDelta", 23, 27, ui.Itoa(h.LastOffsetDelta))
		add("baseTimestamp", 27, 35, timestampAndMs(h.BaseTimestamp))
		out.addMaxTimeAndProducer(&h)
		add("baseSequence", 53, 57, ui.NumberOrNone(h.BaseSequence))
		add("recordsCount", 57, 61, ui.Itoa(h.RecordCount))
	} else if len(d.start) > 16 {
		add("magic", 16, 17, ui.Itoa(int8(d.start[16]))+": not 2")
	}
	return out
}

// recordFields splits the record in b[at:end] into fields, adding shift to their positions. A field
// that does not fit ends the list with an error.
//
// Source: org.apache.kafka.common.record.DefaultRecord.readFrom.
func recordFields(b []byte, at, end int64, in space, h *batch.Header, shift int64) []field {
	b = b[:min(end, int64(len(b)))]
	if at > int64(len(b)) {
		return nil
	}
	r := wire.New(b[at:])
	var out []field
	begin := int64(0)
	add := func(name, value string) *field {
		out = append(out, field{name: name, value: value, from: shift + at + begin, to: shift + at + r.Pos(), in: in, depth: 1, jump: -1})
		begin = r.Pos()
		return &out[len(out)-1]
	}
	// addRead adds the field that was just read, or else the error. It reports whether the read succeeded.
	addRead := func(name, value string) bool {
		if err := r.Err(); err != nil {
			f := add("malformed", err.Error())
			f.level = narrate.LevelDamage
			f.to = shift + int64(len(b))
			return false
		}
		add(name, value)
		return true
	}
	addLength := func(name string, n int32) bool { return addRead(name, words.If(n == -1, "-1: null", ui.Itoa(n))) }
	addBytes := func(name string) bool {
		n := r.Varint()
		return addLength(name+"Length", n) && (n < 0 || addRead(name, record.Quoted(r.Bytes(int64(n)))))
	}
	if !addLength("length", r.Varint()) || !addRead("attributes", ui.Itoa(r.Int8())) {
		return out
	}
	delta := r.Varlong()
	when := words.If(h.Attributes.TimestampType() == batch.LogAppendTime, "not used, the batch has LogAppendTime", ui.Timestamp(h.BaseTimestamp+delta))
	if !addRead("timestampDelta", ui.Itoa(delta)+": "+when) {
		return out
	}
	offset := r.Varint()
	if !addRead("offsetDelta", ui.Itoa(offset)+": offset "+ui.Itoa(h.BaseOffset+int64(offset))) || !addBytes("key") || !addBytes("value") {
		return out
	}
	count := r.Varint()
	if !addLength("headersCount", count) {
		return out
	}
	const most = 1000
	for i := range count {
		if i == most {
			r.Skip(r.Remaining())
			add("headers", words.Comma(count-most)+" more are not shown")
			return out
		}
		for _, name := range []string{"headerKey", "headerValue"} {
			if !addBytes(name) {
				return out
			}
			for k := range out[len(out)-2:] {
				out[len(out)-2+k].depth = 2
			}
		}
	}
	if r.Remaining() > 0 {
		r.Skip(r.Remaining())
		add("left over", "bytes after the last header").level = narrate.LevelDamage
	}
	return out
}
