package crash

import (
	"slices"

	"kafsck/epoch"
	"kafsck/incident/internal/model"
	"kafsck/internal/base/lists"
	"kafsck/internal/files/bundle"
	"kafsck/internal/logs/copywindow"
	"kafsck/kraft"
	"kafsck/logdir"
	"kafsck/serverlog"
)

// A broker asks for its controlled shutdown first, and flushes its logs much later. This file has the evidence that a
// process did not get that far, which the metadata show only with ELR.

// markInterrupted sets Run.Interrupted for the processes of one broker.
func markInterrupted(runs []model.Run, disk *logdir.Broker, lines []model.LogLine) {
	for i := range runs {
		run := &runs[i]
		run.Interrupted = run.Replaced.Recorded() && (keptUnflushed(run, disk) || loggedRecovery(runs, i, lines))
	}
}

// keptUnflushed reports whether kafsck prestart found that a process had not flushed its logs.
func keptUnflushed(run *model.Run, disk *logdir.Broker) bool {
	if disk == nil {
		return false
	}
	isUnflushed := func(l *logdir.PrestartLog) bool {
		wasUnclean := l.Stop == bundle.UncleanStop || (l.Stop == "" && l.EndsBelowWatermark())
		return wasUnclean && run.Left(l.LogEnd)
	}
	for _, d := range disk.Dirs {
		for _, f := range d.PrestartFiles {
			if f.Ends.Node == disk.PrestartName() && slices.ContainsFunc(f.Logs, isUnflushed) {
				return true
			}
		}
	}
	return false
}

// loggedRecovery reports whether the server log shows that the start after runs[i] found no clean shutdown.
func loggedRecovery(runs []model.Run, i int, lines []model.LogLine) bool {
	// A repair or a failed start removes the marker of a shutdown that had completed.
	isFlushed := false
	for line := range lists.Pointers(lines) {
		if line.Broker != runs[i].Broker {
			continue
		}
		switch line.Kind {
		case serverlog.Stopped, serverlog.CleanStart:
			isFlushed = true
		case serverlog.Started:
			isFlushed = false
		case serverlog.UncleanStart:
			if !isFlushed && startNearest(runs, line.TimeMs) == i+1 {
				return true
			}
		}
	}
	return false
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

// lostOwnRecords reports whether the last leader before an outage has less of its own epoch than a follower has, or than
// its high watermark shows. It had followed nobody, so no truncation explains that.
func (j judge) lostOwnRecords(run *model.Run) bool {
	if !run.Stopping.Recorded() {
		return false
	}
	stopped := j.indexAt(run.Stopping.Offset)
	if stopped < 0 || j.Changes[stopped].Leader != run.Broker {
		return false
	}
	e := j.Changes[stopped].LeaderEpoch
	next, isElected := lists.Find(j.Changes[stopped:], func(c kraft.Change) bool { return c.LeaderEpoch > e && c.Leader >= 0 })
	if isElected && next.Leader != run.Broker {
		return false
	}
	for _, c := range j.ReadableLive() {
		knowsNext := c.Log.Lineage.Has(next.LeaderEpoch) || epoch.Cache(c.Log.Checkpoint).Has(next.LeaderEpoch)
		if isElected && knowsNext {
			return j.hasRecordsFrom(e, model.StartOrLogEnd(c, e+1))
		}
		if !isElected && c.Broker.Is(run.Broker) && isLeftBy(c, run) {
			watermark := c.Log.HighWatermark
			return j.hasRecordsFrom(e, c.Log.LogEndOffset) || (watermark != nil && *watermark > c.Log.LogEndOffset)
		}
	}
	return false
}

// hasRecordsFrom reports whether a copy has batches of an epoch at or above an offset.
func (j judge) hasRecordsFrom(e int32, offset int64) bool {
	for c := range j.ReadableCopies {
		for _, r := range c.Log.Lineage {
			if r.Epoch == e && r.To > offset {
				return true
			}
		}
	}
	return false
}

// isLeftBy reports whether a copy is the entire log that a process left without the marker of a clean shutdown.
func isLeftBy(c *model.Copy, run *model.Run) bool {
	dir := c.Log.Partition
	if dir.LogDir.CleanShutdown || dir.IsLoose() {
		return false
	}
	if own := c.Disk.Metadata; own != nil {
		return own.EndOffset > run.Stopping.Offset
	}
	return c.Disk.Window.State == copywindow.Stopped && c.Disk.Newest.UnixMilli() >= run.Stopping.TimeMs
}
