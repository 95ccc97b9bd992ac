package verdict

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/format/restorecall"
	"kafsck/incident"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/incident/rejoin"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// OwnLog is a replica and its partition.
type OwnLog struct {
	predict.ElectedPartition
	model.OwnLog
	// IsMissing is set if its directory is gone.
	IsMissing bool
	// StaysInPlace is set if it is only short, and its start fetches the rest once the broker cannot be elected.
	StaysInPlace bool
}

// EndsEarly reports whether the log has lost its end. The shards of earlier releases have only AtStart.
func (x OwnLog) EndsEarly() bool { return x.IsShort || x.AtStart == model.FindsShort }

// OneDisk describes inputs that have the logs of only one broker. It is zero for any others.
type OneDisk struct {
	// Missing are the logs that had records, and whose directories are gone.
	Missing []OwnLog
	// Own maps each log directory to its path, if the lock shows that these are the broker's own and not copies.
	Own map[string]string
	// Dirs counts the log directories. IsPartial is set if the broker has further ones, or only parts were given.
	Dirs      int
	IsPartial bool
	// IsEntire is set if the directories were not put together from selected files.
	IsEntire bool
	// IsEmpty is set if the directories are formatted, and have nothing else.
	IsEmpty bool
	// Free has the free bytes of each directory in Own, and Device its file system. User is the owner of the files as UID:GID, or "".
	Free   map[string]int64
	Device map[string]uint64 `json:"-" cbor:"-"`
	User   string
	// HasCleanMarker is set if the broker has shut down cleanly. StoppedMs is when its metadata end, or 0.
	HasCleanMarker bool
	StoppedMs      int64
	// DownForMs is how long ago the broker last wrote its high watermarks. It is 0 for copies, whose age says nothing.
	DownForMs int64
	// RegistersAsClean is set if every marker has the broker's epoch, so that its start leaves it in the ELR.
	RegistersAsClean bool `json:"-" cbor:"-"`
	Voting           Voting
	// Survey is nil unless the running cluster has answered.
	Survey *restorecall.Survey `json:"-" cbor:"-"`

	lastStart func() model.KeptEnds
}

// IsWhole reports whether the inputs are the broker's own log directories, and all of them.
func (x *OneDisk) IsWhole() bool { return x.Dirs > 0 && len(x.Own) == x.Dirs }

// LastStart says what the last start has done to the ends that kafsck prestart kept. Its first call reads those logs.
func (x *OneDisk) LastStart() model.KeptEnds {
	if x.lastStart == nil {
		return model.KeptEnds{}
	}
	return x.lastStart()
}

// SetLastStart gives x the result of LastStart that a shard has stored.
func SetLastStart(x *OneDisk, ends model.KeptEnds) {
	x.lastStart = func() model.KeptEnds { return ends }
}

// IsDownOnOwnDisks reports whether the cluster misses its one broker among the inputs, and those are its own unlocked directories.
// A copy of them could be from any moment.
func IsDownOnOwnDisks(cl *model.Cluster, b *logdir.Broker) bool {
	if b.IsLocked() || cl.Survey.IsUp(b.ID) {
		return false
	}
	disk := oneDiskOf(cl)
	return disk.IsWhole()
}

