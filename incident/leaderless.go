package incident

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// This file says why clients get nothing although no file is at fault. None of it is a loss.

const (
	offsetsTopic = "__consumer_offsets"
	namesInNote  = 3
)

// leaderless returns the partitions that had no leader while another broker among the inputs ran, each with the brokers that it
// waits for. A cluster that was stopped as a whole has none.
func leaderless(cl *model.Cluster, selects func(topic string, partition int32) bool) map[string][]int32 {
	if cl.State == nil {
		return nil
	}
	var lastStart int64
	for _, b := range cl.Brokers {
		if !b.IDKnown || cl.State.Brokers[b.ID] == nil {
			continue
		}
		if model.IsInService(cl, b.ID) && cl.Disks[b].Activity.IsAssumedToServe() {
			lastStart = math.MaxInt64
		}
		for _, e := range cl.State.Brokers[b.ID].Events {
			if e.Kind == kraft.Registered && !e.FromSnapshot {
				lastStart = max(lastStart, e.TimeMs)
			}
		}
	}
	awaited := map[string][]int32{}
	for id, p := range cl.State.Partitions {
		t := cl.State.Topics[id.Topic]
		if t == nil || t.RemovedAt >= 0 || !selects(t.Name, id.Partition) {
			continue
		}
		if last := lists.Last(p.Changes); last.Leader < 0 && lastLedMs(cl, p.Changes) < lastStart {
			// The last known leader may run, and still wait for the ELR to become empty.
			down := lists.Without(last.LastKnownELR, func(id int32) bool { return model.IsInService(cl, id) })
			hasLostDisk := func(broker int32) bool { return runsWithoutDisk(cl, p.Changes, broker) }
			awaited[fmt.Sprint(t.Name, "-", id.Partition)] = lists.Without(model.StillAssigned(slices.Concat(last.ISR, last.ELR, down), last.Replicas), hasLostDisk)
		}
	}
	return awaited
}

// runsWithoutDisk reports whether a broker has registered again without the directory that had its replica under the last
// leader. No election waits for that broker.
func runsWithoutDisk(cl *model.Cluster, changes []kraft.Change, id int32) bool {
	broker := cl.State.Brokers[id]
	for _, c := range slices.Backward(changes) {
		i := slices.Index(c.Replicas, id)
		if c.Leader < 0 {
			continue
		}
		hasDirectory := 0 <= i && i < len(c.Directories) && !c.Directories[i].IsReservedDirectory()
		if broker == nil || !hasDirectory {
			return false
		}
		registered := lists.Last(broker.Events).LogDirs
		return len(registered) > 0 && !slices.Contains(registered, c.Directories[i])
	}
	return false
}

// withoutDisk names the brokers that have come back without the disk of some of the partitions.
func withoutDisk(cl *model.Cluster, partitions map[string][]int32) string {
	var brokers []int32
	for id, p := range cl.State.Partitions {
		t := cl.State.Topics[id.Topic]
		if t == nil || t.RemovedAt >= 0 {
			continue
		}
		if _, isAmong := partitions[fmt.Sprint(t.Name, "-", id.Partition)]; isAmong {
			hasLostDisk := func(broker int32) bool { return runsWithoutDisk(cl, p.Changes, broker) }
			brokers = lists.AppendNew(brokers, lists.Filter(lists.Last(p.Changes).Replicas, hasLostDisk)...)
		}
	}
	return words.When(len(brokers) > 0, ". Their disk was missing at the last start of "+model.BrokerList(lists.Distinct(brokers)))
}

// whileRunning says that the partitions were not merely stopped with the entire cluster.
func whileRunning(cl *model.Cluster) string {
	return words.If(len(cl.State.Brokers) == 1, "although the broker ran", "while other brokers ran")
}

// lastLedMs returns when a partition without a leader lost it. With ZooKeeper, only the next controller records that, so the
// end of the leader's session counts too.
func lastLedMs(cl *model.Cluster, changes []kraft.Change) (ms int64) {
	for _, c := range slices.Backward(changes) {
		if b := cl.State.Brokers[c.Leader]; b != nil {
			return min(ms, lists.Last(b.Events).TimeMs)
		}
		ms = c.TimeMs
	}
	return ms
}

func (inc *Incident) noLeaderNote(format string, args ...any) logdir.Note {
	return logdir.Note{Kind: logdir.NoteNoLeader, Paths: inc.Case.Inputs, Text: fmt.Sprintf(format, args...)}
}

func waitingFor(brokers []int32) string {
	return words.When(len(brokers) > 0, ". The election waits for "+model.BrokerList(lists.Distinct(brokers)))
}

// leaderlessNotes names the selected partitions that nobody serves.
func (inc *Incident) leaderlessNotes() (notes []logdir.Note) {
	for _, cl := range inc.Clusters {
		awaited := leaderless(cl, inc.inputs().Selects)
		if len(awaited) == 0 {
			continue
		}
		brokers := slices.Concat(slices.Collect(maps.Values(awaited))...)
		why := waitingFor(brokers) + withoutDisk(cl, awaited)
		note := inc.noLeaderNote("%s had no leader %s, so clients got nothing%s", words.Few(lists.SortedKeys(awaited), namesInNote), whileRunning(cl), why)
		note.Why = strings.TrimPrefix(why, ". ")
		notes = append(notes, note)
	}
	return notes
}

// CoordinatorNotes names the groups whose partition of __consumer_offsets has no leader, or says that the topic does not exist.
func CoordinatorNotes(inc *Incident, views topics.GroupViews) (notes []logdir.Note) {
	for _, cl := range inc.Clusters {
		if cl.State != nil && len(cl.State.TopicByName(offsetsTopic))+len(views) == 0 {
			notes = append(notes, inc.noLeaderNote("by these metadata, %s was never created. If consumers get nothing, check that offsets.topic.replication.factor is at most the number of brokers", offsetsTopic))
		}
		awaited := leaderless(cl, func(topic string, _ int32) bool { return topic == offsetsTopic })
		var groups []string
		var brokers []int32
		for _, v := range views {
			if ids, found := awaited[fmt.Sprint(offsetsTopic, "-", v.Partition)]; found && v.Cluster == cl {
				groups = append(groups, strconv.Quote(v.Group))
				brokers = append(brokers, ids...)
			}
		}
		if len(groups) > 0 {
			notes = append(notes, inc.noLeaderNote("%s had no coordinator, because a partition of %s had no leader%s", words.Named("group", groups, namesInNote), offsetsTopic, waitingFor(brokers)))
		}
	}
	return notes
}

// UnservedGroupNotes names the partitions without a leader in which groups have a position, and those groups.
func UnservedGroupNotes(inc *Incident, views topics.GroupViews) (notes []logdir.Note) {
	for _, cl := range inc.Clusters {
		awaited := leaderless(cl, func(string, int32) bool { return true })
		var groups, partitions []string
		for _, v := range views {
			if v.Cluster != cl || len(awaited) == 0 {
				continue
			}
			for p := range v.Positions() {
				name := fmt.Sprint(p.Topic, "-", p.Partition)
				if _, found := awaited[name]; found && !p.Deleted {
					groups = append(groups, strconv.Quote(v.Group))
					partitions = append(partitions, name)
				}
			}
		}
		if len(groups) > 0 {
			notes = append(notes, inc.noLeaderNote("%s could not read %s, which had no leader %s",
				words.Named("group", lists.Distinct(groups), namesInNote), words.Few(lists.Distinct(partitions), namesInNote), whileRunning(cl)))
		}
	}
	return notes
}
