package loss_test

import (
	"cmp"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

// notKnown stands for an offset or a count that a loss does not have.
const notKnown = -1

func orNotKnown(n *int64) int64 {
	if n == nil {
		return notKnown
	}
	return *n
}

func brokers(ids ...int32) []int32 { return ids }

// each returns a function that picks fields from every loss of a partition.
func each[T any](pick func(model.Loss) T) func(*model.Partition) []T {
	return func(p *model.Partition) (list []T) {
		for _, l := range p.Losses {
			list = append(list, pick(l))
		}
		return list
	}
}

type lost struct {
	From, To int64
	Cause    string
	HeldBy   []int32
}

func lostOf(l model.Loss) lost {
	return lost{orNotKnown(l.From), orNotKnown(l.To), l.Cause, scenario.IDs(l.HeldBy)}
}

func TestWhatACopyShowsToBeLost(t *testing.T) {
	scenario.Rules[[]lost]{
		{"Equal replicas have lost nothing", `
			create 1,2
			replica 1 e0:0..10 ; hw 10
			replica 2 e0:0..10 ; hw 10`,
			nil},
		{"What a follower lacks is not lost", `
			create 1,2
			replica 1 e0:0..10
			replica 2 e0:0..4`,
			nil},
		{"What retention removed from the leader is not lost", `
			create 1,2
			replica 1 e0:6..10 ; logstart 6
			replica 2 e0:0..10`,
			nil},
		{"The records of a deleted topic are not lost", `
			create 1,2
			delete
			replica 1 e0:0..4
			replica 2 e0:0..10 ; hw 10`,
			nil},
		{"Nothing is called lost while the leader's disk is missing", `
			create 1,2,3
			replica 2 e0:0..4
			replica 3 e0:0..10 ; hw 10`,
			nil},
		{"A leader that is shorter than a follower in its own epoch has lost its end", `
			create 1,2
			replica 1 e0:0..9
			replica 2 e0:0..10`,
			[]lost{{9, 10, model.CauseLeaderBehind, brokers(2)}}},
		{"An unclean election loses the old leader's records from where the logs diverge", `
			create 1,2
			change isr=1
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..7`,
			[]lost{{5, 10, model.CauseUnclean, brokers(1)}}},
		{"A different record at the same offset does not replace the lost one", `
			create 1,2
			change isr=1
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..20`,
			[]lost{{5, 10, model.CauseUnclean, brokers(1)}}},
		{"An election loses records even before the new leader writes", `
			create 1,2
			change isr=1
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5`,
			[]lost{{5, 10, model.CauseUnclean, brokers(1)}}},
		{"A clean election drops the tail that was not replicated", `
			create 1,2
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..8 e1:8..12`,
			[]lost{{8, 10, model.CauseNotReplicated, brokers(1)}}},
		{"An earlier clean election whose leader had the records is not the cause", `
			create 1,2,3
			change isr=1,2
			leader 2 isr=2
			leader 3 isr=3
			replica 1 e0:0..10
			replica 2 e0:0..10 ; epochs 0:0 1:10
			replica 3 e0:0..5 e2:5..7`,
			[]lost{{5, 10, model.CauseUnclean, brokers(1, 2)}}},
		{"A later unclean election is not the cause of what a clean one had dropped", `
			create 1,2,3
			leader 2 isr=2
			leader 3 isr=3
			replica 1 e0:0..10
			replica 2 e0:0..8 e1:8..12
			replica 3 e0:0..8 e1:8..12 e2:12..14`,
			[]lost{{8, 10, model.CauseNotReplicated, brokers(1)}}},
		{"Without metadata the replica with the newest epoch leads, and the cause is unknown", `
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..7`,
			[]lost{{5, 10, model.CauseUnknown, brokers(1)}}},
		{"A record counts once, and a range is split where its holders change", `
			replica 1 e0:0..10
			replica 2 e0:0..8
			replica 3 e0:0..5 e1:5..7`,
			[]lost{{5, 8, model.CauseUnknown, brokers(1, 2)}, {8, 10, model.CauseUnknown, brokers(1)}}},
		{"Two abandoned histories at the same offsets are two losses", `
			replica 1 e0:0..8
			replica 2 e0:0..5 e1:5..8
			replica 3 e0:0..5 e2:5..8`,
			[]lost{{5, 8, model.CauseUnknown, brokers(1)}, {5, 8, model.CauseUnknown, brokers(2)}}},
		{"Files that a follower has set aside still hold what it truncated", `
			replica 1 e0:0..5 ; segment 5 suffix=.deleted ; records e0:5..10 ; segment 5 ; records e1:5..7
			replica 2 e0:0..5 e1:5..7`,
			[]lost{{5, 10, model.CauseUnknown, brokers(1)}}},
		{"A batch that is damaged on the leader is lost there", `
			create 1,2
			replica 1 e0:0..10 ; damage batch=4 field=crc
			replica 2 e0:0..10`,
			[]lost{{4, 5, model.CauseDamage, brokers(2)}}},
		{"Damage on a follower loses nothing", `
			create 1,2
			replica 1 e0:0..10
			replica 2 e0:0..10 ; damage batch=4 field=crc`,
			nil},
		{"A hole in the leader's log is a missing range, even after an election", `
			create 1,2
			leader 2
			replica 1 e0:0..10 e1:10..12
			replica 2 e0:0..3 e0:6..10 e1:10..12`,
			[]lost{{3, 6, model.CauseMissingRange, brokers(1)}}},
		{"Damage on the leader does not explain records of another history", `
			create 1,2
			change isr=1
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..10 ; damage batch=7 field=crc`,
			[]lost{{5, 10, model.CauseUnclean, brokers(1)}, {7, 8, model.CauseDamage, nil}}},
		{"A batch that is damaged on the abandoned side counts once if another copy has it intact", `
			replica 1 e0:0..10 ; damage batch=7 field=crc
			replica 2 e0:0..10
			replica 3 e0:0..5 e1:5..12`,
			[]lost{{5, 7, model.CauseUnknown, brokers(1, 2)}, {7, 8, model.CauseUnknown, brokers(2)}, {8, 10, model.CauseUnknown, brokers(1, 2)}}},
		{"A batch that an idempotent producer sent again is not lost", `
			replica 1 e0:0..5 ; batch pid=7 seq=0 key=a value=x ts=1
			replica 2 e0:0..5 e1:5..7 ; batch pid=7 seq=0 key=a value=x ts=1`,
			nil},
		{"A value that compaction replaced with a later one is not lost", `
			create 1,2 cleanup.policy=compact
			replica 1 e0:0..3 ; records e0:4..5 key=a
			replica 2 e0:0..3 ; records e0:3..5 key=a`,
			nil},
		{"In a compacted topic the latest value of a key must not be missing", `
			create 1,2 cleanup.policy=compact
			replica 1 e0:0..3 e0:4..6
			replica 2 e0:0..6`,
			[]lost{{3, 4, model.CauseRecordLoss, brokers(2)}}},
		{"In a compacted topic one divergence is one range, whoever holds its parts", `
			create 1,2,3 cleanup.policy=compact
			change isr=1,2
			leader 3 isr=3
			replica 1 e0:0..10
			replica 2 e0:0..8
			replica 3 e0:0..5 e1:5..6`,
			[]lost{{5, 10, model.CauseUnclean, brokers(1, 2)}}},
	}.Check(t, incident.Options{}, each(lostOf))
}

func TestWhichElectionIsBlamedWhereNoCopyIsLeft(t *testing.T) {
	type blamed struct {
		From, To  int64
		WrittenIn []int32
		Election  int32 // its leader epoch
	}
	const twice = `
		create 0,1,2
		change isr=0
		leader 1 isr=1
		leader 2 isr=2
		change isr=2,0,1
	`
	scenario.Rules[[]blamed]{
		{"An unclean election discards records of the epoch before it", truncated,
			[]blamed{{5, notKnown, []int32{0}, 1}}},
		{"Each of two unclean elections may have discarded records", twice + "replica 2 e0:0..5 e1:5..8 e2:8..9",
			[]blamed{{5, notKnown, []int32{0}, 1}, {8, notKnown, []int32{1}, 2}}},
		{"The last leader has written nothing, and has lost its leader-epoch-checkpoint", `
			create 1,2
			change isr=1
			leader 2 isr=2
			change isr=1,2
			leader 1 isr=1
			stop 1 ; leader none isr=1
			replica 1 e0:0..5 e1:5..7 ; clean
			replica 2 e0:0..5 e1:5..7 ; clean`,
			[]blamed{{5, notKnown, []int32{0}, 1}}},
		{"A hole in the last leader's log does not stand for what the election discarded", `
			create 1,2
			change isr=1
			leader 2 isr=2
			change isr=1,2
			stop 1 ; stop 2 ; leader none isr=2
			replica 1 e0:0..5 e1:5..7 ; clean
			replica 2 e0:0..2 e0:3..5 e1:5..7 ; clean`,
			[]blamed{{5, notKnown, []int32{0}, 1}}},
		{"A commit in the old epoch belongs to the election that ended it", truncated + "commit g 9 0",
			[]blamed{{5, 9, []int32{0}, 1}}},
		{"The old leader's high watermark beyond every log shows how far the discarded records reached", `
			create 1,2
			change isr=1
			leader 2 isr=2
			change isr=1,2
			replica 1 e0:0..5 e1:5..7 ; hw 9
			replica 2 e0:0..5 e1:5..7`,
			[]blamed{{5, 7, []int32{0}, 1}, {7, 9, []int32{0}, 1}}},
		{"That of the elected broker shows a later loss, because it never had the discarded records", truncated + "hw 9",
			[]blamed{{5, notKnown, []int32{0}, 1}, {7, 9, []int32{}, -1}}},
		{"Acknowledged records are lost to the election whose epoch took their offsets", `
			create 1,2
			change isr=1
			leader 2 isr=2
			replica 1 e0:0..5
			replica 2 e0:0..5 e1:5..9
			acked e0:0..7 e1:5..9`,
			[]blamed{{5, 7, nil, 1}}},
	}.Check(t, incident.Options{}, each(func(l model.Loss) blamed {
		return blamed{orNotKnown(l.From), orNotKnown(l.To), l.Epochs, cmp.Or(l.Election, &model.Election{Epoch: notKnown}).Epoch}
	}))
}

func TestWhatEachCandidateWouldLose(t *testing.T) {
	type candidate struct {
		Broker   int32
		Eligible bool
		Losses   []lost
	}
	type result struct {
		LostAlready []lost
		Candidates  []candidate
	}
	scenario.Rules[result]{
		{"Without a leader nothing is lost yet, and each replica is tried", `
			create 1,2
			change isr=1
			stop 1 ; leader none
			replica 1 e0:0..10
			replica 2 e0:0..6`,
			result{nil, []candidate{{1, true, nil}, {2, false, []lost{{6, 10, model.CauseLeaderBehind, brokers(1)}}}}}},
		{"What no replica has is lost whoever leads", `
			create 1,2
			change isr=1
			stop 1 ; leader none
			replica 1 e0:0..10 ; hw 12
			replica 2 e0:0..10`,
			result{[]lost{{10, 12, model.CauseUnknown, nil}}, []candidate{{1, true, nil}, {2, false, nil}}}},
	}.Check(t, incident.Options{}, func(p *model.Partition) result {
		r := result{LostAlready: each(lostOf)(p)}
		for _, c := range p.Candidates {
			r.Candidates = append(r.Candidates, candidate{c.Leader.ID, c.Eligible, each(lostOf)(&model.Partition{Losses: c.Losses})})
		}
		return r
	})
}

func TestWhatIsCounted(t *testing.T) {
	type counts struct {
		Records, Data, Aborted int64
		Unclassified           bool
	}
	scenario.Rules[[]counts]{
		{"A marker is a record, but not a data record", `
			replica 1 e0:0..5 ; batch records=3 pid=7 txn ; marker commit pid=7
			replica 2 e0:0..5 e1:5..6`,
			[]counts{{Records: 4, Data: 3}}},
		{"The records of an aborted transaction are counted apart", `
			replica 1 e0:0..6 ; batch records=3 pid=7 txn ; marker abort pid=7
			replica 2 e0:0..5 e1:5..6`,
			[]counts{{Records: 5, Data: 4, Aborted: 3}}},
		{"A batch that the high watermark falls into is divided there", `
			replica 1 e0:0..5 ; batch records=10 ; hw 8
			replica 2 e0:0..5 e1:5..6`,
			[]counts{{Records: 3, Data: 3}, {Records: 7, Data: 7}}},
		{"Offsets that compaction has emptied are not counted", `
			create 1,2 cleanup.policy=compact
			leader 2 isr=2
			replica 1 e0:0..5 ; batch deltas=0,4,9
			replica 2 e0:0..5 e1:5..6`,
			[]counts{{Records: 3, Data: 3}}},
		{"The header of a damaged batch says how many records compaction had left in it", `
			create 1 cleanup.policy=compact
			replica 1 e0:0..5 ; batch deltas=0,4,9 ; batch ; damage batch=5 field=crc`,
			[]counts{{Records: 3, Data: 3}}},
		{"Where no copy is left, each offset counts as a record", `
			replica 1 e0:0..5 ; hw 9`,
			[]counts{{Records: 4, Data: 4}}},
		{"With transactions, offsets without a copy may have been markers", `
			replica 1 e0:0..3 ; batch pid=7 txn ; marker commit pid=7 ; hw 9`,
			[]counts{{Records: 4, Data: 4, Unclassified: true}}},
		{"In a compacted topic a server log cannot show how many records were left", `
			create 1,2 cleanup.policy=compact
			change isr=1
			leader 2 isr=2
			change isr=1,2 ; log 1 WARN [UnifiedLog partition=t-0, dir=/d] Truncating t-0 to offset 5 below high watermark 9
			replica 1 e0:0..5 e1:5..7
			replica 2 e0:0..5 e1:5..7`,
			[]counts{{Records: notKnown, Data: notKnown}}},
	}.Check(t, incident.Options{}, each(func(l model.Loss) counts {
		return counts{orNotKnown(l.Records), orNotKnown(l.DataRecords), l.AbortedRecords, l.Unclassified}
	}))
}

func TestWhereElseTheRecordsAre(t *testing.T) {
	type elsewhere struct{ MendedBy, AskFor, MayHaveMore []int32 }
	scenario.Rules[[]elsewhere]{
		{"A repair can copy a damaged batch back from a follower", `
			create 1,2
			replica 1 e0:0..10 ; damage batch=4 field=crc
			replica 2 e0:0..10`,
			[]elsewhere{{MendedBy: brokers(2)}}},
		{"A repair can refill the leader's emptied first segment, so no restore sends those records", `
			create 1,2
			replica 1 ; segment 0 ; segment 4 ; records e0:4..10 ; epochs 0:0
			replica 2 e0:0..10`,
			[]elsewhere{{MendedBy: brokers(2)}}},
		{"A repair can fill a hole, whatever an absent replica has", `
			create 1,2,3
			change isr=1,2
			replica 1 e0:0..3 e0:6..10
			replica 2 e0:0..10`,
			[]elsewhere{{MendedBy: brokers(2)}}},
		{"A repair cannot put back what an election has replaced", `
			create 1,2
			change isr=1
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..12`,
			[]elsewhere{{}}},
		{"The old leader's disk is asked for if it is not among the inputs", `
			create 1,2
			change isr=1
			leader 2 isr=2
			replica 2 e0:0..5 e1:5..7`,
			[]elsewhere{{AskFor: brokers(1), MayHaveMore: brokers(1)}}},
		{"A dead disk is not asked for", `
			create 1,2
			change isr=1
			leader 2 isr=2
			replica 2 e0:0..5 e1:5..7
			--dead 1`,
			[]elsewhere{{MayHaveMore: brokers(1)}}},
		{"An absent replica that has not followed the leader may have more", `
			create 1,2,3
			change isr=1
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..7`,
			[]elsewhere{{MayHaveMore: brokers(3)}}},
		{"An absent replica that is in sync again has truncated what the leader lacks", `
			create 1,2,3
			change isr=1
			leader 2 isr=2
			change isr=2,3
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..7`,
			[]elsewhere{{}}},
	}.Check(t, incident.Options{}, each(func(l model.Loss) elsewhere {
		return elsewhere{scenario.IDs(l.MendedBy), l.AskFor, l.MayHaveMore}
	}))
}
