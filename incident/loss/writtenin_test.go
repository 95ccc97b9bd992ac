package loss_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

type writtenIn struct {
	From       int64
	Epochs     []int32
	AreCertain bool
}

func writtenInOf(l model.Loss) writtenIn {
	epochs, areCertain := l.WrittenIn()
	return writtenIn{orNotKnown(l.From), epochs, areCertain}
}

func TestInWhichEpochsLostRecordsWereWritten(t *testing.T) {
	const (
		elected = "create 1,2,3\nchange isr=1,3\nleader 3 isr=3\ncommit g 10 1\nleader 2 isr=2\nwait\nreplica 2 e0:0..5 e2:5..7\n"
		damaged = "replica 1 e0:0..5 e1:5..9 ; damage batch=5 field=payload flip=3 ; hw 9"
	)
	scenario.Rules[[]writtenIn]{
		{"The batches of a copy show them", forked, []writtenIn{{5, []int32{0}, true}}},
		{"A commit has only the epoch of the last record that was read", elected, []writtenIn{{5, []int32{0, 1}, false}}},
		{"An epoch without a leader is not possible",
			"create 1,2\nchange isr=1\nleader none\nleader 1 isr=1\ncommit g 10 2\nleader 2 isr=2\nwait\nreplica 2 e0:0..5 e3:5..7", []writtenIn{{5, []int32{0, 2}, false}}},
		{"Nor is one before the last that both histories share",
			"create 1,2\nleader 1\nchange isr=1\ncommit g 10 1\nleader 2 isr=2\nwait\nreplica 2 e0:0..3 e1:3..5 e2:5..7", []writtenIn{{5, []int32{1}, false}}},
		{"The checkpoint shows the epoch of a damaged batch", damaged, []writtenIn{{5, []int32{1}, true}}},
	}.Check(t, incident.Options{}, each(writtenInOf))
}

func TestWhatAGroupHadReadIsLostWithoutALeaderToo(t *testing.T) {
	const (
		one = "create 1\ncommit g 10 0\nwait\nstop 1 ; leader none\nwait\n"
		two = "create 1,2\ncommit g 10 0\nwait\nstop 1 ; leader 2 isr=2\nstop 2 ; leader none\nwait\n"
	)
	scenario.Rules[[][2]int64]{
		{"The only replica ends below the commit", one + "replica 1 e0:0..4 ; metadata", [][2]int64{{4, 10}}},
		{"It reaches the commit", one + "replica 1 e0:0..10 ; metadata", nil},
		{"All of several replicas end below it", two + "replica 1 e0:0..4 ; metadata\nreplica 2 e0:0..6 ; metadata", [][2]int64{{6, 10}}},
		{"One of them has the records, so the election decides", two + "replica 1 e0:0..10 ; metadata\nreplica 2 e0:0..6 ; metadata", nil},
		{"One of them was not read", two + "replica 2 e0:0..6 ; metadata", nil},
	}.Check(t, incident.Options{}, each(func(l model.Loss) [2]int64 { return [2]int64{orNotKnown(l.From), orNotKnown(l.To)} }))
}
