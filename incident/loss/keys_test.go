package loss_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestWhatBecomesOfLostKeys(t *testing.T) {
	const (
		fork = "create 1,2 cleanup.policy=compact\nchange isr=1\nleader 2 isr=2\n"
		// Both logs begin with the keys k0 to k2. Broker 1 has the lost records, and broker 2 leads.
		old    = "replica 1 e0:0..3 ; "
		leader = " ; hw 9 ; clean\nreplica 2 e0:0..3 ; epochs 0:0 1:3 ; "
		other  = "batch epoch=1 key=other"
	)
	scenario.Rules[model.KeyCounts]{
		{"The value before a lost one is back", fork + old + "batch key=k1 ; batch key=k1" + leader + other, model.KeyCounts{OlderValue: 1}},
		{"A new key has none", fork + old + "batch key=new" + leader + other, model.KeyCounts{NoValue: 1}},
		{"A lost tombstone brings its key back", fork + old + "batch key=k1 value=null" + leader + other, model.KeyCounts{DeletedKey: 1}},
		{"Unless the leader never had that key", fork + old + "batch key=new ; batch key=new value=null" + leader + other, model.KeyCounts{}},
		{"A value of a later epoch is newer, whatever its time", fork + old + "batch key=x ; batch key=k1" + leader + "batch epoch=1 key=k1 ts=5", model.KeyCounts{NoValue: 1}},
		{"So is a tombstone", fork + old + "batch key=k1" + leader + "batch epoch=1 key=k1 value=null", model.KeyCounts{}},
		{"But not an aborted value", fork + old + "batch key=k1" + leader + "batch epoch=1 key=k1 value=x pid=7 seq=0 txn ; marker abort pid=7 pepoch=0", model.KeyCounts{OlderValue: 1}},
		{"Nor the retry of an earlier one", fork + old + "batch key=k1 value=a ts=5 pid=7 seq=0 ; batch key=k1 value=b pid=8 seq=0" + leader + other + " ; batch key=k1 value=a ts=5 pid=7 seq=0",
			model.KeyCounts{OlderValue: 1}},
		{"A lost value that was aborted changes nothing", fork + old + "batch key=k1 pid=7 seq=0 txn ; marker abort pid=7 pepoch=0" + leader + other, model.KeyCounts{}},
	}.Check(t, incident.Options{CountsKeys: true}, func(p *model.Partition) model.KeyCounts {
		var sum *model.KeyCounts
		for _, l := range p.Losses {
			sum = sum.Plus(l.Keys)
		}
		return *sum
	})
}

func TestRepairOfACompactedLeader(t *testing.T) {
	const (
		two     = "create 1,2 cleanup.policy=compact\n"
		first   = " e0:0..1 ; "
		whole   = "batch base=2 records=3 ; "
		thinned = "batch base=2 records=2 deltas=1,2 ; "
		damage  = "damage batch=1 field=payload flip=3 ; "
		rest    = "segment 6 ; batch base=6 key=k2 ; segment 7 ; batch ; cleaner 7 ; hw 8 ; clean\n"
	)
	scenario.Rules[bool]{
		{"A follower has the same batch", two + "replica 1" + first + whole + damage + rest + "replica 2" + first + whole + rest, true},
		{"Or one that it has not cleaned yet", two + "replica 1" + first + thinned + damage + rest + "replica 2" + first + whole + rest, true},
		{"One with fewer records needs a confirmation", two + "replica 1" + first + whole + damage + rest + "replica 2" + first + thinned + rest, false},
		{"So does a batch that is gone without a sign", two + "replica 1" + first + rest + "replica 2" + first + whole + rest, false},
	}.Check(t, incident.Options{}, func(p *model.Partition) bool { return model.Mended(p.Losses) })
}

func TestForkBelowTheLogStart(t *testing.T) {
	const (
		fork   = "create 1,2\nchange isr=1\nleader 2 isr=2\n"
		before = "before ; replica 1 e0:0..8 ; hw 8 ; clean ; replica 2 e0:0..5 e1:5..7 ; hw 7 ; clean\n"
		resent = "before ; replica 1 e0:0..5 ; records e0:5..6 pid=7 seq=0 ; hw 6 ; clean ; replica 2 e0:0..5 ; records e1:5..6 resent pid=7 seq=0 ; hw 6 ; clean\n"
	)
	after := func(records string) string {
		return "after ; replica 1 " + records + " ; hw 22 ; clean ; replica 2 " + records + " ; hw 22 ; clean\n"
	}
	scenario.Rules[[]int64]{
		{"Retention does not explain records that the leader never had", fork + before + after("e1:20..22"), []int64{5, 8}},
		{"Nor a part of them", fork + before + after("e1:6..22"), []int64{5, 8}},
		{"A clean election changes nothing", fork + before + "change isr=1,2\nleader 1\n" + after("e2:20..22"), []int64{5, 8}},
		{"After an unclean one of their holder, the leader may have had them", fork + before + "leader 1 isr=1\n" + after("e2:20..22"), nil},
		{"Records that were sent again are not lost", fork + resent + after("e1:20..22"), nil},
	}.Check(t, incident.Options{}, func(p *model.Partition) (offsets []int64) {
		for _, l := range p.Losses {
			if l.Basis == "copy" {
				offsets = append(offsets, *l.From, *l.To)
			}
		}
		return offsets
	})
}
