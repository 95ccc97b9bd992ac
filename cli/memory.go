package cli

import (
	"runtime/debug"

	"kafsck/internal/verdict"
)

// growMemoryLimit is for verbs that keep something of every replica: a plan, or predicted starts.
// Under a fixed limit a large cluster would keep the garbage collector running without pause.
func (s *session) growMemoryLimit() {
	const bytesPerReplica = 16 << 10
	limit := debug.SetMemoryLimit(-1)
	for range s.c.AllPartitions() {
		limit = verdict.Sum(limit, bytesPerReplica)
	}
	debug.SetMemoryLimit(limit)
}
