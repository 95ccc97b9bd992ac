package verdict

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

func (r *Restart) addBlocked(p *model.Partition) {
	if len(p.Blocked) == 0 {
		return
	}
	r.Blocked = lists.Distinct(slices.Concat(r.Blocked, p.Blocked))
	r.Coordinators = Union(r.Coordinators, BrokerRefs(lists.Last(p.Changes).Replicas...)...)
	isAbsent := len(p.AbsentReplicas().NotGiven) > 0
	differs := slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool { return Matters(&d) })
	r.CannotExpire = r.CannotExpire || isAbsent || differs || len(p.Errors) > 0
}

// addHidden adds the records of committed transactions that an abort hides to those that have to be sent again.
func (r *Restart) addHidden(p *model.Partition) {
	isPartlyVisible := slices.ContainsFunc(p.Findings, func(f finding.Finding) bool { return f.Code == finding.TransactionPartlyVisible })
	r.IsPartlyVisible = r.IsPartlyVisible || isPartlyVisible
	for _, span := range p.Hidden {
		first := rangeOf(p, span.From, span.From+1) // other producers' records lie between those of a transaction
		first.Records = 1
		r.addUnsaved(p, first, p.LossBaseline().Broker)
	}
}

// larger combines two counts that may be of the same transactions.
func larger(a, b model.PartialCount) model.PartialCount {
	if b.Proven+b.Possible > a.Proven+a.Possible || a == (model.PartialCount{}) {
		return b
	}
	return a
}

// Partial counts the transactions that stay visible only in part, even once all records that a copy has are restored.
func (x *Permanent) Partial() model.PartialCount {
	count := x.partial
	count.Proven -= count.Restorable
	count.Restorable = 0
	count.Untraced = count.Untraced && (x.Traceless() || x.Totals().Partitions > 0)
	return count
}

// Undetermined counts by topic the partitions that a crash may have shortened, although no evidence shows a loss there.
func (x *Permanent) Undetermined() map[string]int {
	topics := map[string]int{}
	for _, p := range x.partitions {
		if len(x.crashesOf(p)) > 0 && len(x.goneOf(p, false)) == 0 {
			topics[p.topic]++
		}
	}
	return topics
}
