package tui

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/logdir/logseek"
	"kafsck/tui/batches"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// selectedOffset returns the offset of the record under the cursor.
func selectedOffset(s *sim) string {
	s.t.Helper()
	_, rest, found := strings.Cut(s.view(), "── offset ")
	if !found {
		s.t.Fatalf("no record is selected:\n%s", s.view())
	}
	return strings.Fields(rest)[0]
}

func TestListOpensFromFewBytes(t *testing.T) {
	counted := &countedFS{}
	l := logIn(t, bigLog(t, 1500, 8000, true), counted)
	s := bareSim(t, 80, 24)
	for _, offset := range []int64{0, 1, 777, 1499} {
		counted.reset()
		s.open(resolve(s.app.session, batches.RecordsRoute{Log: l, Target: logseek.Offset.At(offset), Offset: offset}))
		if read, _ := counted.read(); selectedOffset(s) != ui.Itoa(offset) || read >= 1<<20 {
			t.Errorf("offset %d: read %d bytes\n%s", offset, read, s.view())
		}
	}
}

// Paging passes every record once, also without an index, and memory holds only a window.
func TestListScrollsEndToEnd(t *testing.T) {
	const records = 4000
	s := bareSim(t, 80, 100)
	s.open(recordsOf(s, logIn(t, bigLog(t, records, 200, false), &countedFS{}))).view()
	page := s.app.top().screen.(interface{ Visible() (int, int) })
	_, height := page.Visible()
	for _, move := range []struct {
		key      string
		from, by int
	}{{"pgdown", 0, height}, {"pgup", records - 1, -height}} {
		for at := move.from; at >= 0 && at < records; at += move.by {
			if got := selectedOffset(s); got != ui.Itoa(at) || framesInMemory(s) > 2000 {
				t.Fatalf("%s: at %s with %d rows in memory, want %d", move.key, got, framesInMemory(s), at)
			}
			s.keys(move.key)
		}
	}
	if got := []string{selectedOffset(s), selectedOffset(s.keys("G")), selectedOffset(s.keys("<", "<")), selectedOffset(s.keys("g", ">"))}; !slices.Equal(got, []string{"0", "3999", "3997", "1"}) {
		t.Errorf("offsets %v", got)
	}
}

func TestListShowsDamage(t *testing.T) {
	dir := bigLog(t, 10, 200, false)
	file := filepath.Join(dir, "00000000000000000000.log")
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	size := len(data) / 10
	data[3*size+100] ^= 1
	if err := os.WriteFile(file, data[:len(data)-20], 0o644); err != nil {
		t.Fatal(err)
	}
	s := bareSim(t, 80, 24)
	s.open(recordsOf(s, logIn(t, dir, &countedFS{})))
	if got := selectedOffset(s.keys("n").sees("damaged batch")); got != "3" {
		t.Errorf("the first fault is at offset %s", got)
	}
	s.keys("n").sees("Torn batch")
}

func TestEscapeStopsASearch(t *testing.T) {
	s := newSim(t, 80, 24, openFixture(t, "unclean-election/stage-b")).settle()
	s.text("/unclean").keys("enter", "enter").text("/onlyleader")
	s.held = true
	s.keys("enter").sees("so far", "esc stops").keys("esc")
	s.held = false
	s.settle().sees("› search", "The search was stopped")
	s.keys("R").sees("100 records with").keys("esc").sees("log end")
}

// The history of a key shows which replica has which of its records.
func TestKeyHistoryOnEachReplica(t *testing.T) {
	s := newSim(t, 100, 40, openFixture(t, "compaction/stage1-clean")).settle()
	onPartition(t, s, "compact-plain-0")
	s.keys("j", "g", "r", "K") // the first record of broker 2, which was never cleaned
	rows, err := s.app.top().screen.(ui.Copier).CopyText(ui.CopyRow)
	if cells := strings.Split(rows, "\t"); err != nil || cells[0] != "0" || slices.Contains(strings.Split(cells[4], ", "), "1") {
		t.Errorf("the oldest record is %q: %v", rows, err)
	}
	rows, err = s.keys("G").app.top().screen.(ui.Copier).CopyText(ui.CopyRow)
	if cells := strings.Split(rows, "\t"); err != nil || cells[4] != "1, 2, 3" {
		t.Errorf("the newest record is %q: %v", rows, err)
	}
}

