package document

import (
	"slices"

	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/words"
	"kafsck/report/internal/page"
)

// answer is one of the four questions on the first screen.
type answer struct {
	Question string
	Text     []string // the first is the short answer
	Commands []string
}

const shownCauses = 3

func (d *Document) answers() []answer {
	return []answer{
		{Question: "What happened", Text: d.happened()},
		{Question: "What was lost", Text: d.lost()},
		{Question: "What can be recovered", Text: d.recoverable()},
		{"What to do", d.advice(), d.view.Commands},
	}
}

func sentence(s string) string { return words.Capital(s) + "." }

func (d *Document) happened() (text []string) {
	v := &d.view
	events := v.Verdict.Events()
	for _, e := range events {
		text = append(text, sentence(words.If(e.Cause == incident.CauseUnknown && e.Leader < 0, "the cause is ", "")+page.EventProse(&e)))
	}
	for _, s := range v.Statements {
		if len(events) == 0 && s.Class == v.Verdict.Class() && s.Class != verdict.OK {
			text = append(text, words.If(s.Class == verdict.Undetermined, "Cannot determine ", "")+s.Text+".")
		}
	}
	if more := len(text) - shownCauses; more > 0 {
		text = append(text[:shownCauses], "And "+words.Comma(more)+" more; see below.")
	}
	if slices.ContainsFunc(events, func(e verdict.Event) bool { return e.Cause == incident.CauseUnclean }) {
		text = append(text, "In an unclean election, a broker with an outdated copy of the data takes over. Records that it had not received disappear for all readers.")
	}
	if len(text) == 0 {
		return []string{"These inputs show no incident.", "They cover " + words.Count(d.Triage.Scope.Partitions, "partition", "partitions") + "."}
	}
	return text
}

func (d *Document) lost() []string {
	v := d.view.Verdict
	switch {
	case v.Gone.Partitions > 0:
	case v.Status()&verdict.Incomplete != 0:
		return []string{"Not known.", "No loss was found, but the answer is incomplete: see what could not be determined."}
	case v.Class() > verdict.Warning:
		return []string{"Nothing is known to be gone yet.", "That can change unless the problems above are resolved."}
	case len(d.view.Limits) > 0:
		return []string{"Nothing, as far as these inputs show.", d.view.Limits[0]}
	default:
		return []string{"No committed record."}
	}
	var topics, groups []string
	for _, t := range v.Topics() {
		if t.Lost().Records > 0 || !verdict.IsInternal(t.Name) || v.Gone.Lost().Records == 0 {
			topics = append(topics, t.Name)
		}
	}
	text := []string{sentence(v.Gone.Phrase() + ", in " + words.Plural(len(topics), "topic ", "topics ") + words.Some(topics, page.ShownNames))}
	var written span
	for _, p := range d.view.Partitions {
		if p.written.known {
			written = written.with(p.written.from, p.written.to)
		}
	}
	if written.known {
		text = append(text, words.If(v.Gone.Recoverable.Ranges == v.Gone.Lost().Ranges, "They", "Those with a known time")+" were written around "+words.Period(written.from, written.to)+".")
	}
	for _, e := range v.Events() {
		groups = append(groups, e.Groups...)
	}
	if groups = slices.Compact(slices.Sorted(slices.Values(groups))); len(groups) > 0 {
		text = append(text, "Consumer "+words.Plural(len(groups), "group ", "groups ")+words.Some(groups, page.ShownNames)+" had already read some of them.")
	}
	if apart := v.Gone.Apart(); apart != "" {
		text = append(text, "Not counted: "+apart+".")
	}
	return text
}

func (d *Document) recoverable() []string {
	v := d.view.Verdict
	missing := v.Missing()
	if missing.Partitions == 0 {
		return []string{words.If(v.Class() <= verdict.Warning, "Nothing needs to be recovered.", "No records are known to need recovery.")}
	}
	text := []string{sentence(page.RecoverableProse(missing))}
	if v.Gone.Recoverable.Ranges > 0 {
		text = append(text, "Kafka will not bring them back by itself. They have to be exported from there and sent again.")
	}
	if missing.Recoverable.Ranges < missing.Lost().Ranges {
		text = append(text, "What no broker holds can only come from a backup, or from the applications that sent or read it.")
	}
	return text
}

func (d *Document) advice() (text []string) {
	v := &d.view
	if ids := v.Verdict.Advice.AskFor; len(ids) > 0 {
		text = append(text, "Copy the disks of "+page.BrokerIDs(ids)+" before any restart: they may hold the records.")
	}
	switch text = slices.Concat(v.Advice, text); {
	case len(text) > 0:
		return text
	case len(v.Commands) > 0:
		return []string{"Have the cluster's operator run:"}
	}
	return []string{words.If(v.Verdict.Class() == verdict.OK, "Nothing.", "Resolve the problems listed below, and write the report again.")}
}
