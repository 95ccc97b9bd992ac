package tui

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/tui/ui"
)

// onLog opens a log of broker 1 after the unclean election. In unclean-demo-0, offset 99+N has the value onlyleader-N.
func onLog(t *testing.T, name string) *sim {
	return opened(t, 80, 24, filepath.Join(fixture.Unpack(t, "unclean-election/stage-b"), "broker-1", name))
}

// goesTo types each input, in which a line feed is enter, and fails unless that selects the offset after it.
func (s *sim) goesTo(inputsAndOffsets ...string) *sim {
	s.t.Helper()
	for pair := range slices.Chunk(inputsAndOffsets, 2) {
		typed, enter := strings.CutSuffix(pair[0], "\n")
		if s.text(typed); enter {
			s.keys("enter")
		}
		if got := selectedOffset(s); got != pair[1] {
			s.t.Fatalf("%q goes to offset %s, want %s:\n%s", pair[0], got, pair[1], s.view())
		}
	}
	return s
}

func TestNGoesToMatches(t *testing.T) {
	s := onLog(t, "unclean-demo-0")
	s.goesTo("/onlyleader-9\n", "108", "n", "189", "n", "190", "N", "189", "G", "198", "n", "198").sees(ui.NoFurtherMatch)
	s.goesTo("gr", "108", "n", "189", "j", "190", "N", "189").keys("esc").sees("11 records with")
	s.keys("esc").goesTo("n", "108", "n", "189", ":150\n", "150", "N", "108", "N", "108").sees(ui.NoFurtherMatch)
	s.keys("esc").sees("search cleared").keys("n").sees("no further fault")

	s = newSim(t, 80, 24, openFixture(t, "unclean-election/stage-b")).settle()
	s.goesTo("r", "100", "/r-[57]0\n", "149").keys("esc").goesTo("n", "149", "n", "169", "N", "149")
	s.keys("O", "enter", "c", "enter").text("/none").keys("enter").sees("1/2").keys("n").sees("2/2").keys("N").sees("1/2")

	s, _ = withList(t, 80, 20, sizes{1, 2, 4, 5})
	s.text("/file-[023]").keys("enter", "n").sees("2/3 of 4").keys("n", "n").sees("3/3 of 4", ui.NoFurtherMatch)
}

func TestSearchTakesRegularExpressions(t *testing.T) {
	s := onLog(t, "unclean-demo-0")
	for text, want := range map[string]string{
		"r-[12]4":            "2 records",
		`^only.*-\d$`:        "9 records",
		"r-11|r-22":          "2 records",
		"onlyleader-10*$":    "3 records",
		"ONLY.*":             "No records",
		"^$":                 "No records", // the keys are null, not empty
		"r-[12":              "No records",
		"(?i)ONLYLEADER-100": "1 record",
	} {
		s.text("/" + text).keys("enter").sees(want + ` with "` + text + `"`).keys("esc")
	}
}

func TestPatternAlsoMatchesItsOwnText(t *testing.T) {
	for _, text := range []string{"a+b", "f(x)", `{"id":17`, "[1, 2]", "k[12", `C:\dir`, "*", "$5", "^a", "a)|(b", "a{1000}{1000}", "É?"} {
		if !ui.Pattern(text).Match([]byte("<" + text + ">")) {
			t.Errorf("%q does not find itself", text)
		}
	}
	s, l := withList(t, 80, 20, sizes{1, 2})
	if s.text(`/"file.1"`).keys("enter"); l.Len() != 0 {
		t.Error("a quoted word is read as a regular expression")
	}
}

func TestNumbersGoToOffsets(t *testing.T) {
	onLog(t, "unclean-demo-0").goesTo(":150\n", "150", "50G", "50", "120g", "120", "7\n", "7", ":0\n", "0", ": 1,000 \n", "199", ":goto 3\n", "3", "G", "199")
	s := newSim(t, 80, 24, openFixture(t, "unclean-election/stage-b")).settle()
	s.text("150G").sees("open a partition or its records first")
	s.keys("esc", "enter").text("150G").sees("offset 150 on broker")
}

