package quorum

import (
	"cmp"
	"path"
	"slices"

	"kafsck/broker"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// obstacle is something that can keep a node from coming up. The zero value is none.
type obstacle struct {
	file, why string
	// certain is false where Kafka reads damaged records without noticing, so that their content decides.
	certain bool
	// late is set if the node fails only after it has loaded its partitions.
	late   bool
	advice string         // "" if a finding about the file already gives the advice
	oldest broker.Version // the oldest release that can start, if the release is the obstacle
}

// replayObstacle finds damage in what a node replays once its metadata log is open: the newest
// snapshot, and the log from the segment in which that ends. loaded is the log after recovery; it
// may be nil if nothing is damaged.
func replayObstacle(c *model.MetadataDir, loaded *broker.Loaded) obstacle {
	var from int64
	log := c.Log
	dir := c.Dir
	if newest := lists.LastOrNil(log.Snapshots); newest != nil {
		from = newest.EndOffset
		for _, f := range dir.Snapshots {
			if f.Name == newest.Name && !newest.Complete {
				return obstacle{file: f.Path, why: "the newest metadata snapshot is damaged, and Kafka does not fall back on an older one", certain: from > 0 && surelyUnusable(f, true)}
			}
		}
	}
	if endsBelowSnapshot(log) {
		return obstacle{file: dir.Dir, why: "the metadata log ends below its newest snapshot, but in a later epoch, so Kafka keeps it and cannot continue it", certain: true}
	}
	if from < log.StartOffset {
		return obstacle{file: dir.Dir, why: "no snapshot covers the offsets before the start of the metadata log", certain: true}
	}
	end := log.EndOffset
	if loaded != nil {
		end = loaded.LogEndOffset
		if end >= from && loaded.Epochs.Latest() > log.RaftEpoch {
			return obstacle{file: dir.Dir, why: "log recovery takes the raft epoch of a damaged batch header as the latest epoch, so this log appears to diverge from those of other nodes"}
		}
		for _, d := range log.Damaged {
			if end >= from && isReplayed(dir, d, loaded.Segments, from) {
				return obstacle{file: path.Join(dir.Dir, d.File), why: "recovery leaves a damaged batch in the metadata log, and the node replays it"}
			}
		}
	}
	for _, g := range log.Gaps {
		if from < g.To && g.To < end {
			return obstacle{file: dir.Dir, why: "the node replays a metadata log that lacks " + words.Offsets(g.From, g.To)}
		}
	}
	return obstacle{}
}

// endsBelowSnapshot reports whether a log ends below its newest snapshot, and a start does not discard it
// (KafkaRaftLog.truncateToLatestSnapshot).
func endsBelowSnapshot(l *kraft.Log) bool {
	newest := lists.LastOrNil(l.Snapshots)
	if newest == nil || !newest.Complete {
		return false
	}
	_, diverged := l.ElectionBelow(*newest)
	return diverged && l.RaftEpoch == newest.Epoch // the replay has ended with the snapshot
}

// isReplayed reports whether damage survives log recovery in a segment that reaches beyond an offset.
func isReplayed(dir *logdir.Partition, d kraft.Damage, kept []broker.LoadedSegment, from int64) bool {
	for _, s := range dir.Segments {
		if s.Log != nil && s.Log.Name == d.File {
			i, ok := slices.BinarySearchFunc(kept, s.BaseOffset, func(k broker.LoadedSegment, base int64) int { return cmp.Compare(k.Base, base) })
			return ok && d.Pos < kept[i].Size && (i == len(kept)-1 || kept[i+1].Base > from)
		}
	}
	return false
}

// surelyUnusable reports whether Kafka is certain to fail on a damaged snapshot or bootstrap file.
// Its readers stop silently at a torn batch and do not miss the footer. A failed read proves nothing.
func surelyUnusable(f *logdir.File, checksCRC bool) bool {
	const ignoredTail = 17 // bytes, too few for FileLogInputStream to look at
	hasRecords := false
	for frame, err := range f.Frames(segment.ScanOptions{}) {
		switch {
		case err != nil:
			return false
		case frame.Kind == segment.Torn || f.Size-frame.Pos <= ignoredTail:
			return !hasRecords
		case frame.Kind == segment.Zeros:
			return true
		case frame.Kind != segment.Batch || frame.Damage != nil && frame.End() == f.Size: // its length may only look torn
			return checksCRC && !hasRecords
		case frame.Damage != nil:
			return checksCRC
		}
		hasRecords = hasRecords || !frame.Batch.Attributes.Control()
	}
	return !hasRecords
}
