package clusterstate

import (
	"math"
	"slices"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// shortfallMarginMs covers the time that a leader needs to learn of a change, and the difference between the clocks of the
// producers and the controller.
const shortfallMarginMs = 10_000

// shortfall has the timestamps of the records that the leader of an epoch took below min.insync.replicas.
type shortfall struct {
	epoch        int32
	fromMs, toMs int64
}

func epochOf(s *shortfall) int32 { return s.epoch }

// Shortfalls are the times, oldest first, in which a partition's ISR was below min.insync.replicas. A leader then refuses acks=all before it
// appends (Partition.appendRecordsToLeader), so the producer of any record from that time saw no error.
type Shortfalls []shortfall

// Has reports whether a batch with this epoch and timestamp was written well within such a time.
func (list Shortfalls) Has(epoch int32, ms int64) bool {
	_, found := list.Began(epoch, ms)
	return found
}

// Began returns when the shortfall began that has an epoch and a time.
func (list Shortfalls) Began(epoch int32, ms int64) (fromMs int64, found bool) {
	list = lists.Between(list, epoch, epoch, epochOf)
	i := slices.IndexFunc(list, func(s shortfall) bool { return s.fromMs <= ms && ms <= s.toMs })
	if i < 0 {
		return 0, false
	}
	return list[i].fromMs - shortfallMarginMs, true
}

// ShortfallsOf finds them in the history of a partition. static is the value from server.properties, or 0 if it is not known.
func ShortfallsOf(config TopicConfig, changes []kraft.Change, static int) (list Shortfalls) {
	if config.state == nil {
		return nil
	}
	isBelow := func(c *kraft.Change) bool {
		needed := static
		if s := config.OnBroker(c.Leader).At(c.Offset).Get(MinISR); s.Dynamic() {
			needed = int(s.Int())
		}
		return !c.Uncertain && len(c.ISR) < min(needed, len(c.Replicas))
	}
	states := withChangesOfMinISR(config, changes)
	sinceMs := int64(math.MaxInt64)
	for i := range states {
		c := &states[i]
		if !isBelow(c) {
			sinceMs = math.MaxInt64
			continue
		}
		sinceMs = min(sinceMs, c.TimeMs)
		s := shortfall{c.LeaderEpoch, sinceMs + shortfallMarginMs, config.state.EndTimeMs + shortfallMarginMs}
		if i+1 < len(states) {
			next := &states[i+1]
			s.toMs = next.TimeMs
			if next.Uncertain || next.FromSnapshot { // the ISR may have grown in between
				s.toMs = c.TimeMs
				sinceMs = math.MaxInt64
			} else if next.LeaderEpoch == c.LeaderEpoch && !isBelow(next) {
				// A producer that was refused sends its batch again with the old timestamp.
				list = lists.Through(list, c.LeaderEpoch-1, epochOf)
				continue
			}
		}
		list = append(list, s)
	}
	return list
}

// withChangesOfMinISR repeats the state of a partition wherever the setting may have changed.
func withChangesOfMinISR(config TopicConfig, changes []kraft.Change) []kraft.Change {
	states := make([]kraft.Change, 0, len(changes))
	for _, set := range config.state.ConfigsFor(config.topic) {
		if set.Name != MinISR || set.FromSnapshot {
			continue
		}
		later := kraft.ChangesSince(changes, set.Offset+1)
		states = append(states, changes[:len(changes)-len(later)]...)
		changes = later
		if len(states) > 0 {
			c := lists.Last(states)
			c.Offset = set.Offset
			c.TimeMs = set.TimeMs
			c.FromSnapshot = false
			states = append(states, c)
		}
	}
	return append(states, changes...)
}
