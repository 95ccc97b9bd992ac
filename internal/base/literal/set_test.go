package literal

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSetFindsEveryOccurrenceAfterACommonPrefix(t *testing.T) {
	texts := []string{"abab", "ababa", "ababbab"}
	set := NewSet(map[string]int{texts[0]: 0, texts[1]: 1, texts[2]: 2})
	random := rand.New(rand.NewPCG(1, 2))
	for size := range 2 * maxCandidates * vectorBytes {
		b := make([]byte, size)
		for i := range b {
			b[i] = "abc"[random.IntN(2+size%2)]
		}
		var got, want []int
		for at := range b {
			for i, text := range texts {
				if bytes.HasPrefix(b[at:], []byte(text)) {
					want = append(want, at*len(texts)+i)
				}
			}
		}
		set.Any(b, func(i, start, _ int) bool {
			got = append(got, start*len(texts)+i)
			return false
		})
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Fatalf("%s: found %v, want %v", b, got, want)
		}
	}
}
