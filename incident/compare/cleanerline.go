package compare

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
)

// inferPolicyFromLine decides the policy of a topic that has a line in cleaner-offset-checkpoint, and no known setting.
// Either the brokers compact by default, or the topic was compacted once, because Kafka never removes the line. So the
// topic counts as compacted only while the lines explain its gaps.
func inferPolicyFromLine(p *model.Partition) {
	r := &p.Ruling
	isOrdinary := p.Removal == "" && !slices.Contains(model.InternalTopics, p.Topic)
	if isOrdinary && knowsAllCleaners(p) {
		below := compactedBelow(p)
		if slices.ContainsFunc(p.ReadableLive(), func(c *model.Copy) bool { return len(gapsAbove(c, below)) > 0 }) {
			return
		}
	}
	r.Policy = model.CompactPolicy
	r.PolicySource = "cleaner-checkpoint"
	if isOrdinary {
		c, _ := GapAboveCleaner(p)
		r.PolicyDoubted = c != nil
	}
}

// knowsAllCleaners reports whether the topic is known to have no policy of its own, and the inputs have the current line of
// each replica.
func knowsAllCleaners(p *model.Partition) bool {
	return p.Metadata.Last() != nil && !p.AbsentReplicas().Any() && !slices.ContainsFunc(p.ReadableLive(), (*model.Copy).Hot)
}

// GapAboveCleaner returns a gap that no cleaner's line explains, whose batches another replica has, and the copy with it.
// A cleaner whose line is not among the inputs would rarely have left just one, so a copy with several does not count.
func GapAboveCleaner(p *model.Partition) (*model.Copy, anomaly.Anomaly) {
	live := p.ReadableLive()
	if len(live) < 2 {
		return nil, anomaly.Anomaly{}
	}
	below := compactedBelow(p)
	for _, c := range live {
		if gaps := gapsAbove(c, below); len(gaps) == 1 && isOnOtherReplica(p, c, gaps[0]) {
			return c, gaps[0]
		}
	}
	return nil, anomaly.Anomaly{}
}

// gapsAbove returns the gaps of a copy that end above an offset and its log start. A cleaner writes its line last, so
// there are none while the files of a cleaning remain, or if the line may be lost.
func gapsAbove(c *model.Copy, offset int64) []anomaly.Anomaly {
	l := c.Log
	_, isCleaning := lists.Find(l.Partition.Segments, func(s *logdir.Segment) bool {
		return s.Suffix != logdir.NoSuffix && s.BaseOffset >= l.LogStartOffset
	})
	cleaner := l.Partition.Cleaner()
	mayHaveLostLine := cleaner.IsLost() || (!cleaner.IsListed() && l.Sparse)
	if isCleaning || mayHaveLostLine {
		return nil
	}
	gaps, _ := gapsIn(l, max(offset, l.LogStartOffset), l.LogEndOffset)
	return gaps
}
