package model

import (
	"cmp"
	"context"
	"errors"

	"kafsck/broker"
	"kafsck/logdir"
)

// BrokerState returns the in-memory state that a broker of release v would have for this copy, if its start changed
// no file. The copy must be readable.
func (c *Copy) BrokerState(v broker.Version) broker.State {
	s, _ := StateOf(c, v)
	return s
}

// AfterStart returns the state of a replica after its broker's next start. If the broker cannot load the replica,
// offline says why, and the state is the one on disk. It does not predict whether the directory becomes a stray.
func AfterStart(ctx context.Context, c *Copy, v broker.Version) (s broker.State, offline string, err error) {
	return AfterStartOf(ctx, c, c.Log.Partition, v)
}

// AfterStartOf is like AfterStart, but for a variant of the copy's directory with different leader epochs.
func AfterStartOf(ctx context.Context, c *Copy, dir *logdir.Partition, v broker.Version) (s broker.State, offline string, err error) {
	loaded, err := broker.LoadReplica(ctx, dir, v, c.Log.Unread)
	if errors.Is(err, broker.ErrRoutineStart) {
		s, offline = StateOf(c, v)
		return s, offline, nil
	}
	if err != nil {
		return s, "", err
	}
	if loaded.Outcome != broker.OK && loaded.Outcome != broker.BecomesStray {
		s, _ = StateOf(c, v)
		return s, cmp.Or(loaded.Why, string(loaded.Outcome)), nil
	}
	s = loaded.State(c.Broker.ID)
	s.Legacy = UsesOldFormat(c, v)
	return s, "", nil
}

// LoadCopy predicts how a broker loads a partition directory, given its entries in the checkpoint files.
func LoadCopy(ctx context.Context, c *Copy, v broker.Version) (*broker.Loaded, error) {
	return broker.LoadReplica(ctx, c.Log.Partition, v, c.Log.Unread)
}

// StateOf returns the state of a replica as it is on disk. If a broker cannot load the replica, offline says why.
func StateOf(c *Copy, v broker.Version) (s broker.State, offline string) {
	l := c.Log
	s = broker.State{Broker: c.Broker.ID, LogStart: l.LogStartOffset, LogEnd: l.LogEndOffset, Epochs: l.Loaded.TruncateFromEnd(l.LogEndOffset), Legacy: UsesOldFormat(c, v)}
	if l.HighWatermark != nil {
		s.HighWatermark = *l.HighWatermark
	}
	s.HighWatermark = min(max(s.HighWatermark, s.LogStart), s.LogEnd)
	if f := l.Partition.Epochs; f != nil && f.Malformed != nil {
		offline = "Kafka refuses its leader-epoch-checkpoint: " + f.Malformed.String()
	}
	return s, offline
}

// UsesOldFormat reports whether a broker of release v treats the copy as having message format 0 or 1. Since Kafka
// 3.0 every topic has format 2, whatever its old segments contain.
func UsesOldFormat(c *Copy, v broker.Version) bool {
	return c.Log.HasLegacy && len(c.Log.Loaded) == 0 && v.Before(3, 0)
}
