package state

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

// Statements returns the verdict so far, worst first. The result is never empty. The label of a headline is its status
// word.
func (w *Session) Statements() (lines narrate.Lines) {
	switch {
	case w.Err != nil:
		return narrate.Lines{{Level: narrate.LevelUnread, Text: "NOT READ: " + w.Err.Error()}}
	case w.Source == nil:
		return narrate.Lines{{Text: "Looking for Kafka's directories …"}}
	}
	for _, u := range w.Source.Commands.Unfinished {
		lines.At(narrate.LevelDamage, runbook.UnfinishedWord, runbook.UnfinishedWord+": "+u.Sentence())
	}
	v := w.verdict()
	class, progress := v.Class(), ""
	if done := words.Comma(w.analysed) + " of " + words.Partitions(len(w.Refs)) + " analysed"; !w.Complete {
		progress = words.If(w.stopped, " (stopped: "+done+")", " so far ("+done+")")
	}
	if class == verdict.OK && !w.Complete {
		return append(lines, narrate.Line{Text: "Nothing found" + progress + "."})
	}
	back := narrate.WayBack{Remains: &v.Remains}
	headlines := narrate.InReadingOrder(narrate.Headlines(v))
	// With several kinds of missing records, the sentences would fill the screen. The table names who holds the records.
	brief := len(headlines) > 1 && headlines[1].Class >= verdict.Repairable
	for i, h := range headlines {
		text := words.If(brief, h.Word+": "+h.Text, h.Sentence(v)) + words.If(i == 0, progress+"."+narrate.KnownSentences(&v.Known), ".")
		if f := w.worst; f != nil && v.FindingClass(f) == h.Class && h.Class != verdict.OK {
			text += " For example" + words.Prefixed(words.If(f.At.Partition == "", " on ", " in "), narrate.Place(f.At.Partition, f.At.Broker, nil)) + ": " + f.Summary + "."
		} else if h.Deleted {
			text += " " + back.Lifetime()
		}
		lines.At(h.Level, h.Word, text)
	}
	if class <= verdict.Warning {
		clusters := w.Source.Incident.Clusters
		_, controllers := w.Nodes()
		for _, l := range (narrate.Premises{Metadata: verdict.MetadataOf(clusters), Absent: v.Seen.Absent, Controller: controllers > 0}).Reservations(v) {
			lines.At(l.Level, l.Label, l.Label+": "+l.Text)
		}
	}
	for _, sentence := range v.Remarks() {
		lines.At(narrate.LevelWarning, "", sentence)
	}
	if v.Unread > 0 {
		lines.At(narrate.LevelUnread, "", "Not read: "+words.Some(w.unread, 1)+".")
	}
	if story, _ := narrate.WhatHappened(v); story != "" {
		lines.Add("", story)
	}
	if w.verifying != nil {
		full := w.verifying.finish(w.Source)
		for _, k := range full.Classes() {
			if k > verdict.Warning && !slices.Contains(v.Classes(), k) {
				lines.At(narrate.ClassLevel(k), "", narrate.HeadlineOf(full, k).Sentence(full)+" so far.")
			}
		}
	}
	if s := back.StraySentence(); s != "" {
		lines.Add("", "The "+s+".")
	}
	lines.Add("", verdict.HotCopy(w.Source.Incident.HotCopies))
	lines.Add("", verdict.BundleScope(w.Source.Incident.Case))
	return lines
}

// finish returns the verdict on what a pass has analysed so far.
func (r *results) finish(src *Source) *verdict.Case {
	return verdict.Finish(&r.overall, verdict.Ending{Findings: r.nodeFindings, Unread: len(r.unread), Closing: src.Closing, BeforeRepair: src.BeforeRepair})
}

// answer decides once for each result that has arrived.
func (w *Session) answer() *runbook.Answer {
	if w.decided == nil {
		commands := w.Source.Commands
		commands.Again = w.Command
		commands.TryPlan = func([]string) *plan.Plan { return w.trial }
		w.decided = runbook.Decide(runbook.StateOf(w.Source.Incident, w.finish(w.Source), commands), runbook.Question{})
	}
	return w.decided
}

