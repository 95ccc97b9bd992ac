package usage

import (
	"fmt"
	"math"
	"slices"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// This file has the remedies for faults that keep data on disk. They free only data that the
// settings already allow to be deleted.

// These limit the number of names in one command, which must fit in a terminal's input line.
const (
	maxPartitions = 40
	maxTopics     = 5
)

func someTopics(list []*Replica) string { return words.Some(topicsOf(list), 2) }

// deleteMisdated handles segments that retention keeps only because their timestamps are in the
// future. It proposes to delete those that were really written before the retention period.
func (r *Report) deleteMisdated(list []*Replica) []Remedy {
	t, s := list[0].Topic, list[0].settings
	if ownedBySystem(t) || s.Uploads() { // the command would also delete from remote storage
		return nil
	}
	// The command acts at once, so it must not be based on a time in the future.
	now := min(r.AtMs, r.NowMs)
	var starts []kafkacmd.LogStart
	startOf := func(x *Replica) int {
		return slices.IndexFunc(starts, func(s kafkacmd.LogStart) bool { return s.Partition == x.Dir.Partition })
	}
	for _, x := range list {
		offset := expiredTo(x, now)
		i := startOf(x)
		switch {
		case offset <= x.Rest.LogStart:
		case i >= 0:
			starts[i].Offset = min(starts[i].Offset, offset)
		case len(starts) < maxPartitions:
			starts = append(starts, kafkacmd.LogStart{Topic: t.Name, Partition: x.Dir.Partition, Offset: offset})
		}
	}
	ms, _ := s.Limits()
	m := Remedy{Deletes: true, Commands: []string{kafkacmd.DeleteRecords(r.Release(t.Cluster), starts)},
		What: fmt.Sprintf("Delete the segments that were written more than %s ago from %s of %s, and correct the producer's timestamps.", duration(ms), words.Partitions(len(starts)), t.Name),
		Cost: "Their records are deleted permanently, including those dated in the future."}
	for _, x := range t.Replicas {
		if i := startOf(x); i >= 0 {
			after := x.Rest
			after.LogStart = max(after.LogStart, starts[i].Offset)
			m.Bytes += dueBytes(&after, &x.settings.LogConfig, now)
		}
	}
	return []Remedy{m}
}

// expiredTo returns the offset below which a log is really older than its retention period. It
// ignores timestamps in the future. A segment with such a timestamp is dated by its file's
// modification time or by the next segment, whichever is earlier. This is safe because neither time
// can be before the segment's last write.
func expiredTo(x *Replica, nowMs int64) int64 {
	l := x.Rest
	l.Segments = slices.Clone(l.Segments)
	next := int64(math.MaxInt64)
	for i := range slices.Backward(l.Segments) {
		s := &l.Segments[i]
		if s.InFuture(nowMs) {
			s.MaxTimestamp = min(s.ModifiedMs, next)
		}
		if !misdated(s) {
			next = s.Date()
		}
	}
	due := broker.Retention(&l, &x.settings.LogConfig, nowMs).Segments()
	return l.Segments[min(due, len(l.Segments)-1)].Base
}

func (r *Report) rebuildTimeIndexes(list []*Replica) []Remedy {
	list = lists.Filter(list, isHeld)
	plan := []string{"kafsck", "repair", "plan", "--all", "--only", "rebuild-timeindex"}
	if topics := topicsOf(list); len(topics) <= maxTopics {
		for _, topic := range topics {
			plan = append(plan, "--topic", topic)
		}
	}
	return []Remedy{{
		Bytes: sum(list, func(x *Replica) int64 { return x.dueWithIndexes }),
		What:  fmt.Sprintf("Stop %s, rebuild the time indexes of %s on its own disks, and start it again.", brokers(list), someTopics(list)),
		Cost:  "The broker is down meanwhile. Retention then deletes the records that have expired.",
		Commands: []string{
			visible.Command(append(plan, "--out", "plan.json", "LOGDIR")...),
			"kafsck repair apply plan.json --in-place",
		},
	}}
}

// addRelease adds to m the bytes that retention or the cleaner can free once the fault is fixed.
// The function change applies the fix to a copy of each replica's log and settings.
func (r *Report) addRelease(m *Remedy, list []*Replica, change func(*broker.StoredLog, *broker.LogConfig)) {
	for _, x := range list {
		l, c := x.Rest, x.settings.LogConfig
		change(&l, &c)
		if due := dueBytes(&l, &c, r.AtMs); due > 0 {
			m.Bytes += due
		} else if broker.Cleaning(&l, &c, r.AtMs).Chosen {
			m.addCompaction([]*Replica{x})
		}
	}
}

func (r *Report) underReplicated(list []*Replica) []string {
	return kafkacmd.Describe(r.Release(list[0].Topic.Cluster), "--under-replicated-partitions")
}

func (r *Report) restoreISR(list []*Replica) []Remedy {
	running := map[int32]bool{}
	for _, d := range r.Disks {
		running[d.Node.Ref.ID] = running[d.Node.Ref.ID] || d.Dir.Live
	}
	var absent []int32
	for _, x := range list {
		if state := x.state(); state != nil {
			absent = append(absent, lists.Without(state.Replicas, func(id int32) bool { return running[id] || slices.Contains(state.ISR, id) })...)
		}
	}
	who := "the brokers that the command lists under Replicas but not under Isr"
	if absent = lists.Distinct(absent); len(absent) > 0 {
		who = words.Named("broker", words.Each(absent), 5)
	}
	m := Remedy{What: fmt.Sprintf("Bring the replicas of %s back in sync: start %s. The command lists the partitions that are still out of sync.", someTopics(list), who),
		Cost:     "The followers fetch what they lack. Run kafsck predict start on a stopped broker before you start it.",
		Commands: []string{visible.Command(r.underReplicated(list)...)}}
	r.addRelease(&m, list, func(l *broker.StoredLog, _ *broker.LogConfig) { *l = l.Committed() })
	return []Remedy{m}
}

// abortTransactions proposes to abort only the transactions that Kafka's own tool reports as
// hanging, because the coordinator may be about to commit one that merely looks old.
func (r *Report) abortTransactions(list []*Replica) (out []Remedy) {
	t := list[0].Topic
	byPartition := map[int32][]*Replica{}
	for _, x := range list {
		if x.Held {
			lists.AppendAt(byPartition, x.Dir.Partition, x)
		}
	}
	for _, x := range list {
		same := byPartition[x.Dir.Partition]
		if len(same) == 0 || same[0] != x || !kafkacmd.TransactionsTool.In(r.Release(t.Cluster)) {
			continue
		}
		find := kafkacmd.Transactions("find-hanging", t.Name, x.Dir.Partition)
		row := fmt.Sprintf(`^\S+\s+\S+\s+%d\s`, x.log.Producer)
		abort := append(kafkacmd.Transactions("abort", t.Name, x.Dir.Partition), "--start-offset", fmt.Sprint(x.Rest.OpenTransaction))
		m := Remedy{What: fmt.Sprintf("Abort the transaction at offset %d of %s. The command does so only if Kafka confirms that it hangs.", x.Rest.OpenTransaction, x.Dir.Name()),
			Cost:     "The records of that transaction are discarded. If it was committed in other partitions, see kafsck txns first.",
			Commands: []string{visible.Command(find...) + " | " + visible.Command("grep", "-E", row) + " && " + visible.Command(abort...)}}
		r.addRelease(&m, same, func(l *broker.StoredLog, _ *broker.LogConfig) { l.OpenTransaction, l.UploadedTo = -1, math.MaxInt64 })
		out = append(out, m)
	}
	return out
}

const restartCost = "Partitions without another in-sync replica are offline during the restart."

// restartCleaner proposes to check the logs and then restart the cleaner. The check comes first
// because the cleaner gives up on a log at a damaged batch, and would do so again.
func (r *Report) restartCleaner(list []*Replica) []Remedy {
	check := []string{"--level", "records"}
	if topics := topicsOf(list); len(topics) <= maxTopics {
		for _, topic := range topics {
			check = append(check, "--partition", topic+"-[0-9]*")
		}
	}
	m := Remedy{What: fmt.Sprintf("Check %s and repair any damage. Then restart %s, which makes the cleaner try again.", someTopics(list), brokers(list)),
		Cost: restartCost, Commands: []string{r.Again("check", check...)}}
	m.addCompaction(list)
	return []Remedy{m}
}

func (r *Report) enableCleaner(list []*Replica) []Remedy {
	m := Remedy{What: "Set log.cleaner.enable=true and log.cleaner.threads=1 in server.properties, and restart " + brokers(list) + ". Before each restart, wait until the command lists nothing.",
		Cost: restartCost, Commands: []string{visible.Command(r.underReplicated(list)...)}}
	r.addRelease(&m, list, func(_ *broker.StoredLog, c *broker.LogConfig) { c.CleanerDisabled = false })
	return []Remedy{m}
}

func (r *Report) resumeUploads(list []*Replica) []Remedy {
	t := list[0].Topic
	m := Remedy{Cost: tieredCost,
		What:     "Let the leaders of " + someTopics(list) + " write to remote storage again. Their server.log has the error.",
		Commands: []string{visible.Command("grep", "-A3", "Error occurred while copying log segments", "server.log")}}
	if kafkacmd.TieredOffsets.In(r.Release(t.Cluster)) {
		m.Commands = append(m.Commands, visible.Command(kafkacmd.LatestTiered(t.Name)...))
	}
	// An active segment that is not uploaded yet is not a fault: the broker rolls and uploads it by
	// itself.
	waiting := lists.Without(list, func(x *Replica) bool { return x.uploadsUnknown || len(x.Rest.Segments) < 2 })
	r.addRelease(&m, waiting, func(l *broker.StoredLog, _ *broker.LogConfig) { l.UploadedTo = math.MaxInt64 })
	return []Remedy{m}
}

// brokers names the brokers of some replicas, for a step that is done on each in turn.
func brokers(list []*Replica) string {
	var names []string
	for _, x := range list {
		names = lists.AppendNew(names, x.Disk.Node.Ref.Name)
	}
	if len(names) == 1 {
		return "broker " + names[0]
	}
	return "one broker at a time (" + words.Some(names, 5) + ")"
}