func oneDiskOf(cl *model.Cluster) (x OneDisk) {
	brokers := lists.Without(cl.Brokers, cl.IsDedicatedController)
	if len(brokers) != 1 || !brokers[0].IDKnown {
		return x
	}
	b := brokers[0]
	x.Dirs = len(b.Dirs)
	hasParts := slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Partial || d.Bare })
	x.IsPartial = hasParts || incident.HasOtherDisks(cl, b)
	x.IsEntire = slices.ContainsFunc(b.Dirs, model.IsEntire)
	x.Voting = votingOf(cl, b)
	x.HasCleanMarker = slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.CleanShutdown })
	if log := cl.Disks[b].Metadata; log != nil {
		x.StoppedMs = max(log.EndTimeMs, 0)
	}
	x.RegistersAsClean = !slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.CleanShutdownAs == nil || !d.CleanShutdownAs.HasBrokerEpoch })
	x.User = userOf(b)
	x.Survey = cl.Survey
	if hasParts || !incident.HasAllOldDisks(cl, b) {
		return x
	}
	x.Missing = missingLogs(cl, b)
	wasUsed := func(d *logdir.LogDir) bool {
		hasMetadata := d.Metadata != nil && d.Metadata.ActiveLog() != nil
		return hasMetadata || d.HighWatermarks != nil || len(d.Partitions) > 0
	}
	hasSnapshot := len(cl.MetadataCopies) > 0 && cl.MetadataCopies[0].Log.EndOffset > 0
	x.IsEmpty = cl.State == nil && !hasSnapshot && !slices.ContainsFunc(b.Dirs, wasUsed)
	x.lastStart = sync.OnceValue(func() model.KeptEnds { return rejoin.LastStart(context.Background(), cl, b) })
	// Without metadata, a partition that was created meanwhile looks like one on a disk that was not given.
	if cl.State == nil && cl.Survey != nil && len(notOnDisk(cl.Survey, b)) > len(x.Missing) {
		return x
	}
	x.Own = map[string]string{}
	x.Free = map[string]int64{}
	x.Device = map[string]uint64{}
	for _, d := range b.Dirs {
		// A lock file that was copied without its time is newer than what the broker wrote after it.
		created := d.UnlockedSinceMs()
		hasRunSince := d.HighWatermarks != nil && cl.Disks[b].Window.Times.Of(d.HighWatermarks.File).UnixMilli() > created
		isOwn := d.Live || (created > 0 && hasRunSince)
		isOwn = isOwn || (cl.Survey != nil && hasRunIn(d, cl.Disks[b].Window.Times, x.StoppedMs))
		if isOwn && d.Collected == nil {
			x.Own[d.Path] = d.HostPath
			if d.Space != nil {
				x.Free[d.Path] = d.Space.Free
				x.Device[d.Path] = d.Space.Device
			}
		}
	}
	if x.IsWhole() {
		x.DownForMs = sinceCheckpoint(cl, b).Milliseconds()
	}
	return x
}

// sinceCheckpoint returns the age of a broker's newest high watermarks by this machine's clock, or 0 if it has none.
func sinceCheckpoint(cl *model.Cluster, b *logdir.Broker) time.Duration {
	var ages []time.Duration
	for _, d := range b.Dirs {
		if d.HighWatermarks == nil {
			continue
		}
		if written := cl.Disks[b].Window.Times.Of(d.HighWatermarks.File); !written.IsZero() {
			ages = append(ages, time.Since(written))
		}
	}
	if len(ages) == 0 {
		return 0
	}
	return slices.Min(ages)
}

// userOf returns the owner of a broker's files. It returns "" for root, whose files may be a copy.
func userOf(b *logdir.Broker) string {
	for _, d := range b.Dirs {
		if user := d.User(); user.Known && user.UID != 0 {
			return fmt.Sprint(user.UID, ":", user.GID)
		}
	}
	return ""
}

// missingLogs describes the missing directories of a broker, apart from those that the metadata do not assign to it.
func missingLogs(cl *model.Cluster, b *logdir.Broker) (list []OwnLog) {
	seen := map[string]bool{}
	for _, d := range b.Dirs {
		for _, p := range logdir.MissingDirs(d) {
			if seen[p.Name] {
				continue
			}
			seen[p.Name] = true
			x := OwnLog{ElectedPartition: predict.ElectedPartition{Name: p.Name, Topic: p.Topic, Number: p.Number}, IsMissing: true}
			x.OwnLog = model.OwnLog{Broker: cl.BrokerRefs[b], LogDir: d.Path, HasCleanMarker: d.CleanShutdown}
			x.IsCleaned = d.Named(p.Topic, p.Number).Cleaner().IsListed()
			changes := changesOf(cl, p.Topic, p.Number)
			x.Standing = model.StandingOf(changes, x.Broker)
			x.IsUnelectable = len(changes) > 0 && model.IsUnelectable(lists.LastOrNil(changes), x.Broker)
			if cl.State == nil || (len(changes) > 0 && x.Broker.In(lists.Last(changes).Replicas)) {
				list = append(list, x)
			}
		}
	}
	lists.SortBy(list, func(x OwnLog) string { return x.Name })
	return list
}

