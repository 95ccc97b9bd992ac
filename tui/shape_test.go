package tui

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/tui/ui"
)

func (s *sim) matches(expression string) *sim {
	s.t.Helper()
	if !regexp.MustCompile(expression).MatchString(s.view()) {
		s.t.Fatalf("the screen does not match %s:\n%s", expression, s.view())
	}
	return s
}

func TestKeysVisitTheEventsOfAFork(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "unclean-election/stage-b"))
	s.keys("enter", "j", "r", "g").sees("on broker 2", "all checked").matches(`├0─+┼2×─+\^`)
	for _, c := range []struct{ key, offset, line string }{
		{")", "100", "1/3: leader epoch 2 begins at offset 100; broker 2 was elected uncleanly"},
		{")", "100", "2/3: the leader lacks offsets 100–199, which broker 1 has"},
		{")", "119", "3/3: the checkpointed high watermark is 120"},
		{")", "119", "no further event in this direction"},
		{"(", "100", "2/3: the leader lacks"},
		{"j", "101", "offset 101"},
		{"(", "100", "2/3: the leader lacks"},
	} {
		if got := selectedOffset(s.keys(c.key).sees(c.line)); got != c.offset {
			t.Fatalf("%s leads to offset %s, want %s", c.line, got, c.offset)
		}
	}
}

func TestMapFollowsTheRecordsAndTheAnalysis(t *testing.T) {
	dir := bigLog(t, 400, 8000, true)
	file := filepath.Join(dir, logtest.LogName(0))
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)/400*300+100] ^= 1
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
	s := bareSim(t, 80, 24)
	s.app.Push(recordsOf(s, logIn(t, dir, &countedFS{})))
	s.push(s.app.takePending())
	s.runUntil(func() bool { return strings.Contains(s.view(), "── offset 0") }).sees("end not read")
	s.settle().matches(`bytes by time +─+\?+ \d% checked`).keys(")").sees("parts of the log are not checked")
	s.text("295G").matches(`─+\?+D+─\?+ `)

	s = opened(t, 80, 24, dir).matches(`├0─+D×─+ all checked`)
	if got := selectedOffset(s.keys(")").sees("1/2: damaged batch at offset 300: …0.log, position")); got != "300" {
		t.Errorf("the damage is at offset %s", got)
	}
}

func TestNGoesToAFaultOfTheMap(t *testing.T) {
	dir := bigLog(t, 400, 8000, true)
	file := filepath.Join(dir, logtest.LogName(0))
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	data[len(data)/400*300+100] ^= 1
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
	s := opened(t, 80, 24, dir).sees("Press esc for the verdict", "D damage", "( ) jump")
	s.goesTo("n", "300", "n", "300").sees("no further fault").goesTo("G", "399", "N", "300")
}

func TestDeletedRecordsDoNotLookLive(t *testing.T) {
	s := opened(t, 80, 24, filepath.Join(fixture.Unpack(t, "epoch-history/stage-b/broker-1"), "epochs-trimmed-0"))
	s.sees("›d", "d deleted", "This record is below the log start").matches(`├0d+┼1d+\[─`)
	s.goesTo("))", "61").sees("the log start is 61", "› ").keys("k").sees("›d")
}

func TestAnOpenTransactionIsAnEventAndAFault(t *testing.T) {
	s := onTransactions(t, 80, 24).matches(`─[o┬]+\^ `)
	s.goesTo("n", "108").sees("the last stable offset is 108: producer 2 has an open transaction", "›o")
	s.keys("j", "j").sees("›o", "transaction: committed", "consumers wait at the open transaction at offset 108")
}

