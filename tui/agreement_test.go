package tui_test

import (
	"encoding/binary"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/cli"
	"kafsck/internal/fixture"
	"kafsck/tui"
)

func run(args ...string) (code int, stdout string) {
	var out strings.Builder
	code = cli.Main(args, strings.NewReader(""), &out, io.Discard)
	return code, out.String()
}

const doNotStart = "DO NOT START"

// outcomes gives, for each class in JSON, the words that a headline may begin with and the possible exit codes.
var outcomes = map[string]struct {
	words []string
	codes []int
}{
	"ok":                 {[]string{"OK", "NO DAMAGE", "NOT COMPARED", "DELETED", "BLOCKED"}, []int{0}},
	"warning":            {[]string{"WARNING"}, []int{1}},
	"no-leader":          {[]string{"NO LEADER"}, []int{0, 1}},
	"undetermined":       {[]string{"UNDETERMINED", doNotStart}, []int{2, 3}},
	"not-read":           {[]string{"NOT READ"}, []int{2, 3}},
	"differs":            {[]string{"DIFFER"}, []int{1, 3}},
	"damaged":            {[]string{"DAMAGED"}, []int{1, 3}},
	"every-leader-loses": {[]string{"NO LEADER"}, []int{1, 2, 3}},
	"repairable":         {[]string{"DAMAGED"}, []int{1, 3}},
	"at-risk":            {[]string{"AT RISK"}, []int{1, 3}},
	"maybe-lost":         {[]string{"LOST?"}, []int{1, 3}},
	"lost":               {[]string{"LOST"}, []int{1, 3}},
}

// warning matches the lines before the verdict, which warn of a start or an election.
var warning = regexp.MustCompile(`^((DO NOT|KEEP THE EVIDENCE) .*\n( .*\n)*)+`)

// offline matches the block on partitions without a leader. It comes before what is unknown, although that is the worse class.
var offline = regexp.MustCompile(`^NO LEADER .*\n( .*\n)*`)

// agreedHeadline fails unless text, JSON, browser and exit code give one verdict on dir.
func agreedHeadline(t *testing.T, dir string) string {
	t.Helper()
	code, text := run(dir)
	jsonCode, lines := run("--json", dir)
	var v struct{ Class, Headline string }
	for line := range strings.Lines(lines) {
		if strings.HasPrefix(line, `{"type":"verdict"`) {
			if err := json.Unmarshal([]byte(line), &v); err != nil {
				t.Fatal(err)
			}
		}
	}
	want := outcomes[v.Class]
	if code != jsonCode || !slices.Contains(want.codes, code) {
		t.Errorf("class %q: exit code %d, with --json %d", v.Class, code, jsonCode)
	}
	// A sheet with a single partition names it in place of the count, so the text shares only the start.
	prefix := regexp.MustCompile(`^[A-Z? ]+ (.*? committed record)?`).FindString(v.Headline)
	isOffline := strings.HasPrefix(v.Headline, "NO LEADER")
	browser, _ := tui.Headline(t, dir, isOffline)
	if strings.HasPrefix(v.Headline, doNotStart) { // nothing else was found, so the warning is the headline
		prefix = v.Headline
	} else {
		text = warning.ReplaceAllString(text, "")
		if !isOffline {
			text = offline.ReplaceAllString(text, "")
		}
		browser = strings.Replace(browser, ":", "", 1)
	}
	if prefix == "" || !strings.HasPrefix(strings.Join(strings.Fields(text), " "), prefix) {
		t.Errorf("JSON says %q, the text:\n%s", v.Headline, text)
	}
	if !slices.ContainsFunc(want.words, func(word string) bool { return strings.HasPrefix(v.Headline, word+" ") }) {
		t.Errorf("class %q has the headline %q", v.Class, v.Headline)
	}
	if !strings.HasPrefix(browser, v.Headline) {
		t.Errorf("JSON says %q, the browser %q", v.Headline, browser)
	}
	return v.Headline
}

