package search

import (
	"hash/crc32"
	"math/rand/v2"
	"testing"
)

func TestChecksumAgreesWithTheStandardLibrary(t *testing.T) {
	data := make([]byte, 17_000)
	rand.NewChaCha8([32]byte{}).Read(data)
	for from := range 8 {
		for to := from; to <= len(data); to++ {
			if got, want := checksum(data[from:to]), crc32.Checksum(data[from:to], castagnoli); got != want {
				t.Fatalf("bytes %d to %d: %08x, want %08x", from, to, got, want)
			}
		}
	}
}
