package findings

import (
	"kafsck/finding"
	"kafsck/incident/internal/model"
	"kafsck/internal/base/lists"
	"kafsck/replica"
)

// reportDoubtedGaps says that gaps were taken for compaction, although no input shows that the topic is compacted.
func reportDoubtedGaps(p *model.Partition) {
	if !p.Ruling.PolicyDoubted {
		return
	}
	c, found := lists.Find(p.ReadableLive(), func(c *model.Copy) bool { return c.Log.Anomalies.Counts[replica.Gap] > 0 })
	if !found {
		return
	}
	addFinding(p, finding.OffsetGap, finding.Warning, c.Broker.Name, c.Dir,
		"the offsets have gaps, which are normal if the topic is or was compacted; otherwise records are missing",
		"Give kafsck the entire log directory. Its cleaner-offset-checkpoint shows whether the cleaner has run.")
	lists.LastOrNil(p.Findings).Unrepairable = true
}
