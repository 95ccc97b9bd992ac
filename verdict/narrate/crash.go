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
	return brokerIDs(e.Brokers()) + " crashed" + crashTime(e) + words.If(e.Recorded, "", ", before a controller noticed (a snapshot of running nodes can look the same)")
}

// CrashOfPartition describes one crash of a partition.
func CrashOfPartition(c *model.Crash) string {
	e := verdict.CrashEvent{Processes: c.Processes, FromMs: c.FirstMs(), ToMs: c.TimeMs, Recorded: c.Recorded, NoticedLate: c.NoticedLate, MaybeRestored: c.MaybeRestored}
	if e.MaybeRestored {
		return CrashHappened(&e)
	}
	return "no in-sync replica stayed up (" + CrashHappened(&e) + "), so unflushed records may be gone"
}

// CrashCondition says what settles the doubt that some crashes leave, and what follows from that. If they are not the only
// reason for doubt, the conclusion covers only them.
func CrashCondition(events []verdict.CrashEvent, isOnlyDoubt bool) string {
	var ids []int32
	for _, e := range events {
		if e.Open > 0 {
			ids = lists.AppendNew(ids, e.Brokers()...)
		}
	}
	machines := words.Plural(len(ids), "machine that ran %s stayed up, and its", "machines that ran %s stayed up, and their")
	conclusion := words.If(isOnlyDoubt, "nothing is lost", "the crash itself lost nothing")
	return fmt.Sprintf("If the "+machines+" disks did not fail, %s. Check with `uptime`.", words.Named("broker", words.Each(lists.Distinct(ids)), 5), conclusion)
}

// KilledReplicas is the short form of CrashCondition for partitions with one replica.
func KilledReplicas(events []verdict.CrashEvent) string {
	var ids []int32
	var topics []string
	for _, e := range lists.Filter(events, func(e verdict.CrashEvent) bool { return e.Open > 0 }) {
		ids = lists.AppendNew(ids, e.Brokers()...)
		topics = append(topics, lists.SortedKeys(e.Topics)...)
	}
	topics = lists.Distinct(topics)
	lists.SortStableBy(topics, func(topic string) int { return model.BoolToInt(verdict.IsInternal(topic)) })
	return fmt.Sprintf("%s crashed with the only replicas of %s. Nothing is lost if the machine stayed up (see `uptime`), and its disks did not fail.",
		words.Capital(brokerIDs(lists.Distinct(ids))), words.Few(topics, 1))
}

// CrashEvidence says what may be gone if CrashCondition does not hold, and which further inputs can show it.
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
	return "Otherwise unflushed records may be gone" + words.If(len(inputs) == 0, ", which no input shows.", "; "+words.Join(inputs, " or ")+" can show that.")
}

var settledBy = map[string]string{
	model.SettledByAcks:       "The acknowledgements show that this lost nothing, apart from any loss that is reported here",
	model.SettledByTruncation: "The server logs show what was truncated",
	model.SettledByCleanStart: "The server logs show that the shutdown was clean",
	model.SettledByMinISR:     "The ISR had been below min.insync.replicas, so no committed record is lost there, but records sent with acks=1 may be",
	model.SettledByMount:      "Their machines stayed up and their disks stayed mounted, so the kill lost nothing",
	model.SettledByFlush:      "With flush.messages=1, they had flushed every committed record",
}

// CrashRemarks describes the crashes that acknowledgements, server logs or settings have resolved.
func CrashRemarks(events []verdict.CrashEvent) (out []string) {
	settled := map[string]int{}
	for _, e := range events {
		for by, n := range e.FirstSettled {
			settled[by] += n
		}
	}
	for _, by := range lists.SortedKeys(settled) {
		if text := settledBy[by]; text != "" {
			out = append(out, fmt.Sprintf("All in-sync replicas of %s were down at the same time. %s.", words.Partitions(settled[by]), text))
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
