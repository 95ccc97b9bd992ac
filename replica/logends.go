// This file reads as little of one log as shows where it begins and ends.

package replica

import (
	"context"

	"kafsck/logdir"
)

// ReadEnds returns the log that a broker would load from a directory, or nil if it cannot be read. The caller releases it.
func ReadEnds(ctx context.Context, p *logdir.Partition) *Log {
	sources, err := View(p.Listed())
	if err != nil {
		return nil
	}
	if logs := ReadQuick(ctx, sources[:1], Options{}, Quick{SkipCompacted: true, IgnoreOpenTransactions: true}); logs != nil {
		return logs[0]
	}
	log, err := Read(ctx, sources[0], Options{})
	if err != nil {
		return nil
	}
	return log
}
