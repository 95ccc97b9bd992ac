package inspect

import (
	"fmt"

	"kafsck/incident/agreement"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// checkAgainstZooKeeper reports how ZooKeeper disagrees with the directories of a partition. It returns
// true if it has added a finding, which then also explains why the leader is not known.
func checkAgainstZooKeeper(p *model.Partition) bool {
	var kind model.Disagreement
	var evidence []finding.Evidence
	certain := false
	for _, c := range p.Copies {
		// A changed broker id has one finding for the broker.
		if k, sure := agreement.Of(p, c); k != 0 && k != model.BrokerIDChanged {
			kind, certain, evidence = k, certain || sure, append(evidence, describeCopy(c))
		}
	}
	if kind == 0 || !certain && (kind == model.TopicForgotten || kind == model.ZooKeeperOlder) {
		return false // the inputs may just have been copied at different times, which metadata-stale covers
	}
	code, summary, zxid := describeDisagreement(p, kind)
	severity := finding.Warning
	if !certain {
		severity = finding.Note
	} else if kind == model.OtherTopicID {
		severity = finding.Damage
	}
	addFinding(p, code, severity, "", "", summary, "")
	lists.LastOrNil(p.Findings).Unrepairable = true
	addEvidence(p, model.Evidencef("%s", p.Cluster.State.Source.Cite(zxid)))
	addEvidence(p, evidence...)
	return true
}

// blameOlderZooKeeper corrects the findings about epoch files that a broker has itself shortened, when it led or
// followed with ZooKeeper's lower epoch.
func blameOlderZooKeeper(p *model.Partition) {
	last := p.Metadata.Last()
	if !model.HasCode(p.Findings, finding.ZooKeeperOlder) {
		return
	}
	shortened := map[string]bool{}
	for f := range lists.Pointers(p.Findings) {
		if last != nil && f.Code == finding.EpochRangeMissing && f.At.Epoch > last.LeaderEpoch {
			shortened[f.At.File] = true
			f.Evidence = []finding.Evidence{model.Evidencef("the broker dropped the entry of epoch %d when ZooKeeper gave it the lower epoch %d", f.At.Epoch, last.LeaderEpoch)}
			f.Next, f.Unrepairable = "Correct the leader epoch in ZooKeeper first, or the broker drops the entry again.", true
		}
	}
	// The broker has entered that lower epoch at its log end, which is the same fault.
	p.Findings = lists.Without(p.Findings, func(f finding.Finding) bool {
		return f.Code == finding.EpochStartWrong && f.Severity == finding.Warning && shortened[f.At.File]
	})
}

// describeDisagreement also returns the zxid of the transaction that shows ZooKeeper's side.
func describeDisagreement(p *model.Partition, kind model.Disagreement) (code finding.Code, summary string, zxid int64) {
	state, last := p.Cluster.State, p.Metadata.Last()
	switch {
	case kind == model.TopicDeleting:
		return finding.ZooKeeperTopicDeleting, "the topic is marked for deletion in ZooKeeper, so a broker deletes this partition as soon as it starts",
			p.Cluster.ZooKeeper.PendingDeletes[p.Topic].Zxid
	case kind == model.OtherTopicID:
		all := state.TopicByName(p.Topic)
		current := lists.Last(all)
		summary = fmt.Sprintf("the directories have topic id %s, but ZooKeeper has %s", p.TopicID, current.ID)
		if p.Metadata.Removed {
			summary = "the directories belong to an earlier topic of this name, which was deleted"
		}
		return finding.ZooKeeperTopicID, summary + ". A broker does not serve the partition from such a directory", current.CreatedAt
	case kind == model.TopicForgotten && p.Metadata.Removed:
		return finding.ZooKeeperTopicMissing, "the topic was removed from ZooKeeper, but its directories remain and no broker serves them", p.Metadata.Topic.RemovedAt
	case kind == model.TopicForgotten:
		return finding.ZooKeeperTopicMissing, "ZooKeeper does not have this topic, so no broker serves its records", state.EndOffset - 1
	case last == nil:
		return finding.ZooKeeperOlder, "ZooKeeper has the topic but not this partition, so its data is older than the disks", state.EndOffset - 1
	}
	return finding.ZooKeeperOlder, fmt.Sprintf("the log has leader epoch %d, but ZooKeeper has only reached %d, so its data is older than the disks", p.LatestEpoch(), last.LeaderEpoch), last.Offset
}
