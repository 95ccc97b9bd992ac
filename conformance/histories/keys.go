package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// drawKeys returns the script of a compacted topic whose replicas roll and clean at different times. Many of its keys occur once,
// and its timestamps can be those of past events. Its random stream is not that of draw.
func drawKeys(seed uint64) []string {
	a := &author{Rand: rand.New(rand.NewPCG(seed, 2))}
	a.brokers = pick(a, 1, 2, 3, 3)
	a.add("cluster", a.brokers, a.maybe(50, "elr"), a.maybe(30, "prestart"))
	a.add("create", a.some(a.brokers), "cleanup.policy=compact", "internal.segment.bytes="+pick(a, "512", "1024"),
		a.maybe(35, "delete.retention.ms=20000"), a.maybe(50, "file.delete.delay.ms=0"))
	for range 3 + a.IntN(4) {
		a.add("produce", 1+a.IntN(5), fmt.Sprint("batches=", 3+a.IntN(8)), a.maybe(40, "idempotent"), a.maybe(25, "tombstone"))
		a.add("clean", pick(a, "leader", a.some(1), a.some(1)))
		a.add("wait", pick(a, 1, 6, 25, 70))
		if a.brokers > 1 && a.chance(40) { // a follower that catches up rolls at other offsets
			a.add("stop", a.some(1))
			a.add("produce 3 batches=9")
			a.add("start all")
		}
	}
	if a.brokers > 1 && a.chance(50) {
		a.faults++
		pick(a, a.uncleanFork, a.uncleanFork, a.failover, a.longAbsence)()
	}
	a.add("faults", a.faults)
	a.add("operator", pick(a, "directories", "copies", "bundles"))
	times := a.maybe(50, "event-time")
	for i, event := range a.script {
		if words := strings.Fields(event); words[0] == "produce" {
			keys := a.maybe(50, "unique")
			a.script[i] = strings.Join(slices.Concat(words, strings.Fields(times+" "+keys)), " ")
		}
	}
	return a.script
}
