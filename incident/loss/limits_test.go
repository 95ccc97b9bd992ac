package loss_test

import (
	"fmt"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

// The rows of this file lie exactly on the limit of a rule, or one step beyond it.

// follows returns the lines with which broker 1 truncates its log from end to offset 5, to follow broker 2 in epoch 1.
func follows(end, watermark int) string {
	return fmt.Sprintf(`
		log 1 INFO [Broker id=1] Follower t-0 starts at leader epoch 1 from offset %d with partition epoch 1 and high watermark %d. Current leader is 2. Previous leader Some(1) and previous leader epoch was 0.
		log 1 INFO [UnifiedLog partition=t-0, dir=/d] Truncating to offset 5
	`, end, watermark)
}

const uncleanElection = `
	create 1,2
	change isr=1
	leader 2 isr=2
`

func TestWhereALostRangeEnds(t *testing.T) {
	type end struct {
		From, To, Records int64
		Exact             bool
	}
	const resumed = uncleanElection + "change isr=1,2"
	const idempotent = "replica 2 ; segment 0 ; epochs 0:0 1:5 ; batch epoch=0 records=5 pid=7 seq=0 ; "
	scenario.Rules[[]end]{
		{"A recovery point at the high watermark adds nothing", "replica 1 e0:0..5 ; hw 7 ; recovery 7",
			[]end{{5, 7, 2, false}}},
		{"Neither does an epoch that starts there", "replica 1 e0:0..5 ; hw 7 ; epochs 0:0 1:7",
			[]end{{5, 7, 2, false}}},
		{"A recovery point one offset above it adds that offset", "replica 1 e0:0..5 ; hw 7 ; recovery 8",
			[]end{{5, 7, 2, false}, {7, 8, 1, false}}},
		{"A high watermark in a truncation's warning is only a lower limit", truncated + truncatedBelow9,
			[]end{{5, 9, 4, false}}},
		{"A second source that ends at the same offset does not make it exact", truncated + truncatedBelow9 + "commit g 9 0",
			[]end{{5, 9, 4, false}}},
		{"The logged end of the old log is exact", resumed + follows(9, 5) + "replica 2 e0:0..5 e1:5..7",
			[]end{{5, 9, 4, true}}},
		{"A high watermark at that end does not divide the range", resumed + follows(9, 9) + "replica 2 e0:0..5 e1:5..7",
			[]end{{5, 9, 4, true}}},
		{"One offset below it does", resumed + follows(9, 8) + "replica 2 e0:0..5 e1:5..7",
			[]end{{5, 8, 3, true}, {8, 9, 1, true}}},
		{"A truncation of a single record loses that record", resumed + follows(6, 6) + "replica 2 e0:0..5 e1:5..7",
			[]end{{5, 6, 1, true}}},
		{"Truncated records are not lost if their producer can have sent all of them again", follows(9, 5) + idempotent + "batch epoch=1 records=4 pid=7 seq=5",
			nil},
		{"If it can have sent one fewer, they are lost, but cannot be counted", follows(9, 5) + idempotent + "batch epoch=1 records=3 pid=7 seq=5",
			[]end{{5, 9, notKnown, true}}},
		{"They can be counted if only a new producer has written since", follows(9, 5) + idempotent + "batch epoch=1 records=4 pid=8 seq=0",
			[]end{{5, 9, 4, true}}},
		{"One producer that has not come back may have lost records", follows(9, 5) + `
			replica 2 ; segment 0 ; epochs 0:0 1:5 ; batch epoch=0 records=4 pid=7 seq=0 ; batch pid=8 seq=0 ; batch epoch=1 records=4 pid=7 seq=4`,
			[]end{{5, 9, notKnown, true}}},
	}.Check(t, incident.Options{}, each(func(l model.Loss) end {
		return end{orNotKnown(l.From), orNotKnown(l.To), orNotKnown(l.Records), l.ToExact}
	}))
}

func TestLimitsOfEvidence(t *testing.T) {
	scenario.Rules[[]graded]{
		{"A truncation that reaches the end of a copy proves all of its records", `
			create 1,2,3
			change isr=1,3
			leader 2 isr=2
			log 3 WARN [UnifiedLog partition=t-0, dir=/d] Truncating t-0 to offset 5 below high watermark 10` + forked,
			[]graded{{5, 10, yes, by("server-log")}}},
		{"An acknowledged record proves the truncated ones right before it", uncleanElection + follows(9, 5) + `
			replica 2 e0:0..5 e1:5..12
			acked e0:8..9 e1:5..12`,
			[]graded{{5, 8, yes, by("later-record")}, {8, 9, yes, by("acks")}}},
		{"A commit one record past the divergence shows that record", truncated + "commit g 6 0",
			[]graded{{5, 6, yes, by("group-commit")}}},
		{"A commit at the log start adds nothing", uncleanElection + `
			change isr=1,2
			replica 2 e0:0..5 e1:5..12 ; logstart 9
			commit g 9 0`,
			[]graded{{5, notKnown, unknown, by("unclean-election")}}},
		{"In a compacted topic an acknowledged record at the log end cannot have been cleaned away", `
			create 1 cleanup.policy=compact
			replica 1 e0:0..3 e0:4..5 ; recovery 6
			acked e0:0..6`,
			[]graded{{5, 6, yes, by("acks")}}},
		{"Damage that ends one record above the log start loses that record", "replica 1 e0:0..10 ; damage batch=4 field=crc ; logstart 4 ; hw 10",
			[]graded{{4, 5, yes, by("high-watermark")}}},
		{"A gap that ends at the log start loses nothing", "replica 1 e0:0..3 e0:7..10 ; logstart 7 ; hw 10",
			nil},
	}.Check(t, incident.Options{}, each(gradeOf))
}

func TestLimitsOfLaterAcknowledgements(t *testing.T) {
	type span struct{ From, To int64 }
	type result struct{ Lost, Undetermined []span }
	scenario.Rules[result]{
		{"A single acknowledgement at the log end is undetermined", "replica 1 e0:0..5\nacked e0:0..6",
			result{Undetermined: []span{{5, 6}}}},
		{"Checkpoints at the log end do not show that the log was shortened", "replica 1 e0:0..5 ; hw 5 ; recovery 5\nacked e0:0..6",
			result{Undetermined: []span{{5, 6}}}},
		{"An acknowledgement at the log end is lost if the log was written after it", "replica 1 e0:0..5\nacked e0:0..4 e0:5..6 e0:4..5",
			result{Lost: []span{{5, 6}}}},
		{"Offsets that were used again after the first acknowledgement are undetermined", "replica 1 e0:0..1\nacked e0:0..1 e1:0..1",
			result{Undetermined: []span{{0, 1}}}},
		{"An acknowledgement at the log end is undetermined if it follows an earlier truncation", `
			replica 1 e0:0..3 e1:3..5
			acked e0:0..5 e0:6..7 e1:3..6`,
			result{Lost: []span{{3, 5}, {6, 7}}, Undetermined: []span{{5, 6}}}},
		{"That truncation may have removed just one offset beyond the present end", `
			replica 1 e0:0..3 e1:3..5
			acked e0:0..6 e1:3..5 e1:6..7`,
			result{Lost: []span{{3, 6}}, Undetermined: []span{{6, 7}}}},
		{"After an unclean election in the log's last epoch, the order of the lines does not matter", truncated + "acked e0:0..5 e1:5..7 e0:5..7",
			result{Lost: []span{{5, 7}}}},
	}.Check(t, incident.Options{}, func(p *model.Partition) result {
		r := result{Lost: each(func(l model.Loss) span { return span{*l.From, *l.To} })(p)}
		for _, u := range p.Undetermined {
			r.Undetermined = append(r.Undetermined, span{u.From, u.To})
		}
		return r
	})
}

func TestLimitsOfARepair(t *testing.T) {
	const follower = "\ncreate 1,2\nreplica 2 e0:0..10\n"
	scenario.Rules[[][]int32]{
		{"The last batch but one can be copied back", follower + "replica 1 e0:0..10 ; damage batch=8 field=crc",
			[][]int32{{2}}},
		{"The last batch cannot, because no later batch confirms the follower", follower + "replica 1 e0:0..10 ; damage batch=9 field=crc",
			[][]int32{nil}},
		{"Damage right after the next intact batch does not prevent the repair", `
			create 1,2
			replica 1 e0:0..10 ; damage batch=4 field=crc ; damage batch=6 field=crc
			replica 2 e0:0..10 ; damage batch=6 field=crc`,
			[][]int32{{2}, nil}},
	}.Check(t, incident.Options{}, each(func(l model.Loss) []int32 { return scenario.IDs(l.MendedBy) }))
}
