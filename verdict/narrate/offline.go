package narrate

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// InReadingOrder puts headlines into the order of an operator's questions, in which what is offline comes before what is unknown.
func InReadingOrder(list []Headline) []Headline {
	isUnknown := func(h Headline) bool {
		return (h.Class == verdict.Undetermined || h.Class == verdict.NotRead) && !h.StartWarning && !h.Closing
	}
	offline := slices.IndexFunc(list, func(h Headline) bool { return h.Class == verdict.NoLeader })
	before := list[:offline+1]
	return slices.Concat(lists.Without(before, isUnknown), lists.Filter(before, isUnknown), list[offline+1:])
}

// ForcedElection completes "DO NOT", or returns "" if no forced election would lose records.
func ForcedElection(v *verdict.Case) string {
	forced := v.Outlook.Forced
	if len(forced) == 0 {
		return ""
	}
	var others []model.BrokerRef
	for _, x := range forced[1:] {
		others = verdict.Union(others, x.Broker)
	}
	worst := forced[0]
	lost := words.If(worst.Committed.Records > 0, worst.Committed.Phrase("committed "), worst.Phrase())
	return "force an election: " + worst.Broker.Label() + " would lose " + lost + words.When(len(others) > 0, ", and "+Brokers(others)+" some too") + "."
}

// AffectedNames names a few partitions, or else the topics with the number of their partitions, worst first.
func AffectedNames(a *verdict.Affected) string {
	if few := a.Few(); few != nil {
		return words.List(few)
	}
	var names []string
	for i, t := range a.Topics() {
		count := words.If(i == 0, words.Partitions(t.Partitions), words.Comma(t.Partitions))
		names = append(names, fmt.Sprintf("%s (%s)", visible.Clip(t.Name, verdict.LongestName), count))
	}
	return asManyAsFit(names)
}

// OfflineSince says when the partitions lost their leaders, or returns "".
func OfflineSince(o *verdict.Offline) string {
	if o.Outage.SinceMs <= 0 {
		return ""
	}
	isTrueOfAll := o.IsOfOneMoment() && o.Outage.Partitions == o.Partitions
	return words.When(!isTrueOfAll, "the first ") + "since " + words.Time(o.Outage.SinceMs)
}

// AwaitedBrokers says whose start ends an outage, or returns "".
func AwaitedBrokers(o *verdict.Offline) string {
	return words.When(len(o.Outage.EndedBy) > 0, "The election waits for "+brokerIDs(o.Outage.EndedBy))
}

// InputQuestions ask for the disks and copies that the doubts depend on.
func InputQuestions(d *verdict.Doubts) (questions []string) {
	if n := len(d.AbsentLeaders); n > 0 {
		questions = append(questions, "Can you add the "+words.Plural(n, "disk", "disks")+" of "+brokerIDs(d.AbsentLeaders)+"? Only a leader's log shows what is lost.")
	}
	if n := len(d.HotBrokers); n > 0 {
		questions = append(questions, words.Plural(n, "Does ", "Do ")+Brokers(d.HotBrokers)+" now have the offsets that "+words.Plural(n, "its copy lacks", "their copies lack")+
			"? If so, only the copy was incomplete. If not, those records may be lost.")
	}
	return questions
}
