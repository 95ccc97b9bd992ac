package inspect

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica"
)

// checkOrigin finds the replicas that this cluster cannot have written, and reports whether it has warned of one.
func checkOrigin(inc *model.Inputs, p *model.Partition) (hasWarned bool) {
	changes := historyOfName(p)
	if len(changes) == 0 {
		return false
	}
	// An earlier topic of this name has epochs of its own, but an only node misses no deletion.
	comparesEpochs := !p.Metadata.Foreign || p.Cluster.IsAlone()
	for _, c := range p.ReadableLive() {
		var signs []string
		if next := p.Cluster.Metadata.NextProducerID; c.Log.NextProducerID > next {
			signs = append(signs, fmt.Sprintf("producer ids up to %d, although the metadata have handed out %s", c.Log.NextProducerID-1, words.If(next == 0, "none", fmt.Sprint("only those below ", next))))
		}
		isCertain := p.Metadata.Foreign || isCoveredByMetadata(inc, p.Cluster, c)
		isReported := p.Stale && !isCertain // as metadata-stale
		if e, found := unelectedEpoch(c.Log, changes); found && comparesEpochs && !isReported {
			signs = append(signs, fmt.Sprintf("leader epoch %d, for which the metadata have elected no leader", e))
		}
		switch facts := "the log has " + words.Join(signs, ", and "); {
		case len(signs) == 0:
		case isCertain:
			hasWarned = true
			addFinding(p, finding.LogOfOtherCluster, finding.Warning, c.Broker.Name, c.Dir, facts+", so it seems to come from another cluster", "")
		default:
			addFinding(p, finding.LogOfOtherCluster, finding.Note, c.Broker.Name, c.Dir, facts+"; the metadata may be older than the log",
				"To rule out that it comes from another cluster, check all nodes after a clean shutdown.")
		}
	}
	return hasWarned
}

// historyOfName returns the changes of the present partition of this name, if intact KRaft metadata have one.
func historyOfName(p *model.Partition) []kraft.Change {
	cl := p.Cluster
	if cl.Metadata == nil || cl.State == nil || cl.StateFromZooKeeper() {
		return nil
	}
	if len(cl.Metadata.Damaged)+len(cl.Metadata.Gaps) > 0 || p.Metadata.Owner != "" {
		return nil
	}
	part := p.Metadata.Part
	if p.Metadata.Foreign {
		if t := lists.Last(cl.State.TopicByName(p.Topic)); t.RemovedAt < 0 {
			part = cl.State.Partitions[kraft.PartitionID{Topic: t.ID, Partition: p.Number}]
		}
	}
	if part == nil || lists.Last(part.Changes).Uncertain {
		return nil
	}
	return part.Changes
}

// unelectedEpoch returns the last epoch of a log's batches that is above those of a partition's changes, or that had no leader.
func unelectedEpoch(l *replica.Log, changes []kraft.Change) (int32, bool) {
	for _, r := range slices.Backward(l.Lineage) {
		if model.HadNoLeader(r.Epoch, changes) && !mayBeDamagedHeader(l, r) {
			return r.Epoch, true
		}
	}
	return 0, false
}

// mayBeDamagedHeader reports whether an epoch rests only on one or two headers, because no CRC covers that field.
func mayBeDamagedHeader(l *replica.Log, r epoch.Range) bool {
	return slices.ContainsFunc(l.ShortRuns, func(run replica.Run) bool { return run.Base <= r.From && r.To <= run.End })
}

// isCoveredByMetadata reports whether the metadata reach the clean shutdown of a copy's broker. They then have every producer
// id and epoch that this cluster can have written to that log.
func isCoveredByMetadata(inc *model.Inputs, cl *model.Cluster, c *model.Copy) bool {
	dir := c.Log.Partition.LogDir
	marker := dir.CleanShutdownAs
	history := cl.State.Brokers[c.Broker.ID]
	namesProcess := marker != nil && marker.HasBrokerEpoch && marker.BrokerEpoch >= 0
	isStopped := namesProcess && !dir.InUse() && !c.Hot()
	if !isStopped || !c.Broker.Known || history == nil {
		return false
	}
	last := lists.Last(history.Events)
	if last.BrokerEpoch != marker.BrokerEpoch {
		return last.BrokerEpoch > marker.BrokerEpoch
	}
	// The last of several voters have no quorum that could record their shutdown.
	stoppedWithQuorum := len(model.VoterIDs(cl)) > 1 && quorum.KnowsAllTopics(inc, cl)
	return last.InControlledShutdown || last.Fenced || stoppedWithQuorum
}
