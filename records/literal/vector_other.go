//go:build !amd64

package literal

var hasVectors = false

func indexOfThree([]byte, string) int { panic("literal: this processor has no vector search") }

func allOfThree([]byte, string, int, *candidates) uint64 {
	panic("literal: this processor has no vector search")
}
