package conformance

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

var updateScreens = flag.Bool("update-screens", false, "write the layouts in testdata/tui anew (screens.sh does)")

// browserScreen is one kind of screen, how it is reached, and what belongs to it.
type browserScreen struct {
	name string
	on   string
	// keys lead there: each with a text that the next screen shows.
	keys [][2]string
	// facts are parts of the screen that the command of x must say too, with --json.
	facts string
}

var (
	toPartition   = [2]string{"Enter", "log end"}
	toSegments    = [2]string{"c", "every file"}
	toOrders      = [2]string{"j", "2/7"}
	toLostRecords = [2]string{"r", "The leader lacks this record"}
)

var browserScreens = []browserScreen{
	{"topics", "busy/incident", nil, `^›L \S+ +LOST .* brokers (\d+), (\d+) +broker (\d+)`},
	{"partitions", "busy/incident", [][2]string{toOrders, {"Enter", "has none"}}, `^›L (\S+) +LOST .* (\d+) +(\d+)(?: +[\d.]+ KiB|$)`},
	{"lost-records", "busy/incident", [][2]string{toOrders, toLostRecords}, `^›L┌ (\S+) +(\d+) `},
	{"search", "busy/incident", [][2]string{toOrders, {"f", "find key"}, {"k52", ": k52"}, {"Enter", "in topic orders."}}, `^›  (\S+) +(\d+) `},
	{"groups", "busy/incident", [][2]string{{"U", "log end"}}, `^›! (\S+) +\S+ +(\d+) +(\d+) `},
	{"partition", "unclean-election/stage-b", [][2]string{toPartition}, `offsets (\d+)–\d+; still on broker (\d+)`},
	{"loss", "unclean-election/stage-b", [][2]string{toPartition, {"L", "still on"}}, `^›L (\d+)–\d+ +(\d+)  (yes)`},
	{"leaders", "unclean-election/stage-b", [][2]string{toPartition, {"C", "followers truncate"}}, `^›L (\d+) .* (\d+) +\d+ +\d+ +\d+ +\d+: to`},
	{"leader-loss", "unclean-election/stage-b", [][2]string{toPartition, {"C", "followers truncate"}, {"Enter", "If broker 1 leads"}}, `^›! (\d+)–\d+ +(\d+)  (yes)`},
	{"starts", "unclean-election/stage-b", [][2]string{toPartition, {"S", "afterwards"}}, `^›L (\d+) +(\S+)  replica`},
	{"history", "unclean-election/stage-b", [][2]string{toPartition, {"H", "what happened"}}, `^›L +(\d+) `},
	{"diff", "unclean-election/stage-b", [][2]string{toPartition, {"d", "difference 1/1"}}, `Broker (\d+) has offsets (\d+)`},
	{"diff-batches", "unclean-election/stage-b", [][2]string{toPartition, {"d", "difference 1/1"}, {"r", "CRC"}}, `Broker (\d+) has offsets (\d+)`},
	{"findings", "divergence/stage-b", [][2]string{{"F", "what it means"}}, `^›L (loss) +(\S+)`},
	{"findings-of-code", "divergence/stage-b", [][2]string{{"F", "what it means"}, {"Enter", "proof"}}, `^›L (loss) +(\S+) `},
	{"segments", "unclean-election/stage-b", [][2]string{toPartition, toSegments}, `  offsets (\d+)–\d+  high watermark (\d+) `},
	{"files", "unclean-election/stage-b", [][2]string{toPartition, toSegments, {"Tab", "offset index"}}, ""},
	{"batches", "unclean-election/stage-b", [][2]string{toPartition, toSegments, {"Enter", "codec"}}, `^› +(\d+) +(\d+) +(\d+) `},
	{"batch", "unclean-election/stage-b", [][2]string{toPartition, {"b", "valueLength"}}, `^offsets (\d+)–(\d+)  epoch (\d+) `},
	{"records", "unclean-election/stage-b", [][2]string{toPartition, {"Enter", "value: onlyleader-1"}}, `^›L┌ +(\d+) `},
	{"transactions", "transactions/stage1-killed", [][2]string{{"p", "1/5"}, {"G", "5/5"}, {"Enter", "high watermark"}, {"T", "transactional id"}}, `^›[n·] +(aborted|committed) +(\d+) +(\d+) +(\d+) +(\d+) `},
	{"all-transactions", "transactions/stage1-killed", [][2]string{{"T", "last stable"}}, `^›n (\S+) +\d+ +(\d+) `},
	{"epochs", "divergence/stage-b", [][2]string{toPartition, toSegments, {"E", "as written"}}, `^›. +(\d+) `},
	{"index", "compaction/stage1-clean", [][2]string{toPartition, {"j", "on broker 2:"}, toSegments, {"Tab", "offset index"}, {"Enter", "position"}}, `^› +(\d+) +(\d+)`},
	{"bytes", "compaction/stage1-clean", [][2]string{toPartition, {"j", "on broker 2:"}, toSegments, {"Tab", "offset index"}, {"Enter", "position"}, {"b", "byte 0 of"}}, ""},
	{"metadata", "metadata/kafka-4.3.1/stage2-clean", [][2]string{{"M", "leader changes"}}, `^›! (\S+) `},
	{"metadata-history", "metadata/kafka-4.3.1/stage2-clean", [][2]string{{"M", "leader changes"}, {"Enter", "what happened"}}, `^› +(\d+) `},
}

