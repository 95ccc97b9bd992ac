package search

import (
	"kafsck/records/readable"
	"kafsck/records/registry"
)

// mayNeedDecoding reports whether one of the records in a decompressed batch may refer to a schema, or have a compressed
// value. Nearly every record of a search passes through here, so it reads only the lengths and a few bytes.
// Whatever is malformed is left to the decoder.
func mayNeedDecoding(b []byte) bool {
	// The next record is found by the length alone, so that the processor can work on several at once.
	for end := 0; end < len(b); {
		length, start := lengthAt(b, end)
		end = start + length
		if length == 0 || end > len(b) {
			return true
		}
		record := b[:end]
		at := afterNumber(record, afterNumber(record, start+1)) // the attributes, the timestamp and the offset
		length, start = lengthAt(record, at)
		at = start + length
		if at >= end || registry.MayBeFramed(record[start:at]) { // the key
			return true
		}
		length, start = lengthAt(record, at)
		at = start + length
		if at >= end || registry.MayBeFramed(record[start:at]) || readable.MayBeCompressed(record[start:at]) { // the value
			return true
		}
		var headers int
		for headers, at = lengthAt(record, at); headers > 0; headers-- {
			length, start = lengthAt(record, at)
			at = start + length
			if at >= end || registry.MayNameSchema(record[start:at]) {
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

// lengthAt reads a length of one or two bytes, and returns the position after it. Null counts as 0. For anything else, the
// position is after the end of b: a record of 8 KiB or more is large enough to be decoded in passing.
func lengthAt(b []byte, at int) (length, next int) {
	if uint(at) < uint(len(b)) && b[at] < 0x80 {
		return int(b[at] >> 1), at + 1
	}
	if uint(at+1) < uint(len(b)) && b[at+1] < 0x80 {
		return int(b[at]&0x7f)>>1 | int(b[at+1])<<6, at + 2
	}
	return 0, len(b) + 1
}
