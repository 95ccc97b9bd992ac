package document

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/records/receipt"
	"kafsck/report/diagnosis"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/closing"
	"kafsck/verdict/narrate"
)

// Recovery is what a postmortem knows beside the first evidence.
type Recovery struct {
	*verdict.Aftermath
	// Closed is set if the closing check has passed. CheckedMs is the time of the copies that show it, or 0.
	Closed    bool
	CheckedMs int64
	// RepairedMs is when the newest repair that was applied had been planned, or 0.
	RepairedMs int64
	// WasStopped reports whether the operator has stated a broker to be down after the first evidence. It may be nil.
	WasStopped func(broker int32) bool

	steps          steps.List // those that are left
	restored       table
	unverifiedKeys string
	day            string // on which the incident began, or ""
}

// Follow gives a postmortem the steps and the table of receipts from the finished report on the same inputs.
func (d *Document) Follow(present *Document) {
	d.Recovery.steps = present.view.Steps
	d.Recovery.restored = present.view.Restored
}

// Conclude turns the finished report on an entire incident into its postmortem. present is the finished report on the
// newest inputs.
func (d *Document) Conclude(present *Document, r *Recovery) {
	d.Recovery = r
	r.unverifiedKeys = page.Covered(present.Triage.Scope).UnverifiedKeys()
	if !r.Closed {
		d.Follow(present)
	}
	for i := range d.view.Timelines {
		d.extendTimeline(&d.view.Timelines[i], present)
	}
	d.finishPostmortem()
}

// finishPostmortem replaces the parts of the report that speak of the present.
func (d *Document) finishPostmortem() {
	old := d.view
	r := d.Recovery
	d.view = view{Timelines: old.Timelines, Records: old.Records, Selection: old.Selection, Restored: r.restored, Prevention: old.Prevention, Postmortem: true}
	v := &d.view
	v.Verdict = old.Verdict
	v.Inputs = slices.DeleteFunc(old.Inputs, func(l narrate.Line) bool { return l.Label == sameVerdict })
	top := narrate.Headline{Level: narrate.LevelOK, Word: words.If(r.Closed, "CLOSED", "RESTORED"), Text: d.outcome()}
	switch {
	case narrate.IsCertain(r.lostForGood()):
		top.Class = verdict.Lost
		top.Level = narrate.ClassLevel(top.Class)
	case d.mayHaveLost() || len(r.unverified()) > 0:
		top.Level = narrate.LevelWarning
	}
	v.Headlines = append([]narrate.Headline{top}, r.unverified()...)
	v.Answers = []answer{
		{Question: whatHappened, Text: d.history(&old)},
		{Question: "What was lost for good", Text: d.goneForGood()},
		{Question: whatWasRestored, Text: d.restored()},
	}
	if len(r.steps) > 0 {
		v.Answers = append(v.Answers, answer{"What is left to do", []string{"The incident is not closed yet. The cluster's operator takes the steps at the end."}, r.steps})
	}
	v.Notices = slices.Concat(d.topicNotices(), d.groupNotices())
}

// unverified returns a line below the headline for each thing that no check has seen.
func (r *Recovery) unverified() (list []narrate.Headline) {
	for _, d := range r.Doubts {
		list = append(list, narrate.Headline{Level: narrate.LevelWarning, Word: "NOT KNOWN", Text: narrate.Doubt(d)})
	}
	for _, text := range narrate.NotKnown(r.Unseen, r.Skipping, len(r.Restores) > 0) {
		list = append(list, narrate.Headline{Level: narrate.LevelWarning, Word: "NOT KNOWN", Text: text})
	}
	if r.HidesElections {
		list = append(list, narrate.Headline{Level: narrate.LevelWarning, Word: "NOT KNOWN", Text: narrate.HiddenElection})
	}
	if len(r.Unproved) > 0 {
		list = append(list, narrate.Headline{Level: narrate.LevelWarning, Word: "NOT KNOWN", Text: narrate.UnprovedTransactions(r.Unproved)})
	}
	if len(r.Undone) > 0 {
		list = append(list, narrate.Headline{Level: narrate.LevelWarning, Word: "READABLE", Text: narrate.Undone(r.Undone)})
	}
	if r.unverifiedKeys != "" {
		list = append(list, narrate.Headline{Level: narrate.LevelWarning, Word: "NOT VERIFIED", Text: r.unverifiedKeys})
	}
	for _, text := range narrate.Unverified(r.Unverified) {
		list = append(list, narrate.Headline{Level: narrate.LevelWarning, Word: "NOT VERIFIED", Text: text})
	}
	return list
}

