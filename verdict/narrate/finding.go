package narrate

import (
	"cmp"

	"kafsck/incident/check"
	"kafsck/incident/finding"
)

// KafkaDoes says what Kafka does about a finding.
func KafkaDoes(f *finding.Finding) string {
	c, _ := check.Lookup(f.Code)
	return cmp.Or(f.Kafka, c.Kafka)
}
