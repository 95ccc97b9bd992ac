package document

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/closing"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/words"
	"kafsck/internal/formats/receipt"
	"kafsck/report/internal/diagnosis"
	"kafsck/report/internal/page"
)

// Recovery is what a postmortem knows beside the first evidence.
type Recovery struct {
	*verdict.Aftermath
	// Closed is set if the closing check has passed. CheckedMs is the time of the copies that show it, or 0.
	Closed    bool
	CheckedMs int64
	// RepairedMs is when the newest repair that was applied had been planned, or 0.
	RepairedMs int64

	steps    steps.List // those that are left
	restored table
}

// Follow gives a postmortem the steps and the table of receipts from the finished report on the same inputs.
func (d *Document) Follow(present *Document) {
	d.Recovery.steps = present.view.Steps
	d.Recovery.restored = present.view.Restored
}

// finishPostmortem replaces the parts of the report that speak of the present.
func (d *Document) finishPostmortem() {
	old := d.view
	r := d.Recovery
	d.view = view{Timelines: old.Timelines, Records: old.Records, Selection: old.Selection, Restored: r.restored, Postmortem: true}
	v := &d.view
	v.Verdict = old.Verdict
	v.Inputs = slices.DeleteFunc(old.Inputs, func(l narrate.Line) bool { return l.Label == sameVerdict })
	v.Headlines = []narrate.Headline{{Level: narrate.LevelOK, Word: words.If(r.Closed, "CLOSED", "RESTORED"), Text: d.outcome()}}
	v.Answers = []answer{
		{Question: "What happened", Text: d.history(&old)},
		{Question: "What was lost for good", Text: d.goneForGood()},
		{Question: "What was restored, and when", Text: d.restored()},
	}
	if len(r.steps) > 0 {
		v.Answers = append(v.Answers, answer{"What is left to do", []string{"The incident is not closed yet. The cluster's operator takes the steps below."}, r.steps})
	}
	v.Notices = slices.Concat(d.topicNotices(), d.groupNotices())
	v.Prevention = d.prevention.paragraphs()
	if len(v.Prevention) == 0 {
		v.Prevention = []string{words.If(v.Verdict.Missing().Partitions > 0, "The evidence shows no setting that would have prevented it.", "No loss was found, so no setting is to blame.")}
	}
}

// outcome is the headline of a postmortem.
func (d *Document) outcome() string {
	r := d.Recovery
	gone := r.Gone
	gone.Committed.Add(verdict.Count{Ranges: int(min(r.Fates.GivenUp(), 1)), Records: r.Fates.GivenUp()})
	parts := []string{"no record is known to be lost for good"}
	if gone.Lost().Records > 0 {
		parts[0] = "lost for good: " + gone.Phrase()
	}
	if n := r.Fates.Restored(); n > 0 {
		parts = append(parts, words.Count(n, "lost record was", "lost records were")+" restored")
	}
	return strings.Join(parts, "; ")
}

// history tells the crashes and elections in the order of time, and then the faults that have no time.
func (d *Document) history(first *view) (text []string) {
	v := first.Verdict
	byTime := map[int64][]string{}
	events := v.Events()
	for _, e := range events {
		if e.Cause != incident.CauseCrash {
			byTime[e.ToMs] = append(byTime[e.ToMs], cause(&e))
		}
	}
	for _, e := range v.Crashes.List() {
		// The story of an election begins with the crash before it.
		told := slices.ContainsFunc(events, func(x verdict.Event) bool { return len(x.Down) > 0 && x.Down[0].TimeMs <= e.FromMs && e.ToMs <= x.ToMs })
		if e.Open > 0 && !told {
			byTime[e.ToMs] = append(byTime[e.ToMs], narrate.Crashed(&e)+". No in-sync replica of "+words.Partitions(e.Open)+" stayed up.")
		}
	}
	for _, ms := range slices.Sorted(maps.Keys(byTime)) {
		text = append(text, byTime[ms]...)
	}
	if len(byTime[-1]) > 0 { // events without a time
		text = append(text[len(byTime[-1]):], byTime[-1]...)
	}
	text = words.First(text, 2*shownCauses)
	if v.LostByUncleanElection() {
		text = append(text, uncleanMeaning)
	}
	var deleted []string
	for _, t := range (narrate.WayBack{Remains: &v.Remains}).Deleted() {
		deleted = lists.AppendNew(deleted, t.Topic)
	}
	if len(deleted) > 0 {
		text = append(text, words.Capital(topicList(deleted))+words.Plural(len(deleted), " was", " were")+" deleted.")
	}
	if at := slices.IndexFunc(first.Statements, isDamage); at >= 0 {
		text = append(text, "The first verdict reported damage, such as: "+first.Statements[at].Text+".")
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
		text = append(lossesByTopic(topics, r.Gone), "No disk had them."+replayed(v))
	}
	if n := r.Fates.GivenUp(); n > 0 {
		text = append(text, "The operator gave up "+words.Records(n)+" of "+topicList(r.TopicsWith(verdict.Fates.GivenUp))+", which a disk still had.")
	}
	if len(text) == 0 {
		text = []string{words.If(mayHaveLostMore(v), "Nothing that the disks show.", "Nothing.")}
	}
	if mayHaveLostMore(v) {
		text = append(text, "The crash may have lost records without leaving a trace.")
	}
	return text
}

func mayHaveLostMore(v *verdict.Case) bool { return v.Crashes.Open() && !v.LostByUncleanElection() }

// replayed says when the records that no disk had were written, or returns "".
func replayed(v *verdict.Case) string {
	span := narrate.Span(v.Times.Replay())
	return words.If(span == "", "", " They were written during "+span+".")
}

