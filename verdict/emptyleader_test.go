package verdict_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/verdict"
)

func TestABrokerThatWouldLeadWithAnEmptyLog(t *testing.T) {
	type answer struct {
		MustNotLead []int32
		// KeptAtOnce counts the offsets that are kept before any other step.
		KeptAtOnce int64
	}
	// Broker 2 has a directory of another topic only.
	const disks = "\nreplica 1 e0:0..10 ; broker 2 ; topic u-0 ; segment 0"
	scenario.Rules[answer]{
		{"The metadata still name it as the leader", "create 1,2\nfence 1 ; leader 2 isr=2" + disks, answer{[]int32{2}, 10}},
		{"It is the last eligible leader", "create 1,2 elr\nfence 1 ; leader 2 isr=2\nfence 2 ; leader none elr=2 last=2" + disks, answer{[]int32{2}, 10}},
		{"Another replica leads", "create 1,2\nfence 2 ; change isr=1" + disks, answer{}},
		{"Its disk is only not among the inputs", "create 1,2\nfence 1 ; leader 2 isr=2\nreplica 1 e0:0..10", answer{}},
	}.Check(t, incident.Options{}, func(p *model.Partition) (a answer) {
		f := verdict.FactsOf(p)
		a.MustNotLead = f.NoDirectory
		for _, x := range f.Unkept {
			if x.Abandoned {
				a.KeptAtOnce += x.To - x.From
			}
		}
		return a
	})
}
