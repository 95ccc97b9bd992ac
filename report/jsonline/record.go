package jsonline

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"

	"kafsck/batch"
	"kafsck/records/dumprecord"
	"kafsck/records/recordjson"
	"kafsck/records/registry"
)

// Place identifies the file that a line is about.
type Place struct {
	Partition *string  `json:"partition"`
	TopicID   *string  `json:"topicId"`
	Broker    BrokerID `json:"broker"`
	File      string   `json:"file"`
}

type headerOfRecord struct {
	Key       string  `json:"key"`
	KeyBytes  []byte  `json:"keyBytes,omitempty"` // set if the key is not UTF-8
	Value     *[]byte `json:"value,omitempty"`
	ValueText *string `json:"valueText,omitempty"`
	ValueSize *int    `json:"valueSize,omitempty"`
	ValueHash string  `json:"valueSha256,omitempty"`
}

// Record is the line of a record; key and value are absent, not null, when redacted.
type Record struct {
	Type string `json:"type"`
	Place
	Offset        int64               `json:"offset"`
	LeaderEpoch   int32               `json:"leaderEpoch"`
	Timestamp     *string             `json:"timestamp"`
	TimestampMs   int64               `json:"timestampMs"`
	TimestampType string              `json:"timestampType"`
	Key           *[]byte             `json:"key,omitempty"`
	KeyText       *string             `json:"keyText,omitempty"`
	KeySize       *int                `json:"keySize,omitempty"`
	KeyHash       string              `json:"keySha256,omitempty"`
	Value         *[]byte             `json:"value,omitempty"`
	ValueText     *string             `json:"valueText,omitempty"`
	ValueSize     *int                `json:"valueSize,omitempty"`
	ValueHash     string              `json:"valueSha256,omitempty"`
	Headers       []headerOfRecord    `json:"headers"`
	ProducerID    int64               `json:"producerId"`
	ProducerEpoch int16               `json:"producerEpoch"`
	Sequence      int32               `json:"sequence"`
	Transactional bool                `json:"transactional"`
	Control       bool                `json:"control"`
	Position      int64               `json:"batchPosition"`
	Brokers       []BrokerID          `json:"brokers,omitempty"`
	Transaction   string              `json:"transactionState,omitempty"`
	BelowLogStart bool                `json:"belowLogStart,omitempty"`
	MayBeBelow    bool                `json:"mayBeBelowLogStart,omitempty"`
	NotOnLeader   bool                `json:"notOnLeader,omitempty"`
	CRCOk         *bool               `json:"crcOk,omitempty"` // present only if false
	ControlType   string              `json:"controlType,omitempty"`
	Coordinator   *int32              `json:"coordinatorEpoch,omitempty"`
	Metadata      json.RawMessage     `json:"metadata,omitempty"`
	Magic         *int8               `json:"magic,omitempty"` // set only for formats 0 and 1
	Decoded       *dumprecord.Decoded `json:"decoded,omitempty"`
	Undecoded     *string             `json:"undecoded,omitempty"` // why something is not decoded

	KeySchema   *registry.Value `json:"keySchema,omitempty"`
	ValueSchema *registry.Value `json:"valueSchema,omitempty"`
	// These stay last: see addTextTwins in package report.
	DecodedKey   json.RawMessage `json:"decodedKey,omitempty"`
	DecodedValue json.RawMessage `json:"decodedValue,omitempty"`
}

// AddText adds the text fields to the line of r, which must not be redacted.
func (l *Record) AddText(r *dumprecord.Record) {
	text := func(b []byte, schema *registry.Value) *string {
		if !recordjson.HasText(b, schema) {
			return nil
		}
		return new(string(b))
	}
	l.KeyText = text(r.Key, r.Schema.Key)
	if !r.Secret {
		l.ValueText = text(r.Value, r.Schema.Value)
	}
	for i, h := range r.Headers {
		l.Headers[i].ValueText = text(h.Value, nil)
	}
}

// RecordOf returns the line of a record. With redact, it has sizes and hashes in place of the stored bytes, and nothing
// that a schema has decoded. stored may replace the bytes that the line shows, and is called in the order of the fields.
func RecordOf(at Place, r *dumprecord.Record, redact bool, stored func(*[]byte) *[]byte) *Record {
	h := &r.Frame.Batch.Header
	l := &Record{
		Type: "record", Place: at, Offset: r.Offset, LeaderEpoch: h.PartitionLeaderEpoch,
		TimestampMs: r.Timestamp, TimestampType: r.TimestampType.String(), Headers: make([]headerOfRecord, 0, len(r.Headers)),
		ProducerID: h.ProducerID, ProducerEpoch: h.ProducerEpoch, Sequence: r.Sequence,
		Transactional: h.Attributes.Transactional(), Control: h.Attributes.Control(), Position: r.Frame.Pos, Decoded: r.Decoded, Undecoded: Text(r.Why),
	}
	if r.Legacy != nil { // message formats 0 and 1 have no epoch and no producer
		l.Magic = &r.Legacy.Magic
		l.LeaderEpoch = -1
		l.ProducerID = -1
		l.ProducerEpoch = -1
	}
	l.Timestamp, _ = Timestamp(r.Timestamp)
	l.Transaction = string(r.Visibility.Transaction)
	l.BelowLogStart = r.Visibility.BelowLogStart
	l.MayBeBelow = r.Visibility.MayBeBelowLogStart
	l.NotOnLeader = r.Visibility.NotOnLeader
	if !redact {
		l.KeySchema = r.Schema.Key
		l.DecodedKey = r.Schema.Key.JSON()
		l.ValueSchema = r.Schema.Value
		l.DecodedValue = r.Schema.Value.JSON()
	}
	field := func(b *[]byte, hidden bool) (value *[]byte, size *int, hash string) {
		if !hidden || *b == nil {
			return stored(b), nil, ""
		}
		sum := sha256.Sum256(*b)
		return nil, new(len(*b)), hex.EncodeToString(sum[:])
	}
	l.Key, l.KeySize, l.KeyHash = field(&r.Key, redact)
	l.Value, l.ValueSize, l.ValueHash = field(&r.Value, redact || r.Secret)
	for i := range r.Headers {
		x := &r.Headers[i]
		line := headerOfRecord{Key: x.Key, KeyBytes: RawBytes(x.Key)}
		line.Value, line.ValueSize, line.ValueHash = field(&x.Value, redact)
		l.Headers = append(l.Headers, line)
	}
	if r.BadCRC || errors.Is(r.Frame.Damage, batch.ErrCRC) {
		l.CRCOk = new(bool)
	}
	if c := r.Control; c != nil {
		l.ControlType = c.Type.String()
		if c.Type == batch.ControlAbort || c.Type == batch.ControlCommit {
			l.Coordinator = &c.CoordinatorEpoch
		}
	}
	if r.Metadata != nil {
		l.Metadata, _ = r.Metadata.MarshalJSON() // never fails: see kraft.Record
	}
	return l
}
