package clusterstate

import (
	"slices"

	"kafsck/format/kraft"
)

// FromKRaft returns the state that a replayed metadata log describes, or nil if log is nil.
// The state shares its maps with the log. name becomes Source.Name.
func FromKRaft(log *kraft.Log, name string) *State {
	if log == nil {
		return nil
	}
	s := &State{
		Source: Source{Name: name}, StartOffset: max(log.StartOffset, 0), EndOffset: log.EndOffset, EndTimeMs: log.EndTimeMs, Gaps: log.Gaps,
		Topics: log.Topics, Partitions: log.Partitions, Brokers: log.Brokers, Configs: log.Configs, Features: log.Features, Pauses: log.Pauses,
	}
	for _, snapshot := range log.Snapshots {
		if snapshot.Used {
			s.SnapshotEnd = max(s.SnapshotEnd, snapshot.EndOffset)
		}
	}
	for _, election := range log.Leaders {
		s.Controllers = append(s.Controllers, Controller{Offset: election.Offset, TimeMs: election.TimeMs, ID: election.LeaderID})
	}
	return s
}

// LastSeenMs returns when a broker process last counted as running, if it may have ended while no controller could notice
// that. The process registered at one offset, and was fenced or replaced at another one, at downMs.
func (s *State) LastSeenMs(registered, down, downMs int64) (ms int64, found bool) {
	return LastSeenMs(s, Timing{}, registered, down, downMs)
}

// takeoverMs bounds how long a new controller needs before it begins the brokers' sessions.
const takeoverMs = 51_000

// LastSeenMs is State.LastSeenMs for a cluster with its own timing.
func LastSeenMs(s *State, t Timing, registered, down, downMs int64) (ms int64, found bool) {
	ms = downMs
	patienceMs := takeoverMs + t.Fencing().UsualMs
	for _, p := range slices.Backward(s.Pauses) {
		if p.Offset > down {
			continue
		}
		if p.Offset <= registered || ms-p.ToMs > patienceMs {
			break
		}
		ms = p.FromMs
		found = true
		patienceMs = t.Fencing().UsualMs // a controller that ran for less has fenced nobody
	}
	return ms, found
}
