package verdict

import (
	"slices"

	"kafsck/format/restorecall"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/logdir"
	"kafsck/replica/copywindow"
)

// Asked adds up the comparisons of one broker's replicas with the running cluster. It is zero unless that has answered.
type Asked struct {
	Survey *restorecall.Survey
	Broker model.BrokerRef
	// IsLocked is set if the broker runs on these very directories, and HasOtherDisks if the metadata know further ones.
	IsLocked, HasOtherDisks bool
	// NotOnDisk are the partitions that the cluster assigns to the broker, and that have no directory among the inputs.
	NotOnDisk []string
	// Offline are the partitions of a running broker that lie in a log directory which it has taken offline.
	Offline []string
	// Backups are those of kafsck repair on a running broker, with the moved logs that lie on other disks.
	Backups  []logdir.OwnFile
	Replicas []AskedReplica
	Moves    []DiskMove
	// SafetyCopies are set by Finish.
	SafetyCopies []SafetyCopy
}

// AskedReplica is the comparison of one replica.
type AskedReplica struct {
	Name string
	*model.Asked
	// Moved is the folder of its newest log that kafsck repair has moved aside, or "".
	Moved string
}

// askedOf returns the part of the answer that needs no partition.
func askedOf(cl *model.Cluster) (a Asked) {
	s := cl.Survey
	b := cl.Broker(s.Broker)
	a.Survey = s
	a.Broker = cl.BrokerRefs[b]
	a.IsLocked = b.IsLocked()
	a.HasOtherDisks = incident.HasOtherDisks(cl, b)
	a.NotOnDisk = notOnDisk(s, b)
	if a.IsLocked && s.IsUp(b.ID) {
		a.Backups = backupsOf(b)
		a.Offline = lists.Filter(lists.SortedKeys(s.Partitions), func(name string) bool { return slices.Contains(s.Partitions[name].Offline, b.ID) })
	}
	return a
}

func backupsOf(b *logdir.Broker) (list []logdir.OwnFile) {
	for _, d := range b.Dirs {
		list = append(list, lists.Filter(logdir.OwnFiles(d), func(e logdir.OwnFile) bool { return e.IsBackup })...)
		for _, p := range d.Partitions {
			for _, end := range p.Prestart {
				if end.Origin.IsAside {
					list = append(list, logdir.OwnFile{Path: end.Origin.Path, Bytes: end.LogBytes(), IsBackup: true})
				}
			}
		}
	}
	return list
}

// TruncatedRecords counts the records of the failover tails.
func (a *Asked) TruncatedRecords() (n int64) {
	for _, x := range a.Replicas {
		for _, l := range x.Tail {
			n += *l.DataRecords
		}
	}
	return n
}

// Stuck returns the replicas that are behind, and have fetched nothing while kafsck watched.
func (a *Asked) Stuck() []AskedReplica {
	return lists.Filter(a.With(model.AskedCatchingUp), func(x AskedReplica) bool { return x.State.StuckAt != nil })
}

// WithHoleInLeader returns the replicas whose leaders lack offsets within their logs.
func (a *Asked) WithHoleInLeader() []AskedReplica {
	return lists.Filter(a.Replicas, func(x AskedReplica) bool { return len(x.LeaderLacks) > 0 })
}

// Suspected returns the compacted replicas whose keys may differ from those of their leaders.
func (a *Asked) Suspected() []AskedReplica {
	return lists.Filter(a.Replicas, func(x AskedReplica) bool { return x.Suspicion != nil })
}

// WithUnproved returns the replicas whose restore waits for a choice on transactions.
func (a *Asked) WithUnproved() []AskedReplica {
	return lists.Filter(a.Replicas, func(x AskedReplica) bool { return x.Unfinished != nil && x.Unfinished.Unproved > 0 })
}

// WithSkippingGroups returns the replicas in which a restore has left groups to reset.
func (a *Asked) WithSkippingGroups() []AskedReplica {
	return lists.Filter(a.Replicas, func(x AskedReplica) bool { return x.Unfinished != nil && len(x.Unfinished.Groups) > 0 })
}

