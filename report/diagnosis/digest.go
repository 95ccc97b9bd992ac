package diagnosis

import (
	"slices"
	"strings"

	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

// Digest is the content of a Triage as sentences and steps, for the report and other layouts.
type Digest struct {
	Verdict    *verdict.Case
	Headlines  []narrate.Headline // worst first, never empty
	Statements []Statement        // about single partitions and inputs, worst first
	Steps      steps.List         // not escaped
	Limits     []string           // what the inputs cannot show
	Remarks    []string
	// Removed has a sentence for each kind of record that Kafka has removed but that can still be saved.
	Removed []string
	// Unavoidable totals what even the best elections would lose in the partitions of class LosesAnyway.
	Unavoidable verdict.Totals
}

// Statement is a sentence together with the status word of its class.
type Statement struct {
	Class              verdict.Class
	Word, Text, Detail string
	Gist               string // the main fact of Detail, or ""
}

// DigestOf returns the digest of t. Call it after adding the last partition. bits is the exit code.
func DigestOf(t *Triage, bits int) Digest {
	t.finish()
	v := t.verdict
	d := Digest{Verdict: v, Headlines: t.headlines(bits), Unavoidable: t.unavoidable, Steps: t.answer.Steps}
	for _, r := range t.remarks(true) {
		d.Remarks = append(d.Remarks, r.text)
	}
	for _, u := range slices.Backward(page.Commands(t.Paths).Unfinished) {
		d.Headlines = slices.Insert(d.Headlines, 0, narrate.Headline{Class: verdict.Damaged, Level: narrate.LevelDamage, Word: runbook.UnfinishedWord, Text: strings.TrimSuffix(u.Sentence(), ".")})
	}
	for _, it := range t.items {
		d.Statements = append(d.Statements, Statement{it.class, it.word(), it.prose, strings.Join(append(slices.Concat(it.body...), it.evidence...), "\n"), it.gist})
	}
	d.Limits = []string{t.Scope.Quick.Sentence()}
	for _, text := range page.Premises(t.Scope).OnlyIf(v) {
		d.Limits = append(d.Limits, "This holds only if "+text)
	}
	d.Limits = append(append(d.Limits, t.limits()...), verdict.HotCopy(t.Scope.HotCopies))
	if v.Crashes.Open() && !page.RepairHidesLoss(t.Paths) {
		d.Limits = append(d.Limits, narrate.CrashQuestion(v.Crashes.List(), false)+" "+narrate.CrashEvidence(v.Crashes.List(), t.Paths.ServerLogs))
	}
	back := narrate.WayBack{Remains: &v.Remains}
	if s := back.DeletedSentence(); s != "" {
		d.Removed = append(d.Removed, words.Capital(s)+". "+back.Lifetime())
	}
	if s := back.StraySentence(); s != "" {
		d.Removed = append(d.Removed, "The "+s+".")
	}
	if x := t.Scope.Closing; x == nil || x.Check == nil { // the closing check has the better numbers
		for _, line := range narrate.Known(&t.Scope.Known) {
			d.Remarks = append(d.Remarks, words.Capital(line.Label)+": "+line.Text+".")
		}
	}
	d.Remarks = append(d.Remarks, t.Scope.Bundles, page.ScopeProse(t.Scope))
	for _, list := range []*[]string{&d.Limits, &d.Remarks, &d.Removed} {
		*list = slices.DeleteFunc(*list, func(s string) bool { return s == "" })
		for i, s := range *list {
			(*list)[i] = visible.Escape(s)
		}
	}
	return d
}
