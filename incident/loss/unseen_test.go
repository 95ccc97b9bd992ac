package loss_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

func TestACountIsExactOnlyIfTheEntireRangeWasSeen(t *testing.T) {
	const (
		stopped = "create 1,2,3\nchange isr=1\nstop 1 ; leader none\nleader 2 isr=2\nreplica 3 e0:0..5\n"
		killed  = "create 1,2\nchange isr=1\nfence 1 ; leader none\nleader 2 isr=2\n"
		leader  = "replica 2 e0:0..5 e2:5..30\n"
		holder  = "replica 1 e0:0..20 ; hw 20\n"
		newest  = "replica 1 e0:12..20 ; hw 20"
	)
	scenario.Rules[string]{
		{"All segments are there", stopped + leader + holder, "15 records, offsets 5–19"},
		{"The former leader had crashed", killed + leader + holder, "at least 15 records, offsets 5–19"},
		{"It was replaced in the change that fenced it", "create 1,2\nchange isr=1\nfence 1 ; leader 2 isr=2\nreplica 2 e0:0..5 e1:5..30\n" + holder, "at least 15 records, offsets 5–19"},
		{"Acknowledgements cover that crash", killed + leader + holder + "acked e0:0..20", "15 records, offsets 5–19"},
		{"Retention has removed the first lost records", stopped + leader + newest, "at least 8 records, offsets 5–19"},
		{"Their segments were not copied", stopped + leader + newest + " ; epochs 0:0", "at least 8 records, offsets 5–19"},
		{"Another replica has them", "replica 3 e0:0..12\n" + leader + newest, "15 records, offsets 5–19"},
		{"The leader's segments were not copied", stopped + holder + "replica 2 e2:25..30 ; epochs 0:0 2:5", "an unknown number of records, offsets 5–19"},
		{"A follower that only lags has lost nothing", "replica 1 e0:3..5 ; epochs 0:0\nreplica 2 e2:25..30 ; epochs 0:0 2:5", ""},
	}.Check(t, incident.Options{}, func(p *model.Partition) string {
		ranges := narrate.LostRanges(p.Losses)
		if ranges.Losses == 0 {
			return ""
		}
		return verdict.Total(p.Topic, p.Losses).Lost().Phrase("") + ", " + ranges.Where()
	})
}
