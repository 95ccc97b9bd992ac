package inspect

import (
	"fmt"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// absentReplica is a replica that the metadata assign to a broker whose directories lack it.
type absentReplica struct {
	name string
	// disk is the directory.id that it is assigned to, if the broker has no such directory among the inputs.
	disk string
	// lastEligible is set if this is the only broker that Kafka may elect.
	lastEligible bool
	// uncovered is set if all assigned brokers are among the inputs, and none of them has the partition.
	uncovered bool
	// assigned are all brokers that should have a replica of the partition.
	assigned []int32
	// isInSyncElsewhere is set if another member of the ISR, or an eligible leader replica, has the partition among the inputs.
	isInSyncElsewhere bool
}

// brokerHoldings is what the directories of one broker hold.
type brokerHoldings struct {
	partitions map[string]bool // by name, in any state
	disks      map[string]bool // by directory.id; nil if a directory has none
}

// holdingsOf returns nil where the inputs are only a part of a directory, so that an absence means nothing.
func holdingsOf(b *logdir.Broker) *brokerHoldings {
	h := &brokerHoldings{partitions: map[string]bool{}, disks: map[string]bool{}}
	for _, d := range b.Dirs {
		if d.Partial || d.Bare || d.Incomplete || !b.IDKnown {
			return nil
		}
		for _, p := range d.Partitions {
			h.partitions[p.Name()] = true
		}
		if d.Meta == nil || d.Meta.DirectoryID == "" {
			h.disks = nil
		} else if h.disks != nil {
			h.disks[d.Meta.DirectoryID] = true
		}
	}
	return h
}

// absentReplicas finds the selected replicas that the brokers of a cluster should have and do not. With givenDisksOnly,
// it leaves out those that may be on another disk of their broker.
func absentReplicas(inc *model.Inputs, cl *model.Cluster, givenDisksOnly bool) map[*logdir.Broker][]absentReplica {
	if cl.State == nil {
		return nil
	}
	holdings, present := map[*logdir.Broker]*brokerHoldings{}, map[string]bool{}
	for _, b := range cl.Brokers {
		holdings[b] = holdingsOf(b)
		for _, d := range b.Dirs {
			for _, p := range d.Partitions {
				present[p.Name()] = present[p.Name()] || !isLeftBehind(cl, p)
			}
		}
	}
	if len(present) == 0 {
		return nil // only the metadata were copied
	}
	elsewhere := map[*logdir.Broker][]string{}
	if givenDisksOnly {
		for _, b := range cl.Brokers {
			elsewhere[b] = OtherDisks(cl, b)
		}
	}
	out := map[*logdir.Broker][]absentReplica{}
	for id, p := range cl.State.Partitions {
		t, last := cl.State.Topics[id.Topic], lists.LastOrNil(p.Changes)
		if t == nil || t.RemovedAt >= 0 || last.Uncertain || !inc.Selects(t.Name, id.Partition) {
			continue
		}
		name := fmt.Sprintf("%s-%d", t.Name, id.Partition)
		for i, node := range last.Replicas {
			b := cl.Broker(node)
			h := holdings[b]
			if h == nil || h.partitions[name] || slices.Contains(last.Adding, node) || slices.Contains(last.Removing, node) {
				continue
			}
			r := absentReplica{name: name, assigned: last.Replicas}
			if i < len(last.Directories) && !last.Directories[i].IsReservedDirectory() && h.disks != nil && !h.disks[last.Directories[i].String()] {
				r.disk = last.Directories[i].String()
			}
			hasNoDisk := i >= len(last.Directories) || last.Directories[i].IsReservedDirectory()
			if slices.Contains(elsewhere[b], r.disk) || (hasNoDisk && len(elsewhere[b]) > 0) {
				continue
			}
			// If the disk is among the inputs, the directory may have been created after the copy, or the entire topic
			// may have been left out of the copy.
			_, hasAnyDirectory := present[name]
			leftOut := !hasAnyDirectory && len(h.partitions) > 0
			if r.disk == "" && (leftOut || inc.CopiedRunning(cl.BrokerRefs[b]) || !knowsAssignment(cl, b, p.Changes)) {
				continue
			}
			eligible := slices.Concat(last.ISR, last.ELR)
			r.lastEligible = len(last.Replicas) > 1 && slices.Equal(eligible, []int32{node})
			isLost := cl.DiskLosses[id] != nil && cl.DiskLosses[id].AllDead
			r.uncovered = !present[name] && !model.LacksAnyOf(cl, last.Replicas) && !isLost
			r.isInSyncElsewhere = slices.ContainsFunc(eligible, func(id int32) bool {
				other := holdings[cl.Broker(id)]
				return other != nil && other.partitions[name]
			})
			lists.AppendAt(out, b, r)
		}
	}
	for _, list := range out {
		lists.SortBy(list, func(a absentReplica) string { return a.name })
	}
	return out
}

// isLeftBehind reports whether a directory is that of a former replica, which lacks all that was written since.
func isLeftBehind(cl *model.Cluster, p *logdir.Partition) bool {
	part := cl.State.Partitions[kraft.PartitionID{Topic: p.TopicID, Partition: p.Partition}]
	if p.State != logdir.Stray || part == nil {
		return p.State == logdir.Delete
	}
	b := p.LogDir.Broker
	return b.IDKnown && !slices.Contains(lists.Last(part.Changes).Replicas, b.ID)
}

// OtherDisks returns the directory ids in a broker's last registration that are not among the inputs. It returns nil if
// a given directory is not registered, because that one may have replaced a lost disk.
func OtherDisks(cl *model.Cluster, b *logdir.Broker) []string {
	if cl.Metadata == nil || !b.IDKnown || cl.Metadata.Brokers[b.ID] == nil {
		return nil
	}
	registered := words.Each(lists.Last(cl.Metadata.Brokers[b.ID].Events).LogDirs)
	others := slices.Clone(registered)
	for _, d := range b.Dirs {
		if d.Metadata != nil && len(d.Partitions) == 0 && d.HighWatermarks == nil {
			continue // a separate metadata.log.dir is not registered
		}
		if d.Meta == nil || !slices.Contains(registered, d.Meta.DirectoryID) {
			return nil
		}
		others = slices.DeleteFunc(others, func(id string) bool { return id == d.Meta.DirectoryID })
	}
	return others
}

// knowsAssignment reports whether a broker can have created its replica. It cannot if its own copy of the
// metadata ends before the assignment, as when a topic is created while it is down. A broker without such a
// copy has lost that too.
func knowsAssignment(cl *model.Cluster, b *logdir.Broker, changes []kraft.Change) bool {
	first := len(changes) - 1
	for first > 0 && slices.Contains(changes[first-1].Replicas, b.ID) {
		first--
	}
	own := cl.Disks[b].Metadata
	return own == nil || own.EndOffset == 0 || own.EndOffset > changes[first].Offset || changes[first].FromSnapshot && slices.Contains(changes[first].ISR, b.ID)
}

// missingReplicas makes one finding for each broker that lacks replicas.
func missingReplicas(inc *model.Inputs, cl *model.Cluster) (out []finding.Finding) {
	absent := absentReplicas(inc, cl, inc.Options.GivenDisksOnly)
	for _, b := range cl.Brokers {
		if list := absent[b]; len(list) > 0 {
			out = append(out, replicasMissing(cl.BrokerRefs[b].Name, list))
		}
	}
	return out
}

func replicasMissing(broker string, list []absentReplica) finding.Finding {
	var names, lastEligible words.Phrases
	disks := map[string]int{}
	for _, r := range list {
		names.Add(r.name)
		if r.disk != "" {
			disks[r.disk]++
		}
		if r.lastEligible {
			lastEligible.Add(r.name)
		}
	}
	f := finding.Finding{Code: finding.ReplicasMissing, Severity: finding.Warning, Count: len(list), At: check.Subject{Broker: broker}.At(""), Next: check.Next(finding.ReplicasMissing),
		Summary: words.Count(len(list), "replica assigned to this broker is", "replicas assigned to this broker are") + " missing from its log directories, so " +
			words.Plural(len(list), "that partition has", "those partitions have") + " one replica fewer"}
	f.AddClaim("missing: %s", words.Some(names, 4))
	for _, id := range lists.SortedKeys(disks) {
		f.AddClaim("%[2]s of these replicas were on the disk with directory.id %[1]s, which is not among the inputs", id, words.Comma(disks[id]))
	}
	if len(lastEligible) > 0 {
		f.Next = "If a disk was left out of the copy, add it. Otherwise keep this broker stopped until the other replicas of " + words.Some(lastEligible, 3) +
			" are copied and one of them is elected. This broker is the last eligible leader. If it leads with an empty log, the other replicas truncate theirs."
	}
	return f
}

// uncoveredPartitions names the partitions whose only replicas are on missing disks.
func uncoveredPartitions(inc *model.Inputs, cl *model.Cluster) (names []string) {
	read := map[string]bool{} // also on a disk whose meta.properties names another cluster
	for p := range inc.Case.AllPartitions() {
		if !isLeftBehind(cl, p) && p.HasTopicID && cl.State.Topics[p.TopicID] != nil {
			read[p.Name()] = true
		}
	}
	for _, list := range absentReplicas(inc, cl, inc.Options.GivenDisksOnly) {
		for _, r := range list {
			if r.uncovered && !read[r.name] && !wasOnNewDisk(cl, r.name) {
				names = append(names, r.name)
			}
		}
	}
	return lists.Distinct(names)
}
