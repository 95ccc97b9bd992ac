package crash

import (
	"slices"

	"kafsck/broker/processes"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/copywindow"
)

// runAt returns the process of a broker that was registered at a metadata offset, or nil.
func runAt(cl *model.Cluster, broker int32, offset int64) *model.Run {
	return processes.Timeline(cl.Runs).At(broker, offset)
}

// crashed reports whether a process of one of the partition's replicas has ended without a clean shutdown.
func (j judge) crashed(run *model.Run) bool {
	if run == nil {
		return false
	}
	// The metadata show such a process as crashed, so the crash is listed, and startedClean then settles it.
	recorded := *run
	if run.SeemedCrashed {
		recorded.Ending = processes.Crashed
	}
	return j.lostOwnRecords(run) || j.leftSignOfPowerCut(run) || j.Processes().Ending(&recorded) == processes.Crashed
}

func shutDownCleanly(b *logdir.Broker) bool {
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.CleanShutdown })
}

// mayNotHaveFlushed reports whether the disks of a broker leave it open that its newest process has completed a shutdown.
func (j judge) mayNotHaveFlushed(broker int32) bool {
	b := j.cluster.Broker(broker)
	run := runAt(j.cluster, broker, j.cluster.State.EndOffset)
	if b == nil || run == nil || j.crashed(run) || j.cluster.Disks[b].Activity.Runs() {
		return true
	}
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
		marker := d.CleanShutdownAs
		isOfEarlierRun := marker != nil && marker.HasBrokerEpoch && marker.BrokerEpoch != run.BrokerEpoch
		return needsMarker(d) && (!d.CleanShutdown || isOfEarlierRun)
	})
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
	case model.IsInService(cl, broker), len(runs) > 1 && last.Down == last.Registered:
		return true // it has registered already, and the ELR shows the result
	case b == nil:
		return last.Stopping.Recorded()
	}
	isUnclean := func(d *logdir.LogDir) bool { return !d.CleanShutdown && needsMarker(d) }
	return last.Stopping.Recorded() || copywindow.SeenRunning(b) || !slices.ContainsFunc(b.Dirs, isUnclean)
}

// lacksMarker reports whether a stopped broker has a log directory whose .kafka_cleanshutdown is missing, or has no
// broker epoch. A repair removes or empties that file.
func lacksMarker(cl *model.Cluster, broker int32) bool {
	b := cl.Broker(broker)
	if b == nil || model.IsInService(cl, broker) || copywindow.SeenRunning(b) {
		return false
	}
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
		hasEpoch := d.CleanShutdownAs != nil && d.CleanShutdownAs.HasBrokerEpoch
		return !hasEpoch && needsMarker(d)
	})
}

// needsMarker reports whether a directory is one of log.dirs, which all need the file even if they are empty
// (LogManager.readBrokerEpochFromCleanShutdownFiles). One that has only the metadata log may be metadata.log.dir.
func needsMarker(d *logdir.LogDir) bool { return len(d.Partitions) > 0 || d.Metadata == nil }