// lostForGood totals what no disk had and what the operator gave up.
func (r *Recovery) lostForGood() verdict.Totals {
	gone := r.Gone
	if n := r.Fates.GivenUp() - r.GivenUpUncommitted; n > 0 {
		gone.Committed.Add(verdict.Count{Ranges: 1, Records: n})
	}
	return gone
}

// mayHaveLost reports whether the evidence leaves a loss possible.
func (d *Document) mayHaveLost() bool {
	isUnknown := d.hadCrash() || d.Recovery.Traceless || d.Recovery.Unseen.Any()
	return isUnknown || d.Recovery.Gone.Partitions > 0 || len(d.Recovery.Vanished) > 0
}

func (d *Document) hadCrash() bool { return d.view.Verdict.Crashes.Open() || d.later.Crashes.Open() }

// outcome is the headline of a postmortem.
func (d *Document) outcome() string {
	r := d.Recovery
	parts := []string{"no record is known to be lost for good" + words.When(r.Prior.Gone.Partitions+len(r.Prior.Deleted) > 0, " in this incident")}
	if gone := r.lostForGood(); narrate.IsCertain(gone) {
		parts[0] = gone.Phrase() + words.Plural(gone.Lost().All(), " was", " were") + " lost for good"
	} else if d.mayHaveLost() && r.Fates.Restored() > 0 {
		parts[0] = "the evidence does not show whether any record is lost for good"
	} else if d.mayHaveLost() {
		parts[0] = "records may be lost for good; the evidence does not show how many"
	}
	if n := r.Fates.Restored(); n > 0 {
		parts = append(parts, words.Count(n, "lost record was", "lost records were")+" restored")
	}
	return strings.Join(append(parts, counted("the restore left out %s", r.Fates.Declined())...), "; ")
}

// history tells the crashes and elections in the order of time, and then the faults that have no time.
func (d *Document) history(first *view) (text []string) {
	v := first.Verdict
	byTime := map[int64][]string{}
	events := slices.Concat(v.Events(), d.later.Events())
	for _, e := range events {
		if e.Cause != model.CauseCrash {
			byTime[e.ToMs] = append(byTime[e.ToMs], causeAmong(events, &e))
		}
	}
	firstCrashes := v.Crashes.List()
	for i, e := range slices.Concat(firstCrashes, d.later.Crashes.List()) {
		// The story of an election begins with the crash before it.
		told := slices.ContainsFunc(events, func(x verdict.Event) bool { return len(x.Down) > 0 && x.Down[0].TimeMs <= e.FromMs && e.ToMs <= x.ToMs })
		if e.Open > 0 && !told {
			what := narrate.Crashed(&e)
			if i >= len(firstCrashes) && d.wereStopped(e.Brokers()) {
				what = narrate.WentDown(&e) + ", which may have been the stop for a repair; no clean shutdown is recorded"
			}
			byTime[e.ToMs] = append(byTime[e.ToMs], what+". No in-sync replica of "+words.Partitions(e.Open)+" stayed up.")
		}
	}
	for _, ms := range lists.SortedKeys(byTime) {
		text = append(text, byTime[ms]...)
		if d.Recovery.day == "" && ms > 0 {
			d.Recovery.day = time.UnixMilli(ms).UTC().Format(time.DateOnly)
		}
	}
	if len(byTime[-1]) > 0 { // events without a time
		text = append(text[len(byTime[-1]):], byTime[-1]...)
	}
	text = words.First(text, 2*shownCauses)
	if v.LostByUncleanElection() || d.later.LostByUncleanElection() {
		text = append(text, uncleanMeaning)
	}
	for _, disk := range d.Recovery.NewDisks {
		text = append(text, fmt.Sprintf("A disk of broker %d with %s was replaced.", disk.Broker, words.Count(disk.Replicas, "replica", "replicas")))
	}
	deleted := slices.Clone(d.Recovery.Vanished)
	for _, t := range (narrate.WayBack{Remains: &v.Remains}).Deleted() {
		deleted = lists.AppendNew(deleted, t.Topic)
	}
	if len(deleted) > 0 {
		text = append(text, words.Capital(topicList(deleted))+words.Plural(len(deleted), " was", " were")+" deleted.")
	}
	if at := slices.IndexFunc(first.Statements, isDamage); at >= 0 {
		text = append(text, "The first verdict reported damage, such as: "+first.Statements[at].Text+".")
	}
	if len(text) == 0 && v.Missing().Partitions > 0 {
		return []string{"The first verdict reported the loss of " + v.Missing().Phrase() + "."}
	}
	if len(text) == 0 {
		return []string{"The first evidence showed no loss and no damage."}
	}
	return text
}

