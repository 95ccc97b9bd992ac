package tui

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	tea "github.com/charmbracelet/bubbletea"

	"kafsck/internal/fixture"
	"kafsck/tui/ui"
)

// The right answers of a recording, as far as these tests look at them: the shapes of
// expected.json.
type expectedCase struct {
	Stages map[string]struct {
		Partitions map[string]expectedPartition `json:"partitions"`
	} `json:"stages"`
}

type expectedPartition struct {
	Leader   *int `json:"leader"`
	Replicas []struct {
		Broker         int    `json:"broker"`
		Dir            string `json:"dir"`
		State          string `json:"state"`
		LogStartOffset int64  `json:"logStartOffset"`
		LogEndOffset   int64  `json:"logEndOffset"`
		HighWatermark  *int64 `json:"highWatermark"`
	} `json:"replicas"`
	Divergences []struct {
		Kind     string `json:"kind"`
		From, To int64
	} `json:"divergences"`
	Losses []struct {
		From, To  *int64
		Records   *int64
		Committed string
		HeldBy    []int
	} `json:"losses"`
}

func expectedOf(t *testing.T, recording, stage, partition string) expectedPartition {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(fixture.Unpack(t, recording), "expected.json"))
	if err != nil {
		t.Fatal(err)
	}
	var all expectedCase
	if err := json.Unmarshal(b, &all); err != nil {
		t.Fatal(err)
	}
	x, ok := all.Stages[stage].Partitions[partition]
	if !ok {
		t.Fatalf("expected.json of %s has no %s of %s", recording, partition, stage)
	}
	return x
}

// onPartition moves the cursor of the overview to a partition and opens it.
func onPartition(t *testing.T, s *sim, name string) {
	t.Helper()
	s.keys("p")
	for range s.app.session.Refs {
		if s.app.session.NameOf(s.app.top().screen.(ui.Partitioned).Partition()) == name {
			s.keys("enter")
			return
		}
		s.keys("j")
	}
	t.Fatalf("no partition %s", name)
}

// The tables keep their old rows while they are read again.
func TestEnterWhileReadAgain(t *testing.T) {
	s := newSim(t, 120, 40, openFixture(t, "unclean-election/stage-b")).settle()
	for _, d := range namedScreens {
		s.held = false
		s.keys("O", ":").text(string(d.name)).keys("enter")
		s.held = true
		checkFrame(t, s.keys("R", "enter").settle())
	}
}

// From the overview to the bytes of the first lost record: three keys.
func TestToTheFirstLostRecord(t *testing.T) {
	want := expectedOf(t, "unclean-election", "stage-b", "unclean-demo-0")
	loss := want.Losses[0]
	s := newSim(t, 120, 40, openFixture(t, "unclean-election/stage-b")).settle()
	s.keys("enter") // the only partition
	s.sees(fmt.Sprintf("LOST: at least %d committed records: offsets %d–%d; still on broker %d", *loss.Records, *loss.From, *loss.To-1, loss.HeldBy[0]))
	s.sees(fmt.Sprintf("Broker %d leads", *want.Leader))
	sameReplicas(t, s, want)
	s.keys("enter") // the cursor stands on the first lost record
	s.sees(fmt.Sprintf("── offset %d of", *loss.From), "value: onlyleader-1")
	s.keys("b").sees(fmt.Sprintf("record %d", *loss.From), "onlyleader-1", "CRC ok")
}

// By the loss screen: three keys, and its proofs are on the way.
func TestLossWithEvidence(t *testing.T) {
	want := expectedOf(t, "unclean-election", "stage-b", "unclean-demo-0")
	loss := want.Losses[0]
	s := newSim(t, 120, 40, openFixture(t, "unclean-election/stage-b")).settle()
	s.keys("enter", "L")
	s.sees("100–199", "checkpointed high watermark", "metadata offset 61", "broker-1/unclean-demo-0")
	s.keys("enter")
	s.sees(fmt.Sprintf("── offset %d of", *loss.From))
	s.keys("esc").sees("› loss")
}

