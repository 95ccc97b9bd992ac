package verdict

import (
	"fmt"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/words"
)

// PassedOver returns the brokers whose logs end before an unclean election that made another broker the leader.
// It returns nil if the leader's log is available, because that log shows exactly what the election dropped.
func PassedOver(p *model.Partition) []model.BrokerRef {
	if p.Ruling.Judged {
		return nil
	}
	var out []model.BrokerRef
	for _, c := range p.Live() {
		if c.Err != nil || c.Log == nil || c.Log.Empty() || slices.Contains(p.Ruling.Eligible, c.Broker.ID) {
			continue
		}
		if slices.ContainsFunc(p.Changes, func(x kraft.Change) bool {
			return x.Unclean && x.Leader != c.Broker.ID && x.LeaderEpoch > c.Log.LatestEpoch()
		}) {
			out = append(out, c.Broker)
		}
	}
	return out
}

// HadUncleanElection reports whether the cluster metadata contain an unclean election for p.
func HadUncleanElection(p *model.Partition) bool {
	return slices.ContainsFunc(p.Changes, func(c kraft.Change) bool { return c.Unclean })
}

// noEligibleCandidate reports whether a partition has no leader and every replica that has all
// committed records is absent from the inputs.
func noEligibleCandidate(p *model.Partition) bool {
	return len(p.Candidates) > 0 && len(p.Ruling.Eligible) > 0 && len(EligibleElsewhere(p)) == len(p.Ruling.Eligible)
}

// WhyUndetermined says why it is not known whether a partition has lost records.
func WhyUndetermined(p *model.Partition) string { return whyUndetermined(p, p.Ruling.Reason) }

// SharedWhyUndetermined is WhyUndetermined, but leaves out the partition's name if the leader's replica is
// missing. All partitions of that leader can then be listed under one reason.
func SharedWhyUndetermined(p *model.Partition) string {
	leader := p.Ruling.Leader
	switch {
	case leader == nil || p.Ruling.Judged || len(p.Errors) > 0 || slices.ContainsFunc(p.Live(), func(c *model.Copy) bool { return c.Broker == *leader }):
		return WhyUndetermined(p)
	case slices.Contains(p.Cluster.Dead, leader.ID):
		return p.Ruling.Reason
	case p.Cluster.Broker(leader.ID) != nil:
		return whyUndetermined(p, "broker "+leader.Name+" is the leader, but its disk has no usable directory of this partition")
	}
	return whyUndetermined(p, "broker "+leader.Name+" is the leader, and its disk is not among the inputs")
}

func whyUndetermined(p *model.Partition, reason string) string {
	for _, id := range p.Ruling.Eligible {
		if other, ok := p.Cluster.Relabelled[id]; ok {
			return fmt.Sprintf("the disk of broker %d has %s.id=%d in its meta.properties; correct that and run this again", id, words.If(p.Cluster.UsesZooKeeper(), "broker", "node"), other)
		}
	}
	if p.Ruling.Judged && noEligibleCandidate(p) {
		return fmt.Sprintf("the partition has no leader, and only broker %d is known to have all committed records", p.Ruling.Eligible[0])
	}
	if passed := PassedOver(p); len(passed) > 0 {
		return reason + ". There was an unclean election, so broker " + passed[0].Name + " may hold the last copy of records"
	}
	return reason
}
