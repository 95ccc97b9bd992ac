package diagnosis

import (
	"io"
	"slices"
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/report/internal/page"
)

// Digest is what a Triage prints, as whole sentences for other layouts.
type Digest struct {
	Verdict    *verdict.Case
	Headlines  []Statement // worst first, never empty
	Statements []Statement // about single partitions and inputs, worst first
	Advice     []string
	Commands   []string
	Limits     []string // what the inputs cannot show
	Remarks    []string
	// Unavoidable is what the best elections lose in the partitions of class LosesAnyway.
	Unavoidable verdict.Totals
}

// Statement is a sentence with the word of its class.
type Statement struct {
	Class              verdict.Class
	Word, Text, Detail string
	Gist               string // the main fact of Detail, or ""
}

// DigestOf completes t. bits are its exit bits.
func DigestOf(t *Triage, bits int) Digest {
	t.Print(io.Discard, bits) // completes and sorts the items
	v := &t.verdict
	d := Digest{Verdict: v, Unavoidable: t.unavoidable, Advice: unwrap(page.AdviceLines("", v.Advice, false))}
	if v.Class() == verdict.OK || v.Class() == verdict.Warning && bits == 0 {
		d.Headlines = []Statement{{Word: verdict.OK.Word(), Text: t.allClear()}}
	}
	for _, k := range v.Classes() {
		if k == verdict.Warning && v.Class() > k {
			continue // its headline says that nothing is lost
		}
		d.Headlines = append(d.Headlines, Statement{Class: k, Word: k.Word(), Text: v.Headline(k)})
	}
	for _, it := range t.items {
		d.Statements = append(d.Statements, Statement{it.class, it.word(), it.prose, strings.Join(it.body, "\n"), it.gist})
	}
	if events := v.Crashes.List(); v.Crashes.Open() {
		evidence := "More evidence can show what the crash lost. " + narrate.CrashEvidence(events, t.Paths.ServerLogs)
		if v.LostByUncleanElection() { // that is the main event, and the first screen has room for one
			d.Limits = append(d.Limits, narrate.CrashRisk+" "+evidence)
		} else {
			d.Advice = append(d.Advice, evidence)
		}
	}
	advice, commands := v.CollectAdvice()
	d.Advice, d.Commands = append(d.Advice, unwrap([]string{v.CopyAdvice(), advice})...), commands
	for _, line := range t.next() {
		d.Commands = append(d.Commands, strings.TrimSpace(strings.TrimPrefix(strings.TrimPrefix(line, "Next:"), "Then:")))
	}
	d.Limits = append(d.Limits, unwrap(append(page.LimitLines(t.Scope), visible.Escape(verdict.HotCopy(t.Scope.HotCopies))))...)
	if t.unclean == 0 { // a report states unclean elections itself
		d.Limits = append(unwrap(t.conditions()), d.Limits...)
	}
	d.Remarks = unwrap(t.footer())
	if t.elsewhere > 0 {
		d.Limits = slices.Insert(d.Limits, 0, d.Remarks[0])
	}
	limits := strings.Join(d.Limits, " ")
	d.Remarks = slices.DeleteFunc(d.Remarks, func(s string) bool { return strings.Contains(limits, s) })
	return d
}

// unwrap joins wrapped lines into paragraphs, which end with a full stop.
func unwrap(lines []string) (out []string) {
	for paragraph := range strings.SplitAfterSeq(strings.Join(lines, "\n"), ".\n") {
		if s := strings.Join(strings.Fields(paragraph), " "); s != "" {
			out = append(out, s)
		}
	}
	return out
}