func TestOneVerdictOnEveryStage(t *testing.T) {
	const anyLeader = "electing any of these replicas loses records"
	known := map[string]string{
		"unclean-election/stage-a":       "UNDETERMINED whether anything is lost in 1 partition",
		"hw-truncation-loss/stage-b":     anyLeader,
		"hw-truncation-loss/stage-c":     anyLeader,
		"hw-truncation-loss/stage-d":     anyLeader,
		"kip279-silent-fork/stage-c":     anyLeader,
		"kip279-silent-fork/stage-d":     anyLeader,
		"unclean-three-replicas/stage-b": "LOST at least 80 committed records",
		"busy/healthy-frozen":            "OK ",
		"busy/incident":                  "LOST ",
	}
	names := []string{"unclean-election"}
	if fixture.Exhaustive() {
		names = append(slices.Clone(fixture.Names), "busy", "cases")
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			root := fixture.Unpack(t, name)
			entries, err := os.ReadDir(root)
			if err != nil {
				t.Fatal(err)
			}
			stages := slices.DeleteFunc(entries, func(e os.DirEntry) bool {
				return !e.IsDir() || slices.Contains(fixture.Names, name) && !strings.HasPrefix(e.Name(), "stage")
			})
			if len(stages) == 0 {
				t.Fatal("no stages")
			}
			for _, stage := range stages {
				t.Run(stage.Name(), func(t *testing.T) {
					if got, want := agreedHeadline(t, filepath.Join(root, stage.Name())), known[name+"/"+stage.Name()]; !strings.Contains(got, want) {
						t.Errorf("got %q, want %q", got, want)
					}
				})
			}
		})
	}
}

// flipBit damages the last byte of the nth batch of a partition's first segment.
func flipBit(t *testing.T, dir string, nth int) {
	t.Helper()
	file := filepath.Join(dir, "00000000000000000000.log")
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	end := 0
	for range nth {
		end += 12 + int(binary.BigEndian.Uint32(data[end+8:]))
	}
	data[end-1] ^= 1
	if err := os.WriteFile(file, data, 0o644); err != nil {
		t.Fatal(err)
	}
}

// Where the text says NO DAMAGE or DELETED, nothing else may say OK.
func TestOneVerdictWithoutAnAllClear(t *testing.T) {
	if got := agreedHeadline(t, fixture.Unpack(t, "deleted/deleted")); !strings.HasPrefix(got, "DELETED ") {
		t.Errorf("got %q", got)
	}
}

// Whoever reads only the headline must not take an intact disk for a permission to start.
func TestAWarningAgainstAStartIsTheHeadlineOfEveryOutput(t *testing.T) {
	dir := fixture.Unpack(t, "unclean-election/stage-b/broker-1")
	code, text := run(dir)
	const want = "DO NOT START broker 1 yet: it was the last in-sync replica"
	isSaidOnce := strings.HasPrefix(text, want) && strings.Count(text, "DO NOT START") == 1
	if code != 2 || !isSaidOnce || !strings.Contains(text, "\nNO DAMAGE ") {
		t.Errorf("exit code %d:\n%s", code, text)
	}
	if code, lines := run("--json", dir); code != 2 || !strings.Contains(lines, `"class":"undetermined","headline":"`+want) {
		t.Errorf("exit code %d:\n%s", code, lines)
	}
	if browser, _ := tui.Headline(t, dir, false); !strings.HasPrefix(browser, want) {
		t.Errorf("the browser says %q", browser)
	}
	if code, text := run("report", "--out", filepath.Join(t.TempDir(), "report.md"), dir); code != 0 || !strings.HasPrefix(text, want) {
		t.Errorf("the report exits with %d:\n%s", code, text)
	}
}

func TestOneVerdictOnRepairableDamage(t *testing.T) {
	dir := fixture.Unpack(t, "below-hw-clean/stage-c")
	flipBit(t, filepath.Join(dir, "broker-1", "tail-acks1-0"), 2)
	const want = "DAMAGED 9 committed records"
	_, loss := run("loss", dir)
	if got := agreedHeadline(t, dir); !strings.HasPrefix(got, want) || !strings.HasPrefix(warning.ReplaceAllString(loss, ""), want) {
		t.Errorf("want %q, got %q and\n%s", want, got, loss)
	}
}

// A fork and a damaged batch in the same log are counted apart, and alike by every verb.
func TestTotalsWithSeveralFaults(t *testing.T) {
	dir := fixture.Unpack(t, "divergence/stage-b")
	flipBit(t, filepath.Join(dir, "broker-3", "div-multi-0"), 2)
	agreedHeadline(t, dir)
	for _, args := range [][]string{{}, {"loss"}, {"history"}, {"export", "--lost", "--out", filepath.Join(t.TempDir(), "lost.jsonl")}} {
		_, out := run(append(args, "--topic", "div-multi", dir)...)
		want := []string{"LOST   at least 80 committed records", "DAMAGED 2 committed records"}
		if slices.Contains(args, "export") {
			want = []string{"SAVED  82 lost or repairable records", " 2 committed records"}
		}
		if !strings.Contains("\n"+out, "\n"+want[0]) || !strings.Contains(out, want[1]) {
			t.Errorf("%q lacks %q:\n%s", args, want, out)
		}
	}
}

func TestBrowserOpensWorstFirst(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "analyses the busy recording")
	if _, got := tui.Headline(t, fixture.Unpack(t, "busy/incident"), false); got != "brief-4" {
		t.Errorf("the cursor is on %s", got)
	}
}
