package narrate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/words"
)

// CrashRisk says why a crash of all in-sync replicas leaves a partition undetermined.
const CrashRisk = "If a machine went down, its unflushed records are gone, which the files do not show."

// CrashHappened says which brokers crashed, and when.
func CrashHappened(e *verdict.CrashEvent) string {
	if e.MaybeRestored {
		return "ZooKeeper's data is older than the disks, and it expired the sessions of " + brokerIDs(e.Brokers()) +
			". That follows a restore of ZooKeeper from a backup, and also a crash of the brokers"
	}
	who := brokerIDs(e.Brokers()) + " went down without a clean shutdown"
	if !e.Recorded {
		return who + words.Prefixed(" at ", words.Period(e.FromMs, e.ToMs)) + ", before a controller noticed (a snapshot of running nodes can look the same)"
	}
	return who + words.Prefixed(", noticed by the controller at ", words.Period(e.FromMs, e.ToMs))
}

// CrashOfPartition describes one crash of a partition.
func CrashOfPartition(c *incident.Crash) string {
	e := verdict.CrashEvent{Processes: c.Processes, FromMs: c.TimeMs, ToMs: c.TimeMs, Recorded: c.Recorded, MaybeRestored: c.MaybeRestored}
	if e.MaybeRestored {
		return CrashHappened(&e)
	}
	return "all in-sync replicas crashed (" + CrashHappened(&e) + "), so records that they had not flushed may be gone"
}

// CrashEvidence says which further inputs would show whether the crashes lost records.
func CrashEvidence(events []verdict.CrashEvent, serverLogs bool) string {
	var list []string
	if slices.ContainsFunc(events, func(e verdict.CrashEvent) bool { return e.AcksComplete }) {
		return "Acknowledgements never cover internal topics, and compaction or retention may have removed a record."
	} else if slices.ContainsFunc(events, func(e verdict.CrashEvent) bool { return e.AcksGiven }) {
		list = append(list, "--acks-complete (if the --acks files list every acknowledged record)")
	} else {
		list = append(list, "--acks FILE")
	}
	if !serverLogs && slices.ContainsFunc(events, func(e verdict.CrashEvent) bool { return e.Open > 0 && !e.Pending }) {
		list = append(list, "--server-log FILE")
	}
	return words.Join(list, " or ") + " can decide it, and so can the machines' uptime."
}

// WhatHappened says in a sentence or two what led to the present state. It returns the events that it has named.
func WhatHappened(c *verdict.Case) (text string, told []verdict.Event) {
	var sentences []string
	events := c.Events()
	if crashes := c.Crashes.List(); len(crashes) > 0 && crashes[0].MaybeRestored && !c.Extension.Needed {
		sentences = append(sentences, "ZooKeeper's data is older than the disks. It was restored from a backup, or copied before the brokers.")
	} else if len(crashes) > 0 && crashes[0].Pending {
		e := &crashes[0]
		who := words.Capital(brokerIDs(e.Brokers()))
		sentences = append(sentences, who+" crashed"+words.Prefixed(" at ", words.Period(e.FromMs, e.ToMs))+words.If(c.Extension.Needed, ", and their logs differ in length.", "."))
		told = lists.Without(events, func(e verdict.Event) bool { return e.Cause != incident.CauseCrash })
	}
	if i := slices.IndexFunc(events, func(e verdict.Event) bool { return e.Cause == incident.CauseUnclean && e.Leader >= 0 }); i >= 0 {
		told = append(told, events[i])
		sentences = append(sentences, electedUncleanly(&events[i]))
		if len(sentences) > 1 && events[i].ToMs < c.Crashes.List()[0].FromMs {
			slices.Reverse(sentences)
		}
	} else if open := c.PassedOver.List(); len(open) > 0 {
		sentences = append(sentences, electedUncleanly(&open[0]))
	}
	return strings.Join(sentences, " "), told
}

func electedUncleanly(e *verdict.Event) string {
	return fmt.Sprintf("Broker %d was elected uncleanly in %s%s.", e.Leader, words.Partitions(e.Partitions), words.Prefixed(" at ", words.Period(e.FromMs, e.ToMs)))
}

var settledBy = map[string]string{
	incident.SettledByAcks:       "The acknowledgements show what was lost",
	incident.SettledByTruncation: "The server logs show what was truncated",
	incident.SettledByCleanStart: "The server logs show that the shutdown was clean",
}

// CrashRemarks describes the crashes that need no further evidence: those of single replicas, and those that
// acknowledgements or server logs have resolved.
func CrashRemarks(events []verdict.CrashEvent) (out []string) {
	single, settled := 0, map[string]int{}
	var brokers []int32
	restarted := true
	for _, e := range events {
		if single += e.Single; e.Single > 0 {
			restarted = restarted && !e.Pending
			brokers = append(brokers, e.Brokers()...)
		}
		for by, n := range e.Settled {
			settled[by] += n
		}
	}
	if single > 0 {
		out = append(out, fmt.Sprintf("%s only one replica, and %s went down without a clean shutdown%s. If the machine went down too, its unflushed records are gone.",
			words.Count(single, "partition has", "partitions have"), brokerIDs(lists.Distinct(brokers)), words.If(restarted, " before an earlier start", "")))
	}
	for _, by := range slices.Sorted(maps.Keys(settled)) {
		if text := settledBy[by]; text != "" {
			out = append(out, fmt.Sprintf("All in-sync replicas of %s were down at the same time. %s.", words.Partitions(settled[by]), text))
		}
	}
	return out
}

func brokerIDs(ids []int32) string {
	var refs []incident.BrokerRef
	for _, id := range ids {
		refs = append(refs, incident.BrokerRef{ID: id, Known: true, Name: fmt.Sprint(id)})
	}
	return Brokers(refs)
}

// MayLead says who can become leader after a pending crash.
func MayLead(c *incident.Crash) string {
	if len(c.MayLead) == 0 {
		return "all in-sync replicas crashed, and Kafka will not elect a leader by itself"
	}
	return "all in-sync replicas crashed, and Kafka " + words.Plural(len(c.MayLead), "would elect ", "may elect any of ") + brokerIDs(c.MayLead) +
		words.If(len(c.MayLead) == 1 && len(c.Awaited) > 1, " once "+brokerIDs(c.Awaited)+" have started", "")
}
