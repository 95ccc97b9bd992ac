package splice_test

import (
	"slices"
	"testing"

	"kafsck/diff/splice"
	"kafsck/incident"
	"kafsck/incident/scenario"
	"kafsck/replica"
	"kafsck/replica/logread"
)

// In each row broker 1 lacks the offsets 3 to 5. The row gives the brokers from which they can be taken.
func TestWhichDonorsFillAHole(t *testing.T) {
	const target = "replica 1 e0:0..3 e0:6..9\n"
	scenario.Rules[[]int32]{
		{"A donor with the same batches on both sides fills the hole", target + "replica 2 e0:0..9",
			[]int32{2}},
		{"Every donor that can fill it alone is named", target + "replica 2 e0:0..9 ; replica 3 e0:2..7",
			[]int32{2, 3}},
		{"A donor that ends inside the hole does not", target + "replica 2 e0:0..5",
			nil},
		{"A donor with another batch after the hole does not", target + "replica 2 e0:0..6 e1:6..9",
			nil},
		{"A donor that is damaged inside the hole does not", target + "replica 2 e0:0..9 ; damage batch=4 field=crc",
			nil},
		{"Two donors that are damaged in different places fill it together", target + `
			replica 2 e0:0..9 ; damage batch=3 field=crc
			replica 3 e0:0..9 ; damage batch=5 field=crc`,
			[]int32{2, 3}},
		{"The target's epoch checkpoint overrules a donor that diverged and later agreed again", `
			replica 1 e0:0..3 e2:6..9 ; epochs 0:0 1:3 2:6
			replica 2 e0:0..6 e2:6..9`,
			nil},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) (brokers []int32) {
		copies, read := scenario.Partition(t, inc).Copies, &logread.Reader{Ctx: t.Context()}
		var donors []*replica.Log
		brokerOf := map[*replica.Log]int32{}
		for _, c := range copies[1:] {
			donors, brokerOf[c.Log] = append(donors, c.Log), c.Broker.ID
		}
		x := splice.NewTarget(read, copies[0].Log, false)
		hole := splice.Hole{Span: replica.Span{From: 3, To: 6}}
		for b := range x.Blocks(x.Log, 2, 7) {
			hole.Prev, hole.Next = hole.Next, &b
		}
		for _, l := range x.Sources(&hole, donors...) {
			brokers = append(brokers, brokerOf[l])
		}
		slices.Sort(brokers)
		return brokers
	})
}
