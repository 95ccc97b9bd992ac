package headers

import (
	"fmt"

	"kafsck/batch"
	"kafsck/replica/anomaly"
)

// unusedAttributes are the attribute bits that every Kafka release writes as 0.
const unusedAttributes = 1<<16 - 1<<7

// Unusual reports whether a header needs a closer look. Either the batch has fewer or more records than
// offsets, which is normal after compaction, or a field has a value that no broker writes.
func Unusual(h *batch.Header) bool {
	return h.RecordCount-1 != h.LastOffsetDelta || uint16(h.Attributes)&unusedAttributes != 0 || h.Attributes.Codec() > batch.Zstd || h.MaxTimestamp < -1
}

// ReportImpossible adds an anomaly for each field of a header that no broker can have written.
func ReportImpossible(found *anomaly.List, seg int, position int64, h *batch.Header) {
	report := func(kind anomaly.Kind, want, got, detail string) {
		found.Add(anomaly.AtBatch(anomaly.Anomaly{Kind: kind, Segment: seg, Position: position, Length: h.Size(), Want: want, Got: got, Detail: detail}, h))
	}
	offsets := int64(h.LastOffsetDelta) + 1
	switch {
	case h.LastOffsetDelta < 0 && found.Room(anomaly.HeaderImpossible):
		report(anomaly.HeaderImpossible, "at least 0", fmt.Sprint(h.LastOffsetDelta), "lastOffsetDelta")
	case h.LastOffsetDelta >= 0 && (h.RecordCount < 0 || int64(h.RecordCount) > offsets) && found.Room(anomaly.HeaderImpossible):
		report(anomaly.HeaderImpossible, fmt.Sprintf("0 to %d records", offsets), fmt.Sprint(h.RecordCount), "recordCount does not fit the batch's offsets")
	}
	if x := uint16(h.Attributes) & unusedAttributes; x != 0 && found.Room(anomaly.AttributesUnknown) {
		report(anomaly.AttributesUnknown, "bits 7 to 15 are 0", fmt.Sprintf("0x%04x", uint16(h.Attributes)), "attributes")
	}
	if c := h.Attributes.Codec(); c > batch.Zstd && found.Room(anomaly.CodecUnknown) {
		report(anomaly.CodecUnknown, "a codec of 0 to 4", fmt.Sprint(int(c)), "")
	}
	if h.MaxTimestamp < -1 && found.Room(anomaly.TimestampNegative) {
		report(anomaly.TimestampNegative, "-1 (none) or above", fmt.Sprint(h.MaxTimestamp), "maxTimestamp")
	}
}
