package document

import (
	"slices"

	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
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
	text := []string{words.Count(outage.Partitions, "partition", "partitions") + " of " + words.Plural(len(names), "topic ", "topics ") + words.Some(names, page.ShownNames) +
		words.Plural(outage.Partitions, " has", " have") + " no leader" + words.If(outage.SinceMs > 0, ", since "+words.Time(outage.SinceMs), "") + "."}
	if !lost {
		text = append(text, "No lost record was found there"+words.If(open, ", but a loss is not ruled out.", "."))
	}
	return text
}

// outageAdvice says how to end the outage without losing records, or returns "" if there is none.
func (d *Document) outageAdvice() string {
	v, outage := d.view.Verdict, d.topics.Outage
	if outage.Partitions == 0 {
		return ""
	}
	brokers := "the stopped brokers"
	if len(outage.EndedBy) > 0 {
		brokers = words.Plural(len(outage.EndedBy), "broker ", "brokers ") + words.List(words.Each(outage.EndedBy))
	}
	noElection := words.If(slices.Contains(v.Classes(), verdict.NoLeader), " Do not force an unclean election.", "")
	switch a := v.Advice; {
	case a.Wait.Any() || len(a.AskFor) > 0:
		return "Do not end the outage before the missing disks have been examined."
	case len(a.ExtendFirst) > 0:
		return "Apply the repair, then start " + brokers + " to end the outage."
	case a.ChooseLeader || slices.Contains(v.Classes(), verdict.LosesAnyway):
		return "Before you end the outage, choose the leaders with kafsck predict leader."
	case len(a.KeepStopped)+len(a.Save) > 0:
		return "Export the lost records, then start " + brokers + " to end the outage." + noElection
	case v.Class() > verdict.NoLeader:
		return "Check with kafsck predict start that it is safe, then start " + brokers + " to end the outage." + noElection
	}
	return "Start " + brokers + " to end the outage." + noElection
}
