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
	a.add("cut", who, moment, fmt.Sprint("batches=", pick(a, 0, 1, 1, 2, 4, 99)), pick(a, "", "", "", "torn", "zeros"))
}
