package search

import (
	"encoding/binary"

	"kafsck/internal/formats/registry"
)

// mayNameSchemas reports whether one of the records in a decompressed batch may refer to a schema. Nearly every record of a
// search passes through here, so it reads only the lengths and a few bytes. Whatever is malformed is left to the decoder.
func mayNameSchemas(b []byte) bool {
	for at := 0; at < len(b); {
		length, start := lengthAt(b, at)
		end := start + length
		if length == 0 || end > len(b) {
			return true
		}
		record := b[:end]
		at = afterNumber(record, afterNumber(record, start+1)) // the attributes, the timestamp and the offset
		length, start = lengthAt(record, at)
		at = start + length
		if at > end || registry.MayBeFramed(record[start:at]) { // the key
			return true
		}
		length, start = lengthAt(record, at)
		at = start + length
		if at > end || registry.MayBeFramed(record[start:at]) { // the value
			return true
		}
		var headers int
		for headers, at = lengthAt(record, at); headers > 0; headers-- {
			length, start = lengthAt(record, at)
			at = start + length
			if at > end || registry.MayNameSchema(record[start:at]) {
				return true
			}
			length, start = lengthAt(record, at)
			at = start + length
		}
		if at != end {
			return true
		}
	}
	return false
}

// afterNumber returns the position after the varint at a position.
func afterNumber(b []byte, at int) int {
	for uint(at) < uint(len(b)) && b[at] >= 0x80 {
		at++
	}
	return at + 1
}

// lengthAt reads a length, and returns the position after it. Null counts as 0. If the length is malformed, the position
// is after the end of b. It is small enough to be inlined.
func lengthAt(b []byte, at int) (length, next int) {
	for shift := uint(0); uint(at) < uint(len(b)) && shift < 7*binary.MaxVarintLen32; shift += 7 {
		c := b[at]
		at++
		length |= int(c&0x7f) << (shift % 64)
		if c < 0x80 {
			return length >> 1, at
		}
	}
	return 0, len(b) + 1
}
