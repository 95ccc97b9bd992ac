package model

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// This file finds the states that lose no committed record, but that clients notice.

// Stall describes a leader whose high watermark cannot advance, because its ISR is too small.
type Stall struct {
	Partition             string
	HighWatermark, LogEnd int64
	OutOfSync             []int32
}

// StallOf returns nil unless a running leader has records that consumers cannot get. Kafka holds them back since 3.7.0
// (Partition.maybeIncrementLeaderHW), and asks for no more in-sync replicas than the partition has (effectiveMinIsr).
func StallOf(opt *Options, p *Partition) *Stall {
	last := p.Metadata.Last()
	leader := p.Ruling.LeaderCopy
	if p.Ruling.Basis != LeaderByMetadata || !leader.Readable() || p.PendingCrash() != nil {
		return nil
	}
	watermark := leader.Log.HighWatermark
	if watermark == nil || *watermark >= leader.Log.LogEndOffset || !IsInService(p.Cluster, last.Leader) {
		return nil
	}
	needed, _ := MinISR(p.Config().OnBroker(last.Leader), opt.MinISR, opt.MinISRSource)
	if len(last.ISR) >= min(needed, len(last.Replicas)) || LikelyRelease(p.Cluster).Before(3, 7) {
		return nil
	}
	outOfSync := lists.Without(last.Replicas, func(b int32) bool { return slices.Contains(last.ISR, b) })
	return &Stall{p.Name, *watermark, leader.Log.LogEndOffset, outOfSync}
}

// HasFailedOver reports whether a running leader was fenced on the last day of the metadata, and is in sync again. It
// took records until it noticed, and has truncated them since, which leaves no trace in the logs.
func HasFailedOver(opt *Options, p *Partition) bool {
	const dayMs = 24 * 3600_000
	const electionMs = 5000 // how soon after the fencing the election follows
	if p.Metadata.Part == nil {
		return false
	}
	state := p.Cluster.State
	since := max(state.EndTimeMs-dayMs, opt.Known.PastUntilMs())
	var inSync []int32
	cutOffs := map[int32][]int64{}
	for _, c := range slices.Backward(p.Changes) {
		if c.TimeMs <= since || c.Unclean {
			break
		}
		isHandover := c.LeaderWritten && c.Leader >= 0 && c.Leader != c.PrevLeader
		hasRejoined := !slices.Contains(c.ISR, c.PrevLeader) && slices.Contains(inSync, c.PrevLeader)
		if isHandover && hasRejoined {
			if cutOffs[c.PrevLeader] == nil {
				cutOffs[c.PrevLeader] = cutOffTimes(state.Brokers[c.PrevLeader])
			}
			if len(lists.Between(cutOffs[c.PrevLeader], c.TimeMs-electionMs+1, c.TimeMs, func(ms *int64) int64 { return *ms })) > 0 {
				return true
			}
		}
		inSync = lists.AppendNew(inSync, c.ISR...)
	}
	return false
}

// cutOffTimes returns when a broker was fenced although its process ran on and came back, in ascending order.
func cutOffTimes(b *kraft.Broker) []int64 {
	times := []int64{}
	for i := 1; b != nil && i < len(b.Events); i++ {
		if b.Events[i-1].Kind == kraft.Fenced && b.Events[i].Kind == kraft.Unfenced {
			times = append(times, b.Events[i-1].TimeMs)
		}
	}
	slices.Sort(times)
	return times
}
