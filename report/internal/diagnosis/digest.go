package diagnosis

import (
	"slices"
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// Digest is the content of a Triage as sentences and commands, for the report and other layouts.
type Digest struct {
	Verdict    *verdict.Case
	Headlines  []Statement // worst first, never empty
	Statements []Statement // about single partitions and inputs, worst first
	Advice     []string
	Commands   []string
	Limits     []string // what the inputs cannot show
	Remarks    []string
	// Removed has a sentence for each kind of records that Kafka has removed and that can still be saved.
	Removed []string
	// WayBack has the steps for those, as text that is followed by its commands. They are not escaped.
	WayBack narrate.Blocks
	// Unavoidable is what the best elections lose in the partitions of class LosesAnyway.
	Unavoidable verdict.Totals
}

// Statement is a sentence with the word of its class.
type Statement struct {
	Class              verdict.Class
	Word, Text, Detail string
	Gist               string // the main fact of Detail, or ""
}

// DigestOf returns the digest of t, after its last partition. bits is the exit code.
func DigestOf(t *Triage, bits int) Digest {
	t.finish()
	v := &t.verdict
	d := Digest{Verdict: v, Unavoidable: t.unavoidable, Advice: page.Advice(v.Advice, false), Limits: t.limits(), Remarks: t.remarks(true)}
	if v.Class() == verdict.OK || v.Class() == verdict.Warning && bits == 0 {
		d.Headlines = []Statement{{Word: t.Scope.Quick.Word(verdict.OK.Word()), Text: t.allClear()}}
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
	for _, text := range t.conditions() {
		d.Limits = slices.Insert(d.Limits, 0, "This holds only if "+text)
	}
	d.addEvidence(t)
	d.addSteps(t.next())
	d.addWayBack(t.wayBack())
	for _, line := range narrate.Known(&t.Scope.Known) {
		d.Remarks = append(d.Remarks, words.Capital(line.Label)+": "+line.Text+".")
	}
	d.Limits = append(d.Limits, verdict.HotCopy(t.Scope.HotCopies))
	d.Limits = slices.Insert(d.Limits, 0, t.Scope.Quick.Sentence())
	d.Remarks = append(d.Remarks, t.Scope.Bundles, t.checked())
	for _, list := range []*[]string{&d.Advice, &d.Commands, &d.Limits, &d.Remarks, &d.Removed} {
		*list = slices.DeleteFunc(*list, func(s string) bool { return s == "" })
		for i, s := range *list {
			(*list)[i] = visible.Escape(s)
		}
	}
	return d
}

// addWayBack adds what can still be saved of deleted topics, of -stray directories and after retention.
func (d *Digest) addWayBack(w narrate.WayBack) {
	if s := w.DeletedSentence(); s != "" {
		d.Removed = append(d.Removed, words.Capital(s)+". "+w.Lifetime())
		d.WayBack = append(d.WayBack, w.DeletedSteps()...)
	}
	if s := w.StraySentence(); s != "" {
		d.Removed = append(d.Removed, "The "+s+".")
		d.WayBack = append(d.WayBack, w.StraySteps()...)
	}
	if s := w.RetentionSentence(); s != "" {
		d.Remarks = append(d.Remarks, s+" If that was a mistake: "+w.ExportRetention())
	}
}

// addEvidence says which further inputs would resolve what is undetermined.
func (d *Digest) addEvidence(t *Triage) {
	v := &t.verdict
	if v.Crashes.Open() {
		evidence := "More evidence can show what the crash lost. " + narrate.CrashEvidence(v.Crashes.List(), t.Paths.ServerLogs)
		if v.LostByUncleanElection() { // that is the main event, and the first screen has room for one
			d.Limits = append(d.Limits, narrate.CrashRisk+" "+evidence)
		} else {
			d.Advice = append(d.Advice, evidence)
		}
	}
	advice, commands := v.CollectAdvice()
	d.Advice, d.Commands = append(d.Advice, v.CopyAdvice(), advice), append(d.Commands, commands...)
}

// alternatives says, by their label, what some commands replace.
var alternatives = map[string]string{
	salvageInstead:         "instead of the plan",
	narrate.AdoptInstead:   "instead of the export; it keeps the offsets",
	narrate.RebuildInstead: "instead of both, with all nodes stopped; it also keeps the groups' offsets",
}

// addSteps sorts the end of the verdict into advice and commands.
func (d *Digest) addSteps(steps narrate.Blocks) {
	for _, b := range steps {
		switch b.Kind {
		case narrate.CommandBlock:
			d.Commands = append(d.Commands, b.Text+words.Prefixed("  # ", alternatives[b.Label]))
		case narrate.HeadlineBlock: // the wait for a missing disk, which comes before all other advice
			d.Advice = slices.Insert(d.Advice, 0, words.Capital(b.Text)+".")
		default:
			d.Advice = append(d.Advice, b.Text)
		}
	}
}
