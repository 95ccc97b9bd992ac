package page

import (
	"maps"
	"slices"

	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// CrashSummary reports each crash that leaves partitions undetermined. It is for verbs whose main subject is not lost
// records, so only detailed output names the input that would show the loss.
func CrashSummary(p *Paths, crashes *verdict.Crashes) []string {
	events := slices.DeleteFunc(crashes.List(), func(e verdict.CrashEvent) bool { return e.Open == 0 })
	if len(events) == 0 {
		return nil
	}
	out := Lines(Headline(verdict.Undetermined.Word(), CrashHeadline(events)))
	var topics Tallies
	for i := range events {
		e := &events[i]
		for _, topic := range slices.Sorted(maps.Keys(e.Topics)) {
			for range e.Topics[topic] {
				topics.Add(topic)
			}
		}
		switch {
		case i < shownEvents || ShowsAll(p):
			out.Row(BodyIndent, "crash", narrate.CrashHappened(e)+words.If(len(events) > 1, ": "+words.Partitions(e.Open), ""))
		case i == shownEvents:
			out.Row(BodyIndent, "crash", "… and "+words.Count(len(events)-i, "earlier one", "earlier ones")+" (--full shows all)")
		}
	}
	if !RepairHidesLoss(p) {
		out.Wrap(BodyPad, narrate.CrashQuestion(events, false)+words.When(ShowsDetail(p), " "+narrate.CrashEvidence(events, p != nil && p.ServerLogs)))
	}
	if ShowsDetail(p) {
		out.Row(BodyIndent, "topics", topics.String())
	}
	return out
}

// CrashHeadline is the sentence that follows the word UNDETERMINED. A partition that crashed
// several times belongs to several events, so the partition counts of the events are not added up.
func CrashHeadline(events []verdict.CrashEvent) string {
	if len(events) > 1 {
		return "whether anything is lost after " + words.Comma(len(events)) + " crashes that each took down all in-sync replicas of some partitions"
	}
	return "whether anything is lost in " + words.Partitions(events[0].Open) +
		words.If(events[0].MaybeRestored, ", for which ZooKeeper may be out of date", " whose in-sync replicas all crashed")
}

// CrashRemarks lays out narrate.CrashRemarks.
func CrashRemarks(crashes *verdict.Crashes) (out []string) {
	for _, remark := range narrate.CrashRemarks(crashes.List()) {
		out = append(out, Wrap("", remark)...)
	}
	return out
}