// replicaRow is a row of the table of replicas.
var replicaRow = regexp.MustCompile(`(?m)^[› ][*A-Za-z!· ] (\d+) +(leader|follower|replica|\S+ files|a \S+ directory) +(\d+) +(\d+) +(\d+|none) `)

// sameReplicas compares the table with the replicas of expected.json.
func sameReplicas(t *testing.T, s *sim, want expectedPartition) {
	t.Helper()
	rows := replicaRow.FindAllStringSubmatch(s.view(), -1)
	if len(rows) != len(want.Replicas) {
		t.Fatalf("%d rows of replicas, want %d:\n%s", len(rows), len(want.Replicas), s.view())
	}
	for _, w := range want.Replicas {
		hw := "none"
		if w.HighWatermark != nil {
			hw = strconv.FormatInt(*w.HighWatermark, 10)
		}
		found := false
		for _, r := range rows {
			if r[1] == strconv.Itoa(w.Broker) && (w.State == "live" && !strings.Contains(r[2], " ") || strings.Contains(r[2], w.State+" ")) {
				found = true
				if r[3] != strconv.FormatInt(w.LogStartOffset, 10) || r[4] != strconv.FormatInt(w.LogEndOffset, 10) || r[5] != hw {
					t.Errorf("broker %d: shown %v, want %d %d %s", w.Broker, r[3:], w.LogStartOffset, w.LogEndOffset, hw)
				}
			}
		}
		if !found {
			t.Errorf("broker %d is not shown", w.Broker)
		}
	}
}

// From the overview to the fork, and to both sides of it in step: the partition's line,
// enter, d.
func TestToAFork(t *testing.T) {
	for _, x := range []struct{ stage, partition string }{
		{"stage-a", "div-tail-longer-0"}, {"stage-a", "div-tail-shorter-0"}, {"stage-b", "div-unclean-longer-0"}, {"stage-b", "div-unclean-shorter-0"},
	} {
		t.Run(x.stage+" "+x.partition, func(t *testing.T) {
			want := expectedOf(t, "divergence", x.stage, x.partition)
			fork := want.Divergences[0]
			s := newSim(t, 140, 40, openFixture(t, "divergence/"+x.stage)).settle()
			onPartition(t, s, x.partition)
			sameReplicas(t, s, want)
			s.sees(fmt.Sprintf("offset %d on broker", fork.From), "diverges from broker")
			s.keys("d")
			s.sees("("+fork.Kind+")", "difference 1/1", fmt.Sprintf("› %d", fork.From))
			for _, r := range want.Replicas {
				s.sees(fmt.Sprintf("offsets %d–%d", r.LogStartOffset, r.LogEndOffset-1))
			}
			s.keys("enter").sees(fmt.Sprintf("── offset %d of", fork.From))
			s.keys("esc", "b").sees(fmt.Sprintf("batch %d", fork.From))
		})
	}
}

// The differences of three replicas: two forks, each with its own pair.
func TestDiffPairs(t *testing.T) {
	want := expectedOf(t, "divergence", "stage-b", "div-multi-0")
	s := newSim(t, 140, 40, openFixture(t, "divergence/stage-b")).settle()
	onPartition(t, s, "div-multi-0")
	for _, l := range want.Losses {
		s.sees(fmt.Sprintf("%d–%d", *l.From, *l.To-1))
	}
	s.keys(":").text("diff 1 3").keys("enter")
	s.sees("broker 1, offsets 0–149", "broker 3 (leader), offsets 0–119", "Broker 1 has offsets 100–149 of epoch 2. Broker 3 has offsets 100–119 of epoch 4 (epoch-fork).")
	s.keys("p")
	s.sees("broker 2, offsets 0–129", "broker 3")
	s.keys("p") // back to the first pair, which nobody judged: compared here
	s.sees("broker 1, offsets 0–149", "broker 2, offsets 0–129", "Broker 1 has offsets 100–149 of epoch 2. Broker 2 has offsets 100–129 of epoch 3 (epoch-fork).")
	s.keys(":").text("diff 1 7").keys("enter").sees("Broker 7 has no readable copy")
}

