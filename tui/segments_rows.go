package tui

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"kafsck/internal/logseek"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// segmentRow is a segment, or a single file.
type segmentRow struct {
	seg      *logdir.Segment // nil for a single file
	file     *logdir.File    // of a segment: its .log, else its first file
	state    string
	level    level
	note     string
	inLogDir bool // the file belongs to the log directory
}

func (x *segmentRow) name() string { return words.If(x.inLogDir, "../", "") + x.file.Name }

func modifiedColumn(list []segmentRow) column {
	c := textColumn("modified", 0, func(i int) string { return list[i].file.ModTime.UTC().Format(time.DateTime) })
	c.min = len(time.DateTime)
	return c.valued(func(i int) any { return list[i].file.ModTime }).unless(func(i int) bool { return list[i].file.ModTime.IsZero() }, "")
}

// fileRows lists every file in a row of its own.
func fileRows(w *session, list []segmentRow) *rows {
	return &rows{
		count:    len(list),
		severity: func(i int) level { return list[i].level },
		path:     func(i int) string { return w.typed(list[i].file.Path) },
		columns: []column{
			textColumn("file", 48, func(i int) string { return list[i].name() }),
			numberColumn("size", humanBytes, func(i int) int64 { return list[i].file.Size }),
			modifiedColumn(list),
			textColumn("kind", 32, func(i int) string { return kindName(list[i].file) }),
			textColumn("what", 80, func(i int) string { return list[i].note }).growing(),
		},
	}
}

// segmentRows lists segments and other files, with the facts that have been read so far.
func segmentRows(w *session, list []segmentRow, facts []segmentFacts) *rows {
	facts = slices.Clone(facts)
	pending := func(i int) bool { return !facts[i].known }
	knownTime := func(ms int64) string { return words.If(ms < 0, "", timestamp(ms)) }
	bySize := func(f *logdir.File, header, entry int64) int64 {
		if f == nil {
			return -1
		}
		return max(f.Size-header, 0) / entry
	}
	return &rows{
		count:    len(list),
		severity: func(i int) level { return max(list[i].level, levelUnread.when(facts[i].problem != "")) },
		path:     func(i int) string { return w.typed(list[i].file.Path) },
		json:     func(i int) any { return segmentJSON(&list[i], &facts[i]) },
		columns: slices.Concat([]column{
			textColumn("segment", 34, func(i int) string { return list[i].name() }),
			textColumn("state", 0, func(i int) string { return list[i].state }),
			numberColumn("size", humanBytes, func(i int) int64 { return list[i].file.Size }),
			optionalColumn("batches", words.Comma, "", func(i int) int64 { return facts[i].Batches }).unless(pending, ""),
			textColumn("what", 32, func(i int) string { return cmp.Or(facts[i].problem, list[i].note) }),
		}, allUnless(func(i int) bool { return list[i].seg == nil }, "",
			timeColumn("first time", knownTime, func(i int) int64 { return facts[i].FirstMs }).unless(pending, "…"),
			timeColumn("last time", knownTime, func(i int) int64 { return facts[i].LastMs }).unless(pending, "…"),
			optionalColumn("index", words.Comma, "?", func(i int) int64 { return facts[i].IndexEntries }).
				unless(pending, "…").unless(func(i int) bool { return list[i].seg.Index == nil }, "-"),
			optionalColumn("timeindex", words.Comma, "?", func(i int) int64 { return facts[i].TimeEntries }).
				unless(pending, "…").unless(func(i int) bool { return list[i].seg.TimeIndex == nil }, "-"),
			optionalColumn("aborted txns", words.Comma, "-", func(i int) int64 { return bySize(list[i].seg.TxnIndex, 0, segment.TxnEntrySize) }),
			optionalColumn("producers", words.Comma, "-", func(i int) int64 { return bySize(list[i].seg.Snapshot, 10, segment.SnapshotEntrySize) }),
		), []column{modifiedColumn(list)}),
	}
}

func segmentJSON(x *segmentRow, f *segmentFacts) any {
	out := map[string]any{"file": x.file.Path, "bytes": x.file.Size}
	if !x.file.ModTime.IsZero() {
		out["modified"] = x.file.ModTime.UTC().Format(time.RFC3339)
	}
	if x.seg != nil {
		out["baseOffset"], out["state"] = x.seg.BaseOffset, x.state
	}
	if f.known {
		out["firstTimestampMs"], out["lastTimestampMs"], out["batches"] = orNil(f.FirstMs), orNil(f.LastMs), orNil(f.Batches)
	}
	return out
}

// kindName says what a file is to Kafka.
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
	if name == "" {
		name = "unknown to Kafka"
	}
	if f.Suffix != logdir.NoSuffix {
		name += " (" + strings.TrimPrefix(f.Suffix.String(), ".") + ")"
	}
	return name
}

// segmentFacts is the summary of a segment, once it has been read.
type segmentFacts struct {
	logseek.Summary
	row     int
	known   bool
	problem string // a failed read
}

// readFacts summarizes all segments in order. A failed read is reported in its row.
func readFacts(list []segmentRow) task {
	return stream(func(ctx context.Context, emit func(any) bool) any {
		add, due := progress(ctx, "reading the ends of the segments", int64(len(list)), false), throttle()
		var fresh []segmentFacts
		for i, x := range list {
			if add(1); x.seg == nil || x.seg.Log == nil {
				continue
			}
			summary, err := logseek.Summarize(ctx, x.seg)
			if ctx.Err() != nil {
				return ctx.Err()
			}
			f := segmentFacts{Summary: summary, row: i, known: true}
			if err != nil { // all rows share the directory, so leave it out
				f.problem = strings.ReplaceAll(causeFirst(err).Error(), strings.TrimSuffix(x.seg.Log.Path, x.seg.Log.Name), "")
			}
			if fresh = append(fresh, f); due() && emit(fresh) {
				fresh = nil
			}
		}
		return fresh
	})
}
