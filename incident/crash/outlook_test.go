package crash_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/crash"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestWhoStaysInTheELR(t *testing.T) {
	const stoppedBeforeTheCrash = `
		create 1,2 elr min.insync.replicas=2
		stop 2 ; change isr=1 elr=2
		fence 1 ; leader none isr= elr=1,2 last=1
		replica 1 e0:0..10
		replica 2 e0:0..10 ; clean brokerepoch=5
	`
	scenario.Rules[[]int32]{
		{"A broker that shut down cleanly stays, and leads", stoppedBeforeTheCrash, brokers(2)},
		{"A new, empty disk has no clean shutdown file, so the last leader may lead instead", stoppedBeforeTheCrash + "broker 2 dir=new-disk", brokers(1, 2)},
		{"A directory that has only the metadata log needs no such file", stoppedBeforeTheCrash + "broker 2 dir=metadata ; topic __cluster_metadata-0 ; segment 0", brokers(2)},
	}.Check(t, incident.Options{}, func(p *model.Partition) []int32 { return crash.Outlook(p, false).MayLead })
}
