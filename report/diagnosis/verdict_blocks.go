package diagnosis

import (
	"cmp"
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// This file has the blocks of a verdict that count partitions: what is lost, what differs, what is offline and what is unknown.

// newBlock returns the section of a headline. A single item speaks for itself, because it can name its partition and offsets.
func (t *Triage) newBlock(h narrate.Headline, items []item) section {
	s := section{word: h.Word, headline: h.Text, items: items, class: h.Class, isBrief: !t.proves()}
	if len(items) == 1 && !items[0].crashOnly {
		s.headline = ""
	}
	return s
}

// lossBlock says which records are missing, and who has them. told are the events that the story has named.
func (t *Triage) lossBlock(h narrate.Headline, told []verdict.Event) section {
	v, k := t.verdict, h.Class
	s := t.newBlock(h, t.itemsOf(k))
	if s.headline == "" && t.proves() {
		return s
	}
	causes := page.FewPartitions
	if page.ShowsAll(t.Paths) {
		causes = math.MaxInt
	}
	lines := narrate.LossSummary(v, k, told, causes)
	hasTopicTable := k >= verdict.MaybeLost && t.proves() && !t.listsPartitions()
	s.required = 2
	if len(v.TopicsOf(k)) == 0 {
		s.required = 1
	} else if hasTopicTable || s.headline == "" {
		lines = lines[1:]
		s.required = 1
	}
	for _, l := range lines {
		s.add(l.Label, l.Text)
	}
	s.add("plus", words.When(k < verdict.MaybeLost && t.proves(), v.Totals(k).Apart()))
	if hasTopicTable {
		s.summary = append(s.summary, page.LossTable(t.Paths, v))
	}
	if t.listsPartitions() {
		s.table = lossTable(s.items)
	}
	return s
}

// differenceBlock says which replicas differ.
func (t *Triage) differenceBlock(h narrate.Headline) section {
	s := t.newBlock(h, t.itemsOf(h.Class))
	if refetches := t.verdict.Restart.Refetches.List; len(refetches) > 0 && s.headline != "" {
		s.add("cause", narrate.MissedCause(refetches))
		s.add("remedy", narrate.RefetchSummary(refetches))
	}
	if len(s.items) > page.FewPartitions {
		s.require("topics", narrate.AffectedNames(&t.verdict.Differing))
	}
	return s
}

// offlineBlock says which partitions have no leader, since when, and what they wait for. notes say that of the partitions that
// had none while other brokers ran.
func (t *Triage) offlineBlock(h narrate.Headline, notes []item) section {
	o := &t.verdict.Offline
	s := t.newBlock(h, t.offlineItems())
	awaited := narrate.AwaitedBrokers(o)
	if len(notes) == 1 {
		awaited = cmp.Or(notes[0].gist, awaited)
	}
	where := words.When(s.headline != "", narrate.AffectedNames(&o.Affected))
	if since := narrate.OfflineSince(o); since != "" {
		where += words.When(where != "", ", ") + since
	}
	if where == "" {
		s.require(plain, awaited)
	} else {
		s.require(words.If(o.Outage.Partitions > 0, "offline", "topics"), where+words.Prefixed(". ", awaited))
	}
	return s
}

func (t *Triage) offlineItems() []item {
	return slices.Concat(t.itemsOf(verdict.LosesAnyway), t.itemsOf(verdict.NoLeader))
}

// doubtBlock says what is unknown, and asks what would decide it.
func (t *Triage) doubtBlock(h narrate.Headline, isCrashTold bool) section {
	v := t.verdict
	s := t.newBlock(h, t.itemsOf(h.Class))
	others := lists.Without(s.items, func(it item) bool { return it.crashOnly })
	for _, question := range narrate.InputQuestions(&v.Doubts) {
		s.condition = append(s.condition, labelRow(plain, question)...)
	}
	if len(others) > page.FewPartitions {
		s.add("for example", others[0].short)
	}
	crashes := lists.Filter(v.Crashes.List(), func(e verdict.CrashEvent) bool { return e.Open > 0 })
	if len(crashes) == 0 {
		return s
	}
	if !page.RepairHidesLoss(t.Paths) {
		isOnlyDoubt := v.Class() == verdict.Undetermined && len(others) == 0 && v.Seen.Unjudged == 0
		question := narrate.CrashQuestion(crashes, isOnlyDoubt) + " " + narrate.CrashEvidence(crashes, t.Paths.ServerLogs)
		if after := &v.Doubts.AfterCrash; after.Partitions < v.Doubts.Partitions {
			question = "A crash concerns " + after.Phrase() + ". " + question
		}
		s.condition = append(s.condition, labelRow(plain, question)...)
	}
	if !isCrashTold || !crashes[0].Pending {
		earlier := words.Count(len(crashes)-1, "earlier crash", "earlier crashes")
		s.add("crash", narrate.CrashHappened(&crashes[0])+words.When(len(crashes) > 1, "; "+earlier+" too"))
	}
	return s
}
