package archive

import (
	"archive/tar"
	"encoding/binary"
	"strconv"
	"strings"
)

// dataExtents returns the parts of a possibly sparse member that the archive stores, in order. raw
// holds all the bytes that archive/tar read for the header h. See "Storing Sparse Files" in the GNU
// tar manual.
func dataExtents(h *tar.Header, raw []byte) (extents []extent, err error) {
	pairs := []int64{0, h.Size} // position and length
	switch {
	case h.Typeflag == tar.TypeGNUSparse:
		pairs = oldSparseMap(ownHeader(raw))
	case h.PAXRecords["GNU.sparse.major"] == "1": // the data is preceded by a count and the pairs, one number per line
		raw = ownHeader(raw)
		if len(raw) <= blockSize {
			return nil, tar.ErrHeader
		}
		numbers := decimals(string(raw[blockSize:]), "\n")
		if numbers[0] < 0 || numbers[0] > int64(len(numbers)-1)/2 {
			return nil, tar.ErrHeader
		}
		pairs = numbers[1 : 1+2*numbers[0]]
	case h.PAXRecords["GNU.sparse.map"] != "": // formats 0.0 and 0.1
		pairs = decimals(h.PAXRecords["GNU.sparse.map"], ",")
	}
	for end := int64(0); len(pairs) >= 2; pairs = pairs[2:] {
		pos, length := pairs[0], pairs[1]
		if pos < end || length < 0 || length > h.Size-pos {
			return nil, tar.ErrHeader
		}
		if end = pos + length; length > 0 {
			extents = append(extents, extent{pos: pos, length: length})
		}
	}
	return extents, nil
}

// ownHeader skips the extended headers and long names that precede a member's own header.
func ownHeader(raw []byte) []byte {
	for len(raw) >= blockSize && strings.IndexByte("xLK", raw[156]) >= 0 {
		size := min(max(tarNumber(raw[124:136]), 0), maxHeaders)
		raw = raw[min(blockSize+size+paddingOf(size), int64(len(raw))):]
	}
	return raw
}

// oldSparseMap reads a sparse map in the old GNU format, which has 4 entries in the header and 21
// in each block after it.
func oldSparseMap(raw []byte) (pairs []int64) {
	const entry = 24
	for at, count := 386, 4; len(raw) >= blockSize; at, count, raw = 0, 21, raw[blockSize:] {
		for b := raw[at : at+count*entry]; len(b) > 0 && b[0] != 0; b = b[entry:] {
			pairs = append(pairs, tarNumber(b[:entry/2]), tarNumber(b[entry/2:entry]))
		}
	}
	return pairs
}

// tarNumber reads an octal or binary header field. It returns -1 if the field is neither.
func tarNumber(field []byte) int64 {
	if field[0] == 0x80 {
		return int64(binary.BigEndian.Uint64(field[len(field)-8:]))
	}
	return numberIn(strings.Trim(string(field), " \x00"), 8)
}

func decimals(text, separator string) (numbers []int64) {
	for word := range strings.SplitSeq(text, separator) {
		numbers = append(numbers, numberIn(word, 10))
	}
	return numbers
}

func numberIn(text string, base int) int64 {
	n, err := strconv.ParseInt(text, base, 64)
	if err != nil {
		return -1
	}
	return n
}