// From the overview to an aborted transaction: its line, enter, T, a, and enter for its
// first record.
func TestToAnAbortedTransaction(t *testing.T) {
	s := newSim(t, 120, 40, openFixture(t, "transactions/stage2-clean")).settle()
	onPartition(t, s, "tx-orders-0")
	s.keys("T")
	aborted := map[int64]bool{}
	committed := 0
	for first, how := range transactionsOf(t, "tx-orders", 0) {
		switch how {
		case "aborted":
			aborted[first] = true
		case "committed":
			committed++
		}
	}
	s.sees(fmt.Sprintf("1 open, %d committed, %d aborted", committed, len(aborted)), "tx-app-3")
	s.keys("a")
	row := regexp.MustCompile(`(?m)^›. aborted +(\d+) +(\d+) +(\d+) +(\d+) +(\d+) +(\d+) `).FindStringSubmatch(s.view())
	if row == nil {
		t.Fatalf("no aborted transaction is selected:\n%s", s.view())
	}
	if first, _ := strconv.ParseInt(row[3], 10, 64); !aborted[first] {
		t.Errorf("a transaction from offset %d is shown as aborted; the producers aborted those from %v", first, aborted)
	}
	s.keys("enter").sees("── offset "+row[3]+" of", "transaction: aborted")
	s.keys("esc", "e").sees("── offset "+row[5]+" of", "control record: ABORT")
	// All of them.
	s.keys("esc", "home")
	seen := map[int64]bool{}
	for range aborted {
		s.keys("a")
		m := regexp.MustCompile(`(?m)^›. aborted +\d+ +\d+ +(\d+) `).FindStringSubmatch(s.view())
		if m == nil {
			t.Fatal(s.view())
		}
		n, _ := strconv.ParseInt(m[1], 10, 64)
		seen[n] = true
	}
	for first := range aborted {
		if !seen[first] {
			t.Errorf("the aborted transaction from offset %d was not met", first)
		}
	}
	s.keys("a").sees("no further aborted transaction")
}

// transactionsOf is what the client of the recording did in a partition, by the first
// offset of each transaction: truth.json has every send with its offsets and with how
// its transaction was meant to end.
func transactionsOf(t *testing.T, topic string, partition int) (meant map[int64]string) {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(fixture.Unpack(t, "transactions"), "truth.json"))
	if err != nil {
		t.Fatal(err)
	}
	var truth struct {
		Facts struct {
			Events []struct {
				Producer, Op, Intended string
				Send                   [][]any
			}
		}
	}
	if err := json.Unmarshal(b, &truth); err != nil {
		t.Fatal(err)
	}
	running := map[string]bool{} // producers with a record here in the transaction at hand
	meant = map[int64]string{}
	for _, e := range truth.Facts.Events {
		if e.Op != "" && e.Op != "sendOffsets" {
			delete(running, e.Producer)
		}
		for _, x := range e.Send {
			if x[0] == topic && x[1] == float64(partition) && !running[e.Producer] {
				running[e.Producer] = true
				meant[int64(x[2].(float64))] = e.Intended
			}
		}
	}
	return meant
}

// From the overview to the ISR change that made the loss possible, and to its record:
// enter, H, N (the cursor begins at the newest change, the unclean election), enter.
func TestToTheISRChange(t *testing.T) {
	s := newSim(t, 120, 40, openFixture(t, "unclean-election/stage-b")).settle()
	s.keys("enter", "H")
	s.sees("1 unclean election; it lost at least 100 committed records.")
	row := func() []string {
		m := regexp.MustCompile(`(?m)^›. +(\d+)  \S+ \S+ +(\d+) +(\d+|none)  (\[[^\]]*\]) +(.*)$`).FindStringSubmatch(s.view())
		if m == nil {
			t.Fatalf("no change is selected:\n%s", s.view())
		}
		return m[1:]
	}
	if r := row(); r[0] != "201" || r[1] != "2" || r[2] != "2" || r[3] != "[2]" {
		t.Errorf("the unclean election is shown as %q", r)
	}
	s.keys("N")
	r := row()
	if r[0] != "61" || r[1] != "0" || r[2] != "1" || r[3] != "[1]" || !strings.Contains(r[4], "made the loss possible") {
		t.Errorf("the change that made the loss possible is shown as %q", r)
	}
	s.sees("Broker 2 left the ISR here")
	// expected.json cites the same record: the ISR in force when the lost records were written.
	s.keys("enter").sees("history › records", "── offset 61 of")
	s.keys("esc").sees("› history")
}

