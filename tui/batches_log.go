package tui

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"kafsck/batch"
	"kafsck/incident"
	"kafsck/internal/logseek"
	"kafsck/logdir"
	"kafsck/segment"
)

func timeOf(ms int64) time.Time { return time.UnixMilli(ms) }

func hex32(n uint32) string { return fmt.Sprintf("0x%08x", n) }

// logFiles are the .log files that form one log, and which of them is looked at. It is
// a value: works get a copy.
type logFiles struct {
	logseek.Log
	part *logdir.Partition
	// metadata: the records are those of __cluster_metadata.
	metadata bool
	// gaps: offsets may be missing, as in a compacted log.
	gaps bool
	copy *incident.Copy // nil: not judged
}

// to is the same log at another segment.
func (l *logFiles) to(i int) *logFiles {
	other := *l
	other.At = i
	return &other
}

// logOf is the log of a copy.
func logOf(p *incident.Partition, c *incident.Copy) *logFiles {
	if c.Log == nil || c.Log.Partition == nil {
		return nil
	}
	l := &logFiles{part: c.Log.Partition, Log: logseek.Log{Segments: c.Log.Segments}, copy: c, gaps: p == nil || p.Ruling.Policy != "delete"}
	l.metadata = l.part == l.part.LogDir.Metadata
	if len(l.Segments) == 0 {
		return nil
	}
	return l
}

// logAround is the log that a .log file belongs to: those of its directory with the same
// suffix.
func logAround(part *logdir.Partition, file *logdir.File) *logFiles {
	l := &logFiles{part: part, gaps: true, metadata: part == part.LogDir.Metadata}
	at := -1
	for _, s := range part.Segments {
		if s.Log == nil || s.Log.Suffix != file.Suffix {
			continue
		}
		if s.Log == file {
			at = len(l.Segments)
		}
		l.Segments = append(l.Segments, s)
	}
	if at < 0 {
		return nil
	}
	l.At = at
	return l
}

// unreadText is what a screen shows that has nothing because it could not be read.
func unreadText(err error, w int, st *styles) string {
	var out []string
	for i, l := range wrap(escape(err.Error()), max(w-2, 1)) {
		if i == 0 {
			out = append(out, st.level(levelUnread).Render(levelUnread.symbol()+" "+l))
		} else {
			out = append(out, "  "+st.level(levelUnread).Render(l))
		}
	}
	return strings.Join(append(out, st.dim.Render("Nothing is known about these bytes. R tries again.")), "\n")
}

// unreadLine is a failed read above what was read before it; nothing without one.
func unreadLine(err error, w int, st *styles) []string {
	if err == nil || errors.Is(err, errStopped) { // the status line has the latter
		return nil
	}
	return []string{st.level(levelUnread).Render(cutPath(levelUnread.symbol()+" not read: ", escape(err.Error()), w))}
}

// errTooLarge is told where a batch is larger than what is held in memory.
var errTooLarge = fmt.Errorf("%w: batches above %s are not decoded here", batch.ErrTooLarge, humanBytes(segment.MaxRaw))

// reader returns the log for use in a task, which shows its progress under label.
func (l *logFiles) reader(ctx context.Context, label string) logseek.Log {
	log := l.Log
	log.ReadAhead = incident.CoresToSpare()
	log.Progress = func(total int64) func(int64) { return progress(ctx, label, total, true) }
	return log
}
