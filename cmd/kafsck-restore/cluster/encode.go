package cluster

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/batch"
)

// Builder puts records together in a batch of message format 2. The zero value is an empty one.
type Builder struct {
	records       []byte
	count         int32
	first, newest int64 // timestamps
	compressed    bytes.Buffer
	out           []byte
}

// RecordOverhead is the most that a batch needs for a record besides its body.
const RecordOverhead = 21

// Add appends a record. Its body is the key, the value and the headers in Kafka's encoding.
func (b *Builder) Add(timestamp int64, body []byte) {
	if b.count == 0 {
		b.first, b.newest = timestamp, timestamp
	}
	var space [RecordOverhead]byte
	head := binary.AppendVarint(binary.AppendVarint(append(space[:0], 0), timestamp-b.first), int64(b.count))
	b.records = binary.AppendVarint(b.records, int64(len(head)+len(body)))
	b.records = append(append(b.records, head...), body...)
	b.count, b.newest = b.count+1, max(b.newest, timestamp)
}

// Reset empties the batch.
func (b *Builder) Reset() { b.records, b.count = b.records[:0], 0 }

var (
	castagnoli  = crc32.MakeTable(crc32.Castagnoli)
	compressors = sync.OnceValue(func() map[batch.Codec]kgo.Compressor {
		all := map[batch.Codec]kgo.Compressor{}
		for codec, c := range map[batch.Codec]kgo.CompressionCodec{
			batch.Gzip: kgo.GzipCompression(), batch.Snappy: kgo.SnappyCompression(), batch.LZ4: kgo.Lz4Compression(), batch.Zstd: kgo.ZstdCompression(),
		} {
			all[codec], _ = kgo.DefaultCompressor(c) // it fails only for unknown codecs
		}
		return all
	})
)

// Encode returns the batch, which is valid until the next call. It is compressed if that makes it smaller.
func (b *Builder) Encode(codec batch.Codec, producerID int64, sequence int32) []byte {
	h := kmsg.RecordBatch{PartitionLeaderEpoch: -1, Magic: 2, LastOffsetDelta: b.count - 1, FirstTimestamp: b.first, MaxTimestamp: b.newest,
		ProducerID: producerID, FirstSequence: sequence, NumRecords: b.count, Records: b.records}
	if compressor := compressors()[codec]; compressor != nil {
		b.compressed.Reset()
		if packed, used := compressor.Compress(&b.compressed, b.records); used > 0 && len(packed) < len(b.records) {
			h.Attributes, h.Records = int16(used), packed
		}
	}
	h.Length = int32(batch.HeaderSize - batch.LogOverhead + len(h.Records))
	b.out = h.AppendTo(b.out[:0])
	const crcAt, attributesAt = 17, 21
	binary.BigEndian.PutUint32(b.out[crcAt:], crc32.Checksum(b.out[attributesAt:], castagnoli))
	return b.out
}
