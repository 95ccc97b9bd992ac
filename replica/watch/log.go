package watch

import (
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/segment"
)

// MaxBadEntries is the number of wrong entries after which a watcher stops checking a file.
const MaxBadEntries = 1000

// Log is what a watcher knows about the log being read, and where it reports its results.
type Log struct {
	Partition *logdir.Partition
	Segments  []*logdir.Segment
	// OwnsDirectory is true for a directory's own log, and false for files that were set aside in it.
	OwnsDirectory bool
	// Superseded is true for segments that were deleted or replaced. None of them is an active segment.
	Superseded bool
	// CheckpointedStart is the log's entry in log-start-offset-checkpoint, or 0.
	CheckpointedStart int64
	HighWatermark     *int64 // nil if unknown

	// Quick is true if parts of the log are skipped. Watchers then read as little of their files as they can.
	Quick bool
	// TrustPreallocation allows watchers not to read the unused part of a large preallocated index.
	TrustPreallocation bool

	Anomalies *anomaly.List
	// SkipCheck records that a file or directory was not checked, because of the memory budget.
	SkipCheck func(path, why string)
}

// Closed reports whether the broker finished writing a segment's index files. It does so when it rolls the
// segment or shuts down cleanly. For files that were set aside this is unknown, and the result is false.
func (l *Log) Closed(seg int) bool {
	cleanShutdown := l.Partition.LogDir != nil && l.Partition.LogDir.CleanShutdown
	return l.OwnsDirectory && (seg < len(l.Segments)-1 || cleanShutdown)
}

// Snapshots returns the directory's producer snapshots that have no suffix, ordered by offset.
func (l *Log) Snapshots() (list []*logdir.File) {
	for _, s := range l.Partition.Segments {
		if s.Snapshot != nil && logdir.SuffixOf(s.Snapshot.Name) == logdir.NoSuffix {
			list = append(list, s.Snapshot)
		}
	}
	return list
}

// NotCompared reports that a file was not checked from a position on.
func (l *Log) NotCompared(seg int, file *logdir.File, position int64, why string) {
	l.Anomalies.Add(anomaly.Anomaly{Kind: anomaly.NotCompared, Segment: seg, File: file, Position: position, Length: max(file.Size-position, 0),
		From: -1, To: -1, Epoch: -1, Detail: why})
}

// SnapshotTooLarge returns the reason to give SkipCheck for a snapshot that exceeds the decoder's limit.
func SnapshotTooLarge(p *segment.SnapshotProblem) string {
	return "the snapshot has " + p.Got + ", but kafsck reads " + p.Want
}
