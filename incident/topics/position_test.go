package topics

import (
	"testing"

	"kafsck/epoch"
	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/wire"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// afterUncleanElection has the offsets 10–199. Epoch 0 was truncated at 100 by the election of epoch 1, at the time 5000.
func afterUncleanElection() *model.Partition {
	leader := &model.Copy{Log: &replica.Log{LogStartOffset: 10, LogEndOffset: 200, Lineage: epoch.Lineage{{Epoch: 0, From: 10, To: 100}, {Epoch: 1, From: 100, To: 200}}}}
	return &model.Partition{TopicID: wire.UUID{1}.String(), Copies: []*model.Copy{leader}, Ruling: model.Ruling{Judged: true, LeaderCopy: leader},
		Changes: []kraft.Change{{LeaderEpoch: 0, TimeMs: 1000}, {LeaderEpoch: 1, TimeMs: 5000, Unclean: true}}}
}

func TestWhereAPositionLies(t *testing.T) {
	for _, c := range []struct {
		name   string
		commit Commit
		kind   MeetingKind
		from   int64 // the first offset that the group has read and the log lacks
	}{
		{"before the fork", Commit{Offset: 90}, InLog, -1},
		{"at the fork", Commit{Offset: 100}, InLog, -1},
		{"after the fork, in the old epoch", Commit{Offset: 101}, Replaced, 100},
		{"after the fork, in the new epoch", Commit{Offset: 150, LeaderEpoch: 1}, InLog, -1},
		{"without an epoch, committed before the election", Commit{Offset: 150, LeaderEpoch: -1, CommitMs: 4999}, Replaced, 100},
		{"without an epoch, committed after it", Commit{Offset: 150, LeaderEpoch: -1, CommitMs: 5001}, InLog, -1},
		{"at the log end", Commit{Offset: 200, LeaderEpoch: 1}, InLog, -1},
		{"past the log end", Commit{Offset: 201, LeaderEpoch: 1}, BeyondEnd, 200},
		{"past the log end, in the old epoch", Commit{Offset: 201}, BeyondEnd, 100},
		{"at the log start", Commit{Offset: 10}, InLog, -1},
		{"below the log start", Commit{Offset: 9}, BelowStart, -1},
		{"a share group that has acknowledged past the fork", Commit{Offset: 90, DoneTo: 120, Share: true}, Replaced, 100},
		{"an earlier topic of this name", Commit{Offset: 90, TopicID: wire.UUID{2}}, OtherTopic, -1},
	} {
		if m := c.commit.Meet(afterUncleanElection()); m.Kind != c.kind || m.From != c.from {
			t.Errorf("%s: %s from %d", c.name, m.Kind, m.From)
		}
	}
}

// The leader had not replicated offset 99 when it stopped, and the producer sent that record to the leader of epoch 1.
func TestACommitAfterARetryShowsNoSkip(t *testing.T) {
	p := afterUncleanElection()
	p.Copies[0].Log.Lineage[1].Epoch = 2
	p.Changes[1].LeaderEpoch = 2
	p.Copies = append(p.Copies, &model.Copy{Log: &replica.Log{LogEndOffset: 150, Lineage: epoch.Lineage{{Epoch: 0, From: 10, To: 99}, {Epoch: 1, From: 99, To: 150}}}})
	for lostFrom, want := range map[int64]Skip{100: NoSkip, 99: HasSkipped} {
		p.Losses = []model.Loss{{From: &lostFrom, Copies: make([]model.CopyRef, 1)}}
		r := &Readers{p: p, Forks: []Fork{{Offset: 100}}}
		var got trail
		for _, c := range []Commit{{Offset: 100, LeaderEpoch: 1}, {Offset: 150, LeaderEpoch: 1}, {Offset: 140, LeaderEpoch: 2}} {
			got.follow(&c, r.meetUnder(&c))
		}
		if got.skip != want {
			t.Errorf("with a loss from %d: %q, want %q", lostFrom, got.skip, want)
		}
	}
}

func TestWhatAGroupSkips(t *testing.T) {
	checked := func(offset int64, epoch int32) Commit { return Commit{Offset: offset, LeaderEpoch: epoch} }
	bare := func(offset, ms int64) Commit { return Commit{Offset: offset, LeaderEpoch: -1, CommitMs: ms} }
	shared := func(offset int64, epoch int32) Commit { return Commit{Offset: offset, LeaderEpoch: epoch, Share: true} }
	for _, c := range []struct {
		name    string
		commits []Commit // oldest first
		skip    Skip     // of the offsets 100–149
	}{
		{"it had not reached the fork", []Commit{bare(90, 4000), bare(180, 6000)}, NoSkip},
		{"it stands after the fork without an epoch", []Commit{bare(150, 4000)}, WillSkip},
		{"it has gone on from there, or from the fork", []Commit{bare(150, 4000), bare(180, 6000)}, MayHaveSkipped},
		{"it was reset to the fork first", []Commit{bare(150, 4000), bare(100, 6000), bare(180, 7000)}, NoSkip},
		{"it stands after the fork with an epoch", []Commit{checked(150, 0)}, ClientDecides},
		{"a commit shows that its client has gone back", []Commit{checked(150, 0), checked(140, 1), checked(180, 1)}, NoSkip},
		{"its client may not have checked the epoch", []Commit{checked(150, 0), checked(180, 1), checked(190, 1)}, MayHaveSkipped},
		{"its owner has reset it since", []Commit{checked(150, 0), checked(180, 1), bare(100, 7000), checked(190, 1)}, NoSkip},
		{"no broker checks a share group's epoch", []Commit{shared(150, 0)}, WillSkip},
		{"the share group has gone on", []Commit{shared(150, 0), shared(180, 1)}, HasSkipped},
	} {
		var got trail
		for _, commit := range c.commits {
			got.follow(&commit, commit.Meet(afterUncleanElection()))
		}
		if got.skip != c.skip || c.skip != NoSkip && (got.skipFrom != 100 || got.skipTo != 150) {
			t.Errorf("%s: %+v", c.name, got)
		}
	}
}

func TestATransactionalClientThatChecksEpochsSkipsNothing(t *testing.T) {
	commits := []Commit{{Group: "eos", Offset: 90, LeaderEpoch: -1, AtMs: 4000}, {Group: "eos", Offset: 101, LeaderEpoch: -1, AtMs: 6000, Transactional: true}}
	for checks, want := range map[bool]Skip{true: NoSkip, false: MayHaveSkipped} {
		g := &Groups{checking: map[string]bool{"eos": checks}}
		g.checksOnce.Do(func() {})
		m := Meeting{Kind: InLog, Epoch: 1}
		(&Readers{g: g}).addDoubts(&m, Fork{Offset: 100, LostTo: 150, Epoch: 1, TimeMs: 5000}, commits)
		if m.Skip != want {
			t.Errorf("checks %v: %q", checks, m.Skip)
		}
	}
}

// A transaction of producer epoch 5 is open in t-0, where the producer's last marker has the time 1000.
func TestDecisionThatLacksItsMarker(t *testing.T) {
	for _, c := range []struct {
		name      string
		epoch     int16
		ms        int64
		partition int32
		applies   bool
	}{
		{"a later decision in that epoch", 5, 1001, 0, true},
		{"transaction.version 2 raises the epoch with it", 6, 1001, 0, true},
		{"a decision of a later producer", 7, 1001, 0, false},
		{"the last marker was for this decision", 5, 1000, 0, false},
		{"a transaction in another partition", 5, 1001, 1, false},
	} {
		decision := internaltopic.Transaction{ProducerEpoch: c.epoch, UpdateMs: c.ms, Partitions: []internaltopic.TopicPartitions{{Topic: "t", Partitions: []int32{c.partition}}}}
		w := &Coordinator{producers: map[int64]*producerStates{7: {decisions: []internaltopic.Transaction{decision}}}}
		if _, applies := w.Decided(&transactions.Transaction{ProducerID: 7, ProducerEpoch: 5, BeforeMs: 1000}, &model.Partition{Topic: "t"}); applies != c.applies {
			t.Errorf("%s: %v", c.name, applies)
		}
	}
}

func TestAPositionBeyondTheLogEndGoesBackToTheFork(t *testing.T) {
	for want, offsets := range map[int64][]int64{100: {220}, 130: {130, 220}, 200: {300}} {
		r := Readers{p: afterUncleanElection(), Forks: []Fork{{Offset: 100, LostTo: 250, Epoch: 1, TimeMs: 5000}}}
		var got trail
		for _, offset := range offsets {
			c := Commit{Offset: offset, LeaderEpoch: -1, CommitMs: 6000}
			got.follow(&c, r.meetUnder(&c))
		}
		if got.skip != WillSkip || got.skipFrom != want {
			t.Errorf("after the commits %v: %+v", offsets, got)
		}
	}
}