func (w *Session) verdict() *verdict.Case {
	switch {
	case w.Source == nil:
		return new(verdict.Case)
	case !w.Complete: // the steps do not show yet whether an incident is open
		return w.finish(w.Source)
	}
	return w.answer().Case
}

func (w *Session) assumptions() []string {
	if w.Source == nil { // the inputs are still being listed
		return nil
	}
	return narrate.Assumptions(w.Source.Incident.Case)
}

// ScopeNote says what the verdict has assumed, and what it has not read.
func (w *Session) ScopeNote() (lines narrate.Lines) {
	for _, sentence := range w.assumptions() {
		lines.Add("", sentence)
	}
	if !w.preliminary && w.unreadBytes > 0 {
		lines.At(narrate.LevelWarning, "", "The bundles were collected with --quick, which did not read "+ui.HumanBytes(w.unreadBytes)+" of the logs. Damage there would go unseen.")
		return lines
	}
	if !w.preliminary || w.analysed == 0 {
		return lines
	}
	text := "This is the quick verdict."
	if w.unreadBytes > 0 {
		text += " It has not read " + ui.HumanBytes(w.unreadBytes) + " of the logs, where damage would go unseen."
	}
	switch {
	case w.stopped:
		text += " Press R on the first screen to read everything."
	case w.verifying != nil:
		text += fmt.Sprintf(" Partitions verified: %s of %s.", words.Comma(w.verifying.analysed), words.Comma(len(w.Refs)))
	}
	lines.At(narrate.LevelWarning, "", text)
	return lines
}

// BytesRead returns how much of the logs has been read.
func (w *Session) BytesRead() int64 { return w.logBytes - w.unreadBytes }

// Recoverable reports whether a copy among the inputs has some of the lost records.
func (w *Session) Recoverable() bool {
	return slices.ContainsFunc(w.overall.Missing().Holders, func(b model.BrokerRef) bool { return !b.IsRemoteTier() })
}

// Steps returns the runbook for the partitions that have been analysed so far.
func (w *Session) Steps() steps.List { return w.answer().Steps }

// showsSteps reports whether enough has been read for more than the warnings. A start waits for the verification.
func (w *Session) showsSteps() bool {
	return w.Complete && !(w.preliminary && w.Steps().Has(steps.Start))
}

// Details returns the verdict, the summary rows that the text verdict prints below each headline, and all steps.
func (w *Session) Details() (lines []string) {
	v := w.verdict()
	_, reported := narrate.WhatHappened(v)
	holds := lists.Filter(w.Warnings(), func(l narrate.Line) bool { return l.Label != "" }) // the steps have the others
	if text := narrate.ForcedElection(v); text != "" && !w.Steps().Has(steps.Elect) {
		holds = append(holds, narrate.Line{Text: "DO NOT " + text})
	}
	for _, l := range slices.Concat(holds, w.Statements(), w.ScopeNote()) {
		lines = append(lines, l.Text)
	}
	for _, h := range narrate.InReadingOrder(narrate.Headlines(v)) {
		rows := summaryOf(v, h, reported)
		if len(rows) > 0 {
			lines = append(lines, "", h.Word)
		}
		for _, l := range rows {
			lines = append(lines, fmt.Sprintf("  %-11s  %s", l.Label, l.Text))
		}
	}
	if w.Source == nil {
		return lines
	}
	return append(lines, w.stepLines()...)
}

