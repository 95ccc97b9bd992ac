package verdict_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/verdict"
)

func TestALossThatRestsOnAGuessedLeaderIsNotProved(t *testing.T) {
	const short = "replica 1 e0:0..6 ; hw 10 ; clean"
	scenario.Rules[verdict.Class]{
		{"The only disk among the inputs may be a follower's", short, verdict.MaybeLost},
		{"The operator has named it as the leader", short + " ; --leader 1", verdict.Lost},
		{"No guess is needed against a replica of an earlier epoch", "replica 1 e0:0..10 ; hw 10 ; clean\nreplica 2 e0:0..5 e1:5..7 ; clean", verdict.Lost},
	}.Check(t, incident.Options{Compare: true}, func(p *model.Partition) (worst verdict.Class) {
		for i := range p.Losses {
			worst = max(worst, verdict.LossClass(p, &p.Losses[i]))
		}
		return worst
	})
}
