// Package logends reads as little of one log as shows where it begins and ends.
package logends

import (
	"context"

	"kafsck/logdir"
	"kafsck/replica"
)

// Read returns the log that a broker would load from a directory, or nil if it cannot be read. The caller releases it.
func Read(ctx context.Context, p *logdir.Partition) *replica.Log {
	sources, err := replica.View(p.Listed())
	if err != nil {
		return nil
	}
	if logs := replica.ReadQuick(ctx, sources[:1], replica.Options{}, replica.Quick{SkipCompacted: true, IgnoreOpenTransactions: true}); logs != nil {
		return logs[0]
	}
	log, err := replica.Read(ctx, sources[0], replica.Options{})
	if err != nil {
		return nil
	}
	return log
}
