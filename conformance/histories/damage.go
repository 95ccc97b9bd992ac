package main

import (
	"fmt"
	"strings"
)

// These episodes leave damaged files on brokers that are down.

var (
	checkpoints  = []string{"recovery-points", "log-starts", "watermarks", "cleaner", "epochs"}
	damagedFiles = append([]string{"epochs", "index", "timeindex", "txnindex", "snapshot"}, checkpoints...)
)

func (a *author) harm() string {
	return pick(a, "zero", "zero", "empty", "remove", "shorten", "extend")
}

// victim returns a broker, or all. It first brings back those that an earlier episode has left down.
func (a *author) victim() string {
	if a.chance(70) {
		a.add("heal all")
		a.add("start", a.some(a.brokers))
		a.traffic(1, 4)
	}
	return pick(a, "leader", a.some(1), a.some(1), "all")
}

// damage hits one to four files of any kind.
func (a *author) damage() {
	who := a.victim()
	a.takeDown(pick(a, who, who, "all"))
	var harms []string
	for range pick(a, 1, 1, 2, 4) {
		harms = append(harms, pick(a, damagedFiles...)+"="+a.harm())
	}
	a.add("damage", who, a.topic(), strings.Join(harms, " "), a.maybe(40, "older=1"))
}

// cutAfterRoll cuts the power before the rolled segments are flushed. The file system may also zero a checkpoint.
func (a *author) cutAfterRoll() {
	who := a.victim()
	a.suited = "prestart"
	a.add("produce 3 batches=2", pick(a, "abort", "commit", ""))
	a.fillSegments("k")
	a.add("cut", who, fmt.Sprint("batches=", pick(a, 0, 0, 1, 99)), a.unflushedRoll(60))
	a.add(a.maybe(75, "damage "+who+" "+pick(a, append(checkpoints, "recovery-points", "recovery-points", "recovery-points")...)+"=zero"))
}

// cutAfterDeletion can leave a log that ends below its start, because a deletion of records flushes nothing.
func (a *author) cutAfterDeletion() {
	who := a.victim()
	if a.chance(70) { // Half a minute after its start, a broker first writes its log starts.
		a.add("stop all")
		a.add("start all")
	}
	a.add("produce 3 batches=4")
	a.add("delete-records", pick(a, 90, 100, 100))
	a.add("wait", pick(a, 6, 30, 30))
	a.add("cut", pick(a, who, "all"), pick(a, "batches=2", "batches=99"))
	a.add(a.maybe(60, "damage "+who+" "+pick(a, append(checkpoints, "watermarks", "watermarks", "watermarks")...)+"="+a.harm()))
}

// lostLogStarts damages the only file that has the start of a log within its first segment.
func (a *author) lostLogStarts() {
	who := pick(a, a.victim(), "all") // A single follower learns the start from its leader again.
	a.suited = "topic " + pick(a, "orders", "payments")
	for _, topic := range []string{"orders", "payments"} {
		a.add("produce 3 batches=3", topic)
		a.add("delete-records", pick(a, 50, 90), topic)
	}
	a.add("stop", who)
	a.add("damage", who, a.topic(), "log-starts="+a.harm())
}

// oneShortLog cuts the power of the controller too, so that only one log shows the crash.
func (a *author) oneShortLog() {
	a.victim()
	a.suited = "copies"
	a.add("produce 3 batches=3")
	a.add("wait 6")
	a.add("kill-controller")
	a.cut(a.some(1), "")
	a.add("cut all batches=0")
}

func (a *author) missingBatch() {
	who := pick(a, "leader", a.some(1))
	a.victim()
	a.add("stop", pick(a, who, "all"))
	a.add("drop-batch", who, a.topic(), fmt.Sprint("percent=", a.IntN(101)))
	a.add(a.maybe(30, "start "+who))
}
