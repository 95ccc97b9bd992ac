package records

import (
	"errors"
	"fmt"
	"math"

	"github.com/dustin/go-humanize"

	"kafsck/batch"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
)

// message checks a message of format 0 or 1. A compressed message, called a wrapper, contains inner messages with
// their own CRCs and offsets. In an intact wrapper:
//
//	CRC        each inner CRC is valid (LegacyRecord.ensureValid)
//	offsets    ascend, start after the previous record of the log, and end with the wrapper's offset
//	magic      equals the wrapper's (the cleaner of 0.10.0 violated this: KAFKA-4298)
//	timestamp  with CreateTime, the wrapper has the largest inner timestamp
//
// Source: LogValidator.validateMessagesAndAssignOffsetsCompressed and, before 0.11,
// kafka.message.ByteBufferMessageSet.
func (d *recordDecoder) message(it *parcelItem, raw []byte) {
	h, err := batch.ParseLegacyHeader(raw)
	from := h.Offset
	if h.Codec() != batch.None && it.next >= 0 && it.next < from {
		from = it.next
	}
	report := func(kind anomaly.Kind, want, got, detail string) {
		d.parcel.anomalies = append(d.parcel.anomalies, anomaly.Anomaly{Kind: kind, Segment: it.segment, Position: it.position, Length: int64(it.n),
			From: from, To: block.AddOffset(h.Offset, 1), Epoch: -1, Want: want, Got: got, Detail: detail})
	}
	if err != nil {
		report(anomaly.RecordInvalid, "", "", err.Error())
		return
	}
	codec := h.Codec()
	switch {
	case codec > batch.Zstd:
		report(anomaly.CodecUnknown, "a codec of 0 to 3", fmt.Sprint(int(codec)), "")
		return
	case codec != batch.None && d.parcel.skip:
		report(anomaly.DecompressionLimit, fmt.Sprintf("at most %d times the size of the log", maxExpansion), "more", "the records expand too much, so the remaining compressed batches were not decoded")
		return
	}
	_, value, extra, err := batch.LegacyFields(raw)
	if err != nil {
		report(anomaly.RecordInvalid, "", "", err.Error())
		return
	}
	if extra != 0 {
		report(anomaly.RecordInvalid, "", "", humanize.Comma(int64(extra))+" extra bytes follow the value of the message")
		return
	}
	if codec == batch.None {
		return
	}
	var sum unwrapped
	err = d.decode(func(with *batch.Decompressor) (err error) {
		sum, err = unwrap(raw, &h, it.next, with)
		return err
	})
	if errors.Is(err, batch.ErrTooLarge) {
		sum.bytes = batch.DefaultLimit
	}
	d.parcel.produced += sum.bytes
	if sum.records > 0 {
		from = sum.first
	}
	if err == nil {
		err = sum.defect
	}
	switch e, _ := errors.AsType[*batch.Error](err); {
	case e == nil:
	case errors.Is(err, batch.ErrTooLarge):
		report(anomaly.DecompressionLimit, e.Want, e.Got, e.Place())
	case codec == batch.LZ4 && h.Magic == 1 && errors.Is(err, batch.ErrCodec) && d.onlyHeaderChecksum(value):
		report(anomaly.LZ4HeaderChecksum, e.Want, e.Got, e.Place())
	default:
		report(anomaly.RecordInvalid, e.Want, e.Got, e.Place())
	}
	if err != nil {
		return
	}
	if codec == batch.LZ4 && h.Magic == 0 {
		if why := batch.CheckLZ4Header(value); why != nil {
			report(anomaly.LZ4LegacyChecksum, "", "", why.Error())
		}
	}
	if h.Magic == 1 && h.TimestampType() == batch.CreateTime && max(sum.maxTimestamp, -1) != max(h.Timestamp, -1) {
		report(anomaly.MaxTimestampMismatch, fmt.Sprint(sum.maxTimestamp), fmt.Sprint(h.Timestamp), "the compressed message does not have the largest timestamp of its inner messages")
	}
}

// unwrapped summarizes the inner messages of one wrapper.
type unwrapped struct {
	records      int
	first        int64 // offset of the first record
	maxTimestamp int64
	bytes        int64 // total size of the inner messages
	defect       error // the first defect that does not stop Kafka from reading on
}

// unwrap reads the inner messages of a wrapper. next is the end offset of the log before the wrapper, or -1 if
// unknown.
func unwrap(raw []byte, h *batch.LegacyHeader, next int64, d *batch.Decompressor) (sum unwrapped, err error) {
	sum.maxTimestamp = math.MinInt64
	last := int64(-1)
	for r, err := range batch.LegacyRecords(raw, d) {
		if err != nil {
			return sum, err
		}
		if sum.defect == nil {
			sum.defect = sum.check(&r, h, last, next)
		}
		if sum.records == 0 {
			sum.first = r.Offset
		}
		last = r.Offset
		sum.records++
		sum.maxTimestamp = max(sum.maxTimestamp, r.Timestamp)
		sum.bytes += r.Len
	}
	if sum.defect == nil && sum.records > 0 && last != h.Offset {
		sum.defect = &batch.Error{Pos: 0, Field: "offset", Want: fmt.Sprintf("%d, the offset of the last inner message", last), Got: fmt.Sprint(h.Offset), Err: batch.ErrRecord}
	}
	return sum, nil
}

// check returns the defect of one inner message, or nil. last is the offset of the previous inner message, or -1
// for the first.
func (sum *unwrapped) check(r *batch.LegacyRecord, h *batch.LegacyHeader, last, next int64) error {
	field := func(what string) string { return fmt.Sprintf("inner message %d %s", sum.records, what) }
	fault := func(what, want, got string) error {
		return &batch.Error{Pos: r.Pos, Decompressed: true, Field: field(what), Want: want, Got: got, Err: batch.ErrRecord}
	}
	if r.Extra != 0 {
		return fault("messageSize", fmt.Sprint(r.Len-int64(r.Extra)-batch.LogOverhead), fmt.Sprint(r.Len-batch.LogOverhead))
	}
	if err := batch.CheckLegacyCRC(r.Raw); err != nil {
		e, _ := errors.AsType[*batch.Error](err)
		return &batch.Error{Pos: r.Pos + e.Pos, Decompressed: true, Field: field(e.Field), Want: e.Want, Got: e.Got, Err: e.Err}
	}
	switch {
	case r.Magic != h.Magic:
		return fault("magic", fmt.Sprint(h.Magic), fmt.Sprint(r.Magic))
	case r.Offset <= last:
		return fault("offset", fmt.Sprintf("above %d", last), fmt.Sprint(r.Offset))
	case sum.records == 0 && r.Offset < next && h.Offset >= next:
		return fault("offset", fmt.Sprintf("at least %d, the offset after the previous message", next), fmt.Sprint(r.Offset))
	}
	return nil
}
