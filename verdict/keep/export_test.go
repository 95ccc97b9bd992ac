package keep_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/verdict/keep"
)

const (
	compacted = "create 1,2 cleanup.policy=compact"
	// uncleanElection follows "create 1,2", and makes broker 2 the leader of epoch 1.
	uncleanElection = " \n change isr=1 \n fence 1 ; leader 2 isr=2 \n"
)

func TestLostRecordsAreCollectedFromAHolder(t *testing.T) {
	scenario.Rules[string]{
		{"A fork needs nothing more", "create 1,2" + uncleanElection + "replica 2 e0:0..5 e1:5..7 ; replica 1 e0:0..10", "1 e0:5..10, 2 e1:5..7"},
		{"The latest value of a key is collected although the epochs agree",
			compacted + " ; replica 1 e0:0..3 e0:4..10 ; hw 10 ; replica 2 e0:0..10 ; hw 10", "2 e0:3..4"},
		{"The export reads the damage after lost records too",
			"create 1,2" + uncleanElection + "replica 2 e0:0..5 e1:5..7 ; replica 1 e0:0..10 ; damage batch=7 field=crc ; hw 10 ; clean",
			"1 e0:5..7, 1 e0:8..10, 2 e1:5..7, 1 e0:7..8"},
	}.Check(t, incident.Options{Stopped: true}, func(p *model.Partition) string {
		return describe(keep.ToCollect(t.Context(), p, keep.DefaultLimit))
	})
}

func TestATransactionWhoseMarkerIsInNoCopyIsCollectedFromTheLeader(t *testing.T) {
	const begun = " e0:0..3 ; batch records=2 pid=7 pepoch=0 seq=0 txn ; "
	const leader = "replica 2" + begun + "records e1:5..7 ; marker abort pid=7 pepoch=1"
	scenario.Rules[string]{
		{"A later marker has aborted it", "create 1,2" + uncleanElection + "replica 1" + begun + "hw 9 \n" + leader, "2 e0:3..5"},
		{"Without a loss, nothing is needed", "create 1,2 \n fence 1 ; leader 2 isr=2 \n replica 1" + begun + "hw 5 \n" + leader, ""},
	}.Check(t, incident.Options{Running: []int32{2}, Hanging: true}, func(p *model.Partition) string {
		return describe(keep.ToCollect(t.Context(), p, keep.DefaultLimit))
	})
}

func TestToHash(t *testing.T) {
	const (
		limit       = 2000 // about 26 batches
		forked      = uncleanElection + "replica 1 e0:0..10 ; replica 2 e0:0..5 "
		transaction = " ; batch records=2 pid=7 pepoch=0 seq=0 txn ; marker abort pid=7 pepoch=0"
	)
	scenario.Rules[string]{
		{"Without a fork or a loss, nothing is hashed", compacted + " ; replica 1 e0:0..10 ; replica 2 e0:0..5", ""},
		{"The lost offsets are hashed in each copy", "create 1,2" + forked + "e1:5..15", "2 5..10, 1 5..10"},
		{"So are the offsets between the fork and the first lost record", "create 1,2" + uncleanElection + `
			replica 1 e0:0..5 ; batch pid=7 pepoch=0 seq=0 key=k value=v ts=9 ; records e0:6..8
			replica 2 e0:0..5 e1:5..6 ; batch pid=7 pepoch=0 seq=0 key=k value=v ts=9 ; records e1:7..9`, "2 5..8, 1 5..8"},
		{"So is a fork with equal records", "create 1,2" + uncleanElection + "replica 1 e0:0..5 ; batch value=v ts=9 ; replica 2 e0:0..5 ; batch epoch=1 value=v ts=9 ; records e1:6..9", "2 5..6, 1 5..6"},
		{"A marker can lie at any later offset", "create 1,2" + forked + "e1:5..15" + transaction, "2 5..18, 1 5..10"},
		{"It does not matter for records that were never committed",
			"create 1,2 \n fence 1 ; leader 2 isr=2 \n replica 1 e0:0..10 ; hw 5 ; replica 2 e0:0..5 e1:5..15" + transaction, "2 5..10, 1 5..10"},
		{"Leader epochs can show a fork in a compacted log", compacted + forked + "e1:5..15", "2 5..10, 1 5..10"},
		{"Where the cleaner has hidden it, the newest record of a key can lie anywhere", compacted + forked + "e1:8..15", "2 0..15, 1 0..10"},
		{"A range above the limit is left out", compacted + forked + "e1:8..60", "1 0..10"},
	}.Check(t, incident.Options{Running: []int32{2}, Hanging: true}, func(p *model.Partition) string {
		var list []string
		for _, x := range keep.ToHash(p, limit) {
			list = append(list, fmt.Sprintf("%s %d..%d", x.Copy.Broker.Name, x.From, x.To))
		}
		return strings.Join(list, ", ")
	})
}
