package input

import (
	"context"
	"fmt"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/apply"
	"kafsck/replica/keptend"
)

// AddBackups makes evidence of what only the backups of kafsck repair still show.
func AddBackups(ctx context.Context, c *logdir.Case, selects func(topic string, partition int32) bool) {
	backups := new(apply.Backups)
	addMovedLogs(ctx, c, backups, selects)
	addLoweredWatermarks(c, backups)
}

// addMovedLogs makes evidence of the logs that kafsck repair has moved aside. They are read like kept ends.
func addMovedLogs(ctx context.Context, c *logdir.Case, backups *apply.Backups, selects func(topic string, partition int32) bool) {
	last := func(moved *logdir.Partition) (bundle.LastBatch, int64, error) {
		b, _, err := keptend.Segments(moved.Segments).Last(ctx)
		if b == nil {
			return bundle.LastBatch{End: moved.Segments[0].BaseOffset, Epoch: -1}, 0, err
		}
		return b.LastBatch, b.Size, err
	}
	for _, d := range lists.Filter(c.LogDirs(), hasOwnBackups) {
		logs, failures := backups.MovedLogs(d.HostPath)
		c.Errors = append(c.Errors, failures...)
		for _, m := range logs {
			if name, err := logdir.ParseDirName(m.Partition); err != nil || !selects(name.Topic, name.Partition) {
				continue
			}
			if _, err := c.AddMovedLog(d.Broker, m, last); err != nil {
				c.Errors = append(c.Errors, logdir.PathError{Path: m.Folder,
					Err: fmt.Errorf("the log that kafsck repair has moved there was not read: %w. Put it back there, or delete its backup if you have given it up", err)})
			}
		}
	}
}

// AddLoweredWatermarks makes evidence of the high watermarks that kafsck repair has lowered. They are read like those that
// kafsck prestart has kept.
func AddLoweredWatermarks(c *logdir.Case) { addLoweredWatermarks(c, new(apply.Backups)) }

func addLoweredWatermarks(c *logdir.Case, backups *apply.Backups) {
	for _, d := range lists.Filter(c.LogDirs(), hasOwnBackups) {
		ends, failures := backups.LoweredWatermarks(d.HostPath)
		c.Errors = append(c.Errors, failures...)
		for _, end := range ends {
			d.AddRepairedEnd(end)
		}
	}
}

func hasOwnBackups(d *logdir.LogDir) bool {
	return d.HostPath != "" && d.Collected == nil && !d.Archived()
}
