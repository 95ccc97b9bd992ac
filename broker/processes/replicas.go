package processes

import (
	"slices"
	"sort"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

// sameBatchMs is how long before a registration the controller writes its partition changes.
const sameBatchMs = 2_000

// Replicas is a timeline as the history of one partition shows it. The ELR of that partition adds to what is known.
type Replicas struct {
	Timeline Timeline
	State    *clusterstate.State
	Changes  []kraft.Change
}

// Ending returns how a process has ended.
func (r Replicas) Ending(run *Run) Ending {
	if ending, known := r.byELR(run); known {
		return ending
	}
	return run.Ending
}

// Worst returns the worst ending of the processes that a broker has replaced between two metadata offsets, or Running if it
// has not restarted.
func (r Replicas) Worst(broker int32, from, to int64) Ending {
	isBetween := func(m Moment) bool { return m.Recorded() && from < m.Offset && m.Offset < to }
	runs := r.Timeline[broker]
	worst := Running
	// The metadata do not have the process before the first one, as after a migration or a rebuild.
	if len(runs) > 0 && isBetween(runs[0].Registered) && !r.State.Brokers[broker].Events[0].FromSnapshot {
		worst = Unknown
	}
	for run := range lists.Pointers(r.Timeline.ReplacedBetween(broker, from, to)) {
		worst = max(worst, r.Ending(run))
	}
	return worst
}

// byELR infers the ending from the next registration. A broker reports there whether it shut down cleanly, and the controller
// keeps it in the ELR only if it did. Nothing else shows that shutdown if the broker led no partition then.
func (r Replicas) byELR(run *Run) (ending Ending, known bool) {
	if !run.Replaced.Recorded() {
		return Unknown, false
	}
	changes := r.Changes
	i := sort.Search(len(changes), func(i int) bool { return changes[i].Offset > run.Replaced.Offset }) - 1
	level, _ := r.State.FeatureAt(run.Replaced.Offset, "eligible.leader.replicas.version")
	if i < 0 || level == 0 {
		return Unknown, false
	}
	if slices.Contains(changes[i].ELR, run.Broker) {
		return Flushed, true
	}
	for ; i > 0 && changes[i].TimeMs >= run.Replaced.TimeMs-sameBatchMs && !changes[i].FromSnapshot; i-- {
		hasLeft := slices.Contains(changes[i-1].ELR, run.Broker) && !slices.Contains(changes[i].ELR, run.Broker)
		if hasLeft && changes[i].Leader < 0 {
			return Crashed, !run.ShutDown() || !r.returnedWithNewDisk(run)
		}
	}
	return Unknown, false
}

// returnedWithNewDisk reports whether the next process has registered a further log directory. That has no marker of a clean
// shutdown, so the broker reports none (LogManager.readBrokerEpochFromCleanShutdownFiles).
func (r Replicas) returnedWithNewDisk(run *Run) bool {
	events := r.State.Brokers[run.Broker].Events
	next := slices.IndexFunc(events, func(e kraft.BrokerEvent) bool { return e.Offset == run.Replaced.Offset })
	if next <= 0 || len(events[next-1].LogDirs) == 0 {
		return false
	}
	return slices.ContainsFunc(events[next].LogDirs, func(id wire.UUID) bool { return !slices.Contains(events[next-1].LogDirs, id) })
}
