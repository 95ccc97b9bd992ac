package missed_test

import (
	"fmt"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/words"
)

// Offset 3 was the tombstone of the record at offset 1. Broker 1 has removed both, and broker 2 has fetched only the gap.
const (
	compacted = "create 1,2 cleanup.policy=compact delete.retention.ms=300000\n"
	leaves    = "fence 2 ; change isr=1\nwrite e0:3..6\n"
	returns   = "unfence 2 ; change isr=1,2\n"
	longAway  = leaves + "wait\n" + returns
	witness   = "replica 1 e0:0..1 e0:2..3 e0:4..6 ; cleaner 5 ; hw 6\n"
	holder    = "replica 2 e0:0..3 e0:4..6 ; hw 6\n"
)

func TestWhoHasMissedATombstone(t *testing.T) {
	const found = "broker 2 has offset 1"
	scenario.Rules[[]string]{
		{"A follower that was away for longer than tombstones are kept", compacted + longAway + witness + holder, []string{found}},
		{"Not after a shorter absence", compacted + leaves + returns + witness + holder, nil},
		{"Nor if it was always in sync", compacted + "wait\n" + witness + holder, nil},
		{"Nor if nothing shows that the topic was ever compacted",
			"create 1,2 delete.retention.ms=300000\n" + longAway + "replica 1 e0:0..1 e0:2..3 e0:4..6 ; hw 6\n" + holder, nil},
		{"Without a later gap, no tombstone can have been there",
			compacted + longAway + "replica 1 e0:0..1 e0:2..6 ; cleaner 5 ; hw 6\nreplica 2 e0:0..6 ; hw 6", nil},
		{"Nor in a gap that the cleaner has not reached",
			compacted + longAway + "replica 1 e0:0..1 e0:2..3 e0:4..6 ; cleaner 2 ; hw 6\n" + holder, nil},
		{"A value that a later record replaces needs no tombstone",
			compacted + longAway + "replica 1 e0:0..1 e0:2..3 e0:4..5 ; records e0:5..6 key=k1 ; cleaner 5 ; hw 6\n" +
				"replica 2 e0:0..3 e0:4..5 ; records e0:5..6 key=k1 ; hw 6", nil},
		{"It is found before the follower has fetched the gap", compacted + leaves + "wait\nwait\nproducers 1000\n" + witness + "replica 2 e0:0..3 ; hw 3",
			[]string{found + ", before the gap"}},
		{"It is found after the follower has become the leader", compacted + longAway + "leader 2\n" + witness + holder, []string{found + ", and leads"}},
		{"Each of two followers is named",
			"create 1,2,3 cleanup.policy=compact delete.retention.ms=300000\nchange isr=1\nwrite e0:3..6\nwait\nchange isr=1,2,3\n" +
				witness + holder + "replica 3 e0:0..3 e0:4..6 ; hw 6", []string{found, "broker 3 has offset 1"}},
	}.Check(t, incident.Options{}, func(p *model.Partition) (list []string) {
		for _, m := range p.Missed {
			text := fmt.Sprintf("broker %s has %s", m.Holder.Broker.Name, words.Offsets(m.Ranges[0].From, m.Ranges[0].To))
			list = append(list, text+words.When(m.Pending, ", before the gap")+words.When(m.Leads, ", and leads"))
		}
		return list
	})
}

func TestWhetherTheRecordMayBeLostInstead(t *testing.T) {
	const (
		thinned = "replica 1 ; segment 0 ; batch base=0 records=1 lastdelta=1 ; records e0:2..3 e0:4..6 ; cleaner 5 ; hw 6\n"
		intact  = "replica 2 ; segment 0 ; batch base=0 records=2 ; records e0:2..3 e0:4..6 ; hw 6\n"
	)
	scenario.Rules[[]bool]{
		{"Anything can remove an entire batch", compacted + longAway + witness + holder, []bool{true}},
		{"Only the cleaner takes a record out of its batch", compacted + longAway + thinned + intact, []bool{false}},
	}.Check(t, incident.Options{}, func(p *model.Partition) (list []bool) {
		for _, m := range p.Missed {
			list = append(list, model.IsDisputed(m))
		}
		return list
	})
}

func TestFromWhomTheHolderCanFetchAgain(t *testing.T) {
	const (
		thinned = "replica 1 ; segment 0 ; batch base=0 records=1 lastdelta=1 ; records e0:2..3 e0:4..6 ; cleaner 5 ; hw 6"
		intact  = "\nreplica 2 ; segment 0 ; batch base=0 records=2 ; records e0:2..3 e0:4..6 ; hw 6\n"
	)
	scenario.Rules[string]{
		{"From the leader", compacted + longAway + thinned + intact, "1"},
		{"From an in-sync follower, if it leads itself", compacted + longAway + "leader 2\n" + thinned + intact, "1"},
		{"Not from one outside the ISR", compacted + longAway + "leader 2 isr=2\n" + thinned + intact, "nobody"},
		{"Nor while the record may be lost", compacted + longAway + witness + holder, "nobody"},
	}.Check(t, incident.Options{}, func(p *model.Partition) string {
		switch {
		case len(p.Missed) != 1:
			return fmt.Sprint(len(p.Missed), " entries")
		case p.Missed[0].Source == nil:
			return "nobody"
		}
		return p.Missed[0].Source.Name
	})
}
