package kraft

import (
	"kafsck/internal/lists"
	"kafsck/segment"
)

// Digest identifies a run of consecutive batches of the metadata log. Two copies that have the same
// Digest hold the same batches there.
type Digest struct {
	From, To  int64  // offsets [From, To)
	RaftEpoch int32  // of the last batch
	TimeMs    int64  // of the last batch
	Sum       uint64 // over the base offset, raft epoch and CRC of each batch; stored in bundles, so it must not change
}

// Digest describes all batches of a log that [Read] returned. ok is false unless the log is intact,
// has no gaps, and ends with a complete batch outside a transaction.
func (l *Log) Digest() (d Digest, ok bool) {
	if !l.isPlain() || l.TornTail || l.OpenTransaction >= 0 || len(l.SnapshotDifferences) > 0 {
		return d, false
	}
	return Digest{From: l.StartOffset, To: l.EndOffset, RaftEpoch: l.RaftEpoch, TimeMs: l.EndTimeMs, Sum: l.batches.sum}, true
}

// isPlain reports whether the log has an intact batch for every offset from its start to its end.
func (l *Log) isPlain() bool {
	s := &l.batches
	return len(l.Damaged)+len(l.Gaps) == 0 && len(s.marks) > 0 && s.marks[0].offset == l.StartOffset && s.end == l.EndOffset
}

// DigestTail describes the batches of a segment from a position to its end. The position may lie inside
// a batch; the digest then begins with the next one, at start. ok is false if the file has anything but
// intact, consecutive batches after that. The error is a failed read.
func DigestTail(f File, position int64) (d Digest, start int64, ok bool, err error) {
	for frame, err := range segment.Walk(f.R, f.Size, segment.ScanOptions{From: position, NextOffset: -1, BufferSize: probeBuffer}) {
		if err != nil {
			return d, 0, false, named(err, f.Name)
		}
		_, damaged := frameDamage(f.Name, frame)
		h := &frame.Batch.Header
		switch {
		case damaged && !ok && frame.Pos == position && position > 0:
			continue // the rest of the batch that the position is in
		case damaged || ok && h.BaseOffset != d.To:
			return d, 0, false, nil
		case !ok:
			d.From, start, ok = h.BaseOffset, frame.Pos, true
		}
		d.To, d.RaftEpoch, d.TimeMs, d.Sum = h.NextOffset(), h.PartitionLeaderEpoch, h.MaxTimestamp, d.Sum+digest(h)
	}
	return d, start, ok, nil
}

// Outline returns what [Read] would return for another copy of the log, without reading that copy. l is
// what Read returned for in. Of the other copy, only the file names in names are used, and digests, which
// describe some or all of its batches in order and include the last one.
//
// The result has the other copy's offsets, snapshots, elections, voters and features. It has no topics,
// partitions, brokers or configurations, and its Counts are those of l. It takes the other copy's
// snapshots, and all batches outside the digests, to be intact.
//
// ok is false if l does not hold the same batches, or if the other copy may know something that l does not.
func (l *Log) Outline(in, names Input, digests []Digest) (other *Log, ok bool) {
	other = &Log{SnapshotEnd: -1, OpenTransaction: -1, Counts: l.Counts, KRaftVersion: l.KRaftVersion, Voters: l.Voters, Endpoints: l.Endpoints}
	segments, snapshots := other.segments(names.Logs), other.snapshots(names.Snapshots)
	if !l.isPlain() || len(digests) == 0 || len(segments) == 0 || segments[0].old || len(other.Damaged) > 0 {
		return nil, false
	}
	last := lists.Last(digests)
	other.StartOffset, other.EndOffset, other.RaftEpoch, other.EndTimeMs = segments[0].base, last.To, last.RaftEpoch, last.TimeMs
	within := l.StartOffset <= other.StartOffset && lists.Last(segments).base <= last.To && last.To <= l.EndOffset
	// Only the newest voters of a dynamic quorum are kept, so those of an earlier offset are not known.
	sameVoters := l.votersSince < last.To
	if !within || !sameVoters || !other.assumeSnapshots(snapshots, l) {
		return nil, false
	}
	start, found := l.batches.at(in, other.StartOffset)
	if !found {
		return nil, false
	}
	for _, d := range digests {
		if d.From < other.StartOffset || d.From >= d.To || d.To > last.To {
			return nil, false
		}
		from, foundFrom := l.batches.at(in, d.From)
		to, foundTo := l.batches.at(in, d.To)
		if !foundFrom || !foundTo || to.sum-from.sum != d.Sum {
			return nil, false
		}
		other.Batches = to.count - start.count
	}
	other.copyQuorumHistory(l)
	return other, true
}

// assumeSnapshots lists snapshots as intact. It returns false if one of them could change the picture:
// it ends outside the log, or it has an older state than the one that reference was replayed from.
func (l *Log) assumeSnapshots(snapshots []snapshotFile, reference *Log) bool {
	for _, f := range snapshots {
		s := *f.info
		if s.EndOffset < max(l.StartOffset, reference.SnapshotEnd) || s.EndOffset > l.EndOffset {
			return false
		}
		s.Complete = true
		if l.StartOffset > 0 && l.SnapshotEnd < 0 { // a replay would begin with the oldest one
			s.Used, l.SnapshotEnd, l.SnapshotName = true, s.EndOffset, s.Name
		}
		l.Snapshots = append(l.Snapshots, s)
	}
	hasState := func(x *Log) bool { return x.StartOffset == 0 || x.SnapshotEnd >= 0 }
	return hasState(l) && hasState(reference)
}

// copyQuorumHistory takes from reference the elections and features that lie within l.
func (l *Log) copyQuorumHistory(reference *Log) {
	for _, e := range reference.Leaders {
		if l.StartOffset <= e.Offset && e.Offset < l.EndOffset {
			l.Leaders = append(l.Leaders, e)
		}
	}
	if l.KRaftVersion == 0 { // a static quorum names its voters only in elections
		if l.Voters = nil; len(l.Leaders) > 0 {
			l.Voters = lists.Last(l.Leaders).Voters
		}
	}
	l.Features = map[string][]FeatureChange{}
	for name, changes := range reference.Features {
		if changes = lists.Without(changes, func(c FeatureChange) bool { return c.Offset >= l.EndOffset }); len(changes) > 0 {
			l.Features[name] = changes
		}
	}
}
