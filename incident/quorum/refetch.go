package quorum

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// FindRefetching fills Cluster.Refetching with the nodes that cannot rely on their own metadata.
func FindRefetching(inc *model.Inputs, cl *model.Cluster) {
	for _, b := range cl.Brokers {
		if mustRefetch(inc, cl, b) {
			cl.Refetching = append(cl.Refetching, cl.BrokerRefs[b])
		}
	}
}

// mustRefetch reports whether a node has lost metadata, or has some that newer ones contradict. A copy
// that merely ends earlier than the others is normal.
func mustRefetch(inc *model.Inputs, cl *model.Cluster, b *logdir.Broker) bool {
	if len(cl.MetadataCopies) == 0 || cl.IsAlone() || !slices.ContainsFunc(b.Dirs, formattedForKRaft) {
		return false
	}
	s, ok := metadataAfterStart(inc, cl, b)
	switch own := cl.Disks[b].Metadata; {
	case !ok || s.other != nil:
		return false
	case s.end == 0: // a node that was only formatted has nothing to lose
		return s.reached > 0 || b.HasPartitions()
	case s.lost() || own != nil && diverges(cl.Metadata, own):
		return true
	}
	return !inc.CopiedRunning(cl.BrokerRefs[b]) && appliedOffset(cl, b) >= s.end
}

// appliedOffset returns the highest metadata offset that a node's partitions prove it has applied, or -1.
// A node applies only committed records.
func appliedOffset(cl *model.Cluster, b *logdir.Broker) int64 {
	applied := int64(-1)
	for _, d := range b.Dirs {
		for _, p := range d.Partitions {
			if cl.Metadata == nil || p.State != logdir.Live {
				continue
			}
			known := cl.Metadata.Partitions[partitionID(p)]
			if known == nil {
				continue
			}
			var epoch int32
			if p.Epochs != nil && len(p.Epochs.Entries) > 0 {
				epoch = lists.Last(p.Epochs.Entries).Epoch
			}
			change, found := lists.Find(known.Changes, func(c kraft.Change) bool { return c.LeaderEpoch == epoch })
			if found && !change.FromSnapshot && !change.Uncertain {
				applied = max(applied, change.Offset)
			}
		}
	}
	return applied
}

// outvotes reports whether a voter whose metadata end at an offset belongs to a majority that lacks a committed record.
// That majority can elect one of its members, and the other voters then truncate the record.
func outvotes(inc *model.Inputs, cl *model.Cluster, end int64) bool {
	if cl.Metadata == nil || end >= cl.Metadata.EndOffset || anyCopiedRunning(inc, cl) {
		return false
	}
	voters := model.VoterIDs(cl)
	var ends []int64
	for _, id := range voters {
		newest := int64(-1)
		for _, c := range cl.MetadataCopies {
			if c.Broker.Is(id) {
				newest = max(newest, c.Log.EndOffset, 0)
			}
		}
		if newest >= 0 {
			ends = append(ends, newest)
		}
	}
	if slices.Sort(ends); len(ends) <= len(voters)/2 {
		return false
	}
	end = max(end, ends[len(voters)/2])
	return end < cl.Metadata.EndOffset && slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool { return appliedOffset(cl, b) >= end })
}

// hasIntactMajority reports whether the inputs show a majority of voters with their metadata.
func hasIntactMajority(cl *model.Cluster) bool {
	voters := model.VoterIDs(cl)
	intact := lists.Without(voters, func(id int32) bool {
		b := cl.Broker(id)
		return b == nil || cl.Disks[b].Metadata == nil || slices.Contains(cl.Refetching, cl.BrokerRefs[b])
	})
	return len(intact) > len(voters)/2
}
