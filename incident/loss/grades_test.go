package loss_test

import (
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

const (
	yes     = commitment.Yes
	no      = commitment.No
	unknown = commitment.Unknown
)

// graded is a lost range, whether it was committed, and the kinds of evidence that say so.
type graded struct {
	From, To  int64
	Committed commitment.Grade
	By        []commitment.Kind
}

func by(kinds ...commitment.Kind) []commitment.Kind { return kinds }

func gradeOf(l model.Loss) graded {
	g := graded{orNotKnown(l.From), orNotKnown(l.To), l.Committed, nil}
	for _, e := range l.Evidence {
		if e.Says == l.Committed && !slices.Contains(g.By, e.Kind) {
			g.By = append(g.By, e.Kind)
		}
	}
	slices.Sort(g.By)
	return g
}

// forked is a partition without metadata whose leader, broker 2, lacks the offsets 5 to 9 of broker 1.
const forked = `
	replica 2 e0:0..5 e1:5..7
	replica 1 e0:0..10
`

func TestWasItCommitted(t *testing.T) {
	scenario.Rules[[]graded]{
		{"Without evidence the answer is unknown", forked,
			[]graded{{5, 10, unknown, nil}}},
		{"A holder's high watermark proves the records below it", forked + "hw 8",
			[]graded{{5, 8, yes, by("high-watermark")}, {8, 10, unknown, nil}}},
		{"A high watermark proves nothing about the offset that it names", forked + "hw 5",
			[]graded{{5, 10, unknown, nil}}},
		{"The new leader's high watermark says nothing about the old leader's records", `
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..12 ; hw 12`,
			[]graded{{5, 10, unknown, nil}}},
		{"The leader's high watermark proves a hole in its own log", `
			create 1,2
			replica 1 e0:0..3 e0:6..10 ; hw 10
			replica 2 e0:0..10`,
			[]graded{{3, 6, yes, by("high-watermark")}}},
		{"Kafka deletes only committed records, so a log start proves those below it", forked + `
			replica 3 e0:8..10 ; logstart 8`,
			[]graded{{5, 8, yes, by("log-start")}, {8, 10, unknown, nil}}},
		{"A committed record proves all earlier records of the same log", forked + `
			acked e0:7..8`,
			[]graded{{5, 7, yes, by("later-record")}, {7, 8, yes, by("acks")}, {8, 10, unknown, nil}}},
		{"A committed record proves nothing about another history", `
			replica 1 e0:0..8
			replica 2 e0:0..5 e1:5..10 ; hw 10
			replica 3 e0:0..5 e2:5..6`,
			[]graded{{5, 8, unknown, nil}, {5, 10, yes, by("high-watermark")}}},

		{"Records that the entire ISR had were committed if it met min.insync.replicas", `
			create 1,2 min.insync.replicas=1
			change isr=1 ; write e0:5..10
			leader 2 isr=2` + forked,
			[]graded{{5, 10, yes, by("isr-history")}}},
		{"An ISR below min.insync.replicas proves no commit", `
			create 1,2 min.insync.replicas=2
			change isr=1 ; write e0:5..10
			start 2
			leader 2 isr=2` + forked,
			[]graded{{5, 10, unknown, nil}}},
		{"It proves the opposite if the follower has stayed up", `
			create 1,2 min.insync.replicas=2
			change isr=1 ; write e0:5..10
			leader 2 isr=2` + forked,
			[]graded{{5, 10, no, by("min-isr")}}},
		{"An ISR proves nothing about records that one of its members lacks", `
			create 1,2,3 min.insync.replicas=2
			change isr=1,3 ; write e0:5..10
			leader 2 isr=2` + forked + `
			replica 3 e0:0..8`,
			[]graded{{5, 8, yes, by("isr-history")}, {8, 10, unknown, nil}}},
		{"An ISR is in force from the very moment of its change", `
			create 1,2 min.insync.replicas=1
			change isr=1
			leader 2 isr=2` + forked + "batch ts=1700000060000",
			[]graded{{5, 11, yes, by("isr-history")}}},
		{"A smaller ISR proves nothing about earlier records unless the leader wrote under it", `
			create 1,2 min.insync.replicas=1
			change isr=1
			leader 2 isr=2` + forked,
			[]graded{{5, 10, unknown, nil}}},
		{"Once the leader writes under a smaller ISR, its earlier records are committed too", `
			create 1,2 min.insync.replicas=1
			change isr=1 ; write e0:9..10
			leader 2 isr=2` + forked,
			[]graded{{5, 10, yes, by("isr-history")}}},

		{"What a leader from the ISR lacks was never committed", `
			create 1,2
			leader 2 isr=2` + forked,
			[]graded{{5, 10, no, by("clean-election")}}},
		{"That holds for an old leader with broker id 0 as well", `
			create 0,2
			leader 2 isr=2
			replica 0 e0:0..10
			replica 2 e0:0..5 e1:5..7`,
			[]graded{{5, 10, no, by("clean-election")}}},
		{"What a leader from the ELR lacks was never committed", `
			create 1,2 elr min.insync.replicas=2
			change isr=1 elr=2
			leader 2 isr=2 elr=1` + forked,
			[]graded{{5, 10, no, by("clean-election")}}},
		{"A clean election proves nothing once its leader has lacked a committed record", `
			create 1,2
			leader 2 isr=2` + forked + "hw 8",
			[]graded{{5, 8, yes, by("high-watermark")}, {8, 10, unknown, nil}}},
		{"A clean election proves nothing if its leader had just crashed and restarted", `
			create 1,2
			start 2
			leader 2 isr=2` + forked,
			[]graded{{5, 10, unknown, nil}}},
		{"A restart after a controlled shutdown loses nothing, so the election stays a proof", `
			create 1,2
			stop 2 ; start 2
			leader 2 isr=2` + forked,
			[]graded{{5, 10, no, by("clean-election")}}},
		{"A crash does not matter if the broker has caught up since", `
			create 1,2
			fence 2 ; change isr=1
			start 2
			change isr=1,2
			leader 2 isr=2` + forked,
			[]graded{{5, 10, no, by("clean-election")}}},
		{"Metadata that are older than the logs cannot show that every election was clean", `
			create 1,2
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..7 e2:7..12`,
			[]graded{{5, 10, unknown, nil}}},

		{"One replica's truncation below its high watermark proves the same records on another", `
			create 1,2,3
			change isr=1,3
			leader 2 isr=2
			log 3 WARN [UnifiedLog partition=t-0, dir=/d] Truncating t-0 to offset 5 below high watermark 8` + forked,
			[]graded{{5, 8, yes, by("server-log")}, {8, 10, unknown, nil}}},
		{"An acknowledgement with acks=all proves a record", forked + "acked e0:5..8",
			[]graded{{5, 8, yes, by("acks")}, {8, 10, unknown, nil}}},
		{"An acknowledgement with acks=1 proves nothing", forked + "acked e0:5..10 acks=1",
			[]graded{{5, 10, unknown, nil}}},
		{"An acknowledgement of another value at the same offset proves nothing", forked + "acked e1:5..7",
			[]graded{{5, 10, unknown, nil}}},
		{"A record that a complete file of acknowledgements does not list was not committed", forked + "acked e0:0..8 ; --acks-complete",
			[]graded{{5, 8, yes, by("acks")}, {8, 10, no, by("acks")}}},

		{"Consumers read only committed records, so a commit proves those below it", forked + "commit g 8 0",
			[]graded{{5, 8, yes, by("group-commit")}, {8, 10, unknown, nil}}},
		{"A commit in a later epoch of the same log proves its earlier records too", `
			replica 1 e0:0..8 e1:8..10
			replica 2 e0:0..5 e2:5..7
			commit g 10 1`,
			[]graded{{5, 10, yes, by("group-commit")}}},
		{"A commit in the new leader's epoch proves nothing about the old records", forked + "commit g 7 1",
			[]graded{{5, 10, unknown, nil}}},
		{"A commit without an epoch counts for the epoch of its time", `
			create 1,2
			change isr=1
			commit g 8 -1
			leader 2 isr=2` + forked,
			[]graded{{5, 8, yes, by("group-commit")}, {8, 10, unknown, nil}}},
		{"A commit without an epoch proves nothing at the time of an unclean election", `
			create 1,2
			change isr=1
			commit g 7 -1 ; leader 2 isr=2
			wait` + forked,
			[]graded{{5, 10, unknown, nil}}},
	}.Check(t, incident.Options{}, each(gradeOf))
}

// truncated is a partition after an unclean election at offset 5. The old leader has rejoined, so no copy of its
// records is left.
const truncated = `
	create 1,2
	change isr=1
	leader 2 isr=2
	change isr=1,2
	replica 1 e0:0..5 e1:5..7
	replica 2 e0:0..5 e1:5..7
`

const truncatedBelow9 = "log 1 WARN [UnifiedLog partition=t-0, dir=/d] Truncating t-0 to offset 5 below high watermark 9\n"

func TestWhatNoCopyHas(t *testing.T) {
	scenario.Rules[[]graded]{
		{"A high watermark at the log end shows no loss", "replica 1 e0:0..5 ; hw 5 ; recovery 5",
			nil},
		{"A high watermark above every log end shows committed records that are gone", "replica 1 e0:0..5 ; hw 6",
			[]graded{{5, 6, yes, by("high-watermark")}}},
		{"A follower's high watermark shows no loss if the leader has the records", `
			replica 1 e0:0..9
			replica 2 e0:0..5 ; hw 9`,
			nil},
		{"A recovery point shows that records existed, but not that they were committed", "replica 1 e0:0..5 ; hw 7 ; recovery 9",
			[]graded{{5, 7, yes, by("high-watermark")}, {7, 9, unknown, by("recovery-point")}}},
		{"An epoch that starts above the log end shows that the log once reached that far", "replica 1 e0:0..5 ; epochs 0:0 1:8",
			[]graded{{5, 8, unknown, by("epoch-start")}}},
		{"A batch that is damaged in every copy is lost", `
			replica 1 e0:0..10 ; damage batch=4 field=crc ; hw 5
			replica 2 e0:0..10 ; damage batch=4 field=crc`,
			[]graded{{4, 5, yes, by("high-watermark")}}},
		{"Damage below the log start loses nothing", "replica 1 e0:0..10 ; damage batch=4 field=crc ; logstart 5 ; hw 10",
			nil},
		{"A gap that no copy fills is lost, and committed up to the high watermark", "replica 1 e0:0..3 e0:7..10 ; hw 5",
			[]graded{{3, 5, yes, by("high-watermark")}, {5, 7, unknown, nil}}},
		{"A gap in a compacted topic is no loss", `
			create 1 cleanup.policy=compact
			replica 1 e0:0..3 e0:7..10 ; hw 10`,
			nil},
		{"Unreadable bytes in the only copy of a compacted topic are a possible loss", `
			create 1 cleanup.policy=compact
			replica 1 e0:0..3 ; raw zeros=100 ; records e0:7..10 ; hw 10`,
			[]graded{{3, 7, unknown, nil}}},
		{"They are no loss if another copy shows that those offsets were empty", `
			create 1,2 cleanup.policy=compact
			replica 1 e0:0..3 ; raw zeros=100 ; records e0:7..10 ; hw 10
			replica 2 e0:0..3 e0:7..10 ; hw 10`,
			nil},
		{"They are a possible loss if the other copy has the same hole", `
			create 1,2 cleanup.policy=compact
			replica 1 e0:0..3 ; raw zeros=100 ; records e0:7..10 ; hw 10
			replica 2 e0:0..3 ; raw zeros=100 ; records e0:7..10 ; hw 10`,
			[]graded{{3, 7, unknown, nil}}},
		{"Only the offsets in both holes are possibly lost", `
			create 1,2 cleanup.policy=compact
			replica 1 e0:0..3 ; raw zeros=100 ; records e0:7..10 ; hw 10
			replica 2 e0:0..3 e0:4..5 ; raw zeros=100 ; records e0:7..10 ; hw 10`,
			[]graded{{4, 5, yes, by("high-watermark")}, {5, 7, unknown, nil}}},
		{"A copy that ends below the hole shows nothing about it", `
			create 1,2 cleanup.policy=compact
			change isr=1
			replica 1 e0:0..3 ; raw zeros=100 ; records e0:7..10 ; hw 10
			replica 2 e0:0..2`,
			[]graded{{3, 7, unknown, nil}}},
		{"A damaged batch on the abandoned side of a divergence is lost too", forked + "damage batch=7 field=crc ; hw 10",
			[]graded{{5, 7, yes, by("high-watermark")}, {7, 8, yes, by("high-watermark")}, {8, 10, yes, by("high-watermark")}}},

		{"An unclean election whose old leader has truncated may have lost any number of records", truncated,
			[]graded{{5, notKnown, unknown, by("unclean-election")}}},
		{"An unclean election lost nothing if the old leader stayed down and has nothing more", `
			create 1,2
			change isr=1
			leader 2 isr=2
			replica 1 e0:0..5
			replica 2 e0:0..5 e1:5..7`,
			nil},
		{"A server log shows what was truncated below the high watermark", truncated + truncatedBelow9,
			[]graded{{5, 9, yes, by("server-log")}}},
		{"What a follower truncated after a clean election was never committed", `
			create 1,2
			leader 2 isr=2
			log 1 INFO [Broker id=1] Follower t-0 starts at leader epoch 1 from offset 9 with partition epoch 1 and high watermark 5. Current leader is 2. Previous leader Some(1) and previous leader epoch was 0.
			log 1 INFO [UnifiedLog partition=t-0, dir=/d] Truncating to offset 5
			replica 2 e0:0..5 e1:5..7`,
			[]graded{{5, 9, no, by("clean-election")}}},
		{"A truncation of records that the leader has in the same epoch is no loss", `
			create 1,2
			leader 2 isr=2
			log 1 INFO [Broker id=1] Follower t-0 starts at leader epoch 1 from offset 9 with partition epoch 1 and high watermark 5. Current leader is 2. Previous leader Some(1) and previous leader epoch was 0.
			log 1 INFO [UnifiedLog partition=t-0, dir=/d] Truncating to offset 5
			replica 2 e0:0..9 e1:9..12`,
			nil},
		{"A commit in the old epoch shows how far the old log reached", truncated + "commit g 9 0",
			[]graded{{5, 9, yes, by("group-commit")}}},
		{"A commit at the divergence adds nothing", truncated + "commit g 5 0",
			[]graded{{5, notKnown, unknown, by("unclean-election")}}},
		{"An absurdly high commit is ignored, because a client can commit any offset", truncated + "commit g 2000000000 0",
			[]graded{{5, notKnown, unknown, by("unclean-election")}}},
		{"Acknowledged records that no copy has are lost", truncated + "acked e0:0..9 e1:5..7",
			[]graded{{5, 9, yes, by("acks")}}},
		{"A record that several kinds of evidence show counts once", truncated + truncatedBelow9 + "commit g 9 0 ; acked e0:0..9 e1:5..7",
			[]graded{{5, 9, yes, by("acks", "group-commit", "server-log")}}},
		{"Evidence adds only the offsets that no copy has", forked + "commit g 12 0",
			[]graded{{5, 10, yes, by("group-commit")}, {10, 12, yes, by("group-commit")}}},
		{"Acknowledgements below the log start are not lost", "replica 1 e0:5..10 ; logstart 5 ; acked e0:0..10",
			nil},
	}.Check(t, incident.Options{}, each(gradeOf))
}

func TestWhatMayBeNewerThanTheCopies(t *testing.T) {
	type span struct{ From, To int64 }
	type result struct{ Lost, Undetermined []span }
	scenario.Rules[result]{
		{"Acknowledgements past the end of a log that shows no harm are undetermined", `
			replica 1 e0:0..5
			acked e0:0..8`,
			result{Undetermined: []span{{5, 8}}}},
		{"They are lost if a checkpoint shows that the log was shortened", `
			replica 1 e0:0..5 ; recovery 6
			acked e0:0..8`,
			result{Lost: []span{{5, 6}, {6, 8}}}},
		{"Acknowledgements after offsets were used again are undetermined", `
			replica 1 e0:0..5
			acked e0:0..5 e1:3..5`,
			result{Undetermined: []span{{3, 5}}}},
		{"Acknowledgements before the first record of a topic that was created again are those of the old topic", `
			create 1
			delete
			create 1
			replica 1 e0:0..5
			acked e7:0..3 e0:0..5`,
			result{}},
		{"Those after its first record are its own", `
			create 1
			delete
			create 1
			replica 1 e0:0..5
			acked e0:0..1 e7:1..2 e0:1..5`,
			result{Lost: []span{{1, 2}}}},
		{"A leader that was copied while it ran has not lost what came later", `
			create 1,2
			replica 1 e0:0..5 ; hw 8 ; metadata ; write e0:5..10
			wait
			replica 2 e0:0..10`,
			result{}},
	}.Check(t, incident.Options{}, func(p *model.Partition) result {
		r := result{Lost: each(func(l model.Loss) span { return span{*l.From, *l.To} })(p)}
		for _, u := range p.Undetermined {
			r.Undetermined = append(r.Undetermined, span{u.From, u.To})
		}
		return r
	})
}

func TestWhatGroupsHadRead(t *testing.T) {
	type reader struct {
		Group string
		Read  int64
		Meets model.Meets
	}
	scenario.Rules[[]reader]{
		{"A group that stopped at the divergence read nothing that is lost", forked + "hw 10 ; commit g 5 0",
			nil},
		{"A group that read only the new leader's records read nothing that is lost", forked + "hw 10 ; commit g 7 1",
			nil},
		{"A client that commits leader epochs notices the truncation", forked + "commit g 10 0",
			[]reader{{"g", 10, model.MeetsTruncation}}},
		{"A client without epochs is reset if its offset is beyond the log end", `
			create 1,2
			change isr=1
			commit g 10 -1
			leader 2 isr=2` + forked,
			[]reader{{"g", 10, model.MeetsReset}}},
		{"A client without epochs skips the new records below its offset", `
			create 1,2
			change isr=1
			commit g 10 -1
			leader 2 isr=2
			replica 1 e0:0..10
			replica 2 e0:0..5 e1:5..15`,
			[]reader{{"g", 10, model.MeetsGap}}},
		{"A group that was set back to the divergence reads the offsets again", forked + `
			commit g 10 0
			commit g 5 0`,
			[]reader{{"g", 10, model.MeetsAgain}}},
	}.Check(t, incident.Options{}, func(p *model.Partition) (list []reader) {
		for _, g := range p.Losses[0].Groups {
			list = append(list, reader{g.Group, g.Read, g.Meets})
		}
		return list
	})
}

func TestACommitOnTheDiskOfAnOnlyReplicaRaisesItsLoss(t *testing.T) {
	scenario.Rules[int64]{
		{"The commit is newer than the last metadata", `
			create 1
			replica 1 e0:0..5 ; hw 7 ; metadata
			commit g 9 0 ; commits
			--stopped`,
			9},
		{"A commit on another disk may be newer than this copy", `
			create 1
			replica 1 e0:0..5 ; hw 7 ; metadata
			commit g 9 0
			--stopped`,
			7},
		{"The topic is compacted", `
			create 1 cleanup.policy=compact
			commit g 9 0
			replica 1 e0:0..5 ; hw 7 ; metadata
			--stopped`,
			9},
	}.Check(t, incident.Options{}, func(p *model.Partition) (end int64) {
		for _, l := range p.Losses {
			end = max(end, orNotKnown(l.To))
		}
		return end
	})
}
