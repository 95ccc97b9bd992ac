package inspect

import (
	"kafsck/incident/compare"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica/anomaly"
)

// reportDoubtedGaps says that gaps were taken for compaction, although no input shows that the topic is compacted.
func reportDoubtedGaps(p *model.Partition) {
	if !p.Ruling.PolicyDoubted {
		return
	}
	if p.Ruling.PolicySource == "cleaner-checkpoint" {
		reportGapAboveCleaner(p)
		return
	}
	c, found := lists.Find(p.ReadableLive(), func(c *model.Copy) bool { return c.Log.Anomalies.Counts[anomaly.Gap] > 0 })
	if !found {
		return
	}
	addFinding(p, finding.OffsetGap, finding.Warning, c.Broker.Name, c.Dir,
		"the offsets have gaps, which are normal if the topic is or was compacted; otherwise records are missing",
		"Give kafsck the entire log directory. Its cleaner-offset-checkpoint shows whether the cleaner has run.")
	lists.LastOrNil(p.Findings).Unrepairable = true
}

// reportGapAboveCleaner warns of a batch that one replica lacks, in a topic that only the cleaner's lines show as compacted.
func reportGapAboveCleaner(p *model.Partition) {
	c, gap := compare.GapAboveCleaner(p)
	if c == nil {
		return
	}
	addFinding(p, finding.OffsetGap, finding.Warning, c.Broker.Name, c.Dir,
		"this replica lacks "+words.Offsets(gap.From, gap.To)+", which another one has, and no cleaner-offset-checkpoint among the inputs reaches that far",
		"If the topic is not compacted now, the records are missing. Give kafsck the cluster metadata, and all replicas with their brokers stopped.")
	f := lists.LastOrNil(p.Findings)
	f.At.From = gap.From
	f.At.To = gap.To
	f.Unrepairable = true
}
