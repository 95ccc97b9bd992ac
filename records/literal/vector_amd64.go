package literal

import "golang.org/x/sys/cpu"

var hasVectors = cpu.X86.HasAVX2

// indexOfThree returns the first position at which b has the first, the middle and the last byte of a text in their places,
// or -1. The text must not be empty, and must fit at vectorBytes positions.
//
//go:noescape
func indexOfThree(b []byte, text string) int

// allOfThree is indexOfThree for a text that is frequent. It fills the first words of found, one for each group, and returns
// a bit for each of them that is not 0. There must be a group, and the text must fit at all positions.
//
//go:noescape
func allOfThree(b []byte, text string, groups int, found *candidates) (used uint64)
