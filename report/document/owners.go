package document

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/closing"
	"kafsck/verdict/narrate"
)

// notice is a paragraph for the owner of a topic. It must make sense without the rest of the report,
// and to a reader who does not operate Kafka.
type notice struct{ Topic, Text string }

// shownUnaffected limits how many unaffected topics are named.
const shownUnaffected = 200

// notices returns one paragraph for each affected topic and one for all others. Kafka's own topics
// have no owner but the operator.
func (d *Document) notices() (list []notice) {
	var unaffected []string
	for _, t := range d.topics.List() {
		switch openElections := d.others.byTopic[t.Name]; {
		case verdict.IsInternal(t.Name):
		case t.Affected() || openElections > 0 || d.stillLacks(t.Name) > 0:
			list = append(list, notice{t.Name, strings.Join(d.topicSentences(t, max(t.Open, openElections)), " ")})
		default:
			unaffected = append(unaffected, t.Name)
		}
	}
	if len(list) > 0 && len(unaffected) > 0 {
		list = append(list, notice{"Other topics", "The disks that were examined show no loss or outage in " +
			words.Named("topic", unaffected, shownUnaffected) + "."})
	}
	return list
}

// topicSentences describes one topic. open is the number of its partitions in which more may be lost.
func (d *Document) topicSentences(t *verdict.TopicState, open int) (text []string) {
	topic := "Topic " + t.Name
	add := func(format string, args ...any) { text = append(text, fmt.Sprintf(format, args...)) }
	if t.Outage.Partitions > 0 {
		add("When the disks were copied, topic %s was unavailable in %s%s: without a leader, applications could neither read nor write there.",
			t.Name, share(t.Outage.Partitions, t.Partitions), words.If(t.Outage.SinceMs > 0, " (since "+words.Time(t.Outage.SinceMs)+")", ""))
	}
	if t.Gone.Partitions > 0 {
		add("%s %s in %s.", topic, lostOrMayHave(t.Gone), share(t.Gone.Partitions, t.Partitions))
		text = append(text, lossSentences(t)...)
	}
	if t.AtRisk.Partitions > 0 {
		add("%s has %s at risk in %s. They are still on disk, but a restart can delete them unless the cluster's operator acts first.",
			topic, t.AtRisk.Phrase(), share(t.AtRisk.Partitions, t.Partitions))
	}
	if t.Repairable.Partitions > 0 {
		add("%s has %s in %s that cannot be read at present. The cluster's operator can repair this from other replicas.",
			topic, t.Repairable.Phrase(), share(t.Repairable.Partitions, t.Partitions))
	}
	if t.Known.RestoredPartitions > 0 {
		add("%s had lost %s, and %s been restored. Restored records have new offsets and come after newer records, so a consumer may get them late or twice.",
			topic, t.Restorable.Lost().Phrase(""), words.Count(t.Known.Restored, "record has", "records have"))
	}
	lacked := d.stillLacks(t.Name)
	if lacked > 0 {
		add("%s still lacks %s that it had before the recovery.", topic, words.Records(lacked))
	}
	if t.Known.Lost.Partitions > 0 && (lacked == 0 || narrate.IsCertain(t.Known.Lost)) {
		add("%s lost %s in an incident that was reported earlier. They have not been restored.", topic, t.Known.Lost.Phrase())
	}
	if t.Known.AtRisk.Partitions > 0 {
		add("%s still has %s at risk from an incident that was reported earlier.", topic, t.Known.AtRisk.Phrase())
	}
	anyLoss := lacked > 0 || t.Missing().Partitions+t.Known.RestoredPartitions+t.Known.Lost.Partitions+t.Known.AtRisk.Partitions > 0
	switch open = max(open, t.Known.Undetermined); {
	case slices.Contains(t.Classes(), verdict.LosesAnyway):
		add("Topic %s will lose records when it gets a leader again, because none of the replicas that were examined has them all.", t.Name)
	case open > 0 && t.Gone.Partitions >= open && t.Gone.Committed.Ranges == 0: // the "may have lost" sentence already covers this
	case d.others.byTopic[t.Name] > 0 && !anyLoss:
		add("%s may have lost records: in %s, %s. The disks that were examined do not show whether anything was lost.",
			topic, share(d.others.byTopic[t.Name], t.Partitions), plainCauses[model.CauseUnclean])
	case open > 0 && anyLoss:
		add("More records may be lost in %s; the disks that were examined neither show that nor rule it out.", share(open, t.Partitions))
	case open > 0:
		add("No lost record was found in topic %s. For %s, however, the disks that were examined cannot rule out a loss.", t.Name, share(open, t.Partitions))
	case !anyLoss:
		add("No lost record was found in topic %s.", t.Name)
	}
	if span := narrate.Span(t.Times.Replay()); span != "" && t.Gone.Partitions == 0 && open > 0 {
		add("If the crash lost records, they were written during %s.", span)
	}
	if slices.Contains(t.Classes(), verdict.Damaged) {
		add("Some of its files are damaged, which the cluster's operator has to resolve.")
	}
	if slices.Contains(t.Classes(), verdict.Differs) {
		add("Its replicas differ from each other, which the cluster's operator has to resolve.")
	}
	return text
}

