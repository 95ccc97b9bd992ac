package clusterstate

import (
	"strconv"
	"strings"
	"time"

	"kafsck/format/serverprops"
)

// Timing says how long the cluster takes to notice and to record events. The zero value has Kafka's defaults.
//
// The rules use these times as upper bounds, and the given settings may not be those of every node. A setting therefore
// counts only if it is longer than its default.
type Timing struct {
	SessionMs, LagMs, WatermarksMs, LogStartsMs, RecoveryPointsMs int64
}

// Delay is how long something takes.
type Delay struct {
	// UsualMs is for estimates, and LongestMs for dismissing a sign of loss.
	UsualMs, LongestMs int64
}

// Usual returns UsualMs as a duration.
func (d Delay) Usual() time.Duration { return time.Duration(d.UsualMs) * time.Millisecond }

// Longest returns LongestMs as a duration.
func (d Delay) Longest() time.Duration { return time.Duration(d.LongestMs) * time.Millisecond }

const (
	defaultSessionMs        = 9_000  // broker.session.timeout.ms
	defaultLagMs            = 30_000 // replica.lag.time.max.ms
	defaultWatermarksMs     = 5_000  // replica.high.watermark.checkpoint.interval.ms
	defaultLogStartsMs      = 60_000 // log.flush.start.offset.checkpoint.interval.ms
	defaultRecoveryPointsMs = 60_000 // log.flush.offset.checkpoint.interval.ms
)

// maxSettingMs keeps sums of times from overflowing. Some clusters turn a timer off with the largest number.
const maxSettingMs = 365 * 24 * 3_600_000

// TimingOf returns the longest value of each setting in the files. Kafka cannot change these while it runs, so the metadata
// have none. Only ZooKeeper records the length of its sessions. state may be nil.
func TimingOf(state *State, files []Properties) Timing {
	longest := func(key string) (ms int64) {
		for _, f := range files {
			if n, err := strconv.ParseInt(strings.TrimSpace(f.Values[key]), 10, 64); err == nil {
				ms = max(ms, min(n, maxSettingMs))
			}
		}
		return ms
	}
	t := Timing{
		SessionMs:        max(longest(serverprops.Session), longest(serverprops.ZooKeeperSession)),
		LagMs:            longest(serverprops.FollowerLag),
		WatermarksMs:     longest(serverprops.WatermarkInterval),
		LogStartsMs:      longest(serverprops.LogStartInterval),
		RecoveryPointsMs: longest(serverprops.RecoveryPointInterval),
	}
	if state != nil {
		t.SessionMs = max(t.SessionMs, state.SessionTimeoutMs)
	}
	return t
}

// Fencing is the time until the controller fences a dead broker. A new controller begins the session again.
func (t Timing) Fencing() Delay {
	ms := max(t.SessionMs, defaultSessionMs)
	return Delay{ms, 2 * ms}
}

// FollowerLag is how long a follower that fetches nothing stays in sync. The leader checks that twice in each period.
func (t Timing) FollowerLag() Delay {
	ms := max(t.LagMs, defaultLagMs)
	return Delay{ms, ms + ms/2}
}

// Unflushed is how long before a crashed broker is fenced it can have taken a record that is not on its disk. Linux writes
// a page after about 35 seconds. Tuning can raise that, so the longest time is far above it.
func (t Timing) Unflushed() Delay {
	longerSessionMs := t.Fencing().UsualMs - defaultSessionMs
	return Delay{60_000 + longerSessionMs, 15*60_000 + longerSessionMs}
}

// Watermarks is how far replication-offset-checkpoint lags.
func (t Timing) Watermarks() Delay {
	ms := max(t.WatermarksMs, defaultWatermarksMs)
	return Delay{ms, 2 * ms}
}

// CheckpointAgeMs is how long a high watermark or a recovery point can describe records that its log no longer has.
func (t Timing) CheckpointAgeMs() int64 {
	return max(t.Watermarks().UsualMs, t.RecoveryPointsMs, defaultRecoveryPointsMs)
}

// LogStarts is how far log-start-offset-checkpoint lags.
func (t Timing) LogStarts() Delay {
	ms := max(t.LogStartsMs, defaultLogStartsMs)
	return Delay{ms, 2 * ms}
}
