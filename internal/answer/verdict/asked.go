package verdict

import (
	"slices"

	"kafsck/incident"
	"kafsck/internal/base/lists"
	"kafsck/internal/formats/restorecall"
	"kafsck/internal/logs/copywindow"
	"kafsck/logdir"
)

// Asked adds up the comparisons of one broker's replicas with the running cluster. It is zero unless that has answered.
type Asked struct {
	Survey *restorecall.Survey
	Broker incident.BrokerRef
	// IsLocked is set if the broker runs on these very directories, and HasOtherDisks if the metadata know further ones.
	IsLocked, HasOtherDisks bool
	// NotOnDisk are the partitions that the cluster assigns to the broker, and that have no directory among the inputs.
	NotOnDisk []string
	Replicas  []AskedReplica
}

// AskedReplica is the comparison of one replica.
type AskedReplica struct {
	Name string
	*incident.Asked
}

func (a *Asked) add(p *incident.Partition) {
	if p.Asked == nil {
		return
	}
	if cl := p.Cluster; a.Survey == nil {
		b := cl.Broker(cl.Survey.Broker)
		a.Survey = cl.Survey
		a.Broker = cl.BrokerRefs[b]
		a.IsLocked = slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Live })
		a.HasOtherDisks = incident.HasOtherDisks(cl, b)
		a.NotOnDisk = notOnDisk(cl.Survey, b)
	}
	a.Replicas = append(a.Replicas, AskedReplica{p.Name, p.Asked})
}

func notOnDisk(s *restorecall.Survey, b *logdir.Broker) []string {
	isOnDisk := map[string]bool{}
	for _, d := range b.Dirs {
		for _, p := range d.Partitions {
			isOnDisk[p.Name()] = isOnDisk[p.Name()] || p.State == logdir.Live
		}
	}
	return lists.Filter(lists.SortedKeys(s.Partitions), func(name string) bool {
		return !isOnDisk[name] && slices.Contains(s.Partitions[name].Replicas, b.ID)
	})
}

// With returns the replicas that have one of some outcomes.
func (a *Asked) With(outcomes ...incident.AskedOutcome) []AskedReplica {
	return lists.Filter(a.Replicas, func(x AskedReplica) bool { return slices.Contains(outcomes, x.Outcome) })
}

// Uncompared returns the replicas that could not be compared.
func (a *Asked) Uncompared() []AskedReplica {
	return lists.Without(a.Replicas, func(x AskedReplica) bool { return x.Outcome.IsCompared() })
}

// RunsElsewhere reports whether the broker answers, although nothing runs on these directories.
func (a *Asked) RunsElsewhere() bool {
	return a.Survey != nil && !a.IsLocked && a.Survey.IsUp(a.Survey.Broker)
}

// IsInSync reports whether the broker runs on these directories, and is in sync in every partition that it should have.
func (a *Asked) IsInSync() bool {
	if !a.IsLocked || a.HasOtherDisks {
		return false
	}
	return len(a.With(incident.AskedSynced)) == len(a.Replicas) && len(a.Replicas) == len(a.Survey.Partitions)
}

// status returns what the answer adds to the exit code.
func (a *Asked) status() Status {
	return StatusOf(len(a.With(incident.AskedFollowerLonger)) > 0, a.isIncomplete())
}

// isIncomplete reports whether the answer leaves a question open.
func (a *Asked) isIncomplete() bool {
	lacksLogs := a.IsLocked && len(a.NotOnDisk) > 0
	isOpen := func(x AskedReplica) bool { return !x.Outcome.IsCompared() || x.Outcome == incident.AskedCatchingUp }
	return lacksLogs || slices.ContainsFunc(a.Replicas, isOpen)
}

// IsDone reports whether a broker is back: in sync everywhere, without a fault, and with no lost record in its kept ends.
// The doubt that an earlier crash has left is still reported, but nothing on this broker can settle it.
func (c *Case) IsDone() bool {
	isClear := c.Class() == OK && c.Status()&Incomplete == 0
	hasOnlyOldDoubt := slices.Equal(c.Classes(), []Class{Undetermined}) && c.OnlyCrashed()
	return !c.LossOnly && c.Asked.IsInSync() && (isClear || hasOnlyOldDoubt)
}

// checkpointMs is how long a broker that runs takes to write its high watermarks.
const checkpointMs = 5000

// hasRunIn reports whether a broker has written in this very directory, and not only in one of which it is a copy.
func hasRunIn(d *logdir.LogDir, times copywindow.FileTimes, stoppedMs int64) bool {
	createdMs := d.InPlaceSinceMs()
	if createdMs == 0 || stoppedMs > 0 {
		return createdMs > 0 && stoppedMs > createdMs
	}
	return slices.ContainsFunc([]*logdir.CheckpointFile{d.HighWatermarks, d.RecoveryPoints}, func(c *logdir.CheckpointFile) bool {
		return c != nil && times.Of(c.File).UnixMilli() > createdMs+checkpointMs
	})
}
