package report

import (
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/jsonline"
)

// Findings writes the findings of a partition.
func (j *JSON) Findings(p *model.Partition) {
	for i := range p.Findings {
		j.Line(jsonline.PartitionFindingOf(p, &p.Findings[i]))
	}
}

// CaseFindings writes the findings that belong to no partition.
func (j *JSON) CaseFindings(c *logdir.Case, list []finding.Finding) {
	for i := range list {
		j.Line(jsonline.FindingOf(&list[i], func(name string) brokerID {
			for _, b := range c.Brokers {
				if b.IDKnown && b.String() == name {
					return b.ID
				}
			}
			return name
		}))
	}
}

type codeLine struct {
	Type       string       `json:"type"`
	Code       finding.Code `json:"code"`
	Scope      check.Scope  `json:"scope"`
	Severities []string     `json:"severities"`
	When       *string      `json:"when"`
	Meaning    string       `json:"meaning"`
	How        string       `json:"how"`
	Kafka      string       `json:"kafka"`
	Do         string       `json:"do"`
}

// Codes writes the description of each finding code.
func (j *JSON) Codes(list []check.Code) {
	for _, c := range list {
		j.Line(codeLine{"code", c.Code, c.Scope, words.Each(c.Severities), text(c.When), c.Meaning, c.How, c.Kafka, c.Do})
	}
	j.Line(summaryLine{Type: "summary"})
}
