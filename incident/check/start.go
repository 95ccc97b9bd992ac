package check

import (
	"context"
	"slices"
	"strings"
	"sync"

	"kafsck/broker"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// Loader predicts what the next start does with a directory, or returns nil if that cannot be determined.
// A prediction reads the log again, so the rules ask only about tails and damage.
type Loader func() *broker.Loaded

// latestLoader predicts a start of the newest release.
func latestLoader(l *replica.Log) Loader {
	return sync.OnceValue(func() *broker.Loaded {
		loaded, _ := broker.LoadReplica(context.Background(), l.Partition, broker.Latest, l.Unread) // after an error, the findings are given without a prediction
		return loaded
	})
}

// loaded returns the prediction for this log. It is nil where the inputs lack files that decide it.
func (v *view) loaded() *broker.Loaded {
	dir := v.Partition
	if !v.State.Served() || dir == nil || dir.LogDir == nil || v.Swapped {
		return nil
	}
	if d := dir.LogDir; d.Bare || d.Partial || d.Incomplete || onlyLogs(dir) {
		return nil
	}
	return v.load()
}

// startAction returns the first action of one of the kinds that the next start takes on a segment's files.
func (v *view) startAction(segment int, kinds ...string) (broker.Action, bool) {
	if l := v.loaded(); l != nil {
		stem := strings.TrimSuffix(v.Segments[segment].Log.Name, "log")
		for _, x := range l.Actions {
			if slices.Contains(kinds, x.Action) && strings.HasPrefix(x.File, stem) {
				return x, true
			}
		}
	}
	return broker.Action{}, false
}

// reading is what the next start does with a segment before any client reads it.
type reading uint8

const (
	readUnknown   reading = iota // the inputs do not show it, or the start fails before it gets there
	readNever                    // the clean shutdown marker is there
	readBelow                    // no marker, and the segment lies below the recovery point
	readAlone                    // only its index is rebuilt, so the segment is truncated and later ones stay
	readRecovered                // it is cut, and every later segment is deleted
	readDropped                  // it is deleted because of an earlier fault
)

func (v *view) reading(segment int) reading {
	does := func(kinds ...string) bool {
		_, ok := v.startAction(segment, kinds...)
		return ok
	}
	switch l := v.loaded(); {
	case l == nil:
		return readUnknown
	case does(broker.ActRebuildIndex, broker.ActRebuildTxnIndex):
		return readAlone
	case does(broker.ActRecover):
		return readRecovered
	case does(broker.ActMarkDeleted):
		return readDropped
	case v.Partition.LogDir.CleanShutdown:
		return readNever
	case l.Outcome == broker.OK:
		return readBelow
	}
	return readUnknown
}

// isCutAt reports whether the next start truncates a segment where an anomaly begins.
func (v *view) isCutAt(a anomaly.Anomaly) bool {
	x, ok := v.startAction(a.Segment, broker.ActTruncate)
	return ok && v.Segments[a.Segment].Log.Size-x.Bytes == a.Position // a bundle keeps the size of a cut, not its position
}
