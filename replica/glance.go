package replica

import (
	"context"
	"fmt"

	"github.com/dustin/go-humanize"

	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/readfile"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// Glance describes a log from its file names, file sizes and small files. Of the .log files it reads only what a
// broker reads after a clean shutdown: the last segment, from its last index entry on (LogSegment.readNextOffset).
// LogEndOffset therefore depends on that index. Lineage, Batches and BytesVerified stay empty.
//
// Index files are checked for their size and for trailing zeros, but their entries are not compared with the log.
func Glance(ctx context.Context, src Source) (*Log, error) {
	if src.Partition.Collected != nil {
		return restore(src, Options{Files: true})
	}
	l := &Log{Source: src, MaxTimestamp: -1, Ascending: true}
	l.readSmallFiles()
	for i := range l.Segments {
		if err := ctx.Err(); err != nil {
			return l, err
		}
		l.Bytes += max(l.Segments[i].Log.Size, 0)
		if err := l.glanceAt(ctx, i); err != nil {
			return l, err
		}
	}
	if n := len(l.Segments); n > 0 {
		end, legacy, err := probeEnd(ctx, l.Segments[n-1])
		if err != nil {
			return l, err
		}
		l.LogEndOffset, l.HasLegacy = end, legacy
	}
	l.findLogStart()
	return l, nil
}

// glanceAt checks the sizes of a segment's index files, and decodes its producer snapshot.
func (l *Log) glanceAt(ctx context.Context, i int) error {
	s := l.Segments[i]
	empty := s.Log.Size == 0
	detail := ""
	if empty {
		detail = "the segment is empty, and a broker creates this file only when it needs it"
	}
	report := func(kind anomaly.Kind, f *logdir.File, position int64, want, got string) {
		l.Anomalies.Add(anomaly.Anomaly{Kind: kind, Segment: i, File: f, Position: position, From: -1, To: -1, Epoch: -1, Want: want, Got: got, Detail: detail})
	}
	for _, x := range []struct {
		file            *logdir.File
		width           int64
		missing, zeroed anomaly.Kind
	}{
		{s.Index, segment.IndexEntrySize, anomaly.IndexMissing, anomaly.IndexFullOfZeros},
		{s.TimeIndex, segment.TimeEntrySize, anomaly.TimeIndexMissing, anomaly.TimeIndexFullOfZeros},
	} {
		f := x.file
		if f == nil {
			if !empty {
				report(x.missing, nil, -1, "", "")
			}
			continue
		}
		if f.Size == 0 && empty && f.Kind == logdir.KindIndex && i == len(l.Segments)-1 && i > 0 {
			report(anomaly.ZeroCapacityIndex, f, 0, "a preallocated file, or none", "0 bytes")
			continue
		}
		if f.Size <= 0 {
			continue
		}
		shape, err := logseek.IndexShape(ctx, f)
		if err != nil {
			return err
		}
		if shape.Remainder > 0 {
			report(anomaly.IndexMisaligned, f, f.Size-shape.Remainder, fmt.Sprintf("a multiple of %d", x.width), humanize.Comma(f.Size)+" bytes")
		}
		switch {
		case shape.ZeroEntries == 0 || shape.Entries == 0 && shape.ZeroEntries == 1:
		case shape.Entries == 0 && !empty && l.watchedLog().Closed(i) && f.Kind == logdir.KindTimeIndex:
			report(x.zeroed, f, 0, "", fmt.Sprintf("%d zero bytes", f.Size))
		default:
			report(anomaly.IndexNotTrimmed, f, shape.Entries*x.width, "", fmt.Sprintf("%d zero bytes after %d entries", f.Size-shape.Entries*x.width, shape.Entries))
		}
	}
	return l.glanceAtSnapshot(i, s.Snapshot)
}

// glanceAtSnapshot checks that a producer snapshot can be decoded.
func (l *Log) glanceAtSnapshot(i int, f *logdir.File) error {
	if f == nil {
		return nil
	}
	r, err := f.Open()
	if err != nil {
		return f.OpenError(err)
	}
	defer r.Close()
	p, err := segment.WalkSnapshot(r, f.Size, func(segment.ProducerEntry) {})
	if err != nil {
		return readfile.WithPath(err, f.Path)
	}
	if p.Problem != nil && p.Problem.Limit() {
		l.skip(f.Path, watch.SnapshotTooLarge(p.Problem))
	} else if p.Problem != nil {
		l.Anomalies.Add(anomaly.Anomaly{Kind: anomaly.SnapshotMalformed, Segment: i, File: f, Position: p.Problem.Position, From: -1, To: -1, Epoch: -1,
			Want: p.Problem.Want, Got: p.Problem.Got, Detail: p.Problem.Kind})
	}
	return nil
}

// probeEnd finds the log end offset as a starting broker does, by reading the last segment from its last index
// entry on. If that entry does not point at a batch, probeEnd reads the segment from its start, as recovery would.
func probeEnd(ctx context.Context, s *logdir.Segment) (end int64, legacy bool, err error) {
	from, err := logseek.LastIndexed(ctx, s)
	if err != nil {
		return 0, false, err
	}
	for {
		startsAtBatch := true
		end, legacy = s.BaseOffset, false
		for f, err := range s.Log.Frames(segment.ScanOptions{From: from, NextOffset: -1}) {
			if err != nil {
				return 0, false, err
			}
			legacy = legacy || f.Kind == segment.Legacy
			if f.Pos == from && f.Kind != segment.Batch && f.Kind != segment.Legacy {
				startsAtBatch = false
				break
			}
			if next, ok := nextOf(f); ok {
				end = max(end, next)
			}
		}
		if startsAtBatch || from == 0 {
			return end, legacy, nil
		}
		from = 0
	}
}

// nextOf returns the offset after a frame, if the frame is an intact batch or message.
func nextOf(f *segment.Frame) (int64, bool) {
	switch {
	case f.Damage != nil:
	case f.Kind == segment.Batch:
		return block.AddOffset(f.Batch.BaseOffset, int64(f.Batch.LastOffsetDelta)) + 1, true
	case f.Kind == segment.Legacy:
		return block.AddOffset(f.Legacy.Offset, 1), true
	}
	return 0, false
}
