package broker

import (
	"context"
	"errors"
	"reflect"

	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/logdir"
)

// ErrRoutineStart is the result of LoadReplica for a directory in a bundle in which a start has
// nothing to mend: the broker holds what the files say.
var ErrRoutineStart = errors.New("the bundle has no start prediction for this directory, because it is intact")

// LoadReplica is Load with the directory's lines in the checkpoint files. It assumes that the ranges which a quick read has
// left unread are intact. For a directory in a bundle it returns what was predicted on the broker: outcome, offsets, epochs and actions.
func LoadReplica(ctx context.Context, dir *logdir.Partition, v Version, unread []logdir.UnreadRange) (*Loaded, error) {
	if dir.Collected != nil {
		return collectedLoad(dir, v)
	}
	return loadWithout(ctx, dir, replicaInput(dir, v), unread)
}

func replicaInput(dir *logdir.Partition, v Version) LoadInput {
	d := dir.LogDir
	in := LoadInput{Version: v, KeepStray: true, Clean: d.CleanShutdown}
	in.RecoveryPoint, _ = dir.RecoveryPoint().Loaded()
	in.LogStart, _ = dir.LogStartLine().Loaded()
	in.HighWatermark, _ = dir.HighWatermark().Loaded()
	return in
}

// loadChanges are the releases from which on LoadReplica may give another result.
var loadChanges = []Version{{0, 8}, {2, 8}, {3, 0}, {3, 1}, {3, 2}, {4, 0}, {4, 1}}

// CollectLoads predicts the load of a directory for every release, to be kept in a bundle. It skips the unread ranges, as LoadReplica does.
func CollectLoads(ctx context.Context, dir *logdir.Partition, unread []logdir.UnreadRange) (loads []bundle.Load, err error) {
	var previous bundle.Load
	scanned := scannedOffsets{}
	load := func(v Version) (*Loaded, error) {
		if dir.Collected != nil {
			return collectedLoad(dir, v)
		}
		l := newLoader(ctx, dir, replicaInput(dir, v), unread)
		l.scanned = scanned
		return l.run()
	}
	for _, v := range loadChanges {
		l, err := load(v)
		if err != nil {
			return nil, err
		}
		x := bundle.Load{Outcome: string(l.Outcome), Why: l.Why, File: l.File, Start: l.LogStartOffset, End: l.LogEndOffset, HighWatermark: l.HighWatermark}
		for _, e := range l.Epochs {
			x.Epochs = append(x.Epochs, [2]int64{int64(e.Epoch), e.StartOffset})
		}
		for _, a := range l.Actions {
			x.Actions = append(x.Actions, bundle.Action{Action: a.Action, File: a.File, NewName: a.To, From: a.From, To: a.ToOffset, Bytes: a.Bytes, Replaced: a.Replaced})
		}
		if !reflect.DeepEqual(x, previous) {
			previous = x
			x.Release = [2]int{v.Major, v.Minor}
			loads = append(loads, x)
		}
	}
	return loads, nil
}

func collectedLoad(dir *logdir.Partition, v Version) (*Loaded, error) {
	facts, err := dir.Collected.ReadFacts()
	switch {
	case err != nil:
		return nil, err
	case len(facts.RepairedLoads) > 0 && dir.Epochs != nil && dir.Epochs.Malformed == nil:
		facts.Loads = facts.RepairedLoads
	case len(facts.Loads) > 0:
	case len(dir.Collected.Errors) > 0:
		return nil, bundle.ErrNoContent
	default:
		return nil, ErrRoutineStart
	}
	x := facts.Loads[0]
	for _, later := range facts.Loads {
		if !v.Before(later.Release[0], later.Release[1]) {
			x = later
		}
	}
	l := &Loaded{Dir: dir.Dir, Outcome: Outcome(x.Outcome), Why: x.Why, File: x.FailingFile(), LogStartOffset: x.Start, LogEndOffset: x.End, HighWatermark: x.HighWatermark}
	for _, e := range x.Epochs {
		l.Epochs = append(l.Epochs, epoch.Entry{Epoch: int32(e[0]), StartOffset: e[1]})
	}
	for _, a := range x.Actions {
		l.Actions = append(l.Actions, Action{Action: a.Action, File: a.File, To: a.NewName, From: a.From, ToOffset: a.To, Bytes: a.Bytes, Replaced: a.Replaced})
	}
	return l, nil
}
