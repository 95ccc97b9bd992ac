package inspect

import (
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// CheckRefusedSequences makes a warning of a producer's missing first batch, if a server log shows that it was refused.
// One replica's finding is enough for that.
func CheckRefusedSequences(in *model.Inputs, p *model.Partition) {
	for f := range lists.Pointers(p.Findings) {
		if f.Code != finding.SequenceStart {
			continue
		}
		for _, log := range in.Options.ServerLogs {
			if e := log.RefusedFirstBatch(p.Name); e != nil {
				f.Severity = finding.Warning
				f.AddClaim("the leader refused sequence 0; see %s line %d", log.Name, e.Line)
				return
			}
		}
	}
}
