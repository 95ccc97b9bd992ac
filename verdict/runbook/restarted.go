package runbook

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
	"kafsck/verdict/nodes"
)

// stopRestarted ends the list if the only brokers that run have come back by themselves, and wait for the others. The metadata
// show them as leaders that stayed up, so the logs were judged as if a start could truncate nothing.
func (r *runbook) stopRestarted() (ends bool) {
	waiting := r.Nodes.Where(func(n nodes.Node) bool { return n.AwaitsQuorum && n.HasReplicas })
	others := lists.Without(r.Case.Seen.Brokers, func(b model.BrokerRef) bool { return slices.Contains(waiting, b) })
	isOutage := len(others) > 0 && !slices.ContainsFunc(others, r.Nodes.HasProcess) && !slices.ContainsFunc(others, r.Nodes.IsProvedRunning)
	if r.Stopped || !isOutage || len(r.worthStopping(waiting)) == 0 {
		return false
	}
	who := narrate.Brokers(waiting)
	r.add(steps.Stop, "stop "+who, waiting,
		"%s %s restarted after a crash, and can truncate committed records once the quorum is back. Stop or kill %s, and keep the service manager from starting any broker.",
		words.Capital(who), words.Plural(len(waiting), "has", "have"), words.Plural(len(waiting), "it", "them"))
	return r.copyAndRunAgain("--stopped")
}
