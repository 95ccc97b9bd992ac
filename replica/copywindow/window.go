package copywindow

import (
	"cmp"
	"math"
	"slices"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/logdir"
)

// Times are in milliseconds.
const (
	// slack is the tolerance when times are compared. It covers the lag of a metadata follower, and
	// archives that round file times.
	slack = 2_000
	// sameOperation is the longest pause between the copies of two brokers that were taken together.
	sameOperation = 3_600_000
	// longestCopy is the longest that a window can be. A time further away comes from a wrong clock
	// or an edited file.
	longestCopy = 24 * 3_600_000
)

// State says what a broker was doing while it was copied.
type State uint8

// The states, from least to most evidence of a running broker.
const (
	Stopped      State = iota // it had shut down, or the metadata show that it was down
	Consistent                // nothing shows that its files were read at different moments
	MaybeRunning              // its files were read at different moments, or it lost unflushed data
	Running                   // the metadata show that it stayed up
)

// Window is what is known of when the files of one broker were read.
type Window struct {
	State        State
	FromMs, ToMs int64  // 0 if unknown
	Why          string // the evidence for MaybeRunning and Running
	// LostPower marks a Stopped broker that went down together with the others and lost
	// unflushed writes, whether or not the metadata recorded it.
	LostPower bool
	// MayBeSnapshot marks a Stopped broker of which only the free lock shows that. A snapshot of a running broker's volume
	// looks the same.
	MayBeSnapshot bool
	// Confirmed marks a state that was not inferred: the operator has stated it, or the broker held its lock.
	Confirmed bool
	// IsDisputed marks a broker that the operator has stated to be running, although the inputs show it as stopped.
	IsDisputed bool
	// MayHaveRun marks a broker that is only taken to be down, although its files could be those of a running one.
	MayHaveRun bool
	Times      FileTimes
	Timing     clusterstate.Timing

	fileTimes bool // the copy kept modification times
	busy      bool // many logs were still being written at the end of the window
}

// Hot reports whether the broker may have been running while its files were copied.
func (w Window) Hot() bool { return w.State >= MaybeRunning }

// SettledBeforeMs returns a time that safely precedes the reading of every file. FromMs is only
// estimated from a sample, so for a hot copy the length of the window is subtracted as a margin.
func (w Window) SettledBeforeMs() int64 {
	if !w.Hot() {
		return w.FromMs - slack
	}
	return w.FromMs - (w.ToMs - w.FromMs) - w.Timing.Watermarks().UsualMs
}

// MayBeLater reports whether a busy broker may have written more after the time ms without the copy
// showing it. A copy that takes less than a checkpoint interval may show no sign that the broker
// was running.
func (w Window) MayBeLater(ms int64) bool {
	return w.busy && ms >= w.ToMs-w.Timing.Watermarks().LongestMs
}

// WrittenAfter reports whether file times prove that a was modified after b.
func (w Window) WrittenAfter(a, b *logdir.File) bool {
	return w.fileTimes && w.Times.after(a, b, slack*time.Millisecond)
}

// NoLaterThan lowers the timestamp of a record to the time of its file, if the copy has kept that.
func (w Window) NoLaterThan(f *logdir.File, ms int64) int64 {
	if modified := w.Times.Of(f); w.fileTimes && !modified.IsZero() {
		return min(ms, modified.UnixMilli())
	}
	return ms
}

func (w *Window) include(ms int64) {
	switch {
	case ms <= 0:
	case w.ToMs == 0:
		w.FromMs, w.ToMs = ms, ms
	case ms > w.ToMs-longestCopy && ms < w.FromMs+longestCopy:
		w.FromMs, w.ToMs = min(w.FromMs, ms), max(w.ToMs, ms)
	}
}

// Node is the copy of one broker.
type Node struct {
	Broker   *logdir.Broker
	Metadata *kraft.Log // its own copy of the metadata log, nil without one
	Times    FileTimes
	Timing   clusterstate.Timing
}

// End says until when a node ran before it was copied, by its own clock or the controller's. No record's timestamp counts.
type End struct {
	// EarliestMs is 0 and LatestMs is math.MaxInt64 if nothing limits them.
	EarliestMs, LatestMs int64
	// MetadataOffset is the end of the node's own metadata log, or 0.
	MetadataOffset int64
}

// EndOf returns the End of a node.
func EndOf(n Node) End {
	end := End{LatestMs: sample{Node: n}.metadataEndMs()}
	for _, d := range n.Broker.Dirs {
		if d.HighWatermarks == nil {
			continue
		}
		// A broker writes this file every few seconds. Whoever has touched another one since has not run it.
		if written := n.Times.Of(d.HighWatermarks.File); !written.IsZero() {
			end.EarliestMs = max(end.EarliestMs, written.UnixMilli())
			end.LatestMs = max(end.LatestMs, written.UnixMilli())
		}
	}
	if n.Metadata != nil {
		end.EarliestMs = n.Metadata.EndTimeMs
		end.MetadataOffset = n.Metadata.EndOffset
	}
	end.LatestMs = cmp.Or(end.LatestMs, math.MaxInt64)
	return end
}

