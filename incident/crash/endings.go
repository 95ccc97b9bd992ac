package crash

import (
	"slices"

	"kafsck/broker/processes"
	"kafsck/format/bundle"
	"kafsck/format/serverlog"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/copywindow"
)

// A broker asks for its controlled shutdown first, and flushes its logs much later. This file adds what the disks, the
// server logs and the files of kafsck prestart show to the endings in the metadata.

// Runs lists the processes of every broker in a cluster's metadata. lines are those of its server logs that name no partition.
func Runs(cl *model.Cluster, lines []model.LogLine) map[int32][]model.Run {
	if cl.State == nil {
		return nil
	}
	log := cl.Metadata
	if cl.StateFromZooKeeper() {
		log = nil
	}
	timeline := processes.Read(cl.State, log)
	for id, runs := range timeline {
		for i := range runs {
			if runs[i].Replaced.Recorded() {
				judgeByNextStart(runs, i, cl.Broker(id), lines)
			} else {
				runs[i].Ending = endingOnDisk(cl, &runs[i])
			}
		}
	}
	return timeline
}

// judgeByNextStart corrects the ending of runs[i] by what the start after it has found.
func judgeByNextStart(runs []model.Run, i int, disk *logdir.Broker, lines []model.LogLine) {
	run := &runs[i]
	ending := max(keptEnding(run, disk), loggedEnding(runs, i, lines))
	run.Interrupted = ending == processes.Crashed
	run.SeemedCrashed = ending == processes.Flushed && run.Ending == processes.Crashed
	if ending != processes.Running {
		run.Ending = ending
	}
}

// keptEnding returns the ending that kafsck prestart has found, or Running if it shows none.
func keptEnding(run *model.Run, disk *logdir.Broker) processes.Ending {
	ending := processes.Running
	if disk == nil {
		return ending
	}
	for _, d := range disk.Dirs {
		for _, f := range d.PrestartFiles {
			for _, l := range f.Logs {
				switch {
				case f.Ends.Node != disk.PrestartName() || !run.Left(l.LogEnd):
				case l.Stop == bundle.UncleanStop, l.Stop == "" && l.EndsBelowWatermark():
					return processes.Crashed
				case l.Stop == bundle.CleanStop:
					ending = processes.Flushed
				}
			}
		}
	}
	return ending
}

// loggedEnding returns the ending of runs[i] that the next start has logged, or Running if the server log shows none.
func loggedEnding(runs []model.Run, i int, lines []model.LogLine) processes.Ending {
	ending := processes.Running
	// A repair or a failed start removes the marker of a shutdown that had completed.
	isFlushed := false
	cleanDirs := map[string]bool{} // Kafka flushes and marks each log directory by itself
	for line := range lists.Pointers(lines) {
		if line.Broker != runs[i].Broker {
			continue
		}
		switch line.Kind {
		case serverlog.Stopped:
			isFlushed = true
		case serverlog.CleanStart:
			cleanDirs[line.Dir] = true
			if startNearest(runs, line.TimeMs) == i+1 {
				ending = processes.Flushed
			}
		case serverlog.Started:
			isFlushed = false
			clear(cleanDirs)
		case serverlog.UncleanStart:
			if !isFlushed && !cleanDirs[line.Dir] && startNearest(runs, line.TimeMs) == i+1 {
				return processes.Crashed
			}
		}
	}
	return ending
}

// startNearest returns the index of the process that loaded its logs at a time, or -1.
func startNearest(runs []model.Run, ms int64) int {
	nearest := -1
	least := int64(model.LongestLoadMs)
	for i, run := range runs {
		if distance := max(run.Registered.TimeMs-ms, ms-run.Registered.TimeMs); distance < least {
			nearest = i
			least = distance
		}
	}
	return nearest
}

// endingOnDisk returns the ending of a broker's newest process, whose disk no later start has changed.
func endingOnDisk(cl *model.Cluster, run *model.Run) processes.Ending {
	b := cl.Broker(run.Broker)
	switch {
	case b != nil && hasMarkerOf(b, run):
		return processes.Flushed
	case run.Stopping.Recorded():
		return processes.BeganShutdown // even without .kafka_cleanshutdown, which a copy of "DIR/*" leaves out
	case b == nil && allLostPower(cl):
		return processes.Crashed
	case b == nil:
		return run.Ending
	case shutDownCleanly(b):
		return processes.BeganShutdown
	case copywindow.SeenRunning(b):
		return processes.Running
	case run.Down.Recorded(), cl.Disks[b].Window.LostPower:
		return processes.Crashed
	case metadataUnread(cl, b) && allLostPower(cl):
		return processes.Crashed // its own metadata log would show when it went down, so the other brokers have to decide
	}
	return processes.Running
}

// hasMarkerOf reports whether this very process has written .kafka_cleanshutdown into each log directory with partitions.
func hasMarkerOf(b *logdir.Broker, run *model.Run) bool {
	lacksIt := func(d *logdir.LogDir) bool {
		marker := d.CleanShutdownAs
		isOwn := marker != nil && marker.HasBrokerEpoch && marker.BrokerEpoch == run.BrokerEpoch
		return !isOwn && len(d.Partitions) > 0
	}
	return shutDownCleanly(b) && !slices.ContainsFunc(b.Dirs, lacksIt)
}

// metadataUnread reports whether a broker has a metadata log that could not be read.
func metadataUnread(cl *model.Cluster, b *logdir.Broker) bool {
	return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
		return d.Metadata != nil && !slices.ContainsFunc(cl.MetadataCopies, func(m model.MetadataDir) bool { return m.Dir == d.Metadata })
	})
}

// allLostPower reports whether several brokers lost power together and the metadata end with them,
// so that nothing shows an absent broker to have stayed up.
func allLostPower(cl *model.Cluster) bool {
	n := 0
	for _, d := range cl.Disks {
		if d.Window.LostPower {
			n++
		}
	}
	return n > 1
}
