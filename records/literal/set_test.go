package literal

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestSetFindsEveryOccurrenceAfterACommonPrefix(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for size := range (len(candidates{}) + 4) * groupBytes {
		b := make([]byte, size)
		for i := range b {
			b[i] = "abc"[random.IntN(2+size%2)]
		}
		// The prefix and the texts are shorter or longer than a word and a window.
		prefix := strings.Repeat("ab", maxWindow)[:minPrefix+random.IntN(maxWindow)]
		rest := strings.Repeat("b", random.IntN(maxWindow+2))
		texts := []string{prefix + rest, prefix + "a" + rest, prefix + rest + "bab"}
		set := NewSet(map[string]int{texts[0]: 0, texts[1]: 1, texts[2]: 2})
		for _, text := range texts {
			copy(b[random.IntN(size+1):], text)
			copy(b[max(size-random.IntN(2*groupBytes), 0):], text)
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
