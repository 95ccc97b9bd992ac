package runbook

import (
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

const unblockTitle = "unblock the producers"

// unblockProducers ends the list with the two ways on for a producer whose markers the partitions reject. They come after
// the restore, which needs the brokers that one of them stops.
func (r *runbook) unblockProducers() (ends bool) {
	blocked := r.restart.Blocked
	if len(blocked) == 0 {
		return false
	}
	flags := repeated("--retired-id", blocked)
	named := words.Few(blocked, examples)
	retire := r.alternative("Or, without an outage, give "+words.Plural(len(blocked), "that producer", "each of those producers")+" a new transactional.id, and then run:", task.Verdict, flags...)
	if !r.mayExpireIDs() || len(r.worthStopping(r.restart.Coordinators)) == 0 {
		retire.Text = "Then run:"
		r.add(steps.Manual, unblockTitle, nil, "Give each producer that uses %s a new transactional.id. A plan cannot expire the old one on these replicas.", named).
			Instead = []steps.Alternative{retire}
		return true
	}
	brokers := r.restart.Coordinators
	s := r.add(steps.Stop, unblockTitle, brokers, "Stop %s, so that a plan can expire the %s %s. Until then, no restart lets %s commit.",
		narrate.Brokers(brokers), words.Plural(len(blocked), "transactional id", "transactional ids"), named, words.Plural(len(blocked), "its producer", "their producers"))
	s.Instead = []steps.Alternative{retire}
	return r.copyAndRunAgain("--down", words.Join(ids(brokers), ","))
}
