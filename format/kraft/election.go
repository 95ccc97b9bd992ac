package kraft

// ElectionBelow returns the first election that lies below the end of a snapshot although its epoch is newer than the
// snapshot's. The log has then been cut below the snapshot and continued, so the two have different histories.
func (l *Log) ElectionBelow(s Snapshot) (election RaftLeader, found bool) {
	for _, e := range l.Leaders {
		if e.Offset < s.EndOffset && e.RaftEpoch > s.Epoch {
			return e, true
		}
	}
	return RaftLeader{}, false
}
