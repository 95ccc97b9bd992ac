package cli

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// narrowScreen returns what a command prints on a terminal of 80 columns, and requires that it fits.
func narrowScreen(t *testing.T, args ...string) string {
	t.Helper()
	defer words.SetWidth(0)
	text := string(screen(t, func(terminal *os.File) {
		must(t, unix.IoctlSetWinsize(int(terminal.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80}))
		Main(args, terminal, terminal, new(strings.Builder))
	}))
	text = strings.ReplaceAll(text, "\r", "")
	for line := range strings.SplitSeq(text, "\n") {
		if canWrap := strings.Contains(line, " ") && !strings.Contains(line, "kafsck "); canWrap && visible.Width(line) > 80 {
			t.Errorf("%q: too wide: %s", args, line)
		}
	}
	return text
}

func TestLsGivesEachReplicaOfAPartitionOneRow(t *testing.T) {
	const log = "topic t-0 ; segment 9000000000 ; batch base=9000000000 records=5 epoch=3 ; hw 9000000004 ; "
	dir := logtest.Dir(t, "broker 1 ; "+log+"recovery 9000000001\nbroker 2 ; "+log+"recovery 9000000002")
	got := narrowScreen(t, "ls", "--partition", "t-0", dir)
	want := `^t-0\n.*RECOVERY POINT.*\n +1 +9000000000 +9000000005 +9000000004 +9000000001 +3.*\n +2 .* 9000000002 .*\n\nListed`
	if !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("got\n%s", got)
	}
	expectProse(t, "ls --partition t-0", dir, 0, "PARTITION STATE START", "!RECOVERY")
}

func TestDiffAddsUpTheLagOfEachBroker(t *testing.T) {
	replica := func(name, more string) string {
		return "topic " + name + " ; segment 0 ; batch base=0 records=2 ; " + more + "\n"
	}
	ahead := replica("t-0", "batch base=2 records=3") + replica("t-1", "batch base=2 records=4")
	dir := logtest.Dir(t, "broker 1\n"+ahead+"broker 2\n"+ahead+"broker 3\n"+replica("t-0", "")+replica("t-1", ""))
	const sum = "adds up to 7 records on broker 3."
	expectProse(t, "diff", dir, 0, `t-0, [^(]*\(3 records\) t-1, [^(]*\(4 records\)`, sum)
	got := narrowScreen(t, "diff", "--leader", "t-0=1", "--leader", "t-1=1", dir)
	if !strings.Contains(got, "t-1, offsets 2–5: broker 3 has not fetched these yet (4 records)\n") || !strings.Contains(got, sum) {
		t.Errorf("got\n%s", got)
	}
}

func TestTablesOfOldFormatsAndSnapshotsFitTheTerminal(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/single")
	snapshot := glob(t, dir, "payments-0", "*.snapshot")[0]
	if got := narrowScreen(t, "dump", snapshot); !strings.Contains(got, "open transaction") {
		t.Errorf("got\n%s", got)
	}
	old := logtest.Dir(t, "topic t-0 ; segment 0 ; message magic=1 codec=gzip")
	if got := narrowScreen(t, "dump", old); !strings.Contains(got, " v1\n") {
		t.Errorf("got\n%s", got)
	}
	if got := narrowScreen(t, "ls", "--quick", "--topic", "users", dir); !strings.Contains(got, "set aside") || strings.Contains(got, `\n`) {
		t.Errorf("got\n%s", got)
	}
}
