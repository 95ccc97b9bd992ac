package clusterstate

import "kafsck/kraft"

// FromKRaft returns the state that a replayed metadata log describes, or nil if log is nil.
// The state shares its maps with the log. name becomes Source.Name.
func FromKRaft(log *kraft.Log, name string) *State {
	if log == nil {
		return nil
	}
	s := &State{
		Source: Source{Name: name}, StartOffset: max(log.StartOffset, 0), EndOffset: log.EndOffset, EndTimeMs: log.EndTimeMs, Gaps: log.Gaps,
		Topics: log.Topics, Partitions: log.Partitions, Brokers: log.Brokers, Configs: log.Configs, Features: log.Features,
	}
	for _, election := range log.Leaders {
		s.Controllers = append(s.Controllers, Controller{Offset: election.Offset, TimeMs: election.TimeMs, ID: election.LeaderID})
	}
	return s
}
