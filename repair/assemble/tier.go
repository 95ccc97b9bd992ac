package assemble

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/segment"
)

// RemoteStart returns the log start of a copy whose first offsets are only in remote storage. It is for plans that must
// decide whether a topic is tiered, and so asks for more than Partition.TierOf: Kafka cuts leader-epoch-checkpoint at
// the log start, so a file that begins in the local segments shows a plain topic on a broker with remote storage.
func RemoteStart(p *model.Partition, c *model.Copy) (start int64, hasRemotePart bool) {
	if len(c.Log.Segments) == 0 {
		return 0, false
	}
	x := c.Extent()
	localStart := x.Local
	isListed := len(p.Remote.Held) > 0
	if !x.Remote.IsPossible() { // the metadata may be from before the topic became tiered
		return 0, isListed && localStart > 0
	}
	firstEntry := x.Listed.Offset
	hasEntry := x.Listed.IsPossible()
	if file := c.Log.Partition.Epochs; !hasEntry && file != nil && file.Malformed == nil {
		// A start empties the file of a log whose records have all expired.
		firstEntry = localStart
		hasEntry = c.Log.Bytes == 0
	}
	looksPlain := hasEntry && firstEntry >= localStart && !p.Tiered()
	return x.Remote.Offset, x.HasRemotePart() && (isListed || !looksPlain)
}

// KeepFirstSnapshot makes the producer state of a new log begin with a copy's snapshot at its first segment. Only that
// file has the transactions that began in remote storage. Without it, their entries in a rebuilt .txnindex would begin
// too late, and consumers would get aborted records. It returns the file and its producers, or nil if it is not intact.
func (l *NewLog) KeepFirstSnapshot(source *Target, dir *logdir.Partition) (*logdir.File, []segment.ProducerEntry) {
	name := SegmentFile(l.Segments[0].Base, ".snapshot")
	i := slices.IndexFunc(dir.Segments, func(s *logdir.Segment) bool { return s.Snapshot != nil && s.Snapshot.Name == name })
	if i < 0 {
		return nil, nil
	}
	file := dir.Segments[i].Snapshot
	var producers []segment.ProducerEntry
	if !source.Spec.Collected { // otherwise the patch reads it on the broker, and fails if it is damaged
		snapshot, err := readSnapshot(file)
		if err != nil || snapshot.Problem != nil {
			return nil, nil
		}
		producers = snapshot.Producers
	}
	l.FirstSnapshot = &plan.Piece{Root: source.Index, File: FilePath(dir, name), Length: file.Size}
	return file, producers
}

func readSnapshot(file *logdir.File) (*segment.ProducerSnapshot, error) {
	f, err := file.Open()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return segment.ReadSnapshot(f, file.Size)
}

// RemoteListLoss says what follows if __remote_log_metadata loses records.
const RemoteListLoss = "the lost records listed remote segments, which Kafka then no longer finds, so look for another replica of this partition first"
