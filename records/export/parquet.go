package export

import (
	"fmt"
	"io"
	"unicode/utf8"

	"github.com/parquet-go/parquet-go"
)

// A Parquet file has one row for each record; docs/reference/outputs.md describes the columns. The
// names are those of the JSON lines.
//
//	record: partition, topicId, broker, …, offset, …, key?, value?
//	        headers[]: key (bytes), value?
//	        lost?: committed, acknowledged, cause, mark, markOffset?, duplicateBy?
//
// row and redactedRow each list all their columns. Embedding a shared struct would give the same schema, but
// parquet.Read would then treat its missing optional columns as present.
type row struct {
	Partition        string      `parquet:"partition,dict"`
	TopicID          *string     `parquet:"topicId,optional,dict"`
	Broker           *int32      `parquet:"broker,optional"`
	BrokerName       *string     `parquet:"brokerName,optional,dict"`
	File             string      `parquet:"file,dict"`
	BatchPosition    int64       `parquet:"batchPosition"`
	Magic            int32       `parquet:"magic"`
	Codec            string      `parquet:"codec,dict"`
	Offset           int64       `parquet:"offset"`
	LeaderEpoch      int32       `parquet:"leaderEpoch"`
	TimestampMs      int64       `parquet:"timestampMs"`
	TimestampType    string      `parquet:"timestampType,dict"`
	Key              *[]byte     `parquet:"key,optional"`
	Value            *[]byte     `parquet:"value,optional"`
	Headers          []headerRow `parquet:"headers,list"`
	ProducerID       int64       `parquet:"producerId"`
	ProducerEpoch    int32       `parquet:"producerEpoch"`
	Sequence         int32       `parquet:"sequence"`
	Transactional    bool        `parquet:"transactional"`
	TransactionState string      `parquet:"transactionState,dict"`
	Control          bool        `parquet:"control"`
	ControlType      *string     `parquet:"controlType,optional,dict"`
	CoordinatorEpoch *int32      `parquet:"coordinatorEpoch,optional"`
	WrittenOffset    *int64      `parquet:"writtenOffset,optional"`
	WrittenEpoch     *int32      `parquet:"writtenLeaderEpoch,optional"`
	Lost             *lostRow    `parquet:"lost,optional"`
	KeySchema        *string     `parquet:"keySchema,optional,dict"`
	ValueSchema      *string     `parquet:"valueSchema,optional,dict"`
	DecodedKey       *string     `parquet:"decodedKey,optional"`
	DecodedValue     *string     `parquet:"decodedValue,optional"`
}

type headerRow struct {
	Key   []byte  `parquet:"key"`
	Value *[]byte `parquet:"value,optional"`
}

type lostRow struct {
	Committed    string  `parquet:"committed,dict"`
	Acknowledged string  `parquet:"acknowledged,dict"`
	Cause        string  `parquet:"cause,dict"`
	Mark         string  `parquet:"mark,dict"`
	MarkOffset   *int64  `parquet:"markOffset,optional"`
	DuplicateBy  *string `parquet:"duplicateBy,optional,dict"`
}

// redactedKey is the key in a file's metadata that says that it is redacted.
const redactedKey = "kafsck.redacted"

const (
	incidentKey = "kafsck.incident"
	leftOutKey  = "kafsck.leftOut"
)

// pandasTypes names the nullable numbers after the headers. Without it, fastparquet takes their counts of nulls from the wrong
// columns, and fails at the first null.
const pandasTypes = `{"index_columns":[],"columns":[` +
	`{"name":"coordinatorEpoch","pandas_type":"Int32","numpy_type":"int32","metadata":null},` +
	`{"name":"writtenOffset","pandas_type":"Int64","numpy_type":"int64","metadata":null},` +
	`{"name":"writtenLeaderEpoch","pandas_type":"Int32","numpy_type":"int32","metadata":null},` +
	`{"name":"markOffset","pandas_type":"Int64","numpy_type":"int64","metadata":null}]}`

// A row group is written when it reaches groupBytes bytes or groupRows records. So many numbers fit into one page,
// without which fastparquet cannot read a nullable column.
const (
	groupBytes = 16 << 20
	groupRows  = 64_000
)

// payloadColumns get no smallest and largest value, because the file and the writer would hold both of those whole.
var payloadColumns = [][]string{{"key"}, {"value"}, {"decodedKey"}, {"decodedValue"}, {"headers", "list", "element", "value"}}

// Parquet writes records as a Parquet file.
type Parquet struct {
	w      rowWriter
	put    func() error // writes row, without its payload if the file is redacted
	bytes  int64
	rows   int
	row    [1]row
	hidden [1]redactedRow
	// storage for the values that row points to
	headers []headerRow
	lost    lostRow
}

// rowWriter is a parquet.GenericWriter of row or redactedRow.
type rowWriter interface {
	SetKeyValueMetadata(key, value string)
	Flush() error
	Close() error
}

