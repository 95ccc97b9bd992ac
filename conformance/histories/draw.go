package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
)

// author draws the script of a history. It does not know who leads or runs, so some of its events do nothing.
type author struct {
	*rand.Rand
	brokers int
	tiered  bool
	second  bool // there is the topic payments
	damaged bool
	faults  int
	suited  string // a habit that the last episode puts to a particular test, or ""
	script  []string
}

// draw returns the script of a seed.
func draw(seed uint64) []string {
	a := &author{Rand: rand.New(rand.NewPCG(seed, 0))}
	a.create()
	a.traffic(2, 10)
	hasFaults := a.chance(80)
	episodes := 1 + a.IntN(4)
	for i := range episodes {
		if hasFaults && a.chance(75) {
			a.fault()
		} else {
			pick(a, a.rollingRestart, a.fullStop, a.maintenance, a.reassign)()
		}
		// People copy the disks in the middle of an incident, and a second one can begin before the first is over.
		if a.chance(15) || (i == episodes-1 && a.chance(40)) {
			continue
		}
		a.add("heal all")
		a.add("start", a.some(a.brokers))
		a.traffic(0, 6)
	}
	if hasFaults && a.chance(45) {
		a.lastFault()
	}
	a.add("faults", a.faults)
	a.chooseOperator()
	return a.script
}

func (a *author) fault() {
	a.faults++
	if a.tiered && a.chance(35) {
		a.uploadWithoutOldLeader()
		return
	}
	pick(a, a.failover, a.failover, a.leaderAlone, a.leaderAlone, a.leaderAlone, a.powerFailure, a.powerFailure, a.newDisk, a.partition, a.disorder, a.longAbsence)()
}

// lastFault leaves damaged files. It comes last, because a broker may not start with them.
func (a *author) lastFault() {
	a.damaged = true
	a.faults++
	pick(a, a.damage, a.damage, a.damage, a.cutAfterRoll, a.cutAfterRoll, a.cutAfterDeletion, a.lostLogStarts, a.oneShortLog, a.missingBatch)()
}

// chooseOperator leaves the habits that only repair files to the histories that have damaged some.
func (a *author) chooseOperator() {
	choices := []string{"directories", "directories", "copies", "copies", "bundles", "bundles", "one-broker", "topic " + a.topic()}
	if a.damaged {
		choices = append(choices, "one-broker", "topic "+a.topic(), "file", "file", "prestart", "prestart", "prestart")
	}
	if a.suited != "" && a.chance(40) {
		choices = []string{a.suited}
	}
	a.add("operator", pick(a, choices...))
}

// topic returns the word by which an event names a topic, which is none for orders.
func (a *author) topic() string {
	if a.second {
		return a.maybe(35, "payments")
	}
	return ""
}

func pick[T any](a *author, choices ...T) T { return choices[a.IntN(len(choices))] }

func (a *author) chance(percent int) bool { return a.IntN(100) < percent }

// maybe returns text with a chance of percent, and else "".
func (a *author) maybe(percent int, text string) string {
	if a.chance(percent) {
		return text
	}
	return ""
}

// add appends an event, unless all its words are empty.
func (a *author) add(words ...any) {
	fields := strings.Fields(fmt.Sprintln(words...))
	if len(fields) > 0 {
		a.script = append(a.script, strings.Join(fields, " "))
	}
}

// some returns n brokers in any order.
func (a *author) some(n int) string {
	var ids []string
	for _, i := range a.Perm(a.brokers)[:n] {
		ids = append(ids, strconv.Itoa(i+1))
	}
	return strings.Join(ids, ",")
}

func (a *author) create() {
	replicas := pick(a, 1, 2, 2, 2, 3, 3, 3, 3)
	a.brokers = replicas + pick(a, 0, 0, 0, 1)
	a.tiered = a.chance(15)
	layout := ""
	if a.tiered {
		layout = "tier"
	} else if a.brokers == 1 {
		layout = a.maybe(70, "combined")
	}
	a.add("cluster", a.brokers, layout, a.maybe(55, "elr"), a.maybe(45, "prestart"), a.maybe(25, "disks=2"))

	event := []any{"create", a.some(replicas)}
	if a.tiered {
		event = append(event, a.maybe(80, "remote.storage.enable=true"))
	}
	for _, s := range settings {
		if a.suits(s) && a.chance(s.percent) {
			event = append(event, s.name+"="+pick(a, s.values...))
		}
	}
	a.add(event...)

	a.second = a.chance(40)
	if a.second {
		a.add("create", a.some(pick(a, replicas, a.brokers)), "payments internal.segment.bytes=1024", a.maybe(30, "cleanup.policy=compact"), a.maybe(30, "min.insync.replicas=2"))
	}
	if a.chance(45) {
		a.add("create", a.some(min(a.brokers, 3)), "__transaction_state cleanup.policy=compact", a.maybe(50, "min.insync.replicas=2"))
	}
}

// suits reports whether a setting is drawn in this cluster. Kafka tiers no compacted topic.
func (a *author) suits(s setting) bool {
	switch {
	case len(s.values) == 0:
		return false
	case strings.HasPrefix(s.name, "remote."), strings.HasPrefix(s.name, "local."):
		return a.tiered
	}
	return s.name != "cleanup.policy" || !a.tiered
}

// traffic adds events of a cluster's everyday life.
func (a *author) traffic(least, most int) {
	for range least + a.IntN(most-least+1) {
		switch n := a.IntN(100); {
		case n < 55:
			a.produce()
		case n < 69:
			a.add("wait", pick(a, 1, 3, 6, 6, 12, 40, 70))
		case n < 84:
			a.add("clean", pick(a, "all", "leader", a.some(1)))
		case n < 87:
			a.add("delete-records", pick(a, 20, 50, 90, 100), a.topic())
		case n < 95:
			a.changeSetting()
		case n < 99:
			a.add("snapshot")
			a.add(a.maybe(60, "expire"))
		default:
			a.add("wait", pick(a, 130, 130, 1000))
		}
	}
}

func (a *author) produce() {
	producer := pick(a, "", "", "", "acks=1", "acks=1", "idempotent", "idempotent", "commit", "abort")
	codec := a.maybe(30, "codec="+pick(a, "gzip", "snappy", "lz4", "zstd"))
	topic := a.topic()
	if producer == "commit" || producer == "abort" {
		producer += a.maybe(40, " id=worker")
		if a.second {
			topic = pick(a, topic, "both")
		}
	}
	a.add("produce", 1+a.IntN(5), pick(a, "", "batches=2", "batches=3", "batches=5"), producer, topic, codec, a.maybe(10, "tombstone"))
}

func (a *author) changeSetting() {
	// These change most about the files.
	if a.chance(30) {
		if a.tiered {
			a.add("set remote.storage.enable=true")
		} else {
			a.add("set", "cleanup.policy="+pick(a, "compact", "delete"))
		}
		return
	}
	if a.chance(20) {
		a.removeSetting()
		return
	}
	s := pick(a, settings...)
	for !a.suits(s) {
		s = pick(a, settings...)
	}
	a.add("set", s.name+"="+pick(a, s.values...))
}

// removeSetting takes back one of the settings that orders was created with.
func (a *author) removeSetting() {
	name, _, _ := strings.Cut(pick(a, strings.Fields(a.script[1])[fixedWords:]...), "=")
	if name != "remote.storage.enable" { // The controller accepts that, but the brokers refuse it.
		a.add("unset", name)
	}
}