// The last state of every partition is what the client saw (truth.json by expected.json).
func TestHistoryOfMetadata(t *testing.T) {
	b, err := os.ReadFile(filepath.Join(fixture.Unpack(t, "unclean-three-replicas"), "expected.json"))
	if err != nil {
		t.Fatal(err)
	}
	var all expectedCase
	if err := json.Unmarshal(b, &all); err != nil {
		t.Fatal(err)
	}
	for stage, x := range all.Stages {
		s := newSim(t, 120, 40, openFixture(t, "unclean-three-replicas/"+stage)).settle()
		for name, p := range x.Partitions {
			s.keys(":").text("history " + name).keys("enter")
			want := "At the end nobody leads"
			if p.Leader != nil {
				want = fmt.Sprintf("At the end broker %d leads", *p.Leader)
			}
			s.sees(want)
		}
	}
}

// Compacted logs: different batches, only compaction differs, nothing is lost.
func TestCompactedReplicas(t *testing.T) {
	for _, stage := range []string{"stage1-clean", "stage2-killed"} {
		s := newSim(t, 120, 40, openFixture(t, "compaction/"+stage)).settle()
		for i := range s.app.session.Refs {
			name := s.app.session.Refs[i].Name
			if strings.HasPrefix(name, "__") {
				continue
			}
			want := expectedOf(t, "compaction", stage, name)
			if len(want.Losses)+len(want.Divergences) > 0 {
				t.Fatalf("%s has differences in expected.json", name)
			}
			s.keys(":").text("partition " + name).keys("enter")
			s.sees("OK: nothing is lost as far as these inputs show, nothing is damaged, and the replicas agree.")
			sameReplicas(t, s, want)
			s.keys("d")
			if v := s.view(); strings.Contains(v, "difference 1/") || !strings.Contains(v, "differ only in how they were compacted") && !strings.Contains(v, "The two logs are identical") {
				t.Errorf("%s:\n%s", name, v)
			}
			s.keys("G").sees(fmt.Sprintf("offset %d", want.Replicas[0].LogEndOffset-1))
			s.keys("g", "n").sees("no further difference")
		}
	}
}

// What predict leader says, from the incident's own values: who is best, who loses what.
func TestCandidateLeaders(t *testing.T) {
	s := newSim(t, 140, 40, openFixture(t, "unclean-election/stage-b")).settle()
	s.keys("enter", "C")
	// expected.json of stage-b: broker 2 rules and lacks 100–199, of which it wrote 100–119
	// anew; so under broker 1 these 20 are lost, and both cut to 100.
	s.sees("NO SAFE LEADER", "›L 1       best", "broker 2         truncates from 120 to 100, below its high watermark 120")
	s.keys("j").sees("100 committed records: offsets 100–199, still on broker 1", "broker 1         truncates from 200 to 100")
	s.keys("enter").sees("If broker 2 remains leader", "100–199").keys("enter").sees("── offset 100 of")
	s.keys("esc", "esc", "k", "enter").sees("If broker 1 leads, in epoch ", ": 20 committed records lost.", "100–119")
}

func TestNextStart(t *testing.T) {
	s := newSim(t, 140, 40, openFixture(t, "unclean-election/stage-b")).settle()
	s.keys("enter", "S")
	s.sees("KEEP STOPPED: broker 1", "follower of broker 2", "100 committed records", "100–199")
	s.keys("enter").sees("00000000000000000000.log")
	s.keys("esc", ":").text("start").keys("enter").sees("broker 1", "__cluster_metadata-0")
}