func isDamage(s diagnosis.Statement) bool {
	return s.Class == verdict.Damaged || s.Class == verdict.Repairable
}

func topicList(names []string) string { return words.Named("topic", names, page.ShownNames) }

func (d *Document) goneForGood() []string {
	r := d.Recovery
	v := d.view.Verdict
	var text []string
	// Lost offset commits matter only through what the groups did, which their paragraphs say.
	if topics := slices.DeleteFunc(r.GoneTopics(), func(t verdict.Topic) bool { return verdict.IsInternal(t.Name) }); len(topics) > 0 {
		text = append(lossesByTopic(topics, r.Gone), r.onNoDisk("", v))
	}
	if n := r.Fates.GivenUp(); n > 0 {
		text = append(text, "The operator gave up "+words.Records(n)+" of "+topicList(r.TopicsWith(verdict.Fates.GivenUp))+", which a disk still had.")
		text = append(text, counted("That includes %s that Kafka had never committed.", r.GivenUpUncommitted)...)
	}
	if gone := narrate.OnlyOnReplacedDisks(r.NewDisks); gone != "" {
		text = append(text, sentence(gone))
	}
	if len(r.Vanished) > 0 {
		text = append(text, "The records of the deleted "+topicList(r.Vanished)+", which no evidence has.")
	}
	if len(text) == 0 {
		text = []string{words.If(d.mayHaveLost(), "Nothing that the disks show.", "Nothing.")}
	}
	if n := r.Fates.Declined(); n > 0 {
		text = append(text, "The restore left out "+words.Records(n)+" of "+topicList(r.TopicsWith(verdict.Fates.Declined))+declinedWhy)
	}
	if d.hadCrash() {
		text = append(text, "A crash can also lose records without leaving a trace.")
	}
	if open := narrate.StayedUndetermined(r.Undetermined); open != "" {
		text = append(text, "It stayed undetermined "+open+".")
	}
	if partial := narrate.PartlyVisible(r.Partial); partial != "" {
		text = append(text, sentence(partial))
	}
	if r.Unseen.Any() {
		text = append(text, narrate.Unseen(r.Unseen))
	}
	if prior := narrate.Prior(r.Prior); prior != "" {
		text = append(text, sentence(prior))
	}
	return text
}

const declinedWhy = " as outdated or deleted, or to avoid duplicates. The export still has them."

func mayHaveLostMore(v *verdict.Case) bool { return v.Crashes.Open() && !v.LostByUncleanElection() }

// onNoDisk says why no evidence has some records of a topic, or of all topics, and when they were written.
func (r *Recovery) onNoDisk(topic string, v *verdict.Case) string {
	return words.Capital(narrate.Whereabouts(r.Whereabouts(topic))) + words.Prefixed(". They were written during ", narrate.Span(v.Times.Replay())) + "."
}

// counted returns a text about n records, or nothing if there are none.
func counted(format string, n int64) []string {
	if n == 0 {
		return nil
	}
	return []string{fmt.Sprintf(format, words.Records(n))}
}

// leftOut explains the fates of records that did not have to be restored. Expiry is no loss, so it is not among them.
var leftOut = []struct {
	why   string
	fates []closing.Fate
}{
	{"%s whose key had a newer value", []closing.Fate{closing.Superseded, closing.Fate(receipt.Replaced)}},
	{"%s of uncommitted transactions", []closing.Fate{closing.Aborted, closing.Fate(receipt.Uncommitted)}},
	{"%s that an application derives from its input", []closing.Fate{closing.Reproduced}},
}

