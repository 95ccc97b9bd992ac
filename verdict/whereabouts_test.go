package verdict_test

import (
	"fmt"
	"testing"

	"kafsck/incident"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/verdict"
)

func TestWhyNoFileHasTheRecords(t *testing.T) {
	loads := func(end int) string {
		return fmt.Sprintf("log 1 Completed load of Log(dir=/d/t-0, topic=t, partition=0, highWatermark=0, lastStableOffset=0, logStartOffset=0, logEndOffset=%d)\n", end)
	}
	const (
		election = "create 1,2\nchange isr=1\ncommit g 8 0\nfence 1 ; leader none\nleader 2 isr=2\n"
		powerCut = "create 1,2\ncommit g 8 0\nfence 1 ; fence 2 ; leader none\nstart 2\nleader 2 isr=2\nstart 1\n"
		healed   = "change isr=1,2\nreplica 1 e0:0..5 e2:5..9\nreplica 2 e0:0..5 e2:5..9"
	)
	scenario.Rules[verdict.Whereabouts]{
		{"The former leader kept running", election + "unfence 1\n" + healed, verdict.TruncatedRunning},
		{"It restarted with the records", election + "start 1\n" + loads(8) + healed, verdict.TruncatedAtStart},
		{"Nothing shows what it restarted with", election + "start 1\n" + healed, verdict.WhereaboutsUnknown},
		{"No log was longer after a power cut", powerCut + loads(4) + healed, verdict.OnNoDisk},
		{"A follower's was", powerCut + loads(8) + healed, verdict.TruncatedAtStart},
		{"Nothing shows the follower's", powerCut + healed, verdict.WhereaboutsUnknown},
	}.Check(t, incident.Options{}, func(p *model.Partition) verdict.Whereabouts { return verdict.WhereaboutsOf(p, &p.Losses[0]) })
}

func TestAnEarlierLossIsCountedApart(t *testing.T) {
	const (
		first  = "create 1,2,3\nchange isr=1\ncommit g 8 0\nleader 2 isr=2\n"
		second = "change isr=2\ncommit g 24 1\nleader 1 isr=1\nchange isr=1,2\nreplica 1 e0:0..5 e1:5..20 e2:20..30\nreplica 2 e0:0..5 e1:5..20 e2:20..30"
	)
	type counts struct{ Own, Earlier int64 }
	scenario.Rules[counts]{
		{"All replicas were in sync between two elections", first + "change isr=1,2,3\n" + second, counts{Own: 4, Earlier: 3}},
		{"They were not, so it is one incident", first + "change isr=1,2\n" + second, counts{Own: 7}},
	}.Check(t, incident.Options{}, func(p *model.Partition) counts {
		gone := verdict.Permanent{Known: new(knownfile.List)}
		gone.Add(p)
		gone.Onset.Add(p)
		return counts{gone.Totals().Committed.Records, gone.Prior(nil).Gone.Committed.Records}
	})
}
