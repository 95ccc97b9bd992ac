package search

import (
	"hash/crc32"

	"golang.org/x/sys/cpu"
)

// The standard library computes the CRC of less than 504 bytes one word after the other, and each word waits for the one
// before it. Three parts side by side take half the time, which counts for a log with one record in each batch. For a
// larger batch, the library has three parts too, but joins them many times instead of once.
const (
	partsBytes = 3 * 8 // one word of each part
	minWords   = 4
	maxWords   = (16 << 10) / partsBytes // the default batch.size
)

// shifts has, for a number of words, the factor that moves a CRC past them: x^(64*words-33) modulo the polynomial.
var shifts = func() (factors [2*maxWords + 1]uint32) {
	factors[1] = 1
	word := make([]byte, 8)
	for words := 2; words < len(factors); words++ {
		factors[words] = ^crc32.Update(^factors[words-1], castagnoli, word)
	}
	return factors
}()

// checksum returns the CRC-32C of b.
func checksum(b []byte) uint32 {
	words := len(b) / partsBytes
	isSupported := cpu.X86.HasSSE42 && cpu.X86.HasPCLMULQDQ
	if !isSupported || words < minWords || words > maxWords {
		return crc32.Checksum(b, castagnoli)
	}
	return checksumInParts(b, words, shifts[2*words], shifts[words])
}

// checksumInParts needs at least one word for each of three parts. The factors are those for two parts and for one.
//
//go:noescape
func checksumInParts(b []byte, words int, twoParts, onePart uint32) uint32
