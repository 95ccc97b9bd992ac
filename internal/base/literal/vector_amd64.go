package literal

import "golang.org/x/sys/cpu"

var hasVectors = cpu.X86.HasAVX2

// indexOfThree returns the first position at which b has the first, the middle and the last byte of a text in their places,
// or -1. The text must not be empty, and must fit at vectorBytes positions.
//
//go:noescape
func indexOfThree(b []byte, text string) int

// allOfThree is indexOfThree for a text that is frequent. It fills n entries with all such positions before end, and stops
// when found is full or fewer than vectorBytes positions are left. b must be shorter than 4 GiB.
//
//go:noescape
func allOfThree(b []byte, text string, found *[maxCandidates]candidates) (n, end int)
