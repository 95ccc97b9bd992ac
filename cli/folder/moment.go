package folder

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident"
)

// Moment is where the cluster metadata of some inputs end.
type Moment struct {
	Offset int64 `json:"metadataOffset"`
	TimeMs int64 `json:"timeMs"`
}

// MomentOf returns the moment of some inputs. Without metadata, it is that of their newest file.
func MomentOf(inc *incident.Incident) (m Moment) {
	for _, cl := range inc.Clusters {
		if cl.State != nil {
			m = Moment{cl.State.EndOffset, cl.State.EndTimeMs}
		}
		for _, d := range cl.Disks {
			if cl.State == nil || cl.StateFromZooKeeper() { // an idle ZooKeeper writes nothing
				m.TimeMs = max(m.TimeMs, d.Newest.UnixMilli())
			}
		}
	}
	return m
}

// StartedSince reports whether the inputs show that a broker has started after a moment. The id -1 stands for any broker.
func StartedSince(inc *incident.Incident, m Moment, id int32) bool {
	later := func(e kraft.BrokerEvent) bool {
		// A snapshot has the time at which it was made, but a broker's epoch is the offset of its registration.
		byOffset := e.FromSnapshot && m.Offset > 0 && e.BrokerEpoch >= m.Offset
		byTime := !e.FromSnapshot && e.TimeMs > m.TimeMs
		return e.Kind == kraft.Registered && (byOffset || byTime)
	}
	for _, cl := range inc.Clusters {
		if cl.State == nil {
			continue
		}
		for broker, b := range cl.State.Brokers {
			if (id < 0 || id == broker) && slices.ContainsFunc(b.Events, later) {
				return true
			}
		}
	}
	return false
}

// isBefore reports whether both the metadata's offset and their time are lower. Either alone can mislead: metadata may
// have been rebuilt, and a copy may have lost its files' times.
func (m Moment) isBefore(other Moment) bool {
	return m.Offset > 0 && m.Offset < other.Offset && m.TimeMs < other.TimeMs
}