// AwaitsRestore reports whether an export or a receipt shows work that the broker's files do not.
func (a *Asked) AwaitsRestore() bool {
	return len(a.OnlyInSafetyCopy())+len(a.WithUnproved())+len(a.WithSkippingGroups()) > 0
}

func (a *Asked) add(p *model.Partition) {
	if p.Asked == nil {
		return
	}
	if a.Survey == nil {
		*a = askedOf(p.Cluster)
	}
	x := AskedReplica{Name: p.Name, Asked: p.Asked}
	for _, d := range p.Dirs {
		for _, end := range d.Dir.Prestart {
			if end.Origin.IsMoved {
				x.Moved = end.Origin.Path
			}
		}
	}
	a.Replicas = append(a.Replicas, x)
	a.addMove(p)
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
func (a *Asked) With(outcomes ...model.Outcome) []AskedReplica {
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
	assigned := 0
	for _, p := range a.Survey.Partitions {
		if slices.Contains(p.Replicas, a.Survey.Broker) {
			assigned++
		}
	}
	return len(a.With(model.AskedSynced, model.AskedUnassigned)) == len(a.Replicas) && len(a.With(model.AskedSynced)) == assigned
}

// Throttled returns the topics that throttle the broker as a follower, each with the names of those settings.
func (a *Asked) Throttled() map[string][]string {
	topics := map[string][]string{}
	for name, p := range a.Survey.Partitions {
		if p.Settings != nil && len(p.Settings.Throttles) > 0 {
			topics[parse.Topic(name)] = p.Settings.Throttles
		}
	}
	return topics
}

// status returns what the answer adds to the exit code.
func (a *Asked) status() Status {
	return StatusOf(len(a.With(model.AskedFollowerLonger))+len(a.Offline) > 0 || a.AwaitsRestore(), a.isIncomplete())
}

// isIncomplete reports whether the answer leaves a question open.
func (a *Asked) isIncomplete() bool {
	lacksLogs := a.IsLocked && len(a.NotOnDisk) > 0
	isOpen := func(x AskedReplica) bool {
		return !x.Outcome.IsCompared() || x.Outcome == model.AskedCatchingUp || x.Suspicion != nil
	}
	return lacksLogs || len(a.Moves) > 0 || slices.ContainsFunc(a.Replicas, isOpen)
}

// IsDone reports whether a broker is back: in sync everywhere, without a fault, and with no lost record in its kept ends.
// The doubt that an earlier crash has left is still reported, but nothing on this broker can settle it.
func (c *Case) IsDone() bool {
	isClear := c.Class() == OK && c.Status()&Incomplete == 0
	hasOnlyOldDoubt := slices.Equal(c.Classes(), []Class{Undetermined}) && c.OnlyCrashed()
	isBack := c.Asked.IsInSync() && !c.Asked.AwaitsRestore() && len(c.Asked.Suspected()) == 0
	hasSettled := isBack && len(c.Asked.Moves) == 0
	return !c.LossOnly && hasSettled && (isClear || hasOnlyOldDoubt)
}

// checkpointMs is how long a broker that runs takes to write its high watermarks.
const checkpointMs = 5000

// hasRunIn reports whether a broker has written in this very directory, and not only in one of which it is a copy.
func hasRunIn(d *logdir.LogDir, times copywindow.FileTimes, stoppedMs int64) bool {
	createdMs := d.InPlaceSinceMs()
	if createdMs == 0 || stoppedMs > 0 {
		return createdMs > 0 && stoppedMs > createdMs
	}
	// A slow copy leaves late checkpoints too, but no record from between its beginning and its end.
	writtenMs := copywindow.NewestRecordMs(d)
	return writtenMs > createdMs && slices.ContainsFunc([]*logdir.CheckpointFile{d.HighWatermarks, d.RecoveryPoints}, func(c *logdir.CheckpointFile) bool {
		return c != nil && times.Of(c.File).UnixMilli() > max(createdMs+checkpointMs, writtenMs-checkpointMs)
	})
}