// changesOf returns the history of a partition that exists, and that the operator has not given up.
func changesOf(cl *model.Cluster, topic string, partition int32) []kraft.Change {
	if cl.State == nil {
		return nil
	}
	for _, t := range cl.State.TopicByName(topic) {
		id := kraft.PartitionID{Topic: t.ID, Partition: partition}
		isGone := t.RemovedAt >= 0 || (cl.DiskLosses[id] != nil && cl.DiskLosses[id].AllDead)
		if p := cl.State.Partitions[id]; p != nil && !isGone {
			return p.Changes
		}
	}
	return nil
}

// addOwnLogs adds the replicas of a partition, and notes whether a start alone would cure all that is wrong with it.
func (r *Restart) addOwnLogs(p *model.Partition, f *model.Facts, differences []*model.Divergence) {
	for _, x := range f.OwnLogs {
		r.OwnLogs = append(r.OwnLogs, OwnLog{ElectedPartition: predict.ElectedPartition{Name: p.Name, Topic: p.Topic, Number: p.Number}, OwnLog: x})
	}
	r.FailedReads += len(p.Errors)
	for _, x := range p.FailingLeftovers {
		if check.Planned(&x) {
			r.NodeFaults = append(r.NodeFaults, x)
		} else {
			r.Blocking = append(r.Blocking, x)
		}
	}
	r.Unexamined = r.Unexamined || (!f.HasOwnLogs && len(p.Live()) > 0)
	for x := range lists.Pointers(p.Findings) {
		isOfOwnLog := slices.ContainsFunc(f.OwnLogs, func(l model.OwnLog) bool { return l.Broker.Name == x.At.Broker })
		concernsSeveral := x.Code == finding.TopicIDMismatch || x.Code == finding.EpochFileOfSibling
		if concernsSeveral && !isOfOwnLog && check.Planned(x) {
			r.NodeFaults = append(r.NodeFaults, *x)
		}
	}
	leader := p.Ruling.Leader
	isServed := p.Ruling.Judged && !p.Ruling.Guess && leader != nil
	for _, b := range f.Stopped {
		isFollower := isServed && *leader != b && !b.In(p.Ruling.Eligible)
		isOnly := len(p.Changes) > 0 && model.StandingOf(p.Changes, b) == model.OnlyReplica
		r.NeedsMoreThanStart = r.NeedsMoreThanStart || (!isFollower && !isOnly)
	}
	for _, d := range differences {
		isLostEnd := d.Ruled && d.Bad == 1 && d.From >= d.B.Log.LogEndOffset
		r.NeedsMoreThanStart = r.NeedsMoreThanStart || !isLostEnd || !slices.Contains(f.Stopped, d.B.Broker)
	}
}

// isHandoverTail reports whether a former leader has only kept the batches that were under way when it shut down. Its start
// truncates them, as in every rolling restart.
func isHandoverTail(p *model.Partition, d *model.Divergence) bool {
	isHandedOver := d.Ruled && slices.Contains(p.HandedOver, d.B.Broker) && (d.Kind == diff.EpochFork || d.Kind == diff.LeaderBehind)
	return isHandedOver || isTailOfOrderlyStop(p, d)
}

// awaitsTruncation reports whether a running follower still has the end of an earlier epoch, which its next fetch removes.
// A copy shows that if the leader changes while it is taken.
func awaitsTruncation(p *model.Partition, f *model.Facts, differences []*model.Divergence) bool {
	return slices.ContainsFunc(differences, func(d *model.Divergence) bool {
		isForkedEnd := d.Ruled && d.Kind == diff.EpochFork && d.EqualFrom == nil
		follower := d.B.Broker
		follows := follower.In(p.Ruling.Eligible) && !slices.Contains(f.Stopped, follower)
		return isForkedEnd && follows && !slices.Contains(f.Forked, follower)
	})
}

// StopsBroker reports whether a full disk has to be dealt with before any other step.
func (d *Disks) StopsBroker() bool {
	return slices.ContainsFunc(d.Full, func(x check.FullDisk) bool { return x.Stops() })
}
