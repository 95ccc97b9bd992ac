package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/cmd/kafsck-restore/match"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/sweep"
	"kafsck/records/receipt"
)

// written is a record or a marker of a generated log.
type written struct {
	leaderEpoch   int32
	producer      int64
	producerEpoch int16
	sequence      int
	transaction   int
	isMarker      bool
	ms            int
}

// forks is a partition whose leaders were elected with shorter logs while transactions were open.
type forks struct {
	// logs has the log of each broker. The last one leads.
	logs [][]written
	// other is a partition that has lost nothing. Its markers can prove the commit of records that have lost theirs.
	other     []written
	committed map[int]bool // by transaction
}

// producerState is a transactional producer. transaction is 0 between two transactions.
type producerState struct {
	epoch       int16
	sequence    int
	transaction int
	bumps       bool // it uses transaction version 2
}

func newForks(random *rand.Rand) *forks {
	f := &forks{committed: map[int]bool{}}
	producers := []producerState{{}, {bumps: random.IntN(2) == 0}}
	var log []written
	ms := 0
	for leaderEpoch := range int32(3 + random.IntN(2)) {
		end := max(len(log)-1-random.IntN(12), min(len(log), 1))
		lost := log[end:]
		log = slices.Clone(log[:end])
		for _, w := range lost { // a producer sends again what was not acknowledged
			if w.transaction == producers[w.producer].transaction && random.IntN(2) == 0 {
				w.leaderEpoch = leaderEpoch + 1
				log = append(log, w)
			}
		}
		for range 2 + random.IntN(10) {
			ms += 1000
			id := random.IntN(len(producers))
			w := f.next(random, &producers[id], written{leaderEpoch: leaderEpoch + 1, producer: int64(id), ms: ms})
			log = append(log, w)
			w.leaderEpoch = 0
			f.other = append(f.other, w)
		}
		f.logs = append(f.logs, log)
	}
	for i := range len(f.logs) - 1 { // a power cut can take the end of an old leader's log
		f.logs[i] = f.logs[i][:len(f.logs[i])-min(random.IntN(3), len(f.logs[i])-1)]
	}
	return f
}

// next completes w as the producer's next record or marker.
func (f *forks) next(random *rand.Rand, p *producerState, w written) written {
	w.isMarker = p.transaction != 0 && random.IntN(2) == 0
	if p.transaction == 0 {
		p.transaction = w.ms
	}
	w.transaction = p.transaction
	if w.isMarker {
		f.committed[p.transaction] = random.IntN(2) == 0
		isFenced := !f.committed[p.transaction] && random.IntN(2) == 0
		if p.bumps || isFenced {
			p.epoch++
			p.sequence = 0
		}
		p.transaction = 0
	} else {
		w.sequence = p.sequence
		p.sequence++
	}
	w.producerEpoch = p.epoch
	return w
}

// spec returns the disks of some brokers in the language of logtest.
func (f *forks) spec(brokers []int) string {
	var b strings.Builder
	for _, broker := range brokers {
		fmt.Fprintf(&b, "broker %d\ntopic t-0 ; segment 0\n", broker)
		f.describe(&b, f.logs[broker])
	}
	b.WriteString("topic u-0 ; segment 0\n")
	f.describe(&b, f.other)
	return b.String()
}

func (f *forks) describe(b *strings.Builder, log []written) {
	for offset, w := range log {
		switch {
		case !w.isMarker:
			fmt.Fprintf(b, "batch txn seq=%d key=%d value=at%d", w.sequence, w.transaction, w.ms)
		case f.committed[w.transaction]:
			b.WriteString("marker commit")
		default:
			b.WriteString("marker abort")
		}
		fmt.Fprintf(b, " base=%d epoch=%d pid=%d pepoch=%d ts=%d\n", offset, w.leaderEpoch, w.producer, w.producerEpoch, 1_700_000_000_000+w.ms)
	}
}

// hasOwnCommit reports whether a broker has a record, and the COMMIT of its transaction under the same leader.
func (f *forks) hasOwnCommit(broker int, record written) bool {
	isMarker := func(w written) bool {
		return w.isMarker && w.transaction == record.transaction && w.leaderEpoch == record.leaderEpoch
	}
	return f.committed[record.transaction] && slices.ContainsFunc(f.logs[broker], isMarker)
}

