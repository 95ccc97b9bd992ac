package loss

import (
	"kafsck/diff"
	"kafsck/replica"
)

// withoutMissed leaves out the values that a holder keeps only because it has missed a tombstone or a marker.
func withoutMissed(list []diff.Gone, missed []replica.Span) (out []diff.Gone) {
	if len(missed) == 0 {
		return list
	}
	for i, g := range list {
		if g.Reason == diff.Latest {
			out = append(out, subtract(list[i:i+1], missed)...)
		} else {
			out = append(out, g)
		}
	}
	return out
}
