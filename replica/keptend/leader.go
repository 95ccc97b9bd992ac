package keptend

import (
	"math"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// LossToLeader returns the kept offsets that the epochs of today's leader show to be lost, or nil. It is for a node that
// has truncated them at its start, and from which a reassignment has then removed the log. disks returns a broker's
// directories, or nil.
func (h History) LossToLeader(file *bundle.Ends, l *bundle.LogEnd, disks func(int32) *logdir.Broker) *bundle.LostRange {
	last := lists.LastOrNil(h.of(file, l).changes)
	if last == nil || len(l.Segments) == 0 || l.Last.Epoch < 0 {
		return nil
	}
	leader := replicaOn(disks(last.Leader), l)
	if leader == nil {
		return nil
	}
	epochs := EpochsOf(leader)
	// Retention removes the entries of its offsets too, so only an entry at or below the last kept one says anything.
	if epochs.EpochFor(l.Last.End-1) <= l.Last.Epoch {
		return nil
	}
	_, fork := epochs.EndOffsetFor(l.Last.Epoch, math.MaxInt64)
	lost := &bundle.LostRange{From: max(fork, l.Segments[0].Base), To: l.Last.End}
	lost.Committed = l.HighWatermark != nil && lost.From < *l.HighWatermark
	return lost
}

// replicaOn returns the directory that a broker has for the partition of a kept end, or nil.
func replicaOn(b *logdir.Broker, l *bundle.LogEnd) *logdir.Partition {
	name, err := logdir.ParseDirName(l.Partition)
	if b == nil || err != nil {
		return nil
	}
	for _, d := range b.Dirs {
		for _, p := range d.Partitions {
			hasName := p.Partition == name.Partition && p.Topic == name.Topic
			if hasName && p.State == logdir.Live && p.TopicID.String() == l.TopicID {
				return p
			}
		}
	}
	return nil
}
