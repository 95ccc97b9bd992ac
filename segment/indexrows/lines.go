package indexrows

import (
	"fmt"
	"time"

	"kafsck/segment"
)

// The structs in this file are the field table. Each field has up to three tags:
//
//	json    its name in dump --json and in --where
//	doc     its description in the reference of --where
//	column  its heading in the text of dump, if that has a column for it

// FileLine summarises an index file.
type FileLine struct {
	Kind      string `json:"kind" doc:"index, timeindex, txnindex"`
	Entries   int64  `json:"entries" doc:"number of entries, up to the last non-zero one"`
	Unused    int64  `json:"unusedEntries" doc:"number of zero-filled entries at the end"`
	Remainder int64  `json:"remainder" doc:"trailing bytes that are too few for an entry"`
}

// NewFileLine returns the summary of an index file.
func NewFileLine(kind string, shape segment.IndexShape) FileLine {
	return FileLine{Kind: kind, Entries: shape.Entries, Unused: shape.ZeroEntries, Remainder: shape.Remainder}
}

// Extent says where an entry is in its file.
type Extent struct {
	Entry    int64 `json:"entry" column:"entry" doc:"the entry's number in the file, from 0"`
	Position int64 `json:"position" doc:"position of the entry in this file"`
	Length   int64 `json:"length" doc:"bytes"`
}

// FlawFields are the fields of a Flaw.
type FlawFields struct {
	OutOfOrder bool    `json:"outOfOrder" doc:"the entry is not greater than the previous one"`
	Damage     *string `json:"damage" doc:"a description of the damage; nil if there is none"`
}

func (f Flaw) fields() FlawFields { return FlawFields{f.OutOfOrder, valueIf(f.Damage != "", f.Damage)} }

// OffsetLine is an entry of a .index file.
type OffsetLine struct {
	Extent
	Offset      int64 `json:"offset" column:"offset"`
	LogPosition int64 `json:"logPosition" column:"position in the .log" doc:"position of a batch in the .log"`
	Relative    int32 `json:"relativeOffset" doc:"as stored in the file"`
	FlawFields
}

// NewOffsetLine returns the fields of an entry of a .index file.
func NewOffsetLine(e *segment.OffsetEntry, flaw Flaw) OffsetLine {
	return OffsetLine{Extent{e.Number, e.Pos(), segment.IndexEntrySize}, e.Offset, e.Position, e.Relative, flaw.fields()}
}

// TimeLine is an entry of a .timeindex file.
type TimeLine struct {
	Extent
	Timestamp   *Timestamp `json:"timestamp" column:"timestamp"`
	TimestampMs int64      `json:"timestampMs" doc:"the same in milliseconds since 1970; -1 if there is none"`
	Offset      int64      `json:"offset" column:"offset"`
	Relative    int32      `json:"relativeOffset" doc:"as stored in the file"`
	FlawFields
}

// NewTimeLine returns the fields of an entry of a .timeindex file.
func NewTimeLine(e *segment.TimeEntry, flaw Flaw) TimeLine {
	return TimeLine{Extent{e.Number, e.Pos(), segment.TimeEntrySize}, timestampOf(e.Timestamp), e.Timestamp, e.Offset, e.Relative, flaw.fields()}
}

// ZerosLine stands for consecutive zero-filled entries.
type ZerosLine struct {
	Extent
	Entries int64 `json:"entries" doc:"the number of entries"`
}

// NewZerosLine returns the fields of count zero-filled entries, starting at entry number first.
func NewZerosLine(first, count, entrySize int64) ZerosLine {
	return ZerosLine{Extent{first, first * entrySize, count * entrySize}, count}
}

// AbortedLine is an entry of a .txnindex file.
type AbortedLine struct {
	Extent
	Version          int16 `json:"version" doc:"0"`
	ProducerID       int64 `json:"producerId" column:"producer"`
	FirstOffset      int64 `json:"firstOffset" column:"first offset" doc:"offset of the transaction's first record"`
	LastOffset       int64 `json:"lastOffset" column:"last offset" doc:"offset of the ABORT marker"`
	LastStableOffset int64 `json:"lastStableOffset" column:"last stable offset"`
	Refused          bool  `json:"refused" doc:"Kafka does not read this version"`
}

// NewAbortedLine returns the fields of an entry of a .txnindex file.
func NewAbortedLine(e *segment.AbortedTxn) AbortedLine {
	return AbortedLine{Extent{e.Number, e.Pos(), segment.TxnEntrySize}, e.Version, e.ProducerID, e.FirstOffset, e.LastOffset, e.LastStableOffset, e.Refused()}
}

