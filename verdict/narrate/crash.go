package narrate

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// CrashRisk says why a crash of all in-sync replicas leaves a partition undetermined.
const CrashRisk = "If a machine went down, its unflushed records are gone, which the files do not show."

// CrashHappened says which brokers crashed, and when.
func CrashHappened(e *verdict.CrashEvent) string {
	if e.MaybeRestored {
		return "ZooKeeper's data is older than the disks, and it expired the sessions of " + brokerIDs(e.Brokers()) +
			". That follows a restore of ZooKeeper from a backup, and also a crash of the brokers"
	}
	return crashOf(e, "crashed") + words.If(e.Recorded, "", ", before a controller noticed (a snapshot of running nodes can look the same)")
}

// CrashOfPartition describes one crash of a partition.
func CrashOfPartition(c *model.Crash) string {
	e := verdict.EventOf(nil, c)
	if e.MaybeRestored {
		return CrashHappened(&e)
	}
	return "no in-sync replica stayed up (" + CrashHappened(&e) + "), so unflushed records may be gone"
}

// CrashQuestion asks what settles the doubt that some crashes leave, and says what follows from either answer. If they are not
// the only reason for doubt, the conclusion covers only them.
func CrashQuestion(events []verdict.CrashEvent, isOnlyDoubt bool) string {
	var ids []int32
	for _, e := range events {
		if e.Open > 0 {
			ids = lists.AppendNew(ids, e.Brokers()...)
		}
	}
	machines := words.Plural(len(ids), "machine of %s stay up, and its", "machines of %s stay up, and their")
	conclusion := words.If(isOnlyDoubt, "nothing is lost", "the crash itself lost nothing")
	return fmt.Sprintf("Did the "+machines+" disks work (see `uptime`)? If so, %s.", words.Named("broker", words.Each(lists.Distinct(ids)), 5), conclusion)
}

// CrashEvidence continues CrashQuestion with what may be gone otherwise, and which further inputs can show it.
func CrashEvidence(events []verdict.CrashEvent, serverLogs bool) string {
	var inputs []string
	some := func(is func(verdict.CrashEvent) bool) bool {
		return slices.ContainsFunc(events, func(e verdict.CrashEvent) bool { return e.Open > 0 && is(e) })
	}
	// No producer sees the writes to Kafka's own topics.
	hasProducers := some(func(e verdict.CrashEvent) bool {
		return slices.ContainsFunc(lists.SortedKeys(e.Topics), func(topic string) bool { return !verdict.IsInternal(topic) })
	})
	switch {
	case !hasProducers || some(func(e verdict.CrashEvent) bool { return e.AcksComplete }):
	case some(func(e verdict.CrashEvent) bool { return e.AcksGiven }):
		inputs = append(inputs, "--acks-complete (if your files list every acknowledged record)")
	default:
		inputs = append(inputs, "--acks FILE")
	}
	if !serverLogs && some(verdict.CrashEvent.MayHaveTruncated) {
		inputs = append(inputs, "--server-log FILE")
	}
	return "If not, unflushed records may be gone" + words.If(len(inputs) == 0, ", which no input shows.", "; "+words.Join(inputs, " or ")+" can show that.")
}

var settledBy = map[string]string{
	model.SettledByAcks:       "the acknowledgements show that the crash lost nothing, apart from any loss that is reported here",
	model.SettledByTruncation: "the server logs show what was truncated after the crash",
	model.SettledByCleanStart: "what looks like a crash was a clean shutdown, as the server logs show",
	model.SettledByMinISR:     "the crash can have lost only records sent with acks=1",
	model.SettledByMount:      "the kill lost nothing, because the machines stayed up and their disks stayed mounted",
	model.SettledByFlush:      "the crash lost no committed record, because flush.messages=1 had flushed them all",
}

// CrashRemarks describes the crashes that acknowledgements, server logs or settings have resolved.
func CrashRemarks(events []verdict.CrashEvent) (out []string) {
	partitions := map[string]int{}
	topics := map[string][]string{}
	for _, e := range events {
		for x, n := range e.Resolved {
			partitions[x.By] += n
			lists.AppendAt(topics, x.By, x.Topic)
		}
	}
	other := words.When(slices.ContainsFunc(events, func(e verdict.CrashEvent) bool { return e.Open > 0 }), "other ")
	for _, by := range lists.SortedKeys(partitions) {
		names := lists.Distinct(topics[by])
		lists.SortStableBy(names, func(topic string) int { return model.BoolToInt(verdict.IsInternal(topic)) })
		if text := settledBy[by]; text != "" {
			out = append(out, fmt.Sprintf("In %s of %s, %s.", words.Quantity(partitions[by], other+"partition"), words.Few(names, 2), text))
		}
	}
	return out
}

func brokerIDs(ids []int32) string {
	var refs []model.BrokerRef
	for _, id := range ids {
		refs = append(refs, model.BrokerRef{ID: id, Known: true, Name: fmt.Sprint(id)})
	}
	return Brokers(refs)
}

// MayLead says who can become leader after a pending crash.
func MayLead(c *model.Crash) string {
	if len(c.MayLead) == 0 {
		return "all in-sync replicas crashed, and Kafka will not elect a leader by itself"
	}
	return "all in-sync replicas crashed, and Kafka " + words.Plural(len(c.MayLead), "would elect ", "may elect any of ") + brokerIDs(c.MayLead) +
		words.If(len(c.MayLead) == 1 && len(c.Awaited) > 1, " once "+brokerIDs(c.Awaited)+" have started", "")
}
