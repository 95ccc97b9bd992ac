package model

import (
	"slices"

	"kafsck/broker/processes"
	"kafsck/format/kraft"
	"kafsck/format/serverlog"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// LongestLoadMs bounds the time from loading the logs to the registration. It is less than the
// smallest difference between time zones, so that a log read in the wrong zone proves nothing.
const LongestLoadMs = 14 * 60_000

// Processes says how the processes of the partition's brokers have ended. It needs the cluster state.
func (p *Partition) Processes() processes.Replicas {
	return processes.Replicas{Timeline: p.Cluster.Runs, State: p.Cluster.State, Changes: p.Changes}
}

// FormerLeader returns the process that last led the partition before a leader epoch, or nil.
func (p *Partition) FormerLeader(epoch int32) *Run {
	earlier := p.Changes[:len(p.Changes)-len(kraft.ChangesFrom(p.Changes, epoch))]
	for _, c := range slices.Backward(earlier) {
		if c.Leader >= 0 {
			return p.Processes().Timeline.At(c.Leader, c.Offset)
		}
	}
	return nil
}

// KeptAfter returns what kafsck prestart has kept of the log that a process left, or nil.
func (p *Partition) KeptAfter(run *Run) (kept *logdir.PrestartOrigin) {
	for _, c := range p.ReadableLive() {
		if !c.Broker.Is(run.Broker) {
			continue
		}
		for _, end := range c.Log.Partition.Prestart {
			if run.Left(end.Origin.LogEnd) && (kept == nil || end.Origin.Last.End >= kept.Last.End) {
				kept = end.Origin
			}
		}
	}
	return kept
}

// EndLeftBy returns the end of the log that a process left on its disk, as kafsck prestart or the server log saw it at
// the next start.
func (p *Partition) EndLeftBy(run *Run) (end int64, known bool) {
	if !run.Replaced.Recorded() {
		return 0, false
	}
	if kept := p.KeptAfter(run); kept != nil {
		return kept.Last.End, true
	}
	// With KRaft, a broker loads its logs after it has registered, and with ZooKeeper before.
	from := run.Replaced.TimeMs
	to := from + LongestLoadMs
	if p.Cluster.StateFromZooKeeper() {
		to = from
		from = max(run.Registered.TimeMs, to-LongestLoadMs)
	}
	line, known := lists.Find(p.ServerLines, func(l LogLine) bool {
		isLoad := l.Kind == serverlog.LogLoaded && l.Broker == run.Broker
		return isLoad && from <= l.TimeMs && l.TimeMs <= to
	})
	return line.End, known
}