// Every screen of a partition names the command that gives the same as text or JSON.
func TestTwinVerbs(t *testing.T) {
	s := newSim(t, 100, 30, openFixture(t, "unclean-election/stage-b")).settle()
	s.keys("enter")
	if got, want := s.app.top().screen.Command(), "kafsck '' --partition unclean-demo-0"; got != want && got != "kafsck  --partition unclean-demo-0" {
		t.Errorf("partition: %s", got)
	}
	for key, verb := range map[string]string{"d": "diff", "L": "loss", "C": "predict leader", "H": "history", "S": "predict start", "T": "txns"} {
		s.keys(key)
		got := s.app.top().screen.Command()
		if !strings.HasPrefix(got, "kafsck "+verb+" ") || !strings.Contains(got, "--partition unclean-demo-0") {
			t.Errorf("%s: %s", key, got)
		}
		s.keys("esc")
	}
}

// Zoom and goto keep the cursor, and every offset stays reachable.
func TestZoom(t *testing.T) {
	s := newSim(t, 80, 24, openFixture(t, "unclean-election/stage-b")).settle()
	s.keys("enter", ":").text("goto 150").keys("enter").sees("offset 150 on broker 1: epoch 0")
	for range 10 {
		s.keys("+")
	}
	s.sees("offset 150 on broker 1")
	s.keys("right").sees("offset 151 on broker 1")
	s.keys("left", "left").sees("offset 149 on broker 1")
	s.keys("0", "home").sees("offset 0 on broker 1")
	s.keys("G").sees("after its last record")
	s.keys("N").sees("offset 120 on broker 2")
	s.keys(":").text("epoch 2").keys("enter").sees("offset 100 on broker 2: epoch 2")
	s.keys(":").text("goto 500").keys("enter").sees("offset 500: not yet written")
}

// On the smallest screen and with everything too long, lines fit.
func TestStoryScreensFit(t *testing.T) {
	for _, size := range [][2]int{{40, 10}, {80, 24}, {120, 40}, {43, 17}} {
		s := newSim(t, size[0], size[1], openFixture(t, "divergence/stage-b")).settle()
		s.keys("enter")
		check := func(what string) {
			t.Helper()
			lines := strings.Split(s.app.View(), "\n")
			if len(lines) > size[1] {
				t.Errorf("%v %s: %d lines", size, what, len(lines))
			}
			for _, l := range lines {
				if ui.Width(l) > size[0] {
					t.Errorf("%v %s: a line of %d cells", size, what, ui.Width(l))
				}
			}
		}
		check("partition")
		s.keys("tab")
		check("table")
		for _, key := range []string{"d", "L", "C", "S", "H", "T", "r"} {
			s.keys(key)
			check(key)
			s.keys("tab", "G", "g")
			check(key + " tab")
			s.keys("esc")
		}
	}
}

// Whatever is typed on the screens of a partition, with works that end late and windows
// that change, nothing breaks.
func TestRandomKeysOnStories(t *testing.T) {
	open := openFixture(t, "divergence/stage-b")
	for seed := range rounds(6) {
		r := rand.New(rand.NewPCG(seed, 66))
		s := newSim(t, 80, 24, open).settle()
		s.keys("enter")
		for range 150 {
			var names []string
			for _, b := range append(s.app.top().screen.Bindings(), globalKeys...) {
				if b.Intent != quit && b.Intent != suspend && b.Intent != stopTasks && b.Intent != openCommand && b.Intent != openSave {
					names = append(names, b.Keys...)
				}
			}
			s.held = r.IntN(2) == 0
			s.keys(names[r.IntN(len(names))])
			if r.IntN(15) == 0 {
				s.send(tea.WindowSizeMsg{Width: 40 + r.IntN(90), Height: 10 + r.IntN(30)})
			}
			if c := s.app.crashed; c != nil {
				t.Fatalf("seed %d: %v\n%s", seed, c.Value, c.Stack)
			}
			checkFrame(t, s)
		}
		s.held = false
		s.settle()
	}
}

// One disk alone: no all-clear over what is not here.
func TestOneReplicaAlone(t *testing.T) {
	s := newSim(t, 160, 30, openDir(fixture.Unpack(t, "unclean-election/stage-b/broker-1"))).settle()
	s.keys("enter").sees("NO DAMAGE: one broker of 2")
	s.keys("C").sees("broker 2 has a replica")
	s.keys("esc", "d").sees("fewer than two copies")
}
