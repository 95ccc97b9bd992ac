package records

import (
	"errors"
	"fmt"
	"math"

	"kafsck/batch"
	"kafsck/replica/anomaly"
)

// recordDecoder checks the records of one batch at a time.
type recordDecoder struct {
	small  *batch.Decompressor
	parcel *parcel
}

// batch checks the records of a format 2 batch.
//
// Source: DefaultRecordBatch.iterator and DefaultRecord.readFrom for the encoding. LogValidator.validateRecord,
// DefaultRecordBatch.writeHeader and MemoryRecords.filterTo for the rules on offsets and timestamps.
func (d *recordDecoder) batch(it *parcelItem, raw []byte) {
	v, err := batch.ParseView(raw)
	h := &v.Header
	report := func(kind anomaly.Kind, want, got, detail string) {
		d.parcel.anomalies = append(d.parcel.anomalies, anomaly.AtBatch(anomaly.Anomaly{Kind: kind, Segment: it.segment, Position: it.position, Length: int64(it.n),
			Want: want, Got: got, Detail: detail}, h))
	}
	if err != nil {
		report(anomaly.RecordInvalid, "", "", err.Error())
		return
	}
	codec := h.Attributes.Codec()
	if codec > batch.Zstd {
		return // headers.ReportImpossible reports this
	}
	if codec != batch.None && d.parcel.skip {
		report(anomaly.DecompressionLimit, fmt.Sprintf("at most %d times the size of the log", maxExpansion), "more", "the records expand too much, so the remaining compressed batches were not decoded")
		return
	}
	var sum summary
	err = d.decode(func(with *batch.Decompressor) (err error) {
		sum, err = summarize(&v, with)
		return err
	})
	if errors.Is(err, batch.ErrTooLarge) {
		sum.bytes = batch.DefaultLimit
	}
	if codec != batch.None {
		d.parcel.produced += sum.bytes
	}
	if err == nil {
		err = sum.defect
	}
	switch e, _ := errors.AsType[*batch.Error](err); {
	case e == nil:
	case errors.Is(err, batch.ErrTooLarge):
		report(anomaly.DecompressionLimit, e.Want, e.Got, e.Place())
	case codec == batch.LZ4 && errors.Is(err, batch.ErrCodec) && d.onlyHeaderChecksum(v.Payload()):
		report(anomaly.LZ4HeaderChecksum, e.Want, e.Got, e.Place())
	default:
		report(anomaly.RecordInvalid, e.Want, e.Got, e.Place())
	}
	hasCreateTimes := err == nil && h.RecordCount > 0 && h.Attributes.TimestampType() == batch.CreateTime
	// LogValidator begins its maximum at -1, so that is what a batch gets whose records are all from before 1970.
	if hasCreateTimes && max(sum.maxTimestamp, -1) != max(h.MaxTimestamp, -1) {
		report(anomaly.MaxTimestampMismatch, fmt.Sprint(sum.maxTimestamp), fmt.Sprint(h.MaxTimestamp), "the header's maxTimestamp is not the largest timestamp of the records")
	}
}

// summary summarizes the records of one batch.
type summary struct {
	maxTimestamp int64
	bytes        int64 // total size of the decompressed records
	defect       error // the first record offset that is out of order or outside the batch
}

func summarize(v *batch.View, d *batch.Decompressor) (sum summary, err error) {
	sum.maxTimestamp = math.MinInt64
	previous := int32(-1)
	i := 0
	for r, err := range v.Records(d) {
		if err != nil {
			return sum, err
		}
		if (r.OffsetDelta <= previous || r.OffsetDelta > v.LastOffsetDelta) && sum.defect == nil {
			sum.defect = &batch.Error{Pos: r.Pos, Decompressed: true, Field: fmt.Sprintf("record %d offsetDelta", i),
				Want: fmt.Sprintf("%d to %d", int64(previous)+1, v.LastOffsetDelta), Got: fmt.Sprint(r.OffsetDelta), Err: batch.ErrRecord}
		}
		previous = r.OffsetDelta
		sum.maxTimestamp = max(sum.maxTimestamp, r.Timestamp)
		sum.bytes += r.Len
		i++
	}
	return sum, nil
}

// onlyHeaderChecksum reports whether an LZ4 payload can be decompressed if its frame header checksum is ignored.
func (d *recordDecoder) onlyHeaderChecksum(payload []byte) bool {
	_, err := d.small.DecompressLegacy(0, batch.LZ4, payload)
	return err == nil || errors.Is(err, batch.ErrTooLarge)
}
