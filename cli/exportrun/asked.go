package exportrun

import (
	"slices"

	"kafsck/broker/groupreset"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica/visibility"
	"kafsck/report/inventory"
	"kafsck/verdict"
)

// This file has what differs if the running cluster stands for the leader's log. kafsck-restore compares the batches then.

// besideRunningLeader returns the only replica among the inputs if the cluster has named its leader, and otherwise nil.
func besideRunningLeader(p *model.Partition) (own *model.Copy, why string) {
	live := p.ReadableLive()
	if p.Ruling.Basis != model.LeaderByCluster || !p.Ruling.Judged || len(live) != 1 {
		return nil, ""
	}
	if isLeaderUnread(p) {
		return live[0], "the epochs and offsets of the leader, " + p.Ruling.Leader.Label()
	}
	return live[0], "which is in sync with the leader, " + p.Ruling.Leader.Label()
}

// isLeaderUnread reports whether no log among the inputs has the batches that have replaced the lost ones.
func isLeaderUnread(p *model.Partition) bool {
	return p.Ruling.Basis == model.LeaderByCluster && p.Asked != nil && p.Asked.Outcome != model.AskedSynced
}

// describeRunningLeader replaces what the broker's own metadata say about the leader.
func describeRunningLeader(p *model.Partition, a *inventory.ExportedAgainst, d *receipt.ExportedPartition) {
	d.WithoutLeader = p.Ruling.Outline != nil
	d.MayLackGroups = p.Asked != nil && model.AnyCounts(p.Losses)
	if !isLeaderUnread(p) {
		return
	}
	a.Broker = verdict.BrokerRefs(p.Asked.State.Leader)[0]
	a.Dir = ""
	if len(p.Losses) > 0 {
		d.LeaderEpoch = &p.Asked.State.LeaderEpoch
	}
}

// settledReaders adds the groups that the restore of an earlier export of this loss has dealt with. They may have read on since, and
// must not go back again.
func (x *Exporter) settledReaders(p *model.Partition, d *receipt.ExportedPartition) {
	for _, line := range x.known.Of(p.Cluster.ID, p.TopicID, p.Name) {
		if !d.MayLackGroups || line.Restore == nil || len(line.Unfinished) == 0 {
			continue
		}
		for _, done := range line.Restore.Resets {
			settled := groupreset.Reader{Group: done.Group, Kind: done.Kind, Topic: p.Topic, TopicID: p.TopicID, Partition: p.Number,
				Fork: done.To, Epoch: -1, Position: max(done.To, 0), Risk: groupreset.Safe}
			d.Groups = append(lists.Without(d.Groups, done.Settles), settled)
		}
	}
}

// noteUnproved lists an exported record that has no marker, if no closing check is going to ask for its outcome.
func noteUnproved(p *model.Partition, d *receipt.ExportedPartition, r *export.Record) {
	lacksMarker := r.State == visibility.Open || r.State == visibility.Hanging
	if p.Asked == nil || !lacksMarker || r.Control {
		return
	}
	for t := range lists.Pointers(d.Unproved) {
		if t.ProducerID == r.ProducerID && t.ProducerEpoch == r.ProducerEpoch && t.Epoch == r.LeaderEpoch {
			t.From = min(t.From, r.Offset)
			t.To = max(t.To, r.Offset+1)
			return
		}
	}
	offsets := receipt.EpochRange{Epoch: r.LeaderEpoch, From: r.Offset, To: r.Offset + 1}
	d.Unproved = append(d.Unproved, receipt.UnprovedTransaction{ProducerID: r.ProducerID, ProducerEpoch: r.ProducerEpoch, EpochRange: offsets})
}

// dropProved leaves in each partition only the transactions whose outcome the trace has not found either.
func (x *Exporter) dropProved() {
	proved := slices.Clone(x.committed)
	for _, part := range x.trace.Unwanted {
		proved = append(proved, part.Line())
	}
	for _, d := range x.lost {
		d.Unproved = lists.Without(d.Unproved, func(u receipt.UnprovedTransaction) bool {
			return slices.ContainsFunc(proved, func(t receipt.CommittedTransaction) bool {
				return t.Partition == d.Partition && t.Has(u.ProducerID, u.ProducerEpoch, u.From, u.Epoch) && t.Has(u.ProducerID, u.ProducerEpoch, u.To-1, u.Epoch)
			})
		})
	}
}

// truncatedTail returns the records that an ordinary failover takes from the replica.
func truncatedTail(p *model.Partition) []model.Loss {
	if p.Asked == nil {
		return nil
	}
	return p.Asked.Tail
}

func isTruncatedTail(p *model.Partition, piece *model.Loss) bool {
	return slices.ContainsFunc(truncatedTail(p), func(l model.Loss) bool {
		return l.Overlaps(*piece.From, *piece.To) && lists.ContainsAny(l.Epochs, piece.Epochs)
	})
}