// NewParquet returns a Parquet that writes to out. made names the program and its version. redact replaces keys, values
// and header values with their sizes and SHA-256 hashes.
func NewParquet(out io.Writer, made string, redact bool) *Parquet {
	p := &Parquet{}
	options := []parquet.WriterOption{
		parquet.Compression(&parquet.Snappy),
		parquet.DefaultEncodingFor(parquet.ByteArray, &parquet.Plain), // fastparquet and older Spark lack the library's default.
		parquet.PageBufferSize(1 << 20),
		parquet.KeyValueMetadata("kafsck.version", made),
		parquet.KeyValueMetadata("kafsck.schema", "1"),
		parquet.KeyValueMetadata("pandas", pandasTypes),
	}
	for _, column := range payloadColumns {
		options = append(options, parquet.SkipPageBounds(column...), parquet.SkipPageStatistics(column...))
	}
	if redact {
		w := parquet.NewGenericWriter[redactedRow](out, append(options, parquet.KeyValueMetadata(redactedKey, "true"))...)
		p.w, p.put = w, func() error {
			p.hidden[0].take(&p.row[0])
			_, err := w.Write(p.hidden[:])
			return err
		}
		return p
	}
	w := parquet.NewGenericWriter[row](out, options...)
	p.w, p.put = w, func() error {
		_, err := w.Write(p.row[:])
		return err
	}
	return p
}

// Write adds a record.
func (p *Parquet) Write(r *Record) error {
	x := &p.row[0]
	*x = row{Partition: text(r.Partition), File: text(r.File), BatchPosition: r.Position, Magic: int32(r.Magic), Codec: r.Codec.String(),
		Offset: r.Offset, LeaderEpoch: r.LeaderEpoch, TimestampMs: r.Timestamp, TimestampType: r.TimestampType.String(),
		ProducerID: r.ProducerID, ProducerEpoch: int32(r.ProducerEpoch), Sequence: r.Sequence, Transactional: r.Transactional,
		TransactionState: string(r.State), Control: r.Control}
	if r.TopicID != "" {
		x.TopicID = &r.TopicID
	}
	if r.Broker >= 0 {
		x.Broker = &r.Broker
	} else {
		x.BrokerName = new(text(r.BrokerName))
	}
	if r.Key != nil {
		x.Key = &r.Key
	}
	if r.Value != nil {
		x.Value = &r.Value
	}
	if r.ControlType != "" {
		x.ControlType = &r.ControlType
	}
	if r.Coordinator >= 0 {
		x.CoordinatorEpoch = &r.Coordinator
	}
	if r.Misread {
		x.WrittenOffset, x.WrittenEpoch = &r.WrittenOffset, &r.WrittenEpoch
	}
	x.KeySchema, x.DecodedKey = decodedColumns(r.Schema.Key)
	x.ValueSchema, x.DecodedValue = decodedColumns(r.Schema.Value)
	size := int64(len(r.Key)+len(r.Value)+len(r.Schema.Key.JSON())+len(r.Schema.Value.JSON())) + 64
	p.headers = p.headers[:0]
	for i := range r.Headers {
		h := &r.Headers[i]
		y := headerRow{Key: []byte(h.Key)}
		if h.Value != nil {
			y.Value = &h.Value
		}
		p.headers = append(p.headers, y)
		size += int64(len(h.Key)+len(h.Value)) + 16
	}
	x.Headers = p.headers
	if l := r.Lost; l != nil {
		mark := &l.Mark
		p.lost = lostRow{Committed: l.Committed, Acknowledged: l.Acknowledged, Cause: l.Cause, Mark: string(mark.Kind)}
		if mark.Offset >= 0 {
			p.lost.MarkOffset = &mark.Offset
		}
		if mark.By != "" {
			p.lost.DuplicateBy = &mark.By
		}
		x.Lost = &p.lost
	}
	if err := p.put(); err != nil {
		return err
	}
	p.bytes += size
	p.rows++
	if p.bytes >= groupBytes || p.rows >= groupRows {
		p.bytes, p.rows = 0, 0
		return p.w.Flush()
	}
	return nil
}

// Close finishes the file. It does not close the underlying writer.
func (p *Parquet) Close() error { return p.w.Close() }

// SetLeftOut stores, as the metadata key kafsck.leftOut, what is missing from the file.
func (p *Parquet) SetLeftOut(lines string) { p.w.SetKeyValueMetadata(leftOutKey, lines) }

// SetIncident stores, as the metadata key kafsck.incident, the JSON lines that describe the lost ranges.
func (p *Parquet) SetIncident(lines string) { p.w.SetKeyValueMetadata(incidentKey, lines) }

// text returns s for a text column, which must be UTF-8. It quotes s if s is not valid UTF-8.
func text(s string) string {
	if utf8.ValidString(s) {
		return s
	}
	return fmt.Sprintf("%q", s)
}
