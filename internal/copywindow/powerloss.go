package copywindow

import (
	"slices"

	"kafsck/kraft"
	"kafsck/logdir"
)

// lostPower reports for each node whether it went down together with the others and without
// flushing. Combined nodes take the metadata quorum with them, so no record says so. The files do:
// every metadata log, which Kafka flushes twice a second, ends at the same moment, nothing was
// written after it, and logs end long before it, below their own high watermark.
func lostPower(samples []sample, history *kraft.Log) []bool {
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
			if watermark, ok := checkpoint.Line(t.dir); !ok || watermark <= t.End || justElected(history, t.dir, moment) {
				continue
			}
			short++
			partitions[t.dir.Name()], uneven = true, uneven || t.longest.End > t.End
			if w.WrittenAfter(t.segment.Log, checkpoint.File) {
				certain++
			} else if t.TimeMs < moment-2*slack {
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

// justElected reports whether a partition got a leader shortly before a moment. A follower that has
// truncated for it ends below its high watermark until the next checkpoint.
func justElected(history *kraft.Log, dir *logdir.Partition, ms int64) bool {
	p := history.Partitions[kraft.PartitionID{Topic: dir.TopicID, Partition: dir.Partition}]
	return p != nil && slices.ContainsFunc(p.Changes, func(c kraft.Change) bool {
		return c.LeaderWritten && c.Leader >= 0 && c.LeaderEpoch > 0 && c.TimeMs <= ms+slack && c.TimeMs > ms-2*checkpointInterval
	})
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