// summaryOf returns the rows below a headline.
func summaryOf(v *verdict.Case, h narrate.Headline, reported []verdict.Event) (rows narrate.Lines) {
	switch {
	case h.Class >= verdict.Repairable:
		return narrate.LossSummary(v, h.Class, reported, math.MaxInt)
	case h.Class == verdict.NoLeader || h.Class == verdict.LosesAnyway:
		rows.Add("offline", narrate.AffectedNames(&v.Offline.Affected)+words.Prefixed(", ", narrate.OfflineSince(&v.Offline)))
		rows.Add("", narrate.AwaitedBrokers(&v.Offline))
	case h.Class == verdict.Undetermined && !h.StartWarning:
		for _, question := range narrate.InputQuestions(&v.Doubts) {
			rows.Add("question", question)
		}
		if v.Crashes.Open() && len(v.BeforeRepair) == 0 {
			rows.Add("question", narrate.CrashQuestion(v.Crashes.List(), false)+" "+narrate.CrashRisk)
		}
	}
	return rows
}

// stepLines lays out the steps. Those that follow the creation of the incident's folder are only named, because their
// commands change once it exists.
func (w *Session) stepLines() (lines []string) {
	list := w.Steps()
	for i, s := range list {
		if !w.showsSteps() && s.Kind != steps.KeepStopped {
			continue
		}
		before, after := s.Parts()
		lines = append(lines, "", list.Label(i)+before)
		for _, line := range s.Content {
			lines = append(lines, "      "+line)
		}
		if s.Command != "" {
			lines = append(lines, ui.Prompt+s.Command)
		}
		if after != "" {
			lines = append(lines, "   "+after)
		}
		for _, other := range s.Instead {
			lines = append(lines, "   "+other.Text, ui.Prompt+other.Command)
		}
		if s.Kind == steps.Keep && s.Continues && i+1 < len(list) {
			var titles []string
			for _, later := range list[i+1:] {
				titles = append(titles, later.Title)
			}
			return append(lines, "", "Later: "+strings.Join(slices.Compact(titles), "; "))
		}
	}
	return lines
}

// NeedsAttention reports whether the verdict has found anything, a start is unsafe, or an incident is open. That other brokers are
// missing is not enough, because browsing needs none of them.
func (w *Session) NeedsAttention() bool {
	v := w.verdict()
	inIncident := w.Source.Commands.Folder != nil || len(w.Source.Commands.Unfinished) > 0
	hasDeleted := narrate.WayBack{Remains: &v.Remains}.DeletedSentence() != ""
	hasFinding := v.Class() != verdict.OK || v.Seen.Unclean > 0 || hasDeleted
	_, warnsOfStart := v.StartWarning()
	return inIncident || hasFinding || warnsOfStart
}

// hasSteps reports whether the steps are of interest. They are not for someone who only browses one disk.
func (w *Session) hasSteps() bool {
	return w.Source != nil && (!w.overall.NotCompared() || w.NeedsAttention())
}

// Warnings returns the brokers that must not be started or stopped, unless a headline has that already.
func (w *Session) Warnings() (lines narrate.Lines) {
	if !w.hasSteps() {
		return nil
	}
	list := w.Steps()
	word, text := runbook.Warning(list)
	isHeadline := narrate.Headlines(w.verdict())[0].StartWarning
	for i, s := range list {
		switch {
		case i == 0 && word != "":
			lines.At(narrate.LevelWarning, word, words.When(!isHeadline, word+" "+text+"."))
		case s.Kind == steps.KeepStopped:
			lines.At(narrate.LevelWarning, "", s.Text)
		}
	}
	return lines
}

// NextStep returns the title of the next step once all partitions are analysed, and otherwise "".
func (w *Session) NextStep() string {
	if !w.hasSteps() || !w.showsSteps() {
		return ""
	}
	list := w.Steps()
	if at := list.Next(); at >= 0 {
		return list[at].Title
	}
	return ""
}

// Nodes counts the brokers and the dedicated controllers among the inputs.
func (w *Session) Nodes() (brokers, controllers int) {
	for _, cl := range w.Source.Incident.Clusters {
		for _, b := range cl.Brokers {
			if cl.IsDedicatedController(b) {
				controllers++
			} else {
				brokers++
			}
		}
	}
	return brokers, controllers
}
