package folder

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"kafsck/cli/repairrun"
	"kafsck/format/incidentdir"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/verdict"
	"kafsck/verdict/keep"
	"kafsck/verdict/nodes"
)

// lacksKeptRecords reports whether the directories outside the folder have lost records that it has kept, and no step
// explains that. After --keep, somebody has then deleted or replaced a stopped broker's log.
func (r *Run) lacksKeptRecords(inc *incident.Incident) bool {
	round := r.Latest()
	if len(round.Kept) == 0 || !round.hasAllNodes(inc) || r.mayHaveRecovered(inc) {
		return false
	}
	if digestOf(inc) == round.Digest {
		return false
	}
	lacked := lackedBy(inc, r.withoutRepaired(round.Kept))
	if len(lacked) == 0 {
		return false
	}
	// A kept range can span offsets that were never intact, so only those count that the bundles have.
	asKept := *round
	asKept.usesKept = true
	bundles, err := r.command.peek(asKept.Paths())
	if err != nil {
		return true // opening them as the inputs reports the error
	}
	defer r.command.release(bundles)
	return !lackedBy(bundles, lacked).Has(lacked)
}

// mayHaveRecovered reports whether the brokers may have truncated their own logs. The closing check needs those logs as
// they are now, and compares them with the kept bundles itself.
func (r *Run) mayHaveRecovered(inc *incident.Incident) bool {
	isClosing := r.wasClosed || r.command.Closes || len(r.Receipts()) > 0
	hidesStarts := slices.ContainsFunc(inc.Clusters, func(cl *model.Cluster) bool { return cl.State == nil })
	allRun := len(nodes.Of(inc).Locked()) >= len(inc.Case.Brokers)
	mayHaveStarted := hidesStarts || allRun || StartedSince(inc, r.Latest().Moment, -1)
	return isClosing || mayHaveStarted
}

// withoutRepaired leaves out the partitions whose logs a plan of the folder changes in place.
func (r *Run) withoutRepaired(records verdict.Saved) verdict.Saved {
	rest := maps.Clone(records)
	for _, name := range incidentdir.Plans(r.Path) {
		plan, err := repairrun.ReadPlan(name)
		if err != nil || !hasWork(plan) { // readPlans reports the error
			continue
		}
		for _, a := range plan.Actions {
			if a.ChangesLogs() && !plan.Roots[a.Root].Bundle {
				delete(rest, a.Partition)
			}
		}
	}
	return rest
}

// lackedBy returns those of some records that no copy among the inputs has. It reads only their partitions.
func lackedBy(inc *incident.Incident, records verdict.Saved) verdict.Saved {
	isWanted := func(topic string, partition int32) bool {
		return records[fmt.Sprintf("%s-%d", topic, partition)] != nil
	}
	held := verdict.Saved{}
	for p := range inc.Logs(context.Background(), isWanted) {
		for _, c := range keep.Sources(p) {
			held.Of(p.Name, p.TopicID).Merge(keep.Intact(p, c))
		}
	}
	lacked := verdict.Saved{}
	for partition, byID := range records {
		for id, wanted := range byID {
			if rest := wanted.Without(held[partition][id]); len(rest) > 0 {
				lacked.Of(partition, id).Merge(rest)
			}
		}
	}
	return lacked
}
