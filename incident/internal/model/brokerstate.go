package model

import (
	"cmp"
	"context"
	"errors"

	"kafsck/broker"
	"kafsck/logdir"
)

// BrokerState returns what a broker of release v holds in memory of a readable copy after a
// start that leaves its files unchanged.
func (c *Copy) BrokerState(v broker.Version) broker.State {
	s, _ := StateOf(c, v)
	return s
}

// AfterStart returns the state of a replica after its broker's next start. If the start refuses it,
// offline says why and the state is that on disk. Stray directories are left to predict start.
func AfterStart(ctx context.Context, c *Copy, v broker.Version) (s broker.State, offline string, err error) {
	return AfterStartOf(ctx, c, c.Log.Partition, v)
}

// AfterStartOf is afterStart of a directory that may differ from the copy's in its epochs.
func AfterStartOf(ctx context.Context, c *Copy, dir *logdir.Partition, v broker.Version) (s broker.State, offline string, err error) {
	loaded, err := broker.LoadReplicaWithout(ctx, dir, v, c.Log.Unread)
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

// LoadCopy predicts the load of a copy's directory, with its lines in the checkpoint files.
func LoadCopy(ctx context.Context, c *Copy, v broker.Version) (*broker.Loaded, error) {
	return broker.LoadReplicaWithout(ctx, c.Log.Partition, v, c.Log.Unread)
}

// StateOf returns the state of a replica as it is on disk. offline says why a start refuses it.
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

// UsesOldFormat: since 3.0 every topic is of format 2, whatever its old segments hold.
func UsesOldFormat(c *Copy, v broker.Version) bool {
	return c.Log.HasLegacy && len(c.Log.Loaded) == 0 && v.Before(3, 0)
}
