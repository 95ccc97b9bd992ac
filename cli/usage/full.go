package usage

import (
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/logdir"
	"kafsck/verdict/runbook"
)

// maxLimited is the maximum number of topics whose retention is lowered to get a broker started.
const maxLimited = 5

// findSteps works out how to restart the brokers that stopped because of a full disk. It proposes nothing if the user has
// chosen topics or settings.
func (r *Report) findSteps() steps.List {
	first := slices.IndexFunc(r.FullDisks, check.FullDisk.Stops)
	if first < 0 || len(r.Set)+len(r.Named)+len(r.NamedPartitions) > 0 {
		return nil
	}
	var stopped []model.BrokerRef
	for _, x := range lists.Filter(r.FullDisks, check.FullDisk.Stops) {
		stopped = lists.AppendNew(stopped, r.diskOf(x.Dir).Node.Ref)
	}
	if len(stopped) > 1 {
		return runbook.ForFullBrokers(stopped, r.Again(""))
	}
	node := r.diskOf(r.FullDisks[first].Dir).Node
	room := runbook.Room{Broker: node.Ref, Release: r.Release(node.Cluster)}
	var done []*Disk
	for _, x := range r.FullDisks {
		if d := r.diskOf(x.Dir); d.Node == node && x.Stops() && !slices.ContainsFunc(done, d.sharesSpace) {
			r.makeRoom(d, &room)
			done = append(done, d)
		}
	}
	if room.Unneeded > 0 {
		room.Move = r.moveCommand()
	}
	if room.Assumed {
		room.Again = r.onBroker("--server-properties", "server.properties")
	}
	room.Verdict = r.verdictOn(node)
	return runbook.ForFullDisk(room)
}

// verdictOn returns the verdict on the directories of a node on which space has been freed, for its own machine.
func (r *Report) verdictOn(node *Node) string {
	var dirs, flags []string
	for _, d := range r.Disks {
		if d.Node == node {
			dirs = append(dirs, d.Dir.Origin())
		}
	}
	if node.Ref.Known {
		flags = []string{"--freed", node.Ref.Name, "--down", node.Ref.Name}
	}
	if r.CommandConfig != "" {
		flags = append(flags, "--command-config", r.CommandConfig)
	}
	return runbook.OnPaths(dirs...)("", flags...)
}

func (r *Report) diskOf(dir *logdir.LogDir) *Disk {
	return r.Disks[slices.IndexFunc(r.Disks, func(d *Disk) bool { return d.Dir == dir })]
}

// sharesSpace reports whether two log directories are known to be on the same file system.
func (d *Disk) sharesSpace(o *Disk) bool {
	return o == d || o.Dir.Collected == nil && o.Dir.Space != nil && o.Dir.Space.Device == d.Dir.Space.Device
}

// makeRoom adds to room the measures that free a quarter of a disk. It starts with unneeded files, and then sets size
// limits on the largest topics. Only a size limit stays effective if clients write faster than before.
func (r *Report) makeRoom(d *Disk, room *runbook.Room) {
	space, shared := d.Dir.Space, lists.Filter(r.Disks, d.sharesSpace)
	ours := sum(shared, func(o *Disk) int64 { return o.Sizes.Used() - o.Sizes.Other - o.Sizes.Kafsck })
	own := lists.Filter(shared, func(o *Disk) bool { return o.Node == d.Node })
	here, leftovers := func(x *Replica) bool { return slices.Contains(own, x.Disk) }, sum(own, (*Disk).movableLeftovers)
	room.Unneeded += leftovers + sum(lists.Filter(r.Replicas, here), (*Replica).movableBytes)
	// Data that expired after the broker stopped frees no lasting space, because the broker will fetch the same amount
	// again.
	freed := leftovers + sum(lists.Filter(r.Replicas, here), func(x *Replica) int64 {
		if x.movableBytes() == 0 {
			return 0
		}
		return min(x.movableBytes(), x.dueAtStop(x.settings.LogConfig))
	})
	kafscks := sum(own, (*Disk).movableOwnFiles)
	room.Own += kafscks
	freed += kafscks
	if foreign := space.Size - space.Free - ours - kafscks; foreign > ours && !space.NoInodes {
		room.Foreign += foreign // records are not deleted to make room for other files
		return
	}
	topics := slices.Clone(r.Topics)
	largestFirst(topics, func(t *Topic) int64 {
		return sum(lists.Filter(t.Replicas, here), func(x *Replica) int64 { return x.Sizes.Records })
	})
	for _, t := range topics {
		list := lists.Filter(t.Replicas, func(x *Replica) bool { return here(x) && x.Err == nil && x.Misdated == 0 })
		if freed >= ours/4 || len(room.Limits) == maxLimited {
			break
		}
		if len(list) == 0 || ownedBySystem(t) || !list[0].settings.Delete || list[0].settings.Compact || list[0].settings.Uploads() ||
			slices.ContainsFunc(room.Limits, func(l runbook.Limit) bool { return l.Topic == t.Name }) {
			continue
		}
		if list[0].settings.Policy.Assumed {
			room.Assumed = true
			return
		}
		// Skip a small topic: the space gained is not worth deleting its records.
		if l := r.sizeLimitFor(list); l.Frees >= ours/50 && l.Frees > 0 {
			room.Limits, freed = append(room.Limits, l), freed+l.Frees
		}
	}
	room.Short = room.Short || freed < ours/10
}

// movableOwnFiles returns the size of kafsck's own files, unless a repair still needs them.
func (d *Disk) movableOwnFiles() int64 {
	if logdir.HasUnfinishedRepair(d.Own) {
		return 0
	}
	return logdir.OwnFileBytes(d.Own)
}

// sizeLimitFor chooses retention.bytes for a topic's replicas on one disk. list has the largest replica first.
// Retention keeps up to one segment more than the limit. A follower may have to fetch all of that before it deletes its
// own old segments, so twice that amount must fit.
func (r *Report) sizeLimitFor(list []*Replica) runbook.Limit {
	kept, segment := list[0].Sizes.Records, int64(0)
	for _, s := range list[0].log.Segments {
		segment = max(segment, s.Size)
	}
	t := list[0].Topic
	l := runbook.Limit{Topic: t.Name, Bytes: roundSize(max(kept/2-segment, kept/4))}
	for _, x := range list {
		config := x.settings.LogConfig
		config.RetentionBytes = l.Bytes
		l.Frees += x.dueAtStop(config) - x.dueAtStop(x.settings.LogConfig)
	}
	l.Move = r.moveCommand("--topic", t.Name, "--set", fmt.Sprint("retention.bytes=", l.Bytes))
	return l
}

// dueAtStop returns how many bytes retention would have deleted under config when the broker last ran.
func (x *Replica) dueAtStop(config broker.LogConfig) int64 {
	return dueBytes(&x.log.StoredLog, &config, x.Disk.Node.RanUntilMs)
}
