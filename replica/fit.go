// This file compares one segment with the files that Kafka has derived from it. It reads no other segment, so its cost does not
// grow with the log.

package replica

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
)

// Fit is what a check has found.
type Fit struct {
	// IsDamaged is set unless the segment is only intact batches with ascending offsets, all below the next segment.
	IsDamaged bool
	// Misfits names its indexes that are missing or wrong, and the wrong producer snapshots that follow it. It is empty for a
	// segment whose files the next start writes again.
	Misfits []string
}

var segmentDamage = []anomaly.Kind{anomaly.BadChecksum, anomaly.JunkBytes, anomaly.ZeroHole, anomaly.ZeroTail, anomaly.TornTail, anomaly.EmbeddedBatch,
	anomaly.BaseOutOfLine, anomaly.EpochOutOfLine, anomaly.Backwards, anomaly.BelowSegment}

// CheckFit checks the segment of a directory that has some base offset.
func CheckFit(ctx context.Context, dir *logdir.Partition, base int64) (r Fit, err error) {
	source, end := alone(dir, base)
	log, err := Read(ctx, source, Options{Files: true})
	if err != nil {
		return r, err
	}
	r.IsDamaged = log.LogEndOffset > end || log.Anomalies.Any(func(a anomaly.Anomaly) bool { return slices.Contains(segmentDamage, a.Kind) })
	if end == math.MaxInt64 && !dir.LogDir.CleanShutdown {
		return r, nil
	}
	for _, a := range log.Anomalies.Kept {
		if name := misfit(&a, base); name != "" {
			r.Misfits = lists.AppendNew(r.Misfits, name)
		}
	}
	slices.Sort(r.Misfits)
	return r, nil
}

// alone returns a log of one segment, and the base offset of the next. An empty segment stands for that, so that the first is
// still a closed one.
func alone(dir *logdir.Partition, base int64) (source Source, end int64) {
	part := new(*dir)
	part.Segments = nil
	source = Source{Partition: part, State: Live}
	for _, s := range dir.Segments {
		switch {
		case s.Suffix != logdir.NoSuffix, s.BaseOffset < base:
		case s.BaseOffset == base:
			part.Segments = append(part.Segments, s)
			source.Segments = append(source.Segments, s)
		case s.Log == nil:
			part.Segments = append(part.Segments, &logdir.Segment{BaseOffset: s.BaseOffset, Snapshot: s.Snapshot})
		default:
			nothing := rofs.Sections{s.Log.Name: io.NewSectionReader(strings.NewReader(""), 0, 0)}
			next := &logdir.Segment{BaseOffset: s.BaseOffset, Snapshot: s.Snapshot, Log: logdir.LogFile(nothing, s.Log.Name, s.BaseOffset, 0)}
			part.Segments = append(part.Segments, next)
			source.Segments = append(source.Segments, next)
			return source, s.BaseOffset
		}
	}
	return source, math.MaxInt64
}

// misfit returns the name of the file that an anomaly shows to be missing or wrong, or "".
func misfit(a *anomaly.Anomaly, base int64) string {
	named := func(ext string) string { return fmt.Sprintf("%020d%s", base, ext) }
	switch {
	case a.Kind == anomaly.NotCompared:
		return ""
	case a.File != nil && a.File.Kind == logdir.KindProducerSnapshot:
		if a.File.BaseOffset > base {
			return a.File.Name
		}
	case a.Segment != 0:
	case a.File != nil:
		return a.File.Name
	case a.Kind == anomaly.IndexMissing:
		return named(".index")
	case a.Kind == anomaly.TimeIndexMissing:
		return named(".timeindex")
	case a.Kind == anomaly.TxnIndexMismatch, a.Kind == anomaly.TxnIndexBehind:
		return named(".txnindex")
	}
	return ""
}
