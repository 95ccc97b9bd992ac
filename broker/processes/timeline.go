package processes

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// recordsShutdowns is the first metadata.version that records controlled shutdowns (3.3-IV3).
const recordsShutdowns = 7

// Timeline lists the processes of each broker, oldest first.
type Timeline map[int32][]Run

// Read returns the timeline that the cluster state alone shows. log is the metadata log that the state comes from, and is
// nil with ZooKeeper.
func Read(state *clusterstate.State, log *kraft.Log) Timeline {
	t := Timeline{}
	for id, b := range state.Brokers {
		t[id] = runsOf(b)
	}
	for _, runs := range t {
		for run := range lists.Pointers(runs) {
			switch {
			case run.Stopping.Recorded():
				run.Ending = BeganShutdown
			case !run.Down.Recorded():
				run.Ending = Running
			case t.wouldRecordShutdown(state, log, run):
				run.Ending = Crashed
			default:
				run.Ending = Unknown
			}
		}
	}
	return t
}

func runsOf(b *kraft.Broker) (runs []Run) {
	for i, e := range b.Events {
		at := Moment{Offset: e.Offset, TimeMs: e.TimeMs}
		if i == 0 || e.IncarnationID != b.Events[i-1].IncarnationID {
			if i > 0 {
				old := lists.LastOrNil(runs)
				old.Replaced = at
				if !old.Down.Recorded() {
					old.Down = at
				}
			}
			if e.BrokerEpoch < 0 {
				e.BrokerEpoch = e.Offset // the registration was purged; this value keeps the next crash distinct for --known
			}
			runs = append(runs, Run{Process: Process{Broker: b.ID, BrokerEpoch: e.BrokerEpoch},
				Registered: at, Stopping: Never, Down: Never, Replaced: Never})
		}
		run := lists.LastOrNil(runs)
		if e.InControlledShutdown && !run.Stopping.Recorded() {
			run.Stopping = at
		}
		if !e.Fenced && e.Kind != kraft.Unregistered {
			run.Down = Never
		} else if !run.Down.Recorded() {
			run.Down = at
		}
	}
	return runs
}

// At returns the process of a broker that was registered at a metadata offset, or nil. A snapshot gives all of its records
// one offset.
func (t Timeline) At(broker int32, offset int64) *Run {
	return lists.LastOrNil(lists.Through(t[broker], offset, func(r *Run) int64 { return r.Registered.Offset }))
}

// IsDownDated reports whether Down has the time of its event. A snapshot shows only that the process had gone down by then.
func (r *Run) IsDownDated(state *clusterstate.State) bool {
	isFromSnapshot := func(e kraft.BrokerEvent) bool { return e.FromSnapshot }
	return !slices.ContainsFunc(state.Brokers[r.Broker].EventsIn(r.Down.Offset, r.Down.Offset), isFromSnapshot)
}

// wouldRecordShutdown reports whether the metadata would show a controlled shutdown of a process.
// They cannot if the controllers were shut down first, as happens to the last of the combined
// nodes when a cluster is stopped node by node.
func (t Timeline) wouldRecordShutdown(state *clusterstate.State, log *kraft.Log, run *Run) bool {
	if log == nil {
		// ZooKeeper's log shows whether the broker closed its session. A snapshot does not.
		return run.IsDownDated(state)
	}
	canRecord := func(f kraft.FeatureChange) bool { return f.Level >= recordsShutdowns && f.Offset <= run.Down.Offset }
	if !slices.ContainsFunc(log.Features["metadata.version"], canRecord) {
		return false
	}
	quorum := lists.LastOrNil(lists.Through(log.Leaders, run.Down.Offset, func(l *kraft.RaftLeader) int64 { return l.Offset }))
	if quorum == nil {
		return true
	}
	left := 0
	for _, v := range quorum.Voters {
		r := t.At(v.ID, quorum.Offset)
		if r == nil || !r.Stopping.Recorded() || r.Stopping.Offset > quorum.Offset {
			left++
		}
	}
	return len(quorum.Voters) == 0 || 2*left > len(quorum.Voters)
}

// ReplacedBetween returns the processes of a broker that another one has replaced after a metadata offset, and before another.
func (t Timeline) ReplacedBetween(broker int32, from, to int64) []Run {
	runs := t[broker]
	if last := lists.LastOrNil(runs); last != nil && !last.Replaced.Recorded() {
		runs = runs[:len(runs)-1]
	}
	return lists.Between(runs, max(from+1, 0), to-1, func(r *Run) int64 { return r.Replaced.Offset })
}
