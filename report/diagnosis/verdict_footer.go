package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

const noteWord = "note"

// remark is a fact that is no problem in itself. about is the class of the block that it belongs to, or OK.
type remark struct {
	about verdict.Class
	text  string
}

// addFooter adds the remarks on the verdict, its limits, and what was checked. It reports whether they say how to see more.
func (t *Triage) addFooter(s *sheet) (namesDetails bool) {
	limits := page.Remarks(t.Scope)
	if t.proves() {
		limits = t.limits()
	}
	for _, text := range slices.Concat(narrate.ClusterAnswer(t.verdict), limits) {
		s.remark(remark{text: text})
	}
	for _, r := range t.remarks(page.ShowsDetail(t.Paths)) {
		s.remark(r)
	}
	if hasLongForm := t.Scope.Quorum != "" && page.ShowsAll(t.Paths); !hasLongForm {
		s.remark(remark{text: narrate.UnseenVoters(&t.Scope.Metadata.Quorum)})
	}
	if t.verdict.Class() <= verdict.Warning {
		s.remark(remark{text: page.Rebuilds(t.Scope)})
	}
	if text := t.onFolder(); text != "" {
		s.bottom = append(s.bottom, steps.Wrap("", text)...)
	}
	if page.ShowsDetail(t.Paths) {
		s.bottom = append(s.bottom, strings.Split(page.CheckedLine(t.Scope), "\n")...)
		return false
	}
	scope, namesDetails := page.BriefScope(t.Scope)
	s.bottom = append(s.bottom, scope...)
	return namesDetails
}

// remark ends the block that a remark is about with it. Without such a block, it becomes a note.
func (s *sheet) remark(r remark) {
	isAbout := func(x section) bool {
		return len(x.items) > 0 && r.about != verdict.OK && min(x.items[0].class, verdict.MaybeLost) == min(r.about, verdict.MaybeLost)
	}
	switch at := slices.IndexFunc(s.sections, isAbout); {
	case r.text == "":
	case at >= 0:
		s.sections[at].remarks = append(s.sections[at].remarks, labelRow(plain, r.text)...)
	default:
		s.bottom = append(s.bottom, headline(noteWord, r.text)...)
	}
}

// onFolder says what this run has written to the folder of an incident, and which answers that has stored.
func (t *Triage) onFolder() string {
	text := words.When(t.KeptIn != "", "Kept the evidence in "+visible.Word(t.KeptIn)+". ")
	if f := page.Commands(t.Paths).Folder; f != nil && len(f.Stated) > 0 {
		text += "Your answers in force: " + visible.Command(f.Stated...)
		// Leaving the flag out does not give a full run, because the folder has stored it.
		if t.Scope.Quick.SkippedLogs > 0 && slices.Contains(f.Stated, "--quick") {
			text += " (--quick=false takes that back)"
		}
	}
	return strings.TrimSpace(text)
}

// limits says what cannot be seen because an input is missing.
func (t *Triage) limits() []string {
	out := page.Limits(t.Scope)
	for _, why := range t.groupsUnknown {
		out = append(out, "It is not known which consumer groups had read lost records: "+why+".")
	}
	return append(out, words.If(page.ShowsAll(t.Paths), t.Scope.Quorum, ""))
}

// remarks returns facts that are not problems in themselves. Unless all is set, it omits those that make no difference
// to the reader.
func (t *Triage) remarks(all bool) (out []remark) {
	add := func(about verdict.Class, text string) {
		if text != "" {
			out = append(out, remark{about, text})
		}
	}
	say := func(format string, args ...any) { add(verdict.OK, fmt.Sprintf(format, args...)) }
	for _, text := range narrate.CrashRemarks(t.verdict.Crashes.List()) {
		add(verdict.Undetermined, text)
	}
	add(verdict.Damaged, narrate.UnreadPeers(t.verdict))
	add(verdict.OK, narrate.HarmlessElections(t.verdict))
	add(verdict.OK, narrate.LastStart(t.Scope.Metadata.OneDisk.LastStart()))
	if x := t.verdict.Closing; x == nil || x.Check == nil { // the closing check says it for all evidence
		add(verdict.Lost, visible.Escape(narrate.Unseen(t.verdict.Unseen)))
		if text := narrate.PartlyVisible(t.verdict.Partial); text != "" {
			add(verdict.Lost, words.Capital(text)+".")
		}
	}
	if n := t.verdict.Seen.Removed; n > 0 && len(t.verdict.Remains.Topics(model.RemovedWithTopic, model.RemovedOrMoved, model.RemovedAsStray)) == 0 {
		say("%s to a deleted topic, so missing records there are not counted as lost.", words.Count(n, "partition belongs", "partitions belong"))
	}
	if t.retried > 0 {
		say("%s not lost but written again, by an idempotent retry.", words.Count(t.retried, "record was", "records were"))
	}
	if !all {
		return out
	}
	if s := (narrate.WayBack{Remains: &t.verdict.Remains}).RetentionSentence(); s != "" && t.Paths.Again != nil {
		say("%s kafsck export --below-log-start saves them.", s)
	}
	for _, code := range t.noteOrder {
		say("Harmless: %s × %s, such as: %s.", words.Comma(t.notes[code].n), code, t.notes[code].example)
	}
	return out
}