// notRestored counts the records that needed no restore, or returns "".
func notRestored(fates verdict.Fates) string {
	var parts []string
	for _, x := range leftOut {
		var n int64
		for _, fate := range x.fates {
			n += fates[fate]
		}
		parts = append(parts, counted(x.why, n)...)
	}
	return words.List(parts)
}

func (d *Document) restored() (text []string) {
	r := d.Recovery
	if n := r.Fates.Restored(); n > 0 {
		var times []string
		for _, h := range r.Restores {
			times = lists.AppendNew(times, words.Time(cmp.Or(h.SentMs, h.WrittenMs)))
		}
		text = append(text, words.Records(n)+" of "+topicList(r.TopicsWith(verdict.Fates.Restored))+words.Plural(n, " was", " were")+" restored, at "+
			words.If(len(times) > 0, words.Some(times, shownCauses), "a time that no receipt records")+".")
		if len(times) > 0 && r.Sent < n {
			text = append(text, "kafsck-restore sent "+words.Comma(r.Sent)+" of them. The others were found in their topics.")
		}
	}
	endangered := d.view.Verdict.AtRisk
	endangered.Add(d.view.Verdict.Repairable)
	if endangered.Recoverable.Records > 0 {
		saved := r.Closed && r.Fates.GivenUp() == 0
		text = append(text, words.If(saved, "The recovery saved ", "There were ")+endangered.Phrase()+" that only some replicas still had.")
	}
	if r.RepairedMs > 0 {
		text = append(text, "The files were repaired by a plan that was made at "+words.Time(r.RepairedMs)+".")
	}
	if len(text) == 0 {
		text = []string{"No record was restored."}
	}
	switch lost := d.view.Verdict.Missing(); {
	case r.Sent-r.Prior.Fates.Restored() > lost.Lost().Records && lost.Partitions > 0:
		text = append(text, "These inputs show a loss of only "+lost.Phrase()+". The exports also had records from other copies, or of other kinds.")
	case d.view.Verdict.Gone.Lost().Records > r.Gone.Lost().Records:
		text = append(text, "Before the recovery, the leaders lacked "+d.view.Verdict.Gone.Phrase()+".")
	}
	if span := narrate.Span(d.view.Verdict.Times.Held); span != "" && r.Sent > 0 {
		text = append(text, "The lost records that a disk still had were written during "+span+".")
	}
	if s := notRestored(r.Fates); s != "" {
		text = append(text, "The recovery left out "+s+".")
	}
	if r.CheckedMs > 0 {
		text = append(text, "The closing check passed on copies from "+words.Time(r.CheckedMs)+".")
	}
	return text
}

// notice tells what happened to a topic or a group, in a paragraph that makes sense without the report. The first of the
// sentences has no subject, and the others get "It".
func (r *Recovery) notice(subject string, sentences []string) notice {
	return notice{words.Capital(subject), "In the incident" + words.Prefixed(" of ", r.day) + ", " + subject + " " + strings.Join(sentences, " It ")}
}

// cameBack counts the restored records of a topic. Those that a restore did not have to send were retries of producers.
func (r *Recovery) cameBack(topic string) int64 {
	restored := r.FatesByTopic[topic].Restored()
	return min(restored, cmp.Or(r.SentByTopic[topic], restored))
}

