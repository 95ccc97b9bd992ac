package main

import (
	"fmt"
	"slices"
	"strings"
)

// The family "asking" has one sick broker, FIRST, whose operator asks the others. SECOND leads once it is down.

// oneDown is the layout whose last replica is stopped before the fault, as for maintenance.
var oneDown = layout{"rf3min2down", 3, 2}

// In the layouts that this family adds, a broker that stops stays an eligible leader.
var askingLayouts = []layout{layouts[0], layouts[1], layouts[2], {"rf2min2", 2, 2}, oneDown}

// DAMAGE stands for a flipped bit, a deleted segment or a lost batch in each damaged log.
var (
	damagedAfterStop = fault{name: "damaged", events: "WRITE; wait 6; stop FIRST; DAMAGE; WRITE"}
	damagedAfterKill = fault{name: "killed_damaged", events: "WRITE; wait 6; kill FIRST; DAMAGE; wait 10; WRITE"}
	damagedAndUp     = fault{name: "running_damaged", events: "WRITE; wait 6; stop FIRST; DAMAGE; start FIRST; WRITE; wait 10"}
	emptiedDisk      = fault{name: "emptied", events: "WRITE; stop FIRST; wipe FIRST; WRITE"}
)

// withoutRefetch returns the faults after which the logs stay where they are, or no other broker leads them.
func withoutRefetch() []fault {
	shared := []string{"kill", "cut", "unclean", "zero_epochs", "zero_watermarks", "zero_recovery_points", "zero_log_starts"}
	return append(slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !slices.Contains(shared, f.name) }),
		fault{name: "stop", events: "WRITE; stop FIRST; WRITE"},
		fault{name: "idle_kill", events: "wait 6; lag followers; WRITE; kill FIRST; heal all"},
		fault{name: "emptied_last", events: "WRITE; stop followers; stop FIRST; wipe FIRST; start followers"})
}

// restarts has the events of a clean restart of the leader, by its moment.
var restarts = map[string]string{
	"never":  "",
	"before": "before-start stop SECOND; after-start wait 2; after-start start SECOND",
	"during": "before-start lag FIRST; after-start fetch FIRST; after-start stop SECOND; after-start wait 2; after-start heal FIRST; after-start start SECOND",
}

// damagedLogs says how many logs are damaged in each kind of cluster. "two" has two plain topics, and "txn" those and the coordinator's.
var damagedLogs = []struct {
	topic string
	logs  int
}{{"plain", 1}, {"compacted", 1}, {"two", 2}, {"txn", 1}, {"txn", 3}}

// askingHistory is a member of that family.
type askingHistory struct {
	shortHistory
	// logs is how many of the topics are damaged.
	logs    int
	restart string
	// allowsUnclean is the setting of the damaged topics.
	allowsUnclean bool
	// mayRead is set if the operator gets the leader's batches. Otherwise the damaged logs are moved aside.
	mayRead bool
}

func askingMembers() (all []member) {
	for _, l := range askingLayouts {
		for _, elr := range []bool{true, false} {
			add := func(f fault, topic string, logs int, restart string, allowsUnclean bool) {
				h := askingHistory{shortHistory{l, elr, topic, course{f}, askingHabit}, logs, restart, allowsUnclean, logs == 0}
				all = append(all, h)
				if logs > 0 && !allowsUnclean {
					h.mayRead = true
					all = append(all, h)
				}
			}
			for _, d := range damagedLogs {
				topic, logs := d.topic, d.logs
				add(damagedAfterStop, topic, logs, "never", false)
				for _, restart := range []string{"before", "during"} {
					add(damagedAfterStop, topic, logs, restart, false)
					add(damagedAfterStop, topic, logs, restart, true)
				}
				add(damagedAfterKill, topic, logs, "before", false)
				add(damagedAndUp, topic, logs, "never", false)
			}
			for _, restart := range []string{"never", "before", "during"} {
				add(emptiedDisk, "txn", 0, restart, false)
			}
			for _, f := range withoutRefetch() {
				add(f, "plain", 0, "never", false)
				add(f, "txn", 0, "never", false)
			}
		}
	}
	return all
}

func (h askingHistory) String() string {
	name := h.shortHistory.String()
	if h.logs > 0 {
		name += fmt.Sprint("-logs", h.logs)
	}
	if h.allowsUnclean {
		name += "-unclean"
	}
	if h.logs > 0 && h.mayRead {
		name += "-patched"
	}
	return name + "-" + h.restart
}

func (h askingHistory) trial(numbers uint64) *trial {
	a := authorOf(h.String(), numbers, h.brokers)
	replicas := a.some(h.brokers)
	h.create(a, replicas)
	damaged := []string{"orders", "payments", "__transaction_state"}[:h.logs]
	events := []string{"WRITE; FILL; clean all; FILL; WRITE"}
	if h.topic == "two" {
		a.add("create", replicas, "payments", fmt.Sprint("min.insync.replicas=", h.minInSync))
	}
	if h.topic == "two" || h.topic == "txn" {
		events = append(events, "set payments internal.segment.bytes=1024; produce 5 batches=15 payments")
	}
	var damage []string
	areAllFlipped := a.chance(60)
	for _, topic := range damaged {
		how := pick(a, "flip-bit", "delete-segment", "drop-batch")
		isCompacted := h.topic == "compacted" || isInternal(topic) // A hole would look like the cleaner's work.
		if areAllFlipped || isCompacted {
			how = "flip-bit"
		}
		damage = append(damage, fmt.Sprint(how, " FIRST percent=ANY ", topic))
		if h.allowsUnclean {
			events = append(events, "set "+topic+" unclean.leader.election.enable=true")
		}
	}
	if h.layout == oneDown {
		events = append(events, "stop LAST")
	}
	events = append(events, "wait 70", h.course[0].events, restarts[h.restart])
	filler := strings.NewReplacer("DAMAGE", strings.Join(damage, "; "), "SECOND", strings.Split(replicas, ",")[1])
	h.addAll(a, filler.Replace(strings.Join(events, "; ")), replicas)
	a.add("faults 1")
	rights := withoutRead
	if h.mayRead {
		rights = ""
	}
	a.add("operator", askingHabit, replicas[:1], rights, a.maybe(60, "repair"))
	return &trial{name: h.String(), script: a.script}
}
