package prestart

import (
	"math"
	"slices"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// never is the time of something that has not happened.
const never = math.MaxInt64

// A follower stops fetching before it leaves the ISR, and the records that wait for it meanwhile keep their timestamps.
const (
	shutdownDelay = 5 * time.Second
	fencingSlack  = 6 * time.Second
)

// exposure is what the metadata show about the records of a log that other replicas lack.
type exposure struct {
	// aloneMs is since when no other replica has been in the ISR. The last one may have stopped fetching delay earlier.
	aloneMs int64
	delay   time.Duration
	// aloneEpoch is the first leader epoch that began in that time, and lastEpoch the last with this node in the ISR.
	aloneEpoch, lastEpoch int32
	// outOfSyncMs is the earliest time at which another replica left the ISR that has not returned to it.
	outOfSyncMs int64
	// unknown is set if another replica may lack any record.
	unknown bool
	// replicated is set if the metadata show another replica.
	replicated bool
	timing     clusterstate.Timing
}

// mayTruncate reports whether the start can remove records from a log that no other replica has, as far as this node
// has seen. Its metadata cannot show a crash of the others after its own stop.
func (e exposure) mayTruncate(d *logDir) bool { return !d.clean || e.unknown || e.outOfSyncMs != never }

func (n *node) exposureOf(d *logDir, topic string, partition int32) exposure {
	e := exposure{aloneMs: never, aloneEpoch: math.MaxInt32, outOfSyncMs: never, timing: n.timing}
	changes := beforeUncleanElection(n.changesOf(topic, partition), d.id)
	if len(changes) == 0 || lists.Last(changes).Uncertain {
		e.unknown = true
		return e
	}
	for _, other := range lists.Last(changes).Replicas {
		if other == d.id {
			continue
		}
		e.replicated = true
		left := startOfLastRun(changes, func(c kraft.Change) bool { return !slices.Contains(c.ISR, other) })
		if left < len(changes) {
			e.outOfSyncMs = min(e.outOfSyncMs, changes[left].TimeMs)
			e.unknown = e.unknown || left == 0 || changes[left].FromSnapshot
		}
	}
	n.addTimeAlone(&e, changes, d.id)
	return e
}

func (n *node) addTimeAlone(e *exposure, changes []kraft.Change, self int32) {
	isOther := func(id int32) bool { return id != self }
	first := startOfLastRun(changes, func(c kraft.Change) bool { return len(c.Replicas) > 1 && !slices.ContainsFunc(c.ISR, isOther) })
	if !slices.ContainsFunc(changes[first:], func(c kraft.Change) bool { return c.Leader == self }) {
		return
	}
	e.aloneMs = changes[first].TimeMs
	e.lastEpoch = lists.Last(changes).LeaderEpoch
	e.aloneEpoch = changes[first].LeaderEpoch + 1
	if first == 0 || changes[first].FromSnapshot {
		return
	}
	e.aloneEpoch = changes[first-1].LeaderEpoch + 1
	for _, id := range lists.Filter(changes[first-1].ISR, isOther) {
		e.delay = max(e.delay, n.delayOf(id, e.aloneMs))
	}
}

// delayOf returns how long before it left the ISR at some time a broker may have stopped fetching.
func (n *node) delayOf(broker int32, leftMs int64) time.Duration {
	var state kraft.BrokerEvent
	if b := n.metadata.Brokers[broker]; b != nil {
		for _, e := range b.Events {
			if e.TimeMs <= leftMs {
				state = e
			}
		}
	}
	switch {
	case state.InControlledShutdown:
		return shutdownDelay
	case state.Fenced:
		return n.timing.Fencing().Usual() + fencingSlack
	}
	return n.timing.FollowerLag().Longest()
}

// beforeUncleanElection leaves out such an election and all that follows it, unless the node has been in the ISR since.
// Its winner is in the ISR without having caught up.
func beforeUncleanElection(changes []kraft.Change, self int32) []kraft.Change {
	left := startOfLastRun(changes, func(c kraft.Change) bool { return !slices.Contains(c.ISR, self) })
	if i := slices.IndexFunc(changes[left:], func(c kraft.Change) bool { return c.Unclean || c.Recovering }); i >= 0 {
		return changes[:left+i]
	}
	return changes
}

// startOfLastRun returns the index from which on a condition holds for every change. A snapshot hides what preceded it.
func startOfLastRun(changes []kraft.Change, holds func(kraft.Change) bool) int {
	i := len(changes)
	for i > 0 && holds(changes[i-1]) {
		i--
		if changes[i].FromSnapshot {
			break
		}
	}
	return i
}
