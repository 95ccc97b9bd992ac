package cli

import (
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/statement"
)

// unpacked returns how to unpack the inputs, or nil if none is an archive.
func (s *session) unpacked() *input.Unpacked {
	return input.UnpackedInputs(s.c, s.req.Paths, s.req.Input.Brokers)
}

// unfilteredCommand returns the verdict on all partitions if this run judges only some of them, and otherwise "".
func (s *session) unfilteredCommand() string {
	isFiltered := len(s.in.Topics)+len(s.in.Partitions) > 0
	// The JSON of a shard is for a merge, which answers for all partitions.
	if !isFiltered && (s.shard.Count == 0 || s.app.JSON) {
		return ""
	}
	return s.req.Without(statement.Topic, statement.Partition).Command("")
}
