package main

import (
	"fmt"
	"strings"
)

// An episode is a few events that belong together. It may leave brokers down. The first four have no fault.

func (a *author) rollingRestart() {
	for id := range strings.SplitSeq(a.some(a.brokers), ",") {
		a.add("stop", id)
		a.traffic(0, 2)
		a.add("start", id)
	}
	a.add(a.maybe(50, "elect preferred"))
}

func (a *author) fullStop() {
	for id := range strings.SplitSeq(a.some(a.brokers), ",") {
		a.add("stop", id)
		a.traffic(0, 1)
	}
}

func (a *author) maintenance() {
	a.add("stop", a.some(1))
	a.traffic(3, 12)
}

func (a *author) reassign() {
	a.add("reassign", a.some(min(a.brokers, pick(a, 1, 2, 2, 3, 3))))
	a.traffic(0, 3)
}

// failover takes down a leader that may have unreplicated records.
func (a *author) failover() {
	a.add(a.maybe(70, "lag "+pick(a, "followers", a.some(1))))
	a.traffic(1, 3)
	a.add(a.maybe(30, "fetch followers"))
	a.takeDown("leader")
	a.add("heal all")
	a.add(a.maybe(70, "wait 10"))
	a.traffic(0, 4)
}

// leaderAlone takes down a leader that has written without its followers. One of them may then be elected uncleanly.
func (a *author) leaderAlone() {
	a.add(a.maybe(40, "set min.insync.replicas=1"))
	a.takeDown("followers")
	a.add("wait 10")
	a.traffic(1, 8)
	a.takeDown("leader")
	if a.chance(75) {
		a.add("start followers")
		a.add("wait 10")
		a.add(a.maybe(85, "elect unclean"))
		a.traffic(0, 6)
	}
}

// powerFailure cuts the power of all brokers. The leader may last long enough on its battery to begin a shutdown.
func (a *author) powerFailure() {
	a.produce()
	a.add(a.maybe(50, "wait 6"))
	if a.chance(30) {
		a.add(a.maybe(50, "kill followers"))
		a.cut("followers", "")
		a.add("wait 10")
		a.cut("leader", "in-shutdown")
		return
	}
	a.add(a.maybe(40, "kill-controller"))
	for id := range strings.SplitSeq(a.some(a.brokers), ",") {
		a.cut(id, "")
	}
}

func (a *author) newDisk() {
	who := pick(a, "leader", a.some(1))
	a.takeDown(pick(a, who, who, "all"))
	a.add("wipe", who)
	a.traffic(0, 3)
}

// uploadWithoutOldLeader elects a follower uncleanly, which then moves the disputed offsets to the remote tier.
func (a *author) uploadWithoutOldLeader() {
	a.add("set remote.storage.enable=true min.insync.replicas=1 local.retention.bytes=1 internal.segment.bytes=1024")
	a.add("stop followers")
	a.produce()
	a.takeDown("leader")
	a.add("start followers")
	a.add("wait 10")
	a.add("elect unclean")
	a.fillSegments("k")
	a.add("clean leader")
	a.add(a.maybe(70, "wait 70"))
}

// longAbsence keeps a follower away until the leader has removed the tombstones and markers of that time.
func (a *author) longAbsence() {
	a.add("set cleanup.policy=compact delete.retention.ms=20000 min.insync.replicas=1 internal.segment.bytes=1024")
	a.add("produce 5 batches=3", pick(a, "", "", "commit id=worker", "abort id=worker"))
	a.add(pick(a, "stop", "kill"), pick(a, "followers", a.some(1)))
	a.add("wait 10")
	a.add("produce 4 tombstones")
	for range 2 {
		a.fillSegments("other")
		a.add("clean leader")
		a.add("wait", pick(a, 40, 70))
	}
}

// fillSegments writes enough to roll a few times, with keys that begin with a prefix.
func (a *author) fillSegments(prefix string) {
	a.add("produce 5", fmt.Sprint("batches=", 8+a.IntN(12)), "keys="+prefix)
}

// partition cuts a running leader off from the other nodes.
func (a *author) partition() {
	a.add(a.maybe(40, "stop followers"))
	a.add("isolate leader")
	a.traffic(1, 3)
	a.add("start followers")
	a.add("wait 10")
	a.add(a.maybe(50, "elect unclean"))
	a.traffic(0, 3)
}

// disorder adds events in an order that nobody has thought of.
func (a *author) disorder() {
	a.faults++ // It is never a single one.
	for range 4 + a.IntN(12) {
		switch n := a.IntN(10); {
		case n < 3:
			a.takeDown(pick(a, "leader", a.some(1)))
		case n < 8:
			a.add(pick(a, "start", "start", "start", "lag", "heal", "fetch"), a.some(1))
		case n < 9:
			a.add("elect", pick(a, "unclean", "preferred"))
		default:
			a.reassign()
		}
		a.traffic(0, 2)
	}
}

func (a *author) takeDown(who string) {
	if a.chance(60) {
		a.add(pick(a, "stop", "kill"), who)
	} else {
		a.cut(who, a.maybe(20, "in-shutdown"))
	}
}

func (a *author) cut(who, moment string) {
	a.add("cut", who, moment, fmt.Sprint("batches=", pick(a, 0, 1, 1, 2, 4, 99)), pick(a, "", "", "", "torn", "zeros"), a.unflushedRoll(20))
}

// unflushedRoll returns the words for what a power cut takes if a segment has just rolled.
func (a *author) unflushedRoll(percent int) string {
	return strings.Join([]string{a.maybe(percent, pick(a, "rolled=torn", "rolled=zeros")), a.maybe(percent, "indexes"), a.maybe(percent, "snapshots")}, " ")
}