// exports returns exports that were made from different disks, and split at an offset. The disks of some brokers are
// in none. Some exports have what the closing check misses.
func (f *forks) exports(t *testing.T, random *rand.Rand) (files []*lostfile.Export, given []int) {
	leader := len(f.logs) - 1
	for range 1 + random.IntN(2) {
		brokers := random.Perm(leader)[:1+random.IntN(leader)]
		given = append(given, brokers...)
		dir := logtest.Dir(t, f.spec(append(brokers, leader)))
		cut := 1 + random.IntN(len(f.logs[0]))
		for _, offsets := range []string{fmt.Sprint("..", cut), fmt.Sprint(cut, "..")} {
			file, _ := exportLostTo(t, "lost.jsonl", "--leader", fmt.Sprint("t-0=", leader), "--offsets", offsets, dir)
			files = append(files, file)
		}
		if random.IntN(2) == 0 {
			file, _ := exportLostTo(t, "missing.jsonl", "--leader", fmt.Sprint("t-0=", leader), "--missing", "--before", dir, logtest.Dir(t, f.spec([]int{leader})))
			files = append(files, file)
		}
	}
	random.Shuffle(len(files), func(i, j int) { files[i], files[j] = files[j], files[i] })
	return files, given
}

// decide compares the lost records with the leader's log, as a restore does.
func (f *forks) decide(t *testing.T, p *lostfile.Partition) *match.Partition {
	decision, err := match.Load(p.Records(), p.Count, match.Options{Writer: 1 << 52, Rewriter: 1<<52 + 1})
	if err != nil {
		t.Fatal(err)
	}
	for offset, w := range f.logs[len(f.logs)-1] {
		if w.isMarker {
			decision.ObserveMarker(w.producer, f.committed[w.transaction])
			continue
		}
		decision.Observe(&match.Live{Offset: int64(offset), Timestamp: int64(1_700_000_000_000 + w.ms), ProducerID: w.producer, Epoch: w.leaderEpoch,
			Sequence: int32(w.sequence), ProducerEpoch: w.producerEpoch, Transactional: true,
			Body: lostfile.AppendBody(nil, fmt.Append(nil, w.transaction), fmt.Append(nil, "at", w.ms), nil)})
	}
	decision.Decide()
	return decision
}

func TestOnlyRecordsOfCommittedTransactionsAreSent(t *testing.T) {
	outcomes := map[receipt.Outcome]int{}
	hidden := 0                                // sent records that the leader's log has
	seeds := []uint64{106, 148, 204, 229, 274} // each has a commit at the offsets of another transaction
	seeds = append(seeds, sweep.Seeds(t, 0, fixture.Size(12, 300))...)
	for _, seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 0))
		f := newForks(random)
		files, given := f.exports(t, random)
		merged, err := lostfile.Merge(files)
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		for _, p := range merged.Partitions {
			decision := f.decide(t, p)
			for i := range decision.Len() {
				offset, leaderEpoch := decision.Old(i)
				outcome, _ := decision.Outcome(i)
				outcomes[outcome]++
				at := slices.IndexFunc(f.logs, func(log []written) bool { return offset < int64(len(log)) && log[offset].leaderEpoch == leaderEpoch })
				record := f.logs[at][offset]
				if outcome == receipt.Missing && slices.Contains(f.logs[len(f.logs)-1], record) {
					hidden++
				}
				if outcome == receipt.Missing && !f.committed[record.transaction] {
					t.Errorf("seed %d: offset %d of epoch %d is sent, but was not committed:\n%s", seed, offset, leaderEpoch, f.spec(append(given, len(f.logs)-1)))
				}
				isLeftOut := outcome == receipt.Uncommitted || outcome == receipt.Aborted
				if isLeftOut && slices.ContainsFunc(given, func(broker int) bool { return f.hasOwnCommit(broker, record) }) {
					t.Errorf("seed %d: offset %d of epoch %d is %s, although a disk has its COMMIT", seed, offset, leaderEpoch, outcome)
				}
			}
		}
		for _, file := range files {
			file.Close()
		}
	}
	t.Log(outcomes, hidden)
	if min(hidden, outcomes[receipt.Missing], outcomes[receipt.Uncommitted], outcomes[receipt.Aborted]) == 0 {
		t.Error("the seeds do not reach every outcome")
	}
}