// stillLacks returns how many records of a topic the closing check has missed.
func (d *Document) stillLacks(topic string) int64 {
	if d.check().IsPremature() {
		return 0
	}
	return d.check().FatesByTopic[topic][closing.Missing]
}

// lostPhrase is Totals.Phrase, but says only once that lost offsets need not have been records.
func lostPhrase(t verdict.Totals) string {
	if c := t.Committed; t.Lost().Records == 0 && c.Unclassified > 0 {
		bound := words.If(c.About, "about ", words.When(c.AtLeast || t.Unproven.Ranges > 0, "at least "))
		return bound + words.Quantity(c.Unclassified, "offset") + " (some may have been transaction markers)"
	}
	return t.Phrase()
}

func lostOrMayHave(t verdict.Totals) string {
	return words.If(t.HasProvedLoss(), "lost "+lostPhrase(t), "may have lost "+t.Lost().Phrase(""))
}

// lossSentences says when the lost records of a topic were written, why they are gone, whether they
// can be recovered and who had read them.
func lossSentences(t *verdict.TopicState) (text []string) {
	text = whenWritten(&t.Case)
	if events := t.Events(); len(events) > 0 {
		e := events[0] // the greatest loss
		when := words.Prefixed(" at ", words.Period(e.FromMs, e.ToMs))
		if reason := plainCauses[e.Cause]; reason != "" {
			text = append(text, words.If(len(events) > 1, "The main cause", "The cause")+" is that "+reason+when+".")
		}
	}
	elsewhere := "can only come from a backup or from the applications that sent them."
	if len(t.Advice.AskFor) > 0 || t.Advice.Wait.Any() {
		elsewhere = "may be on a disk that has not been examined yet."
	}
	switch recoverable := t.Gone.Recoverable; {
	case recoverable.Ranges == 0:
		text = append(text, "None of the disks that were examined holds the records. They "+elsewhere)
	case recoverable.Ranges == t.Gone.Lost().Ranges && !t.Gone.Lost().AtLeast:
		text = append(text, "A copy of all of them exists, and the cluster's operator can export them or send them to the topic again.")
	default:
		text = append(text, "A copy of "+recoverable.Phrase("")+" exists, and the cluster's operator can export them or send them to the topic again. "+
			words.If(recoverable.Records < t.Gone.Lost().Records, "The others ", "Any others ")+elsewhere)
	}
	if groups := readers(&t.Case); groups != "" {
		text = append(text, sentence(groups+" had already read some of them"+words.If(t.Gone.Recoverable.Ranges > 0, ", and may get those twice if they are sent again", "")))
	}
	return text
}

// plainCauses describes the causes of a loss for a reader who does not know Kafka's terms.
var plainCauses = map[string]string{
	model.CauseUnclean:       "a broker with an outdated copy of the topic took over",
	model.CauseNotReplicated: "another broker took over before it had received these records",
	model.CauseLeaderBehind:  "the end of the topic's data is missing on the broker that serves it",
	model.CauseMissingRange:  "part of the topic's data is missing on the broker that serves it",
	model.CauseRecordLoss:    "the latest value of a key is missing on the broker that serves the topic",
	model.CauseDamage:        "the topic's files are damaged on the broker that serves it",
	model.CauseLostDisks:     "all brokers that had these records lost their disks",
	model.CauseCrash:         "all brokers that had these records crashed before they had written them to disk",
}

// share formats a count of n partitions out of a topic's total.
func share(n, of int) string {
	switch {
	case n < of:
		return fmt.Sprintf("%s of %s partitions", words.Comma(n), words.Comma(of))
	case n == 1:
		return "1 partition"
	case n == 2:
		return "both partitions"
	}
	return "all " + words.Comma(n) + " partitions"
}

// restoredTable lists by topic what was restored, according to the receipts given with --known.
func (d *Document) restoredTable() table {
	restored := newTable("restored", nil, "Topic", "Lost", "Restored", "Partitions", "Receipt")
	topics := slices.DeleteFunc(d.topics.List(), func(t *verdict.TopicState) bool { return t.Known.RestoredPartitions == 0 })
	slices.SortStableFunc(topics, func(a, b *verdict.TopicState) int { return cmp.Compare(b.Known.Restored, a.Known.Restored) })
	for _, t := range topics {
		restored.add(t.Name, t.Restorable.Lost().Cell(), words.Comma(t.Known.Restored), words.Comma(t.Known.RestoredPartitions), words.List(t.Known.Receipts))
	}
	return restored
}
