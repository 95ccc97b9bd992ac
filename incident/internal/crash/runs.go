package crash

import (
	"slices"

	"kafsck/incident/internal/controller"
	"kafsck/incident/internal/model"
	"kafsck/internal/base/lists"
	"kafsck/internal/logs/copywindow"
	"kafsck/kraft"
	"kafsck/logdir"
)

const (
	// sameBatchMs is how long before a registration the controller writes its partition changes.
	sameBatchMs = 2_000
	// recordsShutdowns is the first metadata.version that records controlled shutdowns (3.3-IV3).
	recordsShutdowns = 7
)

// Runs lists the processes of every broker in a cluster's metadata. lines are those of its server logs that name no partition.
func Runs(cl *model.Cluster, lines []model.LogLine) map[int32][]model.Run {
	if cl.State == nil {
		return nil
	}
	out := map[int32][]model.Run{}
	for id, b := range cl.State.Brokers {
		out[id] = runsOf(b)
		markInterrupted(out[id], cl.Broker(id), lines)
	}
	return out
}

func runsOf(b *kraft.Broker) (runs []model.Run) {
	for i, e := range b.Events {
		at := model.Moment{Offset: e.Offset, TimeMs: e.TimeMs}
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
			runs = append(runs, model.Run{Process: model.Process{Broker: b.ID, BrokerEpoch: e.BrokerEpoch},
				Registered: at, Stopping: model.Never, Down: model.Never, Replaced: model.Never})
		}
		run := lists.LastOrNil(runs)
		if e.InControlledShutdown && !run.Stopping.Recorded() {
			run.Stopping = at
		}
		if !e.Fenced && e.Kind != kraft.Unregistered {
			run.Down = model.Never
		} else if !run.Down.Recorded() {
			run.Down = at
		}
	}
	return runs
}

// runAt returns the process of a broker that was registered at a metadata offset, or nil. A snapshot
// gives all of its records one offset.
func runAt(cl *model.Cluster, broker int32, offset int64) *model.Run {
	runs := cl.Runs[broker]
	for i := range slices.Backward(runs) {
		if runs[i].Registered.Offset <= offset {
			return &runs[i]
		}
	}
	return nil
}

// crashed reports whether a process of one of the partition's replicas has ended without a clean shutdown.
func (j judge) crashed(run *model.Run) bool {
	if run == nil {
		return false
	}
	if j.lostOwnRecords(run) {
		return true
	}
	if run.Replaced.Recorded() {
		if crashed, known := j.byELR(run); known {
			return crashed
		}
		return run.Interrupted || (!run.Stopping.Recorded() && j.wouldRecordShutdown(run))
	}
	b := j.cluster.Broker(run.Broker)
	switch {
	case run.Stopping.Recorded():
		return false // even without .kafka_cleanshutdown, which a copy of "DIR/*" leaves out
	case b == nil:
		// Its disk is not among the inputs. The controller has fenced it without a shutdown, or went down with all the others.
		wasFencedWithoutShutdown := run.Down.Recorded() && j.wouldRecordShutdown(run)
		return wasFencedWithoutShutdown || j.allLostPower()
	case shutDownCleanly(b), copywindow.SeenRunning(b):
		return false
	}
	if run.Down.Recorded() || j.cluster.Disks[b].Window.LostPower {
		return true
	}
	// Its own metadata log would show when it went down. Without that, go by the other brokers.
	return j.metadataUnread(b) && j.allLostPower()
}

// metadataUnread reports whether a broker has a metadata log that could not be read. That log would show when the
// broker went down.
func (j judge) metadataUnread(b *logdir.Broker) bool {
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
		return d.Metadata != nil && !slices.ContainsFunc(j.cluster.MetadataCopies, func(m model.MetadataDir) bool { return m.Dir == d.Metadata })
	})
}

