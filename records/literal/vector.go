package literal

import (
	"bytes"
	"math/bits"
)

// vectorBytes is the number of positions that indexOfThree tests at once.
const vectorBytes = 32

// groupBytes is the number of positions that allOfThree tests at once.
const groupBytes = 2 * vectorBytes

// candidates has a word for each of some consecutive groups of positions, with a bit for each position.
type candidates [64]uint64

// appendPositions appends the positions in those groups that have a bit in used.
func (c *candidates) appendPositions(positions []uint16, used uint64) []uint16 {
	for ; used != 0; used &= used - 1 {
		group := bits.TrailingZeros64(used)
		for rest := c[group]; rest != 0; rest &= rest - 1 {
			positions = append(positions, uint16(group*groupBytes+bits.TrailingZeros64(rest)))
		}
	}
	return positions
}

// index is bytes.Index for a text that is not empty. The standard library stops at each occurrence of the first byte, which
// makes it several times slower in JSON.
func index(b []byte, text string) int {
	at := 0
	for hasVectors && len(b)-at >= len(text)+vectorBytes {
		i := indexOfThree(b[at:], text)
		if i < 0 {
			return -1
		}
		at += i
		if string(b[at:at+len(text)]) == text {
			return at
		}
		at++
	}
	if i := bytes.Index(b[at:], []byte(text)); i >= 0 {
		return at + i
	}
	return -1
}
