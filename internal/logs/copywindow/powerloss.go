package copywindow

import (
	"slices"

	"kafsck/internal/admin/clusterstate"
	"kafsck/kraft"
	"kafsck/logdir"
)

// lostPower reports for each node whether it went down together with the others and without
// flushing. Combined nodes take the metadata quorum with them, so no record says so. The files do:
// every metadata log, which Kafka flushes twice a second, ends at the same moment, nothing was
// written after it, and logs end long before it, below their own high watermark or their followers.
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
	// Copies of running brokers rarely end at the very same record, so less is needed where they do.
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
			continue // it had gone down before
		case end < moment-slack, w.ToMs > end+slack, SeenRunning(s.Broker):
			return lost
		case known && down == nil && history.EndTimeMs > end+sessionTimeout+slack:
			return lost // the controller went on and did not miss it
		}
		together = append(together, i)
		for _, t := range s.tails {
			checkpoint := t.dir.LogDir.HighWatermarks
			watermark, ok := checkpoint.Line(t.dir)
			// Watermarks are saved only every few seconds, so a short cut may show only by comparison.
			below, cut := ok && watermark > t.End, t.shortLeader || t.Torn && t.longest.End > t.End
			if !below && !cut || !stayedInSync(history, t.dir, s.Broker.ID, moment) {
				continue
			}
			short++
			partitions[t.dir.Name()], uneven = true, uneven || t.longest.End > t.End
			// Rounding keeps the order of two file times, so any difference counts here.
			if below && w.fileTimes && t.segment.Log.ModTime.After(checkpoint.File.ModTime) {
				certain++
			} else if t.TimeMs < moment-longBefore || t.Torn { // a copy rarely catches half an append
				old++
			}
		}
	}
	// One running broker leaves the same files if its metadata log is copied last. Several
	// whose copies end at the same moment do not, unless the copies took no time, and then the
	// short logs were written up to that moment.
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

// stayedInSync reports whether a replica was in the ISR of one leader for the last checkpoint intervals
// before a moment. Any other may have just truncated its log to follow a leader, and then ends below
// its high watermark until the next checkpoint.
func stayedInSync(history *clusterstate.State, dir *logdir.Partition, broker int32, ms int64) bool {
	p := history.Partitions[kraft.PartitionID{Topic: dir.TopicID, Partition: dir.Partition}]
	if p == nil {
		return false
	}
	for _, c := range slices.Backward(p.Changes) {
		switch {
		case c.TimeMs > ms+slack: // the controller has noticed the crash
		case !slices.Contains(c.ISR, broker):
			return false
		case c.TimeMs <= ms-2*checkpointInterval:
			return true
		case c.LeaderWritten && c.LeaderEpoch > 0 && !c.FromSnapshot:
			return false
		}
	}
	return true
}

// metadataEndMs is when the node last wrote its metadata log, 0 if that log does not keep time.
func (s sample) metadataEndMs() int64 {
	if m := s.Metadata; m != nil && m.Counts[noOpRecord] > 0 {
		return m.EndTimeMs
	}
	return 0
}

// SeenRunning reports whether a broker held the lock on a log directory when that was read.
func SeenRunning(b *logdir.Broker) bool {
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
		return d.Live || d.Collected != nil && d.Collected.LogDir.Running
	})
}
