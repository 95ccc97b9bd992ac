package clusterstate

import (
	"slices"

	"kafsck/kraft"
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
	for _, election := range log.Leaders {
		s.Controllers = append(s.Controllers, Controller{Offset: election.Offset, TimeMs: election.TimeMs, ID: election.LeaderID})
	}
	return s
}

const (
	// longestSessionMs bounds how long a new controller takes to fence a broker that is gone.
	longestSessionMs = 60_000
	// briefMs is too short for a controller to fence anybody, with the default session timeout.
	briefMs = 9_000
)

// LastSeenMs returns when a broker process last counted as running, if it may have ended while no controller could notice
// that. The process registered at one offset, and was fenced or replaced at another one, at downMs.
func (s *State) LastSeenMs(registered, down, downMs int64) (ms int64, found bool) {
	ms = downMs
	patienceMs := int64(longestSessionMs)
	for _, p := range slices.Backward(s.Pauses) {
		if p.Offset > down {
			continue
		}
		if p.Offset <= registered || ms-p.ToMs > patienceMs {
			break
		}
		ms = p.FromMs
		found = true
		patienceMs = briefMs
	}
	return ms, found
}
