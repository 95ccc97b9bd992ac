package copywindow

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/logdir"
)

// lostPower reports, for each node, whether it went down at the same time as the others without
// flushing its logs.
//
// When combined broker and controller nodes lose power, the metadata quorum stops too, so no
// metadata record reports the failure. The files show it instead. Every metadata log, which Kafka
// flushes twice a second, ends at the same moment, and nothing was written after that moment.
// Partition logs end long before it, below their own high watermark or their followers' logs.
func lostPower(samples []sample, history *clusterstate.State) []bool {
	lost := make([]bool, len(samples))
	if history == nil {
		return lost
	}
	var moment int64
	for _, s := range samples {
		if len(s.tails) > 0 {
			moment = max(moment, s.metadataEndMs())
		}
	}
	if moment == 0 {
		return lost
	}
	// Copies of running brokers rarely end at the very same metadata record. If these copies do, a
	// shorter lag of the partition logs is enough evidence.
	longBefore := int64(slack)
	for _, s := range samples {
		if end := s.metadataEndMs(); len(s.tails) > 0 && end != moment {
			longBefore = 2 * slack
		}
	}
	var together []int
	var short, certain, old int
	partitions, uneven := map[string]bool{}, false
	for i, s := range samples {
		if len(s.tails) == 0 {
			continue
		}
		w := s.window()
		down, known := wentDown(s.Node, w, history)
		switch end := s.metadataEndMs(); {
		case down != nil && end < moment-slack:
			continue // this node had gone down earlier
		case end < moment-slack, w.ToMs > end+slack, SeenRunning(s.Broker):
			return lost
		case known && down == nil && history.EndTimeMs > end+s.Timing.Fencing().UsualMs+slack:
			return lost // the controller kept running and never fenced this broker
		}
		together = append(together, i)
		for _, t := range s.tails {
			dir := t.dir
			watermark := dir.HighWatermark()
			// High watermarks are checkpointed only every few seconds, so a small loss may show
			// only in comparison with the other replicas.
			below, cut := watermark.Proved > t.End, t.shortLeader || t.Torn && t.longest.End > t.End
			if (!below && !cut) || !s.stayedInSync(history, dir, moment) {
				continue
			}
			short++
			partitions[dir.Name()], uneven = true, uneven || t.longest.End > t.End
			// Rounding preserves the order of two file times, so no slack is needed here.
			if below && w.fileTimes && s.Times.after(t.segment.Log, watermark.File, 0) {
				certain++
			} else if t.TimeMs < moment-longBefore || t.Torn { // a copy rarely catches half an append
				old++
			}
		}
	}
	// A single running broker leaves the same evidence if its metadata log is copied last, so old
	// logs count only if several nodes end at the same moment. Running brokers could do that only
	// in an instant copy, and then their short logs would have been written up to that moment.
	if len(together) < 2 {
		old = 0
	}
	// One partition whose replicas all end at the same offset may just have a wrong checkpoint.
	if n := certain + old; n >= 2 && 2*n >= short && (len(partitions) > 1 || uneven) {
		for _, i := range together {
			lost[i] = true
		}
	}
	return lost
}

// stayedInSync reports whether a replica stayed in the ISR, under one leader, during the two
// checkpoint intervals before the time ms. Any other replica may have just truncated its log to
// follow a new leader, and then rightly ends below its high watermark until the next checkpoint.
func (s sample) stayedInSync(history *clusterstate.State, dir *logdir.Partition, ms int64) bool {
	p := history.Partitions[kraft.PartitionID{Topic: dir.TopicID, Partition: dir.Partition}]
	if p == nil {
		return false
	}
	for _, c := range slices.Backward(p.Changes) {
		switch {
		case c.TimeMs > ms+slack: // the controller has noticed the crash
		case !slices.Contains(c.ISR, s.Broker.ID):
			return false
		case c.TimeMs <= ms-s.Timing.Watermarks().LongestMs:
			return true
		case c.LeaderWritten && c.LeaderEpoch > 0 && !c.FromSnapshot:
			return false
		}
	}
	return true
}

// metadataEndMs returns when the node last wrote its metadata log. It returns 0 if that log has no
// NoOpRecords, because its end then says nothing about when the node stopped.
func (s sample) metadataEndMs() int64 {
	if m := s.Metadata; m != nil && m.Counts[noOpRecord] > 0 {
		return m.EndTimeMs
	}
	return 0
}

// SeenRunning reports whether a broker held the lock on any of the log directories when they were read.
func SeenRunning(b *logdir.Broker) bool {
	return slices.ContainsFunc(b.Dirs, (*logdir.LogDir).InUse)
}
