// Package guarantee removes the doubts that Kafka's own settings rule out. It uses only the values that the metadata prove
// for the time of a fault, and any trace of a loss overrules it.
package guarantee

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
)

// hasHistory reports whether the metadata show every change of the partition and of its settings since they begin.
func hasHistory(p *model.Partition) bool {
	state := p.Cluster.State
	isCurrent := state != nil && len(p.Changes) > 0 && !p.Stale
	return isCurrent && len(state.Gaps) == 0 && p.Ruling.Judged
}

// valuesOf returns the values that a setting of the topic had on a broker, from a time up to a metadata offset. It returns
// nil if the metadata do not prove all of them, as for a value from server.properties.
func valuesOf(p *model.Partition, broker int32, name string, sinceMs, until int64) (values []int64) {
	first := &p.Changes[0]
	if first.FromSnapshot && first.TimeMs > sinceMs {
		return nil
	}
	offsets := []int64{until}
	for _, c := range slices.Backward(p.Cluster.State.ConfigsFor(p.Topic)) {
		if c.Offset <= first.Offset || c.TimeMs < sinceMs {
			break
		}
		if c.Offset <= until {
			offsets = append(offsets, c.Offset-1)
		}
	}
	for _, offset := range offsets {
		s := p.Config().OnBroker(broker).At(offset).Get(name)
		if !s.Dynamic() {
			return nil
		}
		values = append(values, s.Int())
	}
	return values
}

// endsBelowCheckpoint reports whether a copy lacks records that its broker once had.
func endsBelowCheckpoint(c *model.Copy) bool {
	isAbove := func(offset *int64) bool { return offset != nil && *offset > c.Log.LogEndOffset }
	return isAbove(c.Log.HighWatermark) || isAbove(c.Log.RecoveryPoint)
}

// offsetOf returns the metadata offset of a change. The index after the last change stands for the present.
func offsetOf(p *model.Partition, i int) int64 {
	if i == len(p.Changes) {
		return clusterstate.Now
	}
	return p.Changes[i].Offset
}
