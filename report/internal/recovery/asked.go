package recovery

import (
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/runbook"
	"kafsck/report/internal/page"
)

const keepsEnds = "keep the ends of the logs, with all that the start truncates"

// clusterLines says what the running cluster has shown. It is empty without an answer.
func (t *RepairPlan) clusterLines() (out page.Lines) {
	if t.Scope.Metadata.OneDisk.Survey == nil {
		return nil
	}
	c := page.Answer(t.Paths, t.Scope, runbook.Question{}).Case
	if h := narrate.Headlines(c)[0]; c.Gone.Partitions > 0 {
		out.Wrap(h.Word+" ", h.Text)
	}
	for _, sentence := range narrate.ClusterAnswer(c) {
		out.Wrap("", sentence)
	}
	return out
}