func TestTimesAsTheTableShowsThem(t *testing.T) {
	s := onLog(t, "unclean-demo-0")
	shown := regexp.MustCompile(`(?m)^› ┌ +100 +0  (Nov 30 01:52:09)\.416 `).FindStringSubmatch(s.goesTo("100G", "100").view())
	if shown == nil {
		t.Fatalf("the table shows another time:\n%s", s.view())
	}
	first := selectedOffset(s.text(":time 2026-11-30T01:52:09Z").keys("enter"))
	for _, text := range []string{shown[1], "01:52:09", "1:52:09", "nov 30  01:52:09", "01:52:09Z"} {
		s.goesTo("G", "199", ":time "+text+"\n", first)
	}
	s.goesTo(":time 01:50\n", "0", ":time Jan 02 00:00\n", "199", ":time Nov 29\n", "0") // January is in the next year
	for _, text := range []string{"", "25:00", "Nov 31 01:52", "soon"} {
		s.text(":time " + text).keys("enter").sees("is not a time").keys("esc")
	}
	s.keys("b").text(":time 01:52:09.419").keys("enter").sees("offsets 100–199")

	s = newSim(t, 80, 24, openFixture(t, "unclean-election/stage-b")).settle()
	s.goesTo("rG", "199", ":time 01:52\n", "100")
	s.keys("O", "enter", "c").text(":time 01:52:09.419").keys("enter").sees("2/2").text(":time 01:50").keys("enter").sees("1/2")
}

// previewOf returns the lines below the title of the preview, and the number of rows above it.
func previewOf(s *sim) (lines []string, rows int) {
	all := strings.Split(s.view(), "\n")
	title := slices.IndexFunc(all, func(l string) bool { return strings.HasPrefix(l, "── offset ") })
	heading := slices.IndexFunc(all, func(l string) bool { return strings.Contains(l, " offset time ") })
	return all[title+1 : len(all)-1], title - heading - 1
}

func TestPreviewIsAsHighAsItsContent(t *testing.T) {
	s := onLog(t, "unclean-demo-0")
	for _, key := range []string{"g", "tab"} {
		if lines, rows := previewOf(s.keys(key)); slices.Contains(lines, "") || rows < 15 || strings.Contains(s.view(), "more line") {
			t.Errorf("after %s, %d rows and the preview %q", key, rows, lines)
		}
	}
}

func TestPreviewOfACommit(t *testing.T) {
	logs, _ := filepath.Glob(filepath.Join(fixture.Unpack(t, "recovery-unclean-election/incident"), "broker-1", "d*", "__consumer_offsets-*"))
	if len(logs) == 0 {
		t.Fatal("the recording has no __consumer_offsets")
	}
	s := opened(t, 80, 24, logs[0]).text("/^OffsetCommit").keys("enter")
	// The first line has the outcome of the commit's transaction.
	if lines, rows := previewOf(s); !strings.HasPrefix(lines[1], "OffsetCommit ") || strings.Contains(s.view(), "JSON") || rows < 12 {
		t.Errorf("%d rows:\n%s", rows, s.view())
	}
	s.sees("more lines").keys("tab").sees("decoded key (OffsetCommit)").keys("G").sees(`"commitTimestamp"`)
}

func TestNoOpIsHiddenUntilZ(t *testing.T) {
	s := onLog(t, "__cluster_metadata-0")
	rowsOf := func() (all, noOps int) {
		s.keys("G", "g")
		for last := ""; selectedOffset(s) != last; s.keys("j") {
			last = selectedOffset(s)
			all++
			noOps += strings.Count(s.view(), "\nNO_OP\n")
		}
		return all, noOps
	}
	shown, noOps := rowsOf()
	s.sees("z shows NO_OP").keys("z")
	all, hidden := rowsOf()
	if noOps != 0 || hidden == 0 || shown+hidden != all {
		t.Errorf("%d rows with %d NO_OP, and after z %d with %d", shown, noOps, all, hidden)
	}
	// An offset or a search still reaches a hidden record.
	first := selectedOffset(s.keys("g", "z").text("/NO_OP").keys("enter"))
	s.keys("esc").goesTo("n", first, "g", "0", first+"G", first).sees("\nNO_OP\n")
}