// The sizes of the layouts; a window can shrink to 40×10.
var layoutSizes = [][2]int{{120, 40}, {80, 24}, {40, 10}}

func (lab *browserLab) testScreens(t *testing.T) {
	seen := map[string]bool{}
	for i := range browserScreens {
		s := &browserScreens[i]
		if seen[s.name] {
			t.Fatalf("two screens are called %s", s.name)
		}
		seen[s.name] = true
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			lab.testScreen(t, s)
		})
	}
	t.Run("all", func(t *testing.T) {
		// A file of a screen that is gone would never be looked at again.
		files, err := filepath.Glob("testdata/tui/*.txt")
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			if !seen[strings.TrimSuffix(filepath.Base(f), ".txt")] {
				t.Errorf("%s: there is no such screen any more", f)
			}
		}
	})
}

func (lab *browserLab) testScreen(t *testing.T, s *browserScreen) {
	x := lab.open(t, layoutSizes[0][0], layoutSizes[0][1], s.on)
	x.judged("kafsck › topics")
	for _, k := range s.keys {
		x.press(k[0]).sees(k[1])
	}
	lab.checkLayout(t, x, s)
	// A window in which help and command fit.
	x.resize(200, 140)
	x.checkKeys(x.checkHelp())
	lab.checkTwin(t, x, s)
}

// resize changes the window and waits until it is drawn over its whole height.
func (x *terminal) resize(w, h int) {
	x.t.Helper()
	x.tmux("resize-window", "-x", fmt.Sprint(w), "-y", fmt.Sprint(h))
	x.until(fmt.Sprintf("a frame of %d×%d", w, h), func(s string) bool {
		lines := strings.Split(s, "\n")
		badge := "READ-ONLY"
		if w < 60 {
			badge = " RO"
		}
		// A blank cell stands right of the badge.
		return len(lines) == h && lines[h-1] != "" && strings.HasSuffix(lines[0], badge) && len([]rune(lines[0])) == w-1
	})
}

// facts of a layout are masked: digits count for their width alone.
var digits = regexp.MustCompile(`[0-9]`)

