package bundle

import (
	"encoding/binary"

	"github.com/klauspost/compress/huff0"
)

// These values are from RFC 8878, section 3.1.1.
const (
	// frameStart is the magic, and the descriptor of a single segment whose size follows in four bytes.
	frameStart      = "\x28\xb5\x2f\xfd\xa0"
	maxBlockBytes   = 128 << 10
	lastBlock       = 1
	compressedBlock = 2 << 1
	// huffmanLiterals begins the header of literals in four streams, whose two sizes have 18 bits each.
	huffmanLiterals     = 2 | 3<<2
	blockHeaderBytes    = 3
	literalsHeaderBytes = 5
	noSequences         = 0
)

// appendLiteralsFrame appends a zstd frame that has only Huffman codes. The library's encoder always searches for
// repetitions too, and deflate's codes take many times as long to decode. data must not be empty.
func appendLiteralsFrame(out, data []byte, scratch *huff0.Scratch) []byte {
	scratch.Reuse = huff0.ReusePolicyNone
	out = binary.LittleEndian.AppendUint32(append(out, frameStart...), uint32(len(data)))
	for len(data) > 0 {
		block := data[:min(len(data), maxBlockBytes)]
		data = data[len(block):]
		var flags uint64
		if len(data) == 0 {
			flags = lastBlock
		}
		codes, _, err := huff0.Compress4X(block, scratch)
		size := literalsHeaderBytes + len(codes) + 1
		if err != nil || size >= len(block) { // it is too short or too random, or has only one symbol
			out = appendLowBytes(out, flags|uint64(len(block))<<3, blockHeaderBytes)
			out = append(out, block...)
			continue
		}
		out = appendLowBytes(out, flags|compressedBlock|uint64(size)<<3, blockHeaderBytes)
		out = appendLowBytes(out, huffmanLiterals|uint64(len(block))<<4|uint64(len(codes))<<22, literalsHeaderBytes)
		out = append(append(out, codes...), noSequences)
	}
	return out
}

func appendLowBytes(out []byte, value uint64, count int) []byte {
	return binary.LittleEndian.AppendUint64(out, value)[:len(out)+count]
}
