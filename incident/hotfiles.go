package incident

import (
	"context"
	"slices"

	"kafsck/epoch"
	"kafsck/finding"
	"kafsck/replica"
)

// dropReplacedSegments rereads compacted logs that were copied in the middle of a swap: the
// cleaner's new segment stands beside old ones that it replaces.
func dropReplacedSegments(ctx context.Context, inc *Inputs, p *Partition) {
	if !p.compacted() {
		return
	}
	for _, c := range p.readableLive() {
		for c.Hot() && c.readable() {
			at := slices.IndexFunc(c.Log.Anomalies.Kept, func(a replica.Anomaly) bool {
				return a.Kind == replica.Backwards && a.Position == 0 && a.Segment > 0 && a.Segment < len(c.Log.Segments)-1
			})
			if at < 0 {
				break
			}
			source, old := c.Log.Source, c.Log.Anomalies.Kept[at].Segment
			source.Segments = slices.Delete(slices.Clone(source.Segments), old, old+1)
			c.Log.Release()
			// Files beside the log that cannot be read were reported by the first pass.
			if c.Log, _, c.Err = inc.readLog(ctx, source, nil); c.Err != nil {
				p.Errors = append(p.Errors, failedRead(c.Dir, c.Err))
			}
		}
	}
}

// cleanedMeanwhile reports whether the cleaner may have replaced the segments of some offsets while
// they were copied, and records them as undetermined if so.
func cleanedMeanwhile(p *Partition, c *Copy, from, to int64) bool {
	if !c.Hot() || !p.compacted() || damagedAt(c, from, to) {
		return false
	}
	addUndetermined(p, c, from, to, "the cleaner replaced segments while they were copied, or their files are incomplete")
	return true
}

// deletedMeanwhile reports whether retention may have deleted the segments of some offsets after
// older ones had been copied. Unless a log start confirms it, they are recorded as undetermined.
func deletedMeanwhile(p *Partition, c *Copy, from, to int64) bool {
	if !c.Hot() || !slices.ContainsFunc(c.Log.Anomalies.Kept, func(a replica.Anomaly) bool {
		return a.Kind == replica.SegmentGap && a.From <= from && to <= a.To
	}) {
		return false
	}
	start := int64(0)
	for _, other := range p.readableLive() {
		start = max(start, other.Log.LogStartOffset)
	}
	if start > 0 && start < to {
		addUndetermined(p, c, from, to, "retention deleted a segment while the log was copied, or that segment is lost")
	}
	return start > 0
}

// withoutCopyArtifacts leaves out the findings about a log that only say that its files were read at
// different moments. Damage inside a file is never among them.
func withoutCopyArtifacts(p *Partition, c *Copy, list []finding.Finding) []finding.Finding {
	return slices.DeleteFunc(list, func(f finding.Finding) bool { return f.Severity > finding.Note && isCopyArtifact(p, c, &f) })
}

func isCopyArtifact(p *Partition, c *Copy, f *finding.Finding) bool {
	from, to, active := segmentOf(c.Log, f.At.File)
	switch f.Code {
	case "replica-far-behind-own-hw", "recovery-point-beyond-end":
		return c.end != endFinal
	case "torn-tail", "zero-tail":
		return c.end != endFinal && c.Hot() && active
	}
	if !c.Hot() {
		return false
	}
	switch f.Code {
	case "active-segment-removed", "log-start-beyond-end", "producer-snapshot-beyond-end":
		return c.end != endFinal
	case "cleaner-position-out-of-range", "partial-rename", "index-orphan":
		return true // records that are missing with them show as a gap or a short log
	case "segment-gap":
		return !slices.ContainsFunc(c.Log.Anomalies.Kept, func(a replica.Anomaly) bool {
			return a.Kind == replica.SegmentGap && !deletedMeanwhile(p, c, a.From, a.To)
		})
	case "interrupted-swap":
		return cleanedMeanwhile(p, c, from, to)
	case "index-points-nowhere", "index-wrong-offset", "timeindex-wrong", "index-span-missing", "index-full-of-zeros", "timeindex-full-of-zeros",
		"zero-capacity-index", "index-not-trimmed", "txnindex-mismatch", "txn-data-without-marker", "producer-snapshot-content":
		return active || c.State != replica.Live || cleanedMeanwhile(p, c, from, to)
	case "partition-metadata-missing", "epoch-file-missing":
		// The directory was being created or removed.
		return c.Log.Empty() || p.metadata.removed || p.metadata.last() != nil && !slices.Contains(p.metadata.last().Replicas, c.Broker.ID)
	}
	return false
}

// segmentOf returns the offsets of the segment that a file belongs to, and whether that is the
// active one. For any other path it returns those of the whole log.
func segmentOf(l *replica.Log, path string) (from, to int64, active bool) {
	for f := range l.Partition.AllFiles() {
		if f.Path != path || f.BaseOffset < 0 {
			continue
		}
		for _, s := range l.Segments {
			if s.BaseOffset > f.BaseOffset {
				return f.BaseOffset, s.BaseOffset, false
			}
		}
		return f.BaseOffset, l.LogEndOffset, true
	}
	return l.LogStartOffset, l.LogEndOffset, false
}

// excuseEpochSkew marks the differences between leader-epoch-checkpoint and its log that a running
// broker produces by updating the two at different moments.
func (p *Partition) excuseEpochSkew(c *Copy, differences []epoch.Difference) {
	l := c.Log
	for i := range differences {
		d := &differences[i]
		switch {
		case d.Legitimate || len(l.Checkpoint) == 0:
		case (d.Kind == epoch.WrongStart || d.Kind == epoch.EpochMissing) && d.Epoch <= l.Checkpoint[0].Epoch && p.logStartMoved(c):
			d.Legitimate, d.Reason = true, "the log start has moved, and the segments below it were not deleted yet"
		case c.Hot() && c.end != endFinal && (d.Kind == epoch.BeyondEnd ||
			d.Kind == epoch.EpochMissing && d.Epoch > epoch.Cache(l.Checkpoint).Latest() && l.EpochStarted[d.Epoch] >= c.disk.window.SettledBeforeMs()):
			d.Legitimate, d.Reason = true, "the file and the log were copied at different moments"
		}
	}
}

// logStartMoved reports whether the first entry of a replica's leader-epoch-checkpoint is its real
// log start. A follower takes over the leader's log start at once, and checkpoints it a minute later.
func (p *Partition) logStartMoved(c *Copy) bool {
	start := c.Log.Checkpoint[0].StartOffset
	return !c.Log.Partition.LogDir.CleanShutdown && start > c.Log.LogStartOffset && slices.ContainsFunc(p.Live(), func(other *Copy) bool {
		return other.readable() && (other.Log.LogStartOffset >= start || c.Hot() && other.Log.LogStartOffset > 0)
	})
}
