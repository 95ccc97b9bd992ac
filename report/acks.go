package report

import (
	"kafsck/incident/model"
	"kafsck/report/jsonline"
	"kafsck/report/page"
	"kafsck/verdict"
)

type ackLine struct {
	subject
	Offset int64         `json:"offset"`
	Number int           `json:"number"`
	State  model.AckFate `json:"state"`
	HeldBy []brokerID    `json:"heldBy"`
	Why    string        `json:"why,omitempty"`
}

type acksLine struct {
	Type    string `json:"type"`
	File    string `json:"file"`
	Records int    `json:"records"`
	verdict.Acked
	Unchecked int `json:"notChecked"`
}

// Acked writes a line for each record that the acks files have of a partition.
func (j *JSON) Acked(p *model.Partition) {
	for _, r := range p.Acked {
		j.Line(ackLine{jsonline.AboutPartition("ack", p), r.Offset, r.Number, r.Fate, brokerIDsOf(r.HeldBy), r.Why})
	}
}

// AckTotals adds up those lines, if acks files were used.
func (j *JSON) AckTotals(files page.AckFiles, totals verdict.Acked) {
	if files.Records > 0 {
		j.Line(acksLine{"acks", files.Name, files.Records, totals, totals.Unchecked(files.Records)})
	}
}
