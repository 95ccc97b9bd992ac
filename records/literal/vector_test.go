package literal

import (
	"bytes"
	"math/rand/v2"
	"testing"
)

func TestIndexAgreesWithTheStandardLibrary(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	letters := func(n, kinds int) []byte {
		b := make([]byte, n)
		for i := range b {
			b[i] = byte(0xfd + random.IntN(kinds))
		}
		return b
	}
	for range 20_000 {
		kinds := 2 + random.IntN(12)
		text := letters(1+random.IntN(1+random.IntN(70)), kinds)
		b := letters(random.IntN(500), kinds)
		// The text often begins near the end, and goes on in the bytes after it, which must not count.
		length := len(b)
		b = append(b[:random.IntN(length+1)], text...)
		b = append(b, letters(length, kinds)...)[:length]
		if got, want := index(b, string(text)), bytes.Index(b, text); got != want {
			t.Fatalf("%x in %x: %d, want %d", text, b, got, want)
		}
	}
}

// Other processors, such as arm64, search without vector instructions.
func TestWithoutVectors(t *testing.T) {
	had := hasVectors
	t.Cleanup(func() { hasVectors = had })
	hasVectors = false
	t.Run("index", TestIndexAgreesWithTheStandardLibrary)
	t.Run("set", TestSetFindsEveryOccurrenceAfterACommonPrefix)
}
