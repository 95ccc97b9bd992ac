package dumptext

import (
	"encoding/binary"
	"io"
	"strconv"

	"kafsck/batch"
	"kafsck/format/javatext"
	"kafsck/internal/words"
)

// Kafka writes the lines of kafka-dump-log (org.apache.kafka.tools.DumpLogSegments 4.3.1), byte
// for byte:
//
//	baseOffset: 0 lastOffset: 2 count: 3 … position: 0 CreateTime: 1700000000000 size: 95 … isvalid: true
//	| offset: 0 CreateTime: 1700000000000 keySize: 1 valueSize: 2 sequence: -1 headerKeys: [] key: k payload: v0
//
// kafka-dump-log prints a line in pieces, so an exception can leave a line unfinished. A method
// here that returns an error has written the same partial line. Call CutLine to end it.
type Kafka struct {
	w   io.Writer
	buf []byte
	err error
	opt KafkaOptions
}

// KafkaOptions are the options of kafka-dump-log that affect its lines.
type KafkaOptions struct {
	Contents     bool // print keys and values; set by --print-data-log and by every decoder option
	SkipMetadata bool // --skip-record-metadata
	Parser       KafkaParser
}

// kafkaBuffer is the number of buffered bytes that triggers a write.
const kafkaBuffer = 256 << 10

// NewKafka returns a writer of kafka-dump-log's lines. Call Flush after the last line.
func NewKafka(w io.Writer, opt KafkaOptions) *Kafka {
	return &Kafka{w: w, opt: opt, buf: make([]byte, 0, kafkaBuffer+kafkaBuffer/4)}
}

// Flush writes out all lines and returns the first failure of the writer.
func (k *Kafka) Flush() error {
	if k.err == nil && len(k.buf) > 0 {
		_, k.err = k.w.Write(k.buf)
	}
	if k.buf = k.buf[:0]; cap(k.buf) > 8<<20 {
		k.buf = make([]byte, 0, kafkaBuffer+kafkaBuffer/4) // Release the memory that a huge value needed.
	}
	return k.err
}

// Err returns the first write error.
func (k *Kafka) Err() error { return k.err }

func (k *Kafka) end(b []byte) {
	if k.buf = append(b, '\n'); len(k.buf) >= kafkaBuffer {
		k.Flush()
	}
}

// Line joins parts and writes them as one line, without escaping.
func (k *Kafka) Line(parts ...string) {
	b := k.buf
	for _, p := range parts {
		b = append(b, p...)
	}
	k.end(b)
}

// Options returns the options that were passed to NewKafka.
func (k *Kafka) Options() KafkaOptions { return k.opt }

// Text writes complete lines that another Kafka writer has already formatted.
func (k *Kafka) Text(lines []byte) {
	if k.Flush(); k.err == nil && len(lines) > 0 {
		_, k.err = k.w.Write(lines)
	}
}

// CutLine ends the unfinished line that remains after a method has returned an error.
func (k *Kafka) CutLine() {
	if n := len(k.buf); n > 0 && k.buf[n-1] != '\n' {
		k.end(k.buf)
	}
}

func field(b []byte, name string, n int64) []byte {
	return strconv.AppendInt(append(b, name...), n, 10)
}

// Batch writes the line of a batch with magic 2 or higher. For an unknown codec it writes only the
// first half of the line, as Kafka does, and returns a *batch.Error.
func (k *Kafka) Batch(h *batch.Header, position int64, valid bool) error {
	b := k.buf
	b = field(b, "baseOffset: ", h.BaseOffset)
	b = field(b, " lastOffset: ", h.LastOffset())
	b = field(b, " count: ", int64(h.RecordCount))
	b = field(b, " baseSequence: ", int64(h.BaseSequence))
	b = field(b, " lastSequence: ", int64(h.LastSequence()))
	b = field(b, " producerId: ", h.ProducerID)
	b = field(b, " producerEpoch: ", int64(h.ProducerEpoch))
	b = field(b, " partitionLeaderEpoch: ", int64(h.PartitionLeaderEpoch))
	b = strconv.AppendBool(append(b, " isTransactional: "...), h.Attributes.Transactional())
	b = strconv.AppendBool(append(b, " isControl: "...), h.Attributes.Control())
	b = append(b, " deleteHorizonMs: "...)
	b = optionalLong(b, h.BaseTimestamp, h.Attributes.DeleteHorizon())
	k.buf = b
	c := h.Attributes.Codec()
	if c > batch.Zstd {
		return noCodec(21, c)
	}
	k.batchEnd(position, h.Attributes.TimestampType(), h.MaxTimestamp, h.Size(), h.Magic, c, h.CRC, valid)
	return nil
}

