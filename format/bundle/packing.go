package bundle

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/klauspost/compress/huff0"
	"github.com/klauspost/compress/zstd"
)

const (
	// sampleBytes is how much of some batches is packed to choose a method for all of them.
	sampleBytes = 64 << 10
	// zstdWindow is that of deflate. Records resemble their neighbours, so a larger one gains little.
	zstdWindow = 32 << 10
	// hashBytes is the size of one hash in a table.
	hashBytes = 9
)

// packed is a member as the zip file stores it.
type packed struct {
	method uint16
	bytes  []byte
}

// packer packs batches. Its result is valid until the next call.
type packer struct {
	encoder *zstd.Encoder
	huffman huff0.Scratch
	buffer  []byte
}

var packers = sync.Pool{New: func() any {
	// This fails only for invalid options. The bundle has its own checksums.
	e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithEncoderCRC(false),
		zstd.WithAllLitEntropyCompression(true), zstd.WithWindowSize(zstdWindow))
	return &packer{encoder: e}
}}

// pack uses the cheapest method with which a sample is at most a fifth larger than with zstd and a hash for each
// record. Most compressed batches are thus stored as they are. The search for repetitions takes most of zstd's time,
// and finds little in ids, in base64 or in the output of lz4, so those only get Huffman codes.
func (p *packer) pack(data []byte, records int64) packed {
	if len(data) < 2*sampleBytes {
		return p.withZstd(data)
	}
	sample := data[len(data)/2:][:sampleBytes]
	best := int64(len(p.withZstd(sample).bytes))
	hashes := min(records*hashBytes*sampleBytes/int64(len(data)), best/4) // the hashes of equal records would shrink too
	allowed := int(best+hashes) * 6 / 5
	if len(sample) <= allowed {
		return packed{zip.Store, data}
	}
	p.buffer = slices.Grow(p.buffer[:0], len(data)/sampleBytes*allowed)
	if len(p.withHuffman(sample).bytes) <= allowed {
		return p.withHuffman(data)
	}
	return p.withZstd(data)
}

func (p *packer) withZstd(data []byte) packed {
	p.buffer = p.encoder.EncodeAll(data, p.buffer[:0])
	return packed{zstd.ZipMethodWinZip, p.buffer}
}

func (p *packer) withHuffman(data []byte) packed {
	p.buffer = appendLiteralsFrame(p.buffer[:0], data, &p.huffman)
	return packed{zstd.ZipMethodWinZip, p.buffer}
}

type unpacker struct {
	decoder *zstd.Decoder
	in      bytes.Buffer
	out     []byte
}

var unpackers = sync.Pool{New: func() any {
	d, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(MaxMember)) // fails only for invalid options
	return &unpacker{decoder: d}
}}

// unpack passes the content of a member to use, which must not keep it.
func unpack(method uint16, from io.Reader, use func(data []byte)) error {
	if method == zip.Deflate {
		return inflate(from, use)
	}
	x := unpackers.Get().(*unpacker)
	defer unpackers.Put(x)
	x.in.Reset()
	_, err := x.in.ReadFrom(from)
	data := x.in.Bytes()
	switch {
	case err != nil:
	case method == zstd.ZipMethodWinZip:
		x.out, err = x.decoder.DecodeAll(data, x.out[:0])
		data = x.out
	case method != zip.Store:
		err = fmt.Errorf("it is packed with the unknown method %d", method)
	case len(data) > MaxMember:
		err = fmt.Errorf("it has more than %d bytes", MaxMember)
	}
	if err == nil {
		use(data)
	}
	return err
}