func TestWhatIsSaved(t *testing.T) {
	s := newSim(t, 80, 24, openFixture(t, "unclean-election/stage-b")).settle()
	var name string
	var got state.Selection
	s.app.opt.Export = func(_ context.Context, file string, chosen state.Selection) (string, error) {
		name, got = file, chosen
		return "", nil
	}
	const partition = "unclean-demo-0"
	only := []string{partition}
	record := func(broker string, offset int64) state.RecordRange {
		return state.RecordRange{Partition: partition, Log: "broker-" + broker + "/" + partition + "/00000000000000000000.log", From: offset, To: offset + 1}
	}
	for _, c := range []struct {
		keys, name string
		want       state.Selection
	}{
		{"e enter", "lost.jsonl", state.Selection{Lost: true}},
		{"r w a . c s v enter", "a.csv", state.Selection{Lost: true, Topic: "unclean-demo"}},
		{"enter enter e enter", "lost-unclean-demo-0.jsonl", state.Selection{Lost: true, Partitions: only}},
		{"r d e enter", "lost-unclean-demo-0.jsonl", state.Selection{Lost: true, Partitions: only}},
		{"r m j m e enter", "marked.jsonl", state.Selection{Lost: true, Partitions: only, Ranges: []state.RecordRange{record("1", 100), record("1", 102)}}},
		{"enter / = o f f s e t = = 1 0 5 enter e enter", "found.jsonl", state.Selection{Partitions: only, Ranges: []state.RecordRange{record("1", 105), record("2", 105)}}},
	} {
		s.keys(strings.Fields(c.keys)...).sees("Saved "+c.name).keys("esc", "O")
		if name != c.name || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: saved %+v as %s, want %+v", c.keys, got, name, c.want)
		}
	}
}

func TestARefusedSaveKeepsTheName(t *testing.T) {
	s := newSim(t, 80, 24, openFixture(t, "unclean-election/stage-b")).settle()
	s.app.opt.Export = func(_ context.Context, file string, _ state.Selection) (string, error) {
		if file == "a.csv" {
			return "", fs.ErrExist
		}
		return "", nil
	}
	s.keys(strings.Fields("e a . c s v enter")...).sees("Nothing was saved").keys("enter").sees("save as: a.csv")
	s.keys("enter").sees("Nothing was saved").keys("esc")
	if s.app.line != nil {
		t.Error("esc does not cancel the save")
	}
	s.keys(strings.Fields("e a . c s v enter enter home b enter")...).sees("Saved ba.csv")
}

// After a power loss, most of what the leaders lack is still on other replicas.
func TestRecordsAtRiskAreNotCalledLost(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the power loss recording")
	s := newSim(t, 160, 24, openFixture(t, "recovery-power-loss/power")).settle()
	s.keys("r").sees("(78+ lost, 960 at risk)")
	s.keys("O", "enter").sees("(78+ lost, 960 at risk)")
}

// New commands do not take the abbreviations of older ones.
func TestAbbreviationsStay(t *testing.T) {
	s := newSim(t, 80, 24, openFixture(t, "unclean-election/stage-b")).settle()
	s.text(":k 3.9").keys("enter").sees("Kafka 3.9")
	s.keys("enter").text(":g 150").keys("enter").sees("offset 150 on broker")
	s.text(":se").keys("enter").sees("00000000000000000000.log")
}

// A screen that a command opens names its partition, and all screens give a replica the same letter.
func TestScreensAgree(t *testing.T) {
	stages := []string{"divergence/stage-b"}
	if fixture.Exhaustive() {
		stages = append(stages, "busy/incident", "busy/healed", "hw-truncation-loss/stage-b", "unclean-three-replicas/stage-b")
	}
	for _, stage := range stages {
		s := newSim(t, 80, 24, openFixture(t, stage)).settle()
		for i, ref := range s.app.session.Refs {
			for _, command := range []string{"loss", "leader", "partition"} {
				s.keys("O", ":")
				s.app.line.set(command + " " + ref.Name)
				checkFrame(t, s.keys("enter"))
				if title, _, _ := strings.Cut(s.view(), "\n"); !strings.Contains(title, ref.Name) {
					t.Errorf("%s: the title is %q", command, title)
				}
			}
			for _, cell := range s.app.session.Summaries[i].Cells {
				s.sees(cell.Level.Symbol() + " broker " + cell.Broker.Name + " ")
			}
		}
	}
}

func TestGroups(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "analyses the busy recording")
	s := newSim(t, 80, 24, openFixture(t, "busy/incident")).settle()
	s.text(":groups").keys("enter").sees("billing", "18 partitions", "1/30")
	checkFrame(t, s)
	if got := selectedOffset(s.text("/orders-0").keys("enter").sees("654–1012").keys("enter")); got != "790" {
		t.Errorf("the group's position opens at offset %s", got)
	}
}

func TestGroupsShowAJumpOverDeletedRecords(t *testing.T) {
	newSim(t, 120, 30, openFixture(t, "everyday/data")).settle().text(":groups").keys("enter").sees("SKIPPED", "warehouse")
}