// Find returns the window of each node of a cluster. history is the newest cluster metadata, or nil.
func Find(nodes []Node, history *clusterstate.State) []Window {
	samples := make([]sample, len(nodes))
	for i, n := range nodes {
		samples[i] = takeSample(n)
	}
	compareReplicas(samples, history)
	windows := make([]Window, len(nodes))
	stayedUp := make([]bool, len(nodes))
	lost := lostPower(samples, history)
	for i, s := range samples {
		if lost[i] {
			windows[i].LostPower = true
			continue
		}
		w := s.window()
		if w.observed(s.Node, history) {
			windows[i] = w
			continue
		}
		if w.State == Stopped {
			continue
		}
		if ms := s.startedMs(history); ms > w.ToMs {
			w.include(ms)
		}
		down, known := wentDown(s.Node, w, history)
		replaced, copiedEarlier := s.byOtherReplicas()
		stayedUp[i] = known && down == nil || history == nil && !replaced
		switch {
		case known && down == nil && seenDown(s.Node, w, history):
			w = Window{LostPower: true, MayBeSnapshot: true}
			stayedUp[i] = false
		case !known:
			if copiedEarlier && !w.Hot() {
				w.State, w.Why = MaybeRunning, "for many of its partitions, other replicas have later records, although there was no election"
			}
		case down != nil && down.TimeMs < w.ToMs+s.Timing.Unflushed().UsualMs:
			w = Window{}
		case stayedUp[i] && w.ToMs > 0 && history.EndTimeMs > w.ToMs+cmp.Or(history.SessionTimeoutMs, s.Timing.Fencing().UsualMs):
			w.State, w.Why = Running, "metadata copied later show that it never went down"
		}
		windows[i] = w
	}
	// For the broker that was copied last, no later metadata can prove that it was running. If it
	// was copied together with a running broker, assume that it was running too.
	own := slices.Clone(windows)
	for i := range windows {
		w := &windows[i]
		for _, other := range own {
			together := w.FromMs < other.ToMs+sameOperation && other.FromMs < w.ToMs+sameOperation
			if stayedUp[i] && together && other.State > w.State {
				w.State, w.Why = other.State, "it was copied together with another broker that appears to have been running, and nothing shows that it went down"
			}
		}
	}
	return windows
}

// observed sets the window from a bundle if collect saw the broker running, and reports whether it
// did.
func (w *Window) observed(n Node, history *clusterstate.State) bool {
	for _, d := range n.Broker.Dirs {
		if d.Collected == nil || !d.Collected.LogDir.Running {
			continue
		}
		b := d.Collected.LogDir.Bundle
		w.State, w.FromMs, w.ToMs, w.Why = Running, b.StartedMs, b.EndedMs, "it was running while its bundle was collected"
		// A metadata log grows twice a second. If it has stopped, the node waits for a quorum, and the others may be down.
		end := sample{Node: n}.metadataEndMs()
		if down, _ := wentDown(n, *w, history); down != nil || (end > 0 && end+n.Timing.Fencing().UsualMs < b.StartedMs) {
			w.State = MaybeRunning // it was not serving, or has gone down since
		}
		return true
	}
	return false
}

// seenDown reports whether nothing held the lock on a broker's own directories, although the metadata do not show yet
// that it went down.
func seenDown(n Node, w Window, history *clusterstate.State) bool {
	if history.EndTimeMs > w.ToMs+n.Timing.Unflushed().UsualMs {
		return false // the controller would have fenced it by now, so this is a snapshot of its volume
	}
	var registeredMs int64
	for _, e := range history.Brokers[n.Broker.ID].Events {
		if e.Kind == kraft.Registered {
			registeredMs = e.TimeMs
		}
	}
	return slices.ContainsFunc(n.Broker.Dirs, func(d *logdir.LogDir) bool {
		createdMs := d.UnlockedSinceMs()
		return 0 < createdMs && createdMs <= registeredMs // a later file is a copy that has lost its time
	}) && !SeenRunning(n.Broker)
}

// wentDown returns the metadata event that ended the broker process whose files were copied. It
// returns nil if that process was still serving at the end of the metadata log. known is false if
// the metadata do not show either.
func wentDown(n Node, w Window, history *clusterstate.State) (down *kraft.BrokerEvent, known bool) {
	if history == nil || !n.Broker.IDKnown || history.Brokers[n.Broker.ID] == nil {
		return nil, false
	}
	events := history.Brokers[n.Broker.ID].Events
	for i := range events {
		e := &events[i]
		after := e.TimeMs > w.ToMs
		if n.Metadata != nil {
			after = e.Offset >= n.Metadata.EndOffset
		}
		switch {
		case after && e.Kind == kraft.Registered && (i > 0 || e.BrokerEpoch >= ownEnd(n, e)):
			if down == nil {
				down = e
			}
			return down, true
		case e.Kind == kraft.Registered && !after, !e.Fenced && e.Kind != kraft.Unregistered:
			down = nil // a new process, or the same one after a pause
		case down == nil:
			down = e
		}
	}
	if down == nil {
		return nil, len(events) > 0 && !events[len(events)-1].Fenced
	}
	return down, true
}

// ownEnd returns the end offset of the node's own metadata log, or the offset of e if the node has
// none. The caller compares it with the broker epoch, which is the offset of the registration and
// so also dates a registration that is known only from a snapshot.
func ownEnd(n Node, e *kraft.BrokerEvent) int64 {
	if n.Metadata != nil {
		return n.Metadata.EndOffset
	}
	return e.Offset
}
