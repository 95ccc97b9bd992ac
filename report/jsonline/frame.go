package jsonline

import (
	"errors"

	"kafsck/batch"
	"kafsck/segment"
)

type batchLine struct {
	Type string `json:"type"`
	Place
	Position             int64   `json:"position"`
	Length               int64   `json:"length"`
	From                 int64   `json:"from"`
	To                   int64   `json:"to"`
	CRCOk                bool    `json:"crcOk"`
	Damage               *string `json:"damage"`
	BaseOffset           int64   `json:"baseOffset"`
	BatchLength          int32   `json:"batchLength"`
	PartitionLeaderEpoch int32   `json:"partitionLeaderEpoch"`
	Magic                int8    `json:"magic"`
	CRC                  string  `json:"crc"`
	ComputedCRC          string  `json:"computedCrc,omitempty"`
	Attributes           int16   `json:"attributes"`
	Codec                string  `json:"codec"`
	TimestampType        string  `json:"timestampType"`
	Transactional        bool    `json:"transactional"`
	Control              bool    `json:"control"`
	DeleteHorizon        bool    `json:"deleteHorizon"`
	LastOffsetDelta      int32   `json:"lastOffsetDelta"`
	BaseTimestamp        *string `json:"baseTimestamp"`
	BaseTimestampMs      int64   `json:"baseTimestampMs"`
	MaxTimestamp         *string `json:"maxTimestamp"`
	MaxTimestampMs       int64   `json:"maxTimestampMs"`
	ProducerID           int64   `json:"producerId"`
	ProducerEpoch        int16   `json:"producerEpoch"`
	BaseSequence         int32   `json:"baseSequence"`
	RecordCount          int32   `json:"recordCount"`
}

// frameLine is any part of a log other than a batch of magic 2.
type frameLine struct {
	Type string `json:"type"`
	Kind string `json:"kind"`
	Place
	Position int64   `json:"position"`
	Length   int64   `json:"length"`
	Damage   *string `json:"damage"`
	// From and To are set for embedded batches and for messages of magic 0 and 1. For a message, To is its offset + 1.
	From        *int64  `json:"from,omitempty"`
	To          *int64  `json:"to,omitempty"`
	LeaderEpoch *int32  `json:"leaderEpoch,omitempty"`
	Magic       *int8   `json:"magic,omitempty"`
	Codec       string  `json:"codec,omitempty"`
	CRC         string  `json:"crc,omitempty"`
	CRCOk       *bool   `json:"crcOk,omitempty"`
	Timestamp   *string `json:"timestamp,omitempty"`
	TimestampMs *int64  `json:"timestampMs,omitempty"`
	// TimestampType is set for messages of magic 1.
	TimestampType string `json:"timestampType,omitempty"`
}

// FrameOf returns the line of a batch, or of any other part of a log.
func FrameOf(at Place, f *segment.Frame) any {
	if f.Kind == segment.Batch {
		return batchOf(at, f)
	}
	l := frameLine{Type: "frame", Kind: f.Kind.String(), Place: at, Position: f.Pos, Length: f.Len, Damage: damage(f.Damage)}
	switch {
	case f.Kind == segment.Legacy, f.Kind == segment.Embedded && f.Batch.Raw == nil && f.Batch.Length == 0:
		h := &f.Legacy
		to := h.Offset + 1
		ok := f.Damage == nil
		l.From, l.To, l.Magic, l.Codec, l.CRC, l.CRCOk = &h.Offset, &to, &h.Magic, h.Codec().String(), Hex32(h.CRC), &ok
		if h.Magic > 0 {
			l.Timestamp, _ = Timestamp(h.Timestamp)
			l.TimestampMs, l.TimestampType = &h.Timestamp, h.TimestampType().String()
		}
	case f.Kind == segment.Embedded:
		h := &f.Batch.Header
		to := h.NextOffset()
		l.From, l.To, l.LeaderEpoch, l.Magic, l.Codec, l.CRC = &h.BaseOffset, &to, &h.PartitionLeaderEpoch, &h.Magic, h.Attributes.Codec().String(), Hex32(h.CRC)
	}
	return &l
}

func damage(err error) *string {
	if err == nil {
		return nil
	}
	return new(err.Error())
}

func batchOf(at Place, f *segment.Frame) *batchLine {
	h := &f.Batch.Header
	l := batchLine{
		Type: "batch", Place: at, Position: f.Pos, Length: f.Len, From: h.BaseOffset, To: h.NextOffset(), CRCOk: !errors.Is(f.Damage, batch.ErrCRC), Damage: damage(f.Damage),
		BaseOffset: h.BaseOffset, BatchLength: h.Length, PartitionLeaderEpoch: h.PartitionLeaderEpoch, Magic: h.Magic, CRC: Hex32(h.CRC),
		Attributes: int16(h.Attributes), Codec: h.Attributes.Codec().String(), TimestampType: h.Attributes.TimestampType().String(),
		Transactional: h.Attributes.Transactional(), Control: h.Attributes.Control(), DeleteHorizon: h.Attributes.DeleteHorizon(),
		LastOffsetDelta: h.LastOffsetDelta, BaseTimestampMs: h.BaseTimestamp, MaxTimestampMs: h.MaxTimestamp,
		ProducerID: h.ProducerID, ProducerEpoch: h.ProducerEpoch, BaseSequence: h.BaseSequence, RecordCount: h.RecordCount,
	}
	l.BaseTimestamp, _ = Timestamp(h.BaseTimestamp)
	l.MaxTimestamp, _ = Timestamp(h.MaxTimestamp)
	if !l.CRCOk && f.Raw != nil {
		l.ComputedCRC = Hex32(f.Batch.ComputedCRC())
	}
	return &l
}
