package visibility

import (
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/block"
)

// logsOf reads all logs in a stage of a recording.
func logsOf(t *testing.T, stage string) (logs []*replica.Log) {
	t.Helper()
	root := t.TempDir()
	fixture.UnpackTo(t, stage, root)
	c, err := logdir.Discover([]string{filepath.Join(root, stage)}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	for p := range c.AllPartitions() {
		sources, err := replica.View(p)
		if err != nil {
			t.Fatal(err)
		}
		l, err := replica.Read(t.Context(), sources[0], replica.Options{Transactions: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(l.Release)
		logs = append(logs, l)
	}
	return logs
}

// transactionalBlocks returns the batches of a log that have transactional records.
func transactionalBlocks(t *testing.T, l *replica.Log) (blocks []block.Block) {
	t.Helper()
	for b, err := range l.Blocks(0, math.MaxInt64) {
		if err != nil {
			t.Fatal(err)
		}
		if b.Attributes.Transactional() && !b.Control() {
			blocks = append(blocks, b)
		}
	}
	return blocks
}

func statesOf(t *testing.T, s *States, blocks []block.Block) (states []TransactionState) {
	t.Helper()
	for _, b := range blocks {
		state, err := s.Of(t.Context(), &b)
		if err != nil {
			t.Fatal(err)
		}
		states = append(states, state)
	}
	return states
}

func TestStatesDoNotDependOnTheRoomForAbortedTransactions(t *testing.T) {
	defer func(n int) { maxAborted = n }(maxAborted)
	var all []TransactionState
	for _, l := range logsOf(t, "transactions/stage1-killed") {
		blocks := transactionalBlocks(t, l)
		maxAborted = 1 << 20
		want := statesOf(t, NewStates(l, nil, false), blocks)
		all = append(all, want...)
		for _, maxAborted = range []int{2, 3, 5} {
			if got := statesOf(t, NewStates(l, nil, false), blocks); l.Partition.Name() == "tx-orders-0" && !slices.Equal(got, want) {
				t.Errorf("%d at a time: %v, want %v", maxAborted, got, want)
			}
		}
	}
	if !slices.Contains(all, Aborted) || !slices.Contains(all, Committed) {
		t.Errorf("the recording has only %v", all)
	}
}

func TestLookupsAfterAQuickReadGiveTheStatesOfAFullPass(t *testing.T) {
	stages := []string{"transactions/stage1-killed", "transactions/stage2-clean"}
	if fixture.Exhaustive() {
		stages = append(stages, "busy/incident")
	}
	random := rand.New(rand.NewPCG(1, 1))
	skipped := int64(0)
	seen := map[TransactionState]bool{}
	for _, stage := range stages {
		for _, l := range logsOf(t, stage) {
			quick := l
			if logs := replica.ReadQuick(t.Context(), []replica.Source{l.Source}, replica.Options{}, replica.Quick{ProbeBytes: 1, IgnoreOpenTransactions: true}); logs != nil {
				quick = logs[0]
				t.Cleanup(quick.Release)
				skipped += quick.UnreadBytes()
			}
			blocks := transactionalBlocks(t, l)
			for range 2 { // in order, and then shuffled
				want := statesOf(t, NewStates(l, nil, l.Sparse), blocks)
				if got := statesOf(t, NewLookup(quick, Served{}, nil, l.Sparse).states, blocks); !slices.Equal(got, want) {
					t.Errorf("%s: %v, want %v", l.Partition.Dir, got, want)
				}
				for _, state := range want {
					seen[state] = true
				}
				random.Shuffle(len(blocks), func(a, b int) { blocks[a], blocks[b] = blocks[b], blocks[a] })
			}
		}
	}
	if !seen[Aborted] || !seen[Open] || skipped == 0 {
		t.Errorf("the recordings have only %v, and %d bytes were skipped", seen, skipped)
	}
}
