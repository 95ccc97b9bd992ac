package report

import (
	"kafsck/incident/model"
	"kafsck/report/jsonline"
)

// missedLine is the part of a divergence that describes a missed tombstone or marker.
type missedLine struct {
	Effect       model.MissedEffect `json:"effect"`
	Records      int64              `json:"records"`
	Ranges       [][2]int64         `json:"ranges"`
	Keys         []string           `json:"keys"`
	Gap          [2]int64           `json:"gap"`
	Pending      bool               `json:"pending"`
	MayBeLoss    bool               `json:"mayBeLoss"`
	Leads        bool               `json:"leads"`
	ShouldLead   brokerID           `json:"shouldLead"`
	Transactions []int64            `json:"transactions"`
}

func missedLineOf(m *model.Missed) *missedLine {
	if m == nil {
		return nil
	}
	l := &missedLine{Effect: m.Effect, Records: m.Records, Keys: orEmpty(m.Keys), Gap: [2]int64{m.Gap.From, m.Gap.To}, Pending: m.Pending,
		MayBeLoss: m.MayBeLoss, Leads: m.Leads, ShouldLead: jsonline.BrokerOrNull(m.Source), Transactions: []int64{}}
	for _, s := range m.Ranges {
		l.Ranges = append(l.Ranges, [2]int64{s.From, s.To})
	}
	for _, t := range m.Transactions {
		l.Transactions = append(l.Transactions, t.First)
	}
	return l
}

// Missed writes the divergences of the missed tombstones and markers that a verb selects.
func (j *JSON) Missed(p *model.Partition, selects func(*model.Missed) bool) {
	for i := range p.Divergences {
		if d := &p.Divergences[i]; d.Missed != nil && selects(d.Missed) {
			j.Line(divergenceLineOf(p, d))
		}
	}
}
