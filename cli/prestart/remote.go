package prestart

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/logdir"
	"kafsck/segment"
)

// unsafeLog is the error of a tiered log that lacks the epochs of its remote part.
type unsafeLog struct {
	error
	dir *logdir.Partition
}

func (e *unsafeLog) Unwrap() error { return e.error }

// noteUnsafeLogs lists such logs in a file. Once the broker has led one, its deleted remote segments look like the work of
// retention, so only that file can tell the next verdict.
func (r *Result) noteUnsafeLogs(ctx context.Context, n *node, failures []error, opt Options) {
	for _, d := range n.dirs {
		host, _ := archive.RealPath(d.path) // after an error its logs were not read either
		var logs []*logEnd
		for _, err := range failures {
			if x, isUnsafe := errors.AsType[*unsafeLog](err); isUnsafe && x.dir.LogDir.HostPath == host {
				logs = append(logs, newLogEnd(x.dir, exposure{}, 0))
			}
		}
		if len(logs) == 0 {
			continue
		}
		if _, err := await(ctx, func() (int64, error) { return n.writeUnsafeLogs(d, logs, opt) }); err != nil {
			r.fail(d.path, fmt.Errorf("the logs that lack their remote epochs could not be listed for the next verdict: %w", segment.PlainCause(err)))
		}
	}
}

func (n *node) writeUnsafeLogs(d *logDir, logs []*logEnd, opt Options) (size int64, err error) {
	home, err := readFolder(cmp.Or(opt.Out, d.path))
	logs = slices.DeleteFunc(logs, func(l *logEnd) bool { return len(l.source) == 0 || home.listsAsUnsafe(l) })
	if err != nil || len(logs) == 0 {
		return 0, err
	}
	o := n.newOutput(listing{dir: d, folder: home}, logs[0], newRoom(nil, nil), opt.Version)
	var ends []*bundle.LogEnd
	for _, l := range logs {
		ends = append(ends, &bundle.LogEnd{File: filepath.Base(o.name), Partition: l.Partition, TopicID: l.TopicID, NoEpochsBelow: &l.source[0].BaseOffset})
	}
	return o.finish(ends)
}

func (f *folder) listsAsUnsafe(l *logEnd) bool {
	isIt := func(end *bundle.LogEnd) bool {
		return end.NoEpochsBelow != nil && end.Partition == l.Partition && end.TopicID == l.TopicID
	}
	return slices.ContainsFunc(f.earlier, func(e earlierFile) bool { return e.ends != nil && slices.ContainsFunc(e.ends.Logs, isIt) })
}
