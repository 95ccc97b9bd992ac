package narrate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"kafsck/internal/answer/closing"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
)

const (
	notClosed = "NOT CLOSED"
	accounted = "every record of the first evidence is accounted for"
	// shownTopics is how many topics a row of the closing check names.
	shownTopics = 4
)

// withClosing adds to the headlines of a verdict what the closing check has found. An incident that is not closed gets
// no OK.
func withClosing(v *verdict.Case, list []Headline) []Headline {
	x := v.Closing
	if x == nil {
		return list
	}
	r := x.Check
	h := Headline{Class: verdict.Undetermined, Word: notClosed, Closing: true}
	faults := slices.DeleteFunc(slices.Clone(list), func(h Headline) bool { return h.Class == verdict.OK && (r != nil || !h.Deleted) })
	switch {
	case x.Outdated, r != nil && r.Outdated && r.Fails():
		h.Text = "these inputs are from before the restore, and do not show its result"
	case r == nil && len(faults) > 0, r == nil && !x.Open:
		return list
	case r == nil:
		h.Text = "steps are left, although these inputs show no fault"
	case r.Fails():
		h.Class = verdict.Lost
		h.Text = missingSentence(r)
	case len(r.Open) > 0:
		h.Text = words.Count(len(r.Open), "transaction", "transactions") + " from before the recovery still " + words.Plural(len(r.Open), "blocks", "block") + " read_committed consumers"
	case r.Incomplete():
		h.Text = "the first evidence could not be compared for " + words.Count(len(r.Unchecked)+len(r.Errors), "partition or file", "partitions or files")
	case x.Open || v.Class() > verdict.Warning:
		h.Text = accounted + ", but " + words.If(len(faults) > 0, "something else is wrong", "steps are left")
	default:
		h.Class = verdict.OK
		h.Word = words.If(x.Closed, "CLOSED", v.Word(verdict.OK))
		h.Text = accounted + ", and nothing is damaged"
	}
	h.Level = ClassLevel(h.Class)
	return append([]Headline{h}, faults...)
}

func missingSentence(r *closing.Result) string {
	var parts []string
	if n := r.Fates[closing.Missing]; n > 0 {
		unsearched := slices.ContainsFunc(r.Gaps, func(g closing.Gap) bool { return g.Unsearched })
		parts = append(parts, words.Count(n, "record", "records")+" of the first evidence "+words.Plural(n, "is", "are")+words.If(unsearched, " not accounted for", " missing"))
	}
	if n := len(r.NotBack); n > 0 {
		parts = append(parts, words.Plural(n, "topic ", "topics ")+words.Some(r.NotBack, shownTopics)+words.Plural(n, " is", " are")+" not back")
	}
	return strings.Join(parts, ", and ")
}

// ClosingLines returns the rows below the headline of the closing check.
func ClosingLines(x *verdict.Closing) (out Lines) {
	r := x.Check
	if r == nil || r.Outdated && r.Fails() {
		return nil
	}
	missing := r.Topics()
	var topics, fates []string
	for _, topic := range slices.SortedFunc(maps.Keys(missing), func(a, b string) int { return cmp.Or(cmp.Compare(missing[b], missing[a]), cmp.Compare(a, b)) }) {
		topics = append(topics, topic+": "+words.Count(missing[topic], "record", "records"))
	}
	for _, fate := range slices.Sorted(maps.Keys(r.Fates)) {
		if n := r.Fates[fate]; fate != closing.Missing && n > 0 {
			fates = append(fates, words.Comma(n)+" "+string(fate))
		}
	}
	add := func(label, text string) {
		if text != "" {
			out.Add(label, text)
		}
	}
	add("topics", strings.Join(words.First(topics, shownTopics), "; "))
	add("not compared", words.Some(r.Unchecked, shownTopics))
	add("records", strings.Join(fates, ", "))
	if x.Gone.Lost().Records > 0 {
		add("lost for good", x.Gone.Phrase()+", which no disk had")
	} else if x.Gone.Partitions > 0 {
		add("not known", "whether records are lost that no disk had")
	}
	add("from now on", words.If(x.Closed, "give this folder to --known, so that later runs do not report these losses again", ""))
	return out
}
