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
	repairs := finishedRepairs(c)
	addMovedLogs(ctx, c, repairs, selects)
	addLoweredWatermarks(repairs)
}

// AddLoweredWatermarks makes evidence of the high watermarks that kafsck repair has lowered. They are read like those that
// kafsck prestart has kept.
func AddLoweredWatermarks(c *logdir.Case) { addLoweredWatermarks(finishedRepairs(c)) }

// repairOf is a finished repair of a log directory.
type repairOf struct {
	*apply.Finished
	dir *logdir.LogDir
}

// finishedRepairs notes each backup that cannot be read as an error of the case.
func finishedRepairs(c *logdir.Case) (repairs []repairOf) {
	backups := new(apply.Backups)
	for _, d := range lists.Filter(c.LogDirs(), hasOwnBackups) {
		list, failures := backups.Finished(d.HostPath)
		c.Errors = append(c.Errors, failures...)
		for _, f := range list {
			repairs = append(repairs, repairOf{f, d})
		}
	}
	return repairs
}

func hasOwnBackups(d *logdir.LogDir) bool {
	return d.HostPath != "" && d.Collected == nil && !d.Archived()
}

// addMovedLogs makes evidence of the logs that kafsck repair has moved aside. They are read like kept ends.
func addMovedLogs(ctx context.Context, c *logdir.Case, repairs []repairOf, selects func(topic string, partition int32) bool) {
	last := func(moved *logdir.Partition) (bundle.LastBatch, int64, error) {
		b, _, err := keptend.Segments(moved.Segments).Last(ctx)
		if b == nil {
			return bundle.LastBatch{End: moved.Segments[0].BaseOffset, Epoch: -1}, 0, err
		}
		return b.LastBatch, b.Size, err
	}
	for _, r := range repairs {
		for _, m := range r.MovedLogs() {
			if name, err := logdir.ParseDirName(m.Partition); err != nil || !selects(name.Topic, name.Partition) {
				continue
			}
			if _, err := c.AddMovedLog(r.dir.Broker, m, last); err != nil {
				c.Errors = append(c.Errors, logdir.PathError{Path: m.Folder,
					Err: fmt.Errorf("the log that kafsck repair has moved there was not read: %w. Put it back there, or delete its backup if you have given it up", err)})
			}
		}
	}
}

func addLoweredWatermarks(repairs []repairOf) {
	for _, r := range repairs {
		for _, end := range r.LoweredWatermarks() {
			r.dir.AddRepairedEnd(end)
		}
	}
}
