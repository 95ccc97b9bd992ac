package files

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"kafsck/incident/check"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/segment"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// segmentRow is a row of the segments screen. It stands for a segment or for a single file.
type segmentRow struct {
	seg      *logdir.Segment // nil for a single file and for a remote segment
	file     *logdir.File    // for a local segment, its .log file, or its first file if it has no .log
	remote   *check.RemoteSegment
	state    string
	indexes  string
	level    narrate.Level
	note     string
	inLogDir bool // the file lies in the log directory above the partition directory
}

func (x *segmentRow) name() string { return words.If(x.inLogDir, "../", "") + x.file.Name }

func modifiedColumn(list []segmentRow) ui.Column {
	c := ui.TextColumn("modified", 0, func(i int) string { return list[i].file.ModTime.UTC().Format(time.DateTime) })
	c.Min = len(time.DateTime)
	return c.OfTimes().Valued(func(i int) any { return list[i].file.ModTime }).Unless(func(i int) bool { return list[i].file.ModTime.IsZero() }, "")
}

// fileRows returns the table with one row for each file.
func fileRows(w *state.Session, list []segmentRow) *ui.Rows {
	return &ui.Rows{
		Count:    len(list),
		Severity: func(i int) narrate.Level { return list[i].level },
		Path:     func(i int) string { return w.Quoted(list[i].file.Path) },
		Columns: []ui.Column{
			ui.TextColumn("file", 48, func(i int) string { return list[i].name() }),
			ui.NumberColumn("size", ui.HumanBytes, func(i int) int64 { return list[i].file.Size }),
			modifiedColumn(list),
			ui.TextColumn("kind", 32, func(i int) string { return kindName(list[i].file) }),
			ui.TextColumn("what", 80, func(i int) string { return list[i].note }).Growing(),
		},
	}
}

func segmentJSON(x *segmentRow, f *segmentFacts) any {
	if x.remote != nil {
		return map[string]any{"baseOffset": x.remote.From, "state": x.state}
	}
	out := map[string]any{"file": x.file.Path, "bytes": x.file.Size}
	if !x.file.ModTime.IsZero() {
		out["modified"] = x.file.ModTime.UTC().Format(time.RFC3339)
	}
	if x.seg != nil {
		out["baseOffset"], out["state"] = x.seg.BaseOffset, x.state
	}
	if f.known {
		out["firstTimestampMs"], out["lastTimestampMs"], out["batches"] = ui.OrNil(f.FirstMs), ui.OrNil(f.LastMs), ui.OrNil(f.Batches)
	}
	return out
}

// kindName describes the purpose of a file in a few words.
func kindName(f *logdir.File) string {
	name := map[logdir.Kind]string{
		logdir.KindLog: "segment", logdir.KindIndex: "offset index", logdir.KindTimeIndex: "time index", logdir.KindTxnIndex: "aborted transactions",
		logdir.KindProducerSnapshot: "producer snapshot", logdir.KindMetadataSnapshot: "metadata snapshot", logdir.KindEpochs: "leader epochs",
		logdir.KindPartitionMetadata: "topic id", logdir.KindQuorumState: "last quorum election", logdir.KindMetaProperties: "identity of the node",
		logdir.KindHighWatermarks: "high watermarks", logdir.KindRecoveryPoints: "recovery points", logdir.KindLogStarts: "log start offsets",
		logdir.KindCleanerOffsets: "cleaner offsets", logdir.KindCleanShutdown: "clean shutdown marker", logdir.KindLock: "lock",
		logdir.KindBootstrap: "bootstrap records", logdir.KindTemporary: "unfinished write", logdir.KindBadSegmentName: "no base offset in its name",
		logdir.KindRemoteIndexCache: "cache of remote indexes",
	}[f.Kind]
	name = cmp.Or(name, "unknown to Kafka")
	if f.Suffix != logdir.NoSuffix {
		name += " (" + strings.TrimPrefix(f.Suffix.String(), ".") + ")"
	}
	return name
}

// segmentFacts is the summary of a segment, once it has been read.
type segmentFacts struct {
	logseek.Summary
	segment *logdir.Segment
	known   bool
	problem string // describes a failed read; empty if there was none
}

// readFacts returns a task that summarises the segments in order. A failed read is reported in the
// segment's row.
func readFacts(list []segmentRow) ui.Task {
	return ui.Stream(func(ctx context.Context, emit func(any) bool) any {
		add, due := ui.Progress(ctx, "summarising the segments", int64(len(list)), false), ui.Throttle()
		var fresh []segmentFacts
		for _, x := range list {
			if add(1); x.seg == nil || x.seg.Log == nil {
				continue
			}
			summary, err := logseek.Summarize(ctx, x.seg)
			if ctx.Err() != nil {
				return ctx.Err()
			}
			f := segmentFacts{Summary: summary, segment: x.seg, known: true}
			if err != nil {
				f.problem = readFailure(err, x.seg)
			}
			if fresh = append(fresh, f); due() && emit(fresh) {
				fresh = nil
			}
		}
		return fresh
	})
}

// readFailure describes a failed read of one of a segment's files. It names the file without its
// directory, which is the same in all rows.
func readFailure(err error, seg *logdir.Segment) string {
	if failure, ok := errors.AsType[*segment.ReadError](err); ok {
		for _, f := range filesOf(seg) {
			if f.Path == failure.Path {
				short := *failure
				short.Path = f.Name
				err = &short
			}
		}
	}
	return ui.CauseFirst(err).Error()
}