func TestRecordsAboveTheWatermarkAreMarked(t *testing.T) {
	dir := bigLog(t, 20, 200, true)
	line := "0\n1\n" + strings.Replace(filepath.Base(dir), "-", " ", 1) + " 15\n"
	for name, content := range map[string]string{"replication-offset-checkpoint": line, "meta.properties": "version=0\nbroker.id=1\n"} {
		if err := os.WriteFile(filepath.Join(filepath.Dir(dir), name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s := opened(t, 80, 24, filepath.Dir(dir)).keys("r").matches(`─\^{5,} `)
	s.goesTo(")", "15").sees("›^", "high watermark, 15, has not passed this record").keys("k").sees("› ")
}

func TestLostRecordsHaveTheMapOfTheirLog(t *testing.T) {
	s := opened(t, 80, 24, fixture.Unpack(t, "busy/incident")).keys("r").sees("brief-0 on broker 3", "× lost")
	s.keys("G").matches(`(?m)^brief-5 on broker \d .*\n.*\n.*×{8}`)
	s.keys("g", ")").sees("high watermark").keys(")").sees("which broker 1 has", "── offset 1806 of brief-0 on broker 1")

	// The high watermark is no lost record, so the entire log opens.
	s = opened(t, 80, 24, fixture.Unpack(t, "unclean-election/stage-b")).keys("r").matches(`├0─{20,}×{20,}\^`)
	s.goesTo(")", "199").sees("lost records › records", "the checkpointed high watermark is 200")
}

func TestTheHelpExplainsTheMap(t *testing.T) {
	s := onTransactions(t, 80, 24).keys("?").sees("├ epoch", "o open transaction", "? not checked")
	s.keys("?").sees("j k scroll").keys("G").sees("from the checkpointed high watermark on")
}

func TestSpaceGoesToWhatIsRead(t *testing.T) {
	values := func(value string) string { return sizedLog(t, slices.Repeat([]string{value}, 60)...) }
	long := values(strings.Repeat("x", 300))
	opened(t, 160, 45, long).matches(`(?m)^›.* x{100}`)
	opened(t, 80, 24, long).matches(`(?m)(^..╶ .*\n){12}`)
	opened(t, 160, 45, values("short")).sees(" │ value: short")
	opened(t, 160, 45, values(strings.Repeat("a line\n", 40))).sees(" │   a line")
}

func TestUpRecallsEarlierSearches(t *testing.T) {
	s := opened(t, 80, 24, sizedLog(t, "first", "second"))
	for _, text := range []string{"/first", "/second", "/second", ":goto 1"} {
		s.text(text).keys("enter")
		if text[0] == '/' {
			s.keys("esc")
		}
	}
	s.keys("/", "up").sees("list: second").keys("up").sees("list: first").keys("enter").sees(`"first"`)
	s.keys(":", "up").sees(":goto 1")
}

// onTransactions opens a log with transactions. Their outcomes are looked up for the rows that the last frame had.
func onTransactions(t *testing.T, w, h int) *sim {
	s := opened(t, w, h, filepath.Join(fixture.Unpack(t, "transactions/stage2-clean/broker-2"), "tx-orders-0"))
	return s.sees("transaction").keys("g")
}

func TestRowsShowTheirStateWithoutColour(t *testing.T) {
	s := onTransactions(t, 100, 50)
	s.matches(`(?m)^ m╶ +\d+ +0  Nov 30 \d\d:\d\d:\d\d\.\d{3} +marker +17  ABORT`)
	s.matches(`(?m)^ a┌ .* aborted .*\n( a│ .*\n)* a└ .* aborted `)
	const faint = "\x1b[2m"
	for line := range strings.SplitSeq(s.app.View(), "\n") {
		isRow := regexp.MustCompile("Apr 01|Nov 30").MatchString(line) && !strings.Contains(line, "›")
		isFaded := strings.Contains(line, faint+"Apr 01") || strings.Contains(line, faint+"Nov 30")
		if isRow && isFaded != regexp.MustCompile(`^ [amo^]`).MatchString(ansi.Strip(line)) {
			t.Errorf("faded %v: %q", isFaded, line)
		}
	}
}

func TestFilterByTheColumnsOfRecords(t *testing.T) {
	s := onTransactions(t, 120, 200)
	for _, state := range []string{"aborted", "committed", "marker"} {
		column := regexp.MustCompile(`(?m)^.*:\d\d\.\d{3} .*  ` + state + ` `)
		want := len(column.FindAllString(s.view(), -1))
		s.text("/transaction == " + state).keys("enter").sees("where").keys("g")
		if got := len(column.FindAllString(s.view(), -1)); got != want || framesInMemory(s) != want || want == 0 {
			t.Errorf("%s: %d of %d rows, want %d", state, got, framesInMemory(s), want)
		}
		s.keys("esc", "esc")
	}
}

// sizedLog writes records that are an hour apart, from 20:00 on, and returns the file.
func sizedLog(t *testing.T, values ...string) string {
	const hour = 3600 * 1000
	var log []byte
	for i, value := range values {
		r := logtest.Record{Timestamp: (20000*24 + 20 + int64(i)) * hour, Value: []byte(value)}
		log = append(log, logtest.Batch{BaseOffset: int64(i), Records: []logtest.Record{r}}.Encode()...)
	}
	file := filepath.Join(t.TempDir(), logtest.LogName(0))
	if err := os.WriteFile(file, log, 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestTimeOfDayNeedsNoCommand(t *testing.T) {
	s := opened(t, 80, 24, sizedLog(t, "20", "21", "22", "23", "0", "1", "2"))
	s.goesTo(":21:30\n", "2", ":01:00\n", "5", "22:00\n", "2", ":Oct 05 00:00\n", "4").sees("from Oct 05 00:00:00 UTC on")
	s.text(":25:00").keys("enter").sees("is not a time")
	s.keys("esc", "O").text(":08:33").keys("enter").sees("open the records or the batches")
}

func TestLargestRecordsAndTheirCommands(t *testing.T) {
	s := opened(t, 80, 24, sizedLog(t, "a", "bbbbb", "aaa", "bb", "aaaa"))
	requireCommand := func(want string) {
		t.Helper()
		if got := s.app.top().screen.Command(); !strings.HasPrefix(got, want) || !strings.HasSuffix(got, logtest.LogName(0)) {
			t.Errorf("the command is %s, want %s and the file", got, want)
		}
	}
	s.keys("B").sees("The 5 largest records in").matches(`› +1 +12 .*\n +4 +11 .*\n +2 +10 `)
	requireCommand("kafsck dump --records --full --where 'recordBytes >= 8' ")
	s.keys("esc").text("/a").keys("enter")
	requireCommand("kafsck grep -i a ")
	s.keys("B").sees(`The 3 largest records with "a"`)
	requireCommand("kafsck grep --where 'recordBytes >= 8' -i a ")
	s.keys("r").goesTo("N", "2", "N", "0", "n", "2")
	if row, _ := s.app.top().screen.(ui.Copier).CopyText(ui.CopyRow); row != "2\t0\tOct 04 22:00:00\tnull\taaa" {
		t.Errorf("a copied row is %q", row)
	}
}