func TestZShowsOnlyFaults(t *testing.T) {
	dir := bigLog(t, 10, 200, false)
	s := bareSim(t, 80, 24)
	s.open(recordsOf(s, logIn(t, dir, &countedFS{}))).keys("z").sees("No record of this log has a fault").goesTo("z", "0")
	file := filepath.Join(dir, "00000000000000000000.log")
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	data[3*len(data)/10+100] ^= 1
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
	s.goesTo("z", "3").sees("z faults only  1/1").goesTo("z", "3", "j", "4")

	s = newSim(t, 80, 24, openFixture(t, "unclean-election/stage-b")).settle()
	s.keys("enter", "enter").goesTo("gz", "100").sees("1/100")
}

// The lines of a command hold nothing else, and a shell reads them as the command.
func TestCommandsOfTheVerdictStandAlone(t *testing.T) {
	s := newSim(t, 40, 200, openFixture(t, "unclean-election/stage-b")).settle()
	var want, got []string
	for _, step := range s.app.session.Steps() {
		if step.Command != "" {
			want = append(want, step.Command)
		}
		for _, other := range step.Instead {
			want = append(want, other.Command)
		}
	}
	want = append(want, s.app.top().screen.Command())
	for _, m := range regexp.MustCompile(`(?m)^ +\$ ((?:.*\\\n)*.*)$`).FindAllStringSubmatch(s.keys("v").view(), -1) {
		got = append(got, regexp.MustCompile(`\\\n +`).ReplaceAllString(m[1], ""))
	}
	if len(want) < 2 || !slices.Equal(got, want) || !strings.Contains(s.view(), " \\\n") {
		t.Errorf("got %q, want %q:\n%s", got, want, s.view())
	}
	s.sees("1. ")

	lines := wrapCommand(`printf '<%s>' 'a b  c' "d e" f\ g last`, 14)
	if out, err := exec.Command("sh", "-c", strings.Join(lines, "\n    ")).Output(); err != nil || string(out) != "<a b  c><d e><f g><last>" {
		t.Errorf("%q prints %q: %v", lines, out, err)
	}
}

func TestFirstScreenOfAPowerCut(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the power loss recording")
	s := opened(t, 80, 24, fixture.Unpack(t, "recovery-power-loss/power"))
	for _, topic := range s.app.session.Topics() {
		s.sees(" " + topic.Name + " ")
	}
	s.sees("AT RISK: 1,471 committed records", "LOST: at least 127 committed records", "DO NOT START brokers 1, 2 and 3 yet")
	s.app.w = 160
	if !regexp.MustCompile(`audit +LOST +16\+ +0 +36  broker 3 +brokers 1, 2 `).MatchString(s.view()) {
		t.Errorf("the row does not say who holds the records at risk:\n%s", s.view())
	}
}

func TestOffsetWithoutARecordGetsItsReason(t *testing.T) {
	data := fixture.Unpack(t, "everyday/data")
	for _, c := range []struct{ log, offset, reason string }{
		{"clicks-0", "10", "offset 10: below the log start, 360"},
		{"purged-0", "121", "offset 121: below the log start, 150"},
		{"state-0", "30", "offset 30: removed by compaction"},
		{"ledger-0", "5", "offset 5: taken by a transaction marker"},
		{"orders-0", "400", "offset 400: not yet written"},
	} {
		opened(t, 80, 24, filepath.Join(data, c.log)).keys(":").text(c.offset).keys("enter").sees(c.reason)
	}
}
