package document

import (
	"kafsck/internal/words"
	"kafsck/verdict"
)

// unavailable says which topics have partitions without a leader, and whether they lost anything.
func (d *Document) unavailable() []string {
	outage := d.topics.Outage
	var names []string
	lost, open := false, false
	for _, t := range d.topics.List() {
		if t.Outage.Partitions > 0 {
			names = append(names, t.Name)
			lost, open = lost || t.Missing().Partitions > 0 || t.Class() == verdict.LosesAnyway, open || t.Open > 0
		}
	}
	text := []string{words.Partitions(outage.Partitions) + " of " + topicList(names) +
		words.Plural(outage.Partitions, " has", " have") + " no leader" + words.If(outage.SinceMs > 0, ", since "+words.Time(outage.SinceMs), "") + "."}
	if !lost {
		text = append(text, "No lost record was found there"+words.If(open, ", but a loss is not ruled out.", "."))
	}
	return text
}
