package literal

import "bytes"

// vectorBytes is the number of positions that indexOfThree tests at once.
const vectorBytes = 32

// candidates has a bit for each of the vectorBytes positions from start on.
type candidates struct{ start, bits uint32 }

const maxCandidates = 32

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
