package kraft

import (
	"math"

	"kafsck/batch"
	"kafsck/segment"
)

// noOpPayload is the records of a batch that holds one NoOpRecord and nothing else.
const noOpPayload = "\x14\x00\x00\x00\x01\x08\x01\x14\x00\x00\x00"

// skipNoOps passes the batches of a run, from the i-th on, that only advance the end of the log, and
// returns the index of the first other one. A controller writes two a second, so they are most of
// the log. The result is the same as that of reader.follow.
func (rd *reader) skipNoOps(f *segmentFile, run *segment.Run, i int) int {
	if rd.emit != nil || rd.held != nil || f.old || rd.next < 0 || rd.replayer.tx != nil {
		return i
	}
	l, first, stop := rd.Log, i, int64(math.MaxInt64)
	if len(rd.snapshots) > 0 {
		stop = rd.snapshots[0].info.EndOffset
	}
	for ; i < len(run.Sound) && rd.next < stop; i++ {
		h := &run.Sound[i].Header
		if h.BaseOffset != rd.next || h.PartitionLeaderEpoch != rd.epoch || h.Attributes != 0 || h.RecordCount != 1 || h.LastOffsetDelta != 0 ||
			string(run.Raw(i)[batch.HeaderSize:]) != noOpPayload {
			break
		}
		l.batches.add(f, run.Sound[i].Pos, h)
		rd.next++
	}
	if n := i - first; n > 0 {
		rd.lost, rd.suspect = 0, -1
		l.Batches += n
		l.Counts[keyNoOp] += n
		l.EndOffset, l.EndTimeMs, l.RaftEpoch = rd.next, run.Sound[i-1].Header.MaxTimestamp, rd.epoch
	}
	return i
}
