package kraft

const (
	// minPauseMs is longer than the voters take to replace a leader while most of them run.
	minPauseMs = 5_000
	maxPauses  = 1000
)

// Pause is a time in which the quorum had no leader. An active controller writes twice a second, so FromMs is its last
// sign of life. Offset and ToMs are those of the first batch of the next leader.
type Pause struct{ Offset, FromMs, ToMs int64 }

// notePause is called before a batch moves the end of the log.
func (l *Log) notePause(offset, timeMs int64, raftEpoch int32) {
	followsOtherLeader := offset == l.EndOffset && raftEpoch > l.RaftEpoch && l.EndTimeMs > 0
	// Before metadata.version 3.3, an idle controller writes nothing.
	if followsOtherLeader && l.Counts[keyNoOp] > 0 && timeMs-l.EndTimeMs >= minPauseMs {
		l.Pauses = append(l.Pauses[max(len(l.Pauses)+1-maxPauses, 0):], Pause{offset, l.EndTimeMs, timeMs})
	}
}
