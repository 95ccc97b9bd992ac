package inspect

import (
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
)

// ReportExpiries adds a finding for each replica that retention empties soon after its broker's start.
func ReportExpiries(p *model.Partition, list []model.ExpiringCopy) {
	for _, x := range list {
		c := x.Copy
		addFinding(p, finding.RetentionEmptiesLog, finding.Warning, c.Broker.Name, c.Dir,
			"retention deletes all records ("+words.Offsets(c.Log.LogStartOffset, c.Log.LogEndOffset)+") soon after the broker starts", "")
		limit := &x.Limit
		addEvidence(p, model.Evidencef("the limit is %s=%s (%s)%s", limit.Name, limit.Value, limit.Key+", "+limit.From(),
			words.When(limit.Assumed, ", unless a setting that is not among the inputs overrides it")))
	}
}
