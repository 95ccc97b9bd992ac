package loss

import (
	"fmt"
	"slices"
	"sort"

	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
)

// emptyLeaderTraces finds the leaders that began again at offset 0 on a new disk. The last in-sync replica stops, its disk
// is replaced, and the controller elects it again, without ELR even cleanly. The other replicas then truncate everything.
func emptyLeaderTraces(p *model.Partition, leader *model.Copy) (out []model.Loss) {
	if p.Stale {
		return nil
	}
	var epochs []int32
	for i := range p.Changes {
		c := &p.Changes[i]
		// A new meta.properties gives an old disk a new id too, but that disk keeps its earlier epochs.
		isEmpty := !hasEpochBetween(leader, 0, c.LeaderEpoch) && returnedWithNewDisk(p, c)
		// addLostDisks reports the case that all replicas have new disks, unless retention hides where the log began again.
		isReported := p.DiskLoss() != nil && p.DiskLoss().NextEpoch == c.LeaderEpoch && leader.Log.LogStartOffset == 0
		if isEmpty && !isReported {
			l := trace(0, 0, model.CauseUnknown, commitment.Evidence{Kind: commitment.LostDisksKind, Says: commitment.Unknown, Source: metadataSource(p, c.Offset),
				Claim: fmt.Sprintf("broker %d was elected for epoch %d with a new disk, which had none of the earlier records", c.Leader, c.LeaderEpoch)})
			l.To = nil
			l.Records = nil
			l.Epochs = append(l.Epochs, slices.Compact(epochs)...)
			out = append(out, l)
			epochs = nil
		}
		if c.Leader >= 0 {
			epochs = append(epochs, c.LeaderEpoch)
		}
	}
	return out
}

// returnedWithNewDisk reports whether a change elects a broker that was in sync under the previous leader,
// but no longer has the directory in which its replica was then.
func returnedWithNewDisk(p *model.Partition, elected *kraft.Change) bool {
	if !elected.LeaderWritten || elected.Leader < 0 || elected.Uncertain {
		return false
	}
	var before *kraft.Change
	first := sort.Search(len(p.Changes), func(i int) bool { return p.Changes[i].Offset >= elected.Offset })
	for i := range slices.Backward(p.Changes[:first]) {
		before = &p.Changes[i]
		if before.Leader >= 0 {
			break
		}
	}
	broker := p.Cluster.State.Brokers[elected.Leader]
	if before == nil || broker == nil || !slices.Contains(slices.Concat(before.ISR, before.ELR), elected.Leader) {
		return false
	}
	i := slices.Index(before.Replicas, elected.Leader)
	if i < 0 || i >= len(before.Directories) || before.Directories[i].IsReservedDirectory() {
		return false
	}
	return slices.ContainsFunc(broker.EventsIn(before.Offset+1, elected.Offset-1), func(e kraft.BrokerEvent) bool {
		return e.Kind == kraft.Registered && len(e.LogDirs) > 0 && !slices.Contains(e.LogDirs, before.Directories[i])
	})
}