// Legacy writes the line of a message of magic 0 or 1.
func (k *Kafka) Legacy(h *batch.LegacyHeader, position int64, valid bool) error {
	k.buf = field(k.buf, "offset: ", h.Offset)
	c := h.Codec()
	if c > batch.Zstd {
		return noCodec(17, c)
	}
	k.batchEnd(position, h.TimestampType(), h.Timestamp, h.TotalSize(), h.Magic, c, h.CRC, valid)
	return nil
}

// LegacyCut writes the partial line that Kafka prints for a negative magic.
func (k *Kafka) LegacyCut(offset int64) { k.buf = field(k.buf, "offset: ", offset) }

func noCodec(pos int64, c batch.Codec) error {
	return &batch.Error{Pos: pos, Field: "attributes", Want: "a codec of 0 to 4", Got: c.String(), Err: batch.ErrCodec}
}

func (k *Kafka) batchEnd(position int64, t batch.TimestampType, timestamp, size int64, magic int8, c batch.Codec, crc uint32, valid bool) {
	b := field(k.buf, " position: ", position)
	b = append(append(b, ' '), t.String()...)
	b = field(b, ": ", timestamp)
	b = field(b, " size: ", size)
	b = field(b, " magic: ", int64(magic))
	b = append(append(b, " compresscodec: "...), c.String()...)
	b = field(b, " crc: ", int64(crc))
	k.end(strconv.AppendBool(append(b, " isvalid: "...), valid))
}

func optionalLong(b []byte, n int64, present bool) []byte {
	if !present {
		return append(b, "OptionalLong.empty"...)
	}
	return append(field(b, "OptionalLong[", n), ']')
}

func (k *Kafka) recordStart(t batch.TimestampType, r *batch.Record, keySize, valueSize int64) {
	b := field(k.buf, "| offset: ", r.Offset)
	b = append(append(b, ' '), t.String()...)
	b = field(b, ": ", r.Timestamp)
	b = field(b, " keySize: ", keySize)
	k.buf = field(b, " valueSize: ", valueSize)
}

// legacySizes returns the key and value sizes as they are stored. Kafka treats any negative size as
// null, but prints the stored number (LegacyRecord.keySize and valueSize).
func legacySizes(r *batch.LegacyRecord) (key, value int64) {
	at := 18
	if r.Magic > 0 {
		at += 8
	}
	if len(r.Raw) < at+8 {
		return lengthOf(r.Key), lengthOf(r.Value)
	}
	key = int64(int32(binary.BigEndian.Uint32(r.Raw[at:])))
	at += 4 + max(int(key), 0)
	if len(r.Raw) < at+4 {
		return key, lengthOf(r.Value)
	}
	return key, int64(int32(binary.BigEndian.Uint32(r.Raw[at:])))
}

func lengthOf(b []byte) int64 {
	if b == nil {
		return -1
	}
	return int64(len(b))
}

// Record writes the line of a record from a batch with magic 2. It returns an error where Kafka
// would throw: for an invalid control record, or for a key or value that the decoder rejects.
func (k *Kafka) Record(h *batch.Header, r *batch.Record) error {
	control := h.Attributes.Control()
	if !k.opt.SkipMetadata {
		k.recordStart(h.Attributes.TimestampType(), r, lengthOf(r.Key), lengthOf(r.Value))
		b := field(k.buf, " sequence: ", int64(r.Sequence))
		b = append(b, " headerKeys: ["...)
		for i := range r.Headers {
			if i > 0 {
				b = append(b, ',')
			}
			b = javatext.AppendUTF8(b, []byte(r.Headers[i].Key))
		}
		k.buf = append(b, ']')
		if control {
			var err error
			if k.buf, err = appendControl(k.buf, r); err != nil {
				return err
			}
		}
	}
	if k.opt.Contents && !control {
		if err := k.contents(r); err != nil {
			return err
		}
	}
	k.end(k.buf)
	return nil
}

// LegacyRecord writes the line of a message with magic 0 or 1, which may come from a compressed
// wrapper. t is the wrapper's timestamp type. Like Kafka, it verifies the message's own CRC.
func (k *Kafka) LegacyRecord(t batch.TimestampType, r *batch.LegacyRecord) error {
	if !k.opt.SkipMetadata {
		keySize, valueSize := legacySizes(r)
		k.recordStart(t, &r.Record, keySize, valueSize)
		b := strconv.AppendBool(append(k.buf, " isValid: "...), batch.CheckLegacyCRC(r.Raw) == nil)
		k.buf = field(b, " crc: ", int64(r.CRC))
	}
	if k.opt.Contents {
		if err := k.contents(&r.Record); err != nil {
			return err
		}
	}
	k.end(k.buf)
	return nil
}

func (k *Kafka) contents(r *batch.Record) error {
	prefix := words.If(k.opt.SkipMetadata, "| ", " ")
	var err error
	k.buf, err = k.opt.Parser.append(k.buf, prefix, r)
	return err
}