// topicNotices returns a paragraph for each topic that lost records, the greatest loss first. The topics that may have
// lost some unnoticed share one, and so do those that were unavailable.
func (d *Document) topicNotices() (list []notice) {
	r := d.Recovery
	var doubtful, unavailable []string
	var written model.Period
	topics := slices.DeleteFunc(d.topics.List(), func(t *verdict.TopicState) bool { return verdict.IsInternal(t.Name) })
	slices.SortStableFunc(topics, func(a, b *verdict.TopicState) int {
		return verdict.Compare(r.GoneByTopic[b.Name], r.GoneByTopic[a.Name])
	})
	for _, t := range topics {
		var text []string
		fates := r.FatesByTopic[t.Name]
		if gone := r.GoneByTopic[t.Name]; gone.Partitions > 0 {
			text = append(text, lostOrMayHave(gone)+" for good. "+r.onNoDisk(t.Name, &t.Case)+" They can only come from a backup or from the applications that sent them.")
		} else if t.Times.Replay().FromMs > 0 && mayHaveLostMore(&t.Case) {
			doubtful = append(doubtful, t.Name)
			written = written.With(t.Times.Replay())
		}
		text = slices.Concat(text,
			counted("lost %s that the operator gave up.", fates.GivenUp()),
			counted("lost %s that came back at new offsets, after newer records. A consumer may have got them late or twice.", r.cameBack(t.Name)),
			counted("lost %s that the restore left out"+declinedWhy, fates.Declined()),
			counted("got %s twice.", int64(r.Twice[t.Name])))
		text = append(text, counted("may still lack %s, which an application was expected to write again.", r.Unverified[closing.NotReproduced][t.Name])...)
		if s := notRestored(fates); s != "" {
			text = append(text, "lost records that the recovery left out: "+s+".")
		}
		if t.Outage.Partitions > 0 {
			unavailable = append(unavailable, t.Name)
		}
		if len(text) > 0 {
			list = append(list, r.notice("topic "+t.Name, text))
		}
	}
	if len(doubtful) > 0 {
		list = append(list, notice{"Losses without a trace", "The crash may have lost records of " + words.Named("topic", doubtful, shownUnaffected) +
			" although the disks show none. They would have been written during " + narrate.Span(written) + "."})
	}
	if len(unavailable) > 0 {
		list = append(list, notice{"Outage", "Applications could neither read nor write in some or all partitions of " + words.Named("topic", unavailable, shownUnaffected) +
			words.If(d.topics.Outage.SinceMs > 0, ", from "+words.Time(d.topics.Outage.SinceMs), "") + " until those had a leader again."})
	}
	return list
}

// groupNotices returns a paragraph for each consumer group that had read lost records or was moved.
func (d *Document) groupNotices() (list []notice) {
	r := d.Recovery
	read := map[string][]string{} // topics by group
	for _, t := range d.topics.List() {
		for _, e := range t.Events() {
			for _, group := range e.Groups {
				read[group] = lists.AppendNew(read[group], t.Name)
			}
		}
	}
	for _, group := range lists.Distinct(slices.AppendSeq(slices.Collect(maps.Keys(read)), maps.Keys(r.Resets))) {
		var back, forward int64
		var spared []string
		touched := read[group]
		for _, done := range r.Resets[group] {
			if n := done.Back(); n > 0 {
				back += n
				touched = lists.AppendNew(touched, done.Topic)
			} else if n < 0 {
				forward -= n
				spared = append(spared, done.Topic)
			}
		}
		var text []string
		if again := lists.Without(read[group], func(t string) bool { return r.FatesByTopic[t].Restored() == 0 || slices.Contains(spared, t) }); len(again) > 0 {
			text = append(text, "had read records of "+topicList(again)+" before they were lost, and may have got them again after the restore.")
		}
		if gone := lists.Without(touched, func(t string) bool { return r.GoneByTopic[t].Partitions == 0 && r.FatesByTopic[t].GivenUp() == 0 }); len(gone) > 0 {
			text = append(text, "may have acted on records of "+topicList(gone)+" that Kafka no longer has.")
		}
		if back > 0 {
			text = append(text, "was moved back by "+words.Count(back, "offset", "offsets")+" so as not to skip newer records, and may have processed some twice.")
		}
		if forward > 0 {
			text = append(text, "was moved past "+words.Count(forward, "offset", "offsets")+" of restored records, so as not to process them twice.")
		}
		if len(text) > 0 {
			list = append(list, r.notice("consumer group "+group, text))
		}
	}
	if slices.ContainsFunc(d.view.Verdict.Topics(), func(t verdict.Topic) bool { return t.Name == "__consumer_offsets" }) {
		list = append(list, notice{"All consumer groups", "Kafka lost some commits of offsets, so a consumer group may have gone back to an earlier position and processed records twice."})
	}
	return list
}