func (lab *browserLab) checkLayout(t *testing.T, x *terminal, s *browserScreen) {
	name := filepath.Join("testdata/tui", s.name+".txt")
	want, err := os.ReadFile(name)
	if err != nil && !*updateScreens {
		t.Fatal(err)
	}
	frames := strings.Split(string(want), "\f\n")
	if len(frames) != len(layoutSizes) && !*updateScreens {
		t.Fatalf("%s has %d frames, want %d", name, len(frames), len(layoutSizes))
	}
	var out []string
	for i, size := range layoutSizes {
		x.resize(size[0], size[1])
		layout := func(screen string) string {
			return fmt.Sprintf("%d×%d\n%s\n", size[0], size[1], digits.ReplaceAllString(screen, "0"))
		}
		if *updateScreens {
			out = append(out, layout(x.still()))
			continue
		}
		if got, ok := x.becomes(func(screen string) bool { return layout(screen) == frames[i] }); !ok {
			t.Errorf("the layout is not that of %s (digits masked; conformance/screens.sh writes it anew):\n%s", name, firstDifference(frames[i], layout(got)))
		}
	}
	if *updateScreens {
		if err := os.WriteFile(name, []byte(strings.Join(out, "\f\n")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// still is the screen when it has not changed for a while: for writing, where nothing
// says how it ought to be.
func (x *terminal) still() string {
	x.t.Helper()
	last := x.screen()
	for since := time.Now(); time.Since(since) < 500*time.Millisecond; time.Sleep(20 * time.Millisecond) {
		if now := x.screen(); now != last {
			last, since = now, time.Now()
		}
	}
	return last
}

// becomes polls like until, but reports instead of failing.
func (x *terminal) becomes(is func(screen string) bool) (string, bool) {
	x.t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for {
		s := x.screen()
		if is(s) {
			return s, true
		}
		if time.Now().After(deadline) {
			return s, false
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func firstDifference(want, got string) string {
	a, b := strings.Split(want, "\n"), strings.Split(got, "\n")
	for i := range max(len(a), len(b)) {
		var wa, gb string
		if i < len(a) {
			wa = a[i]
		}
		if i < len(b) {
			gb = b[i]
		}
		if wa != gb {
			return fmt.Sprintf("line %d\nwant %s\ngot  %s\n\nwhole screen:\n%s", i, wa, gb, got)
		}
	}
	return "nothing differs"
}

// checkHelp opens the help, and returns the keys that it lists. Every hint
// of the status line must be in it.
func (x *terminal) checkHelp() []string {
	x.t.Helper()
	before := x.screen()
	lines := strings.Split(before, "\n")
	hints, _, _ := strings.Cut(lines[len(lines)-1], "q quit")
	hints = regexp.MustCompile(` +offset \d+$`).ReplaceAllString(hints, "") // the position, where the keys fill the line
	x.press("?").sees("press ? again")
	help := x.press("?").sees("Everywhere", ":quit", "Letters")
	if strings.Contains(help, "lines, j k scroll") {
		x.t.Fatalf("the help does not fit:\n%s", help)
	}
	section := ""
	var all []string
	entry := regexp.MustCompile(`^   (\S+(?: \S+)*) {2,}(\S.*)$`)
	for _, line := range strings.Split(help, "\n") {
		switch {
		case strings.HasPrefix(line, " This view"):
			section = "keys"
		case strings.HasPrefix(line, " Everywhere"):
			section = "keys"
		case regexp.MustCompile(`^ \S`).MatchString(line):
			section = ""
		}
		m := entry.FindStringSubmatch(line)
		if m == nil || section == "" {
			continue
		}
		all = append(all, strings.Fields(m[1])...)
	}
	if len(all) < 30 {
		x.t.Fatalf("the help lists %d keys:\n%s", len(all), help)
	}
	for _, hint := range strings.Split(strings.TrimSpace(hints), "  ") {
		key, words, ok := strings.Cut(strings.TrimSpace(hint), " ")
		if !ok {
			continue
		}
		if !contains(all, key) {
			x.t.Errorf("the hint %q %q is not in the help:\n%s", key, words, help)
		}
	}
	x.press("Escape").until("the screen again", func(s string) bool { return s == before })
	return all
}

func contains(list []string, s string) bool {
	for _, l := range list {
		if l == s {
			return true
		}
	}
	return false
}

// checkKeys presses every printable key that the help does not list: each must say that
// it means nothing here. So no binding is missing in the help.
func (x *terminal) checkKeys(listed []string) {
	x.t.Helper()
	for c := '!'; c <= '~'; c++ {
		key := string(c)
		if contains(listed, key) {
			continue
		}
		if key == ";" {
			key = `\;` // a separator of tmux's own
		}
		x.press(key).sees(fmt.Sprintf("no such key here: %c (", c))
	}
}

// checkTwin runs the command that x shows with --json: it must be one that exists, and say
// what the screen says.
func (lab *browserLab) checkTwin(t *testing.T, x *terminal, s *browserScreen) {
	t.Helper()
	screen := x.screen()
	shown := x.press("x").sees("Equivalent command", "y copies")
	command := x.finds(shown, `^ (kafsck .*\S)\s*$`)[0]
	x.press("Escape").until("the screen again", func(s string) bool { return !strings.Contains(s, "Equivalent command") })

	words := strings.TrimPrefix(command, "kafsck ")
	cmd := exec.Command("sh", "-c", `exec "$0" `+words+` --json`, lab.kafsck)
	cmd.Dir = lab.data
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	if code := cmd.ProcessState.ExitCode(); code < 0 || code > 3 {
		t.Fatalf("%s --json: exit code %d\n%s", command, code, stderr.Bytes())
	}
	values := map[string]bool{}
	lines := 0
	for line := range bytes.Lines(out) {
		var v any
		d := json.NewDecoder(bytes.NewReader(line))
		d.UseNumber()
		if err := d.Decode(&v); err != nil {
			t.Fatalf("%s --json: %v: %s", command, err, line)
		}
		leaves(v, values)
		lines++
	}
	if lines == 0 {
		t.Fatalf("%s --json says nothing\n%s", command, stderr.Bytes())
	}
	if s.facts == "" {
		return
	}
	for _, fact := range x.finds(screen, s.facts) {
		if !values[fact] {
			t.Errorf("%s --json does not say %q, which the screen shows", command, fact)
		}
	}
}

// leaves collects the values of a JSON document as text; of paths and file names also the
// last element.
func leaves(v any, into map[string]bool) {
	switch v := v.(type) {
	case map[string]any:
		for _, e := range v {
			leaves(e, into)
		}
	case []any:
		for _, e := range v {
			leaves(e, into)
		}
	case string:
		into[v] = true
		into[v[strings.LastIndexByte(v, '/')+1:]] = true
	default:
		into[fmt.Sprint(v)] = true
	}
}