// SnapshotLine summarises a producer snapshot.
type SnapshotLine struct {
	Offset      *int64           `json:"offset" doc:"the offset at which the snapshot was taken"`
	Version     int16            `json:"version" doc:"1"`
	CRC         string           `json:"crc" doc:"as stored, \"0x…\""`
	ComputedCRC string           `json:"computedCrc,omitempty" doc:"set only if it differs from the stored CRC"`
	Producers   int32            `json:"producers" doc:"as stored in the file"`
	Trailing    int64            `json:"trailingBytes" doc:"bytes after the last producer"`
	LeftBehind  bool             `json:"leftBehind,omitempty" doc:"the file is valid apart from its trailing bytes"`
	Malformed   *SnapshotProblem `json:"malformed" doc:"why Kafka deletes it: short, version, crc or count. Or too large, if it exceeds a limit of kafsck"`
}

// SnapshotProblem is the reason why a snapshot cannot be used.
type SnapshotProblem struct {
	Kind     string `json:"kind"`
	Position int64  `json:"position"`
	Want     string `json:"want"`
	Got      string `json:"got"`
	Limit    bool   `json:"limit"`
}

// String returns the kind of the problem, which is the value that --where compares.
func (p *SnapshotProblem) String() string { return p.Kind }

// NewSnapshotLine returns the summary of a snapshot. offset comes from the file's name, and is
// negative if the name has none.
func NewSnapshotLine(s *segment.ProducerSnapshot, offset int64) SnapshotLine {
	line := SnapshotLine{
		Offset: valueIf(offset >= 0, offset), Version: s.Version, CRC: fmt.Sprintf("0x%08x", s.StoredCRC), Producers: s.Count, Trailing: s.TrailingBytes,
	}
	if p := s.Problem; p != nil {
		line.Malformed = &SnapshotProblem{p.Kind, p.Position, p.Want, p.Got, p.Limit()}
		if p.Kind == "crc" {
			line.ComputedCRC = fmt.Sprintf("0x%08x", s.ComputedCRC)
			// Kafka does not truncate a snapshot that it overwrites, so the end of a longer file can remain.
			line.LeftBehind = s.TrailingBytes > 0 && s.CRCWithoutTrailing == s.StoredCRC
		}
	}
	return line
}

// ProducerLine is the state of one producer in a snapshot.
type ProducerLine struct {
	Extent
	ProducerID       int64      `json:"producerId"`
	ProducerEpoch    int16      `json:"producerEpoch"`
	FirstOffset      *int64     `json:"firstOffset" doc:"taken from the producer's last batch"`
	LastOffset       *int64     `json:"lastOffset" doc:"taken from the producer's last batch"`
	OffsetDelta      int32      `json:"offsetDelta" doc:"last - first offset"`
	FirstSequence    int32      `json:"firstSequence" doc:"-1 if there is none"`
	LastSequence     int32      `json:"lastSequence" doc:"-1 if there is none"`
	Timestamp        *Timestamp `json:"timestamp" doc:"time of the producer's last batch or marker"`
	TimestampMs      int64      `json:"timestampMs" doc:"the same in milliseconds since 1970; -1 if there is none"`
	CoordinatorEpoch int32      `json:"coordinatorEpoch" doc:"taken from the producer's last marker; -1 if there is none"`
	OpenFrom         *int64     `json:"openFrom" doc:"first offset of its open transaction"`
}

// NewProducerLine returns the fields of a producer. number is its place in the snapshot, from 0.
func NewProducerLine(number int64, e *segment.ProducerEntry) ProducerLine {
	return ProducerLine{
		Extent:     Extent{number, segment.ProducerPos(int(number)), segment.SnapshotEntrySize},
		ProducerID: e.ProducerID, ProducerEpoch: e.ProducerEpoch,
		FirstOffset: valueIf(e.HasBatch(), e.FirstOffset()), LastOffset: valueIf(e.HasBatch(), e.LastOffset), OffsetDelta: e.OffsetDelta,
		FirstSequence: e.FirstSequence(), LastSequence: e.LastSequence,
		Timestamp: timestampOf(e.Timestamp), TimestampMs: e.Timestamp,
		CoordinatorEpoch: e.CoordinatorEpoch, OpenFrom: valueIf(e.CurrentTxnFirstOffset >= 0, e.CurrentTxnFirstOffset),
	}
}

// Timestamp is a time in milliseconds since 1970, which JSON shows in RFC 3339. The next field of
// its struct must hold the same time as a number.
type Timestamp int64

// MarshalText implements encoding.TextMarshaler.
func (t Timestamp) MarshalText() ([]byte, error) {
	const layout = "2006-01-02T15:04:05.000Z"
	return time.UnixMilli(int64(t)).UTC().AppendFormat(make([]byte, 0, len(layout)), layout), nil
}

// timestampOf returns nil for a negative time, and for a year that RFC 3339 cannot express.
func timestampOf(ms int64) *Timestamp {
	const endOfYear9999 = 253402300799999
	return valueIf(ms >= 0 && ms <= endOfYear9999, Timestamp(ms))
}

// valueIf returns nil if the value is absent. JSON shows that as null.
func valueIf[T any](present bool, v T) *T {
	if !present {
		return nil
	}
	return new(v)
}