// byELR infers from the ELR whether a process had crashed. A broker reports at its next registration whether it shut
// down cleanly, and the controller keeps it in the ELR only if it did.
func (j judge) byELR(run *model.Run) (crashed, known bool) {
	changes := j.Changes
	i := j.indexAt(run.Replaced.Offset)
	if i < 0 || !controller.RulesAt(j.cluster.State, run.Replaced.Offset, j.Topic).ELR {
		return false, false
	}
	if slices.Contains(changes[i].ELR, run.Broker) {
		return false, true
	}
	for ; i > 0 && changes[i].TimeMs >= run.Replaced.TimeMs-sameBatchMs && !changes[i].FromSnapshot; i-- {
		if changes[i].Leader < 0 && slices.Contains(changes[i-1].ELR, run.Broker) && !slices.Contains(changes[i].ELR, run.Broker) {
			return true, true
		}
	}
	return false, false
}

// wouldRecordShutdown reports whether the metadata would show a controlled shutdown of a process.
// They cannot if the controllers were shut down first, as happens to the last of the combined
// nodes when a cluster is stopped node by node.
func (j judge) wouldRecordShutdown(run *model.Run) bool {
	cluster := j.cluster
	if cluster.StateFromZooKeeper() {
		// ZooKeeper's log shows whether the broker closed its session. A snapshot does not.
		return !slices.ContainsFunc(cluster.State.Brokers[run.Broker].Events, func(e kraft.BrokerEvent) bool { return e.FromSnapshot && e.Offset == run.Down.Offset })
	}
	m := cluster.Metadata
	if m == nil || !slices.ContainsFunc(m.Features["metadata.version"], func(f kraft.FeatureChange) bool {
		return f.Level >= recordsShutdowns && f.Offset <= run.Down.Offset
	}) {
		return false
	}
	var quorum *kraft.RaftLeader
	for leader := range lists.Pointers(m.Leaders) {
		if leader.Offset <= run.Down.Offset {
			quorum = leader
		}
	}
	if quorum == nil {
		return true
	}
	left := 0
	for _, v := range quorum.Voters {
		if r := runAt(cluster, v.ID, quorum.Offset); r == nil || !r.Stopping.Recorded() || r.Stopping.Offset > quorum.Offset {
			left++
		}
	}
	return len(quorum.Voters) == 0 || 2*left > len(quorum.Voters)
}

// allLostPower reports whether several brokers lost power together and the metadata end with them,
// so that nothing shows an absent broker to have stayed up.
func (j judge) allLostPower() bool {
	n := 0
	for _, d := range j.cluster.Disks {
		if d.Window.LostPower {
			n++
		}
	}
	return n > 1
}

func shutDownCleanly(b *logdir.Broker) bool {
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.CleanShutdown })
}

// registersClean reports whether a broker's next registration will report a clean shutdown. For that, every log
// directory needs a .kafka_cleanshutdown.
func registersClean(cl *model.Cluster, broker int32) bool {
	runs := cl.Runs[broker]
	if len(runs) == 0 {
		return true
	}
	last, b := lists.Last(runs), cl.Broker(broker)
	switch {
	case model.IsRunning(cl, broker), len(runs) > 1 && last.Down == last.Registered:
		return true // it has registered already, and the ELR shows the result
	case b == nil:
		return last.Stopping.Recorded()
	}
	isUnclean := func(d *logdir.LogDir) bool { return !d.CleanShutdown && len(d.Partitions) > 0 }
	return last.Stopping.Recorded() || copywindow.SeenRunning(b) || !slices.ContainsFunc(b.Dirs, isUnclean)
}

// lacksMarker reports whether a stopped broker has a log directory whose .kafka_cleanshutdown is missing, or has no
// broker epoch. A repair removes or empties that file.
func lacksMarker(cl *model.Cluster, broker int32) bool {
	b := cl.Broker(broker)
	if b == nil || model.IsRunning(cl, broker) || copywindow.SeenRunning(b) {
		return false
	}
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
		hasEpoch := d.CleanShutdownAs != nil && d.CleanShutdownAs.HasBrokerEpoch
		return !hasEpoch && len(d.Partitions) > 0
	})
}
