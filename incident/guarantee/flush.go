package guarantee

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/format/serverlog"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// FlushedBefore reports whether every broker of a crash had flushed each record before it could be committed. With
// flush.messages=1, UnifiedLog.append flushes before it returns, on the leader and on its followers.
func FlushedBefore(in *model.Inputs, p *model.Partition, c *model.Crash) bool {
	if !hasHistory(p) || len(c.Processes) == 0 || showsPowerCut(in, p) {
		return false
	}
	for _, process := range c.Processes {
		run, found := lists.Find(p.Cluster.Runs[process.Broker], func(r model.Run) bool { return r.Process == process })
		if !found || !hasSameDisks(p, c, &run) {
			return false
		}
		until := p.Cluster.State.EndOffset
		if run.Down.Recorded() {
			until = run.Down.Offset
		}
		// The setting flushes nothing until the next append, so records from before it need their usual time.
		values := valuesOf(p, process.Broker, "flush.messages", c.FirstMs()-p.Cluster.Timing.Unflushed().LongestMs, until)
		if values == nil || slices.Max(values) > 1 {
			return false
		}
	}
	return true
}

// showsPowerCut reports whether any input suggests that a disk has lost writes.
func showsPowerCut(in *model.Inputs, p *model.Partition) bool {
	isCut := func(c *model.Copy) bool { return endsBelowCheckpoint(c) || in.PowerCutSign(p, c) != nil }
	isTruncation := func(l model.LogLine) bool { return l.Kind == serverlog.DamageTruncated && !in.Preallocates(p) }
	return model.AnyCounts(p.Losses) || slices.ContainsFunc(p.ReadableLive(), isCut) || slices.ContainsFunc(p.ServerLines, isTruncation)
}

// hasSameDisks reports whether the log that a crashed process had flushed was still there afterwards.
func hasSameDisks(p *model.Partition, c *model.Crash, run *model.Run) bool {
	if !run.Replaced.Recorded() {
		return slices.ContainsFunc(p.ReadableLive(), func(x *model.Copy) bool { return x.Broker.Is(run.Broker) })
	}
	events := p.Cluster.State.Brokers[run.Broker].Events
	before, _ := lists.Find(events, func(e kraft.BrokerEvent) bool { return e.Offset >= run.Registered.Offset })
	after, _ := lists.Find(events, func(e kraft.BrokerEvent) bool { return e.Offset >= run.Replaced.Offset })
	if len(before.LogDirs) == 0 {
		return c.End != nil && *c.End > 0 // without directory ids, only its records show that a disk is not new
	}
	for _, id := range before.LogDirs {
		if !slices.Contains(after.LogDirs, id) {
			return false
		}
	}
	return true
}
