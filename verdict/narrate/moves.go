package narrate

import (
	"fmt"

	"kafsck/internal/words"
	"kafsck/verdict"
)

// unfinishedMoves says how far a broker has moved some replicas between its disks.
func unfinishedMoves(a *verdict.Asked) string {
	var moves []string
	for _, m := range a.Moves {
		moves = append(moves, fmt.Sprintf("%s (at offset %d of %d)", m.Name, m.Copied, m.End))
	}
	return a.Broker.Label() + " has not finished moving " + words.Few(moves, namedReplicas) + " to another disk"
}