// leftOut explains the fates of records that did not have to be restored.
var leftOut = []struct {
	why   string
	fates []closing.Fate
}{
	{"had a newer value for the same key", []closing.Fate{closing.Superseded, closing.Fate(receipt.Replaced)}},
	{"belonged to transactions that were not committed", []closing.Fate{closing.Aborted, closing.Fate(receipt.Uncommitted)}},
	{"had to come from the pipeline that writes them", []closing.Fate{closing.Fate(receipt.Reproduced)}},
	{"had expired", []closing.Fate{closing.Expired}},
}

// notRestored counts the records that needed no restore, or returns "".
func notRestored(fates verdict.Fates) string {
	var parts []string
	for _, x := range leftOut {
		var n int64
		for _, fate := range x.fates {
			n += fates[fate]
		}
		if n > 0 {
			parts = append(parts, words.Records(n)+" that "+x.why)
		}
	}
	return words.If(len(parts) == 0, "", "No restore was needed for "+words.List(parts)+".")
}

func (d *Document) restored() (text []string) {
	r := d.Recovery
	if n := r.Fates.Restored(); n > 0 {
		var times []string
		for _, h := range r.Restores {
			times = lists.AppendNew(times, words.Time(h.WrittenMs))
		}
		text = append(text, words.Records(n)+" of "+topicList(r.TopicsWith(verdict.Fates.Restored))+words.Plural(n, " was", " were")+" restored"+
			cmp.Or(words.Prefixed(", at ", words.Some(times, shownCauses)), ", at a time that no receipt records")+".")
	}
	if r.RepairedMs > 0 {
		text = append(text, "The files were repaired by a plan of "+words.Time(r.RepairedMs)+".")
	}
	if endangered := endangered(d.view.Verdict); endangered != "" {
		text = append(text, "Only some replicas had "+endangered+words.If(r.Closed, ". The closing check accounted for all of them.", "."))
	}
	if len(text) == 0 {
		text = []string{"No record was restored."}
	}
	text = append(text, notRestored(r.Fates))
	if r.CheckedMs > 0 {
		text = append(text, "The closing check passed on copies from "+words.Time(r.CheckedMs)+".")
	}
	return slices.DeleteFunc(text, func(s string) bool { return s == "" })
}

// endangered counts the records that were at risk or repairable, or returns "".
func endangered(v *verdict.Case) string {
	all := v.AtRisk
	all.Add(v.Repairable)
	return words.If(all.Recoverable.Records > 0, all.Phrase(), "")
}

// topicNotices returns a paragraph for each topic that the incident touched.
func (d *Document) topicNotices() (list []notice) {
	r := d.Recovery
	for _, t := range d.topics.List() {
		var text []string
		add := func(format string, args ...any) { text = append(text, fmt.Sprintf(format, args...)) }
		fates := r.FatesByTopic[t.Name]
		gone := r.GoneByTopic[t.Name]
		if gone.Partitions > 0 {
			add("It %s for good.%s They can only come from a backup or from the applications that sent them.", lostOrMayHave(gone), replayed(&t.Case))
		} else if span := narrate.Span(t.Times.Replay()); span != "" && mayHaveLostMore(&t.Case) {
			add("No lost record was found. If the crash lost any without a trace, they were written during %s.", span)
		}
		if n := fates.GivenUp(); n > 0 {
			add("The operator gave up %s.", words.Records(n))
		}
		if n := fates.Restored(); n > 0 {
			add("It got %s back, at new offsets and after newer records, so a consumer may have got them late or twice.", words.Count(n, "lost record", "lost records"))
		}
		if n := r.Twice[t.Name]; n > 0 {
			add("It has %s twice.", words.Records(n))
		}
		if s := notRestored(fates); s != "" {
			add("%s", s)
		}
		if t.Outage.Partitions > 0 {
			add("It was unavailable in %s%s.", share(t.Outage.Partitions, t.Partitions), words.If(t.Outage.SinceMs > 0, " from "+words.Time(t.Outage.SinceMs), ""))
		}
		if len(text) > 0 && !verdict.IsInternal(t.Name) {
			list = append(list, notice{"Topic " + t.Name, "The incident affected topic " + t.Name + ". " + strings.Join(text, " ")})
		}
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
		var text []string
		where := func(has func(topic string) bool, sentence string) {
			if topics := lists.Without(read[group], func(topic string) bool { return !has(topic) }); len(topics) > 0 {
				text = append(text, fmt.Sprintf(sentence, topicList(topics)))
			}
		}
		where(func(topic string) bool { return r.FatesByTopic[topic].Restored() > 0 }, "It had read records of %s before they were lost, and may have got them again after the restore.")
		where(func(topic string) bool {
			return r.GoneByTopic[topic].Partitions > 0 || r.FatesByTopic[topic].GivenUp() > 0
		}, "It may have acted on records of %s that Kafka no longer has.")
		var back, forward int64
		for _, done := range r.Resets[group] {
			back += max(done.Back(), 0)
			forward += max(-done.Back(), 0)
		}
		if back > 0 {
			text = append(text, "It was moved back by "+words.Count(back, "offset", "offsets")+", so that it missed no record.")
		}
		if forward > 0 {
			text = append(text, "It was moved past "+words.Count(forward, "offset", "offsets")+" of restored records that it had already read.")
		}
		if len(text) > 0 {
			list = append(list, notice{"Consumer group " + group, "The incident affected consumer group " + group + ". " + strings.Join(text, " ")})
		}
	}
	if slices.ContainsFunc(d.view.Verdict.Topics(), func(t verdict.Topic) bool { return t.Name == "__consumer_offsets" }) {
		list = append(list, notice{"All consumer groups", "Kafka lost some commits of offsets, so a consumer group may have gone back to an earlier position and processed records twice."})
	}
	return list
}
