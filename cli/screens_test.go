package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/lists"
	"kafsck/internal/logtest"
	"kafsck/internal/sweep"
)

// recordedNodes returns the log directories below a folder, and each folder that has several of them.
func recordedNodes(t *testing.T, root string) (dirs []string) {
	nodes := map[string]int{}
	must(t, filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if filepath.Base(path) == "meta.properties" {
			dir := filepath.Dir(path)
			dirs = append(dirs, dir)
			nodes[filepath.Dir(dir)]++
		}
		return err
	}))
	return append(dirs, lists.Filter(lists.SortedKeys(nodes), func(dir string) bool { return nodes[dir] > 1 })...)
}

var (
	// A sentence also ends before a command, a numbered step or an action.
	sentenceEnd = regexp.MustCompile(`\.\s|\n +\$ .*|\n\n`)
	anyNumber   = regexp.MustCompile(`\d[\d,]*`)
)

// mostRepeatedAdvice returns the most frequent sentence that begins with a capital, whatever its numbers.
func mostRepeatedAdvice(text string) (sentence string, n int) {
	const shortest = 8
	counts := map[string]int{}
	for _, s := range sentenceEnd.Split(anyNumber.ReplaceAllString(text, "0"), -1) {
		fields := strings.Fields(strings.TrimLeft(s, " \n->"))
		if len(fields) < shortest || fields[0] == strings.ToLower(fields[0]) {
			continue
		}
		s = strings.Join(fields, " ")
		if counts[s]++; counts[s] > n {
			sentence = s
			n = counts[s]
		}
	}
	return sentence, n
}

// knownRepeats are part of the longer texts of different findings or actions, which the renderers cannot split.
var knownRepeats = []string{
	"The directory with the newer epoch was written last",
	"Their epochs do not show which was written last, so the longer one stays",
	"If the node is only a broker, stop it and move its __cluster_metadata-0 away",
}

func TestNoAdviceStandsMoreThanTwice(t *testing.T) {
	t.Parallel()
	for _, name := range sweep.Cases([]string{"one-broker", "short-power-cut"}, fixture.All(t), 4) {
		t.Run(name, func(t *testing.T) {
			for _, dir := range recordedNodes(t, fixture.Unpack(t, name)) {
				for _, verb := range [][]string{{"verdict"}, {"repair", "plan"}} {
					_, out, _ := kafsck(append(verb, dir)...)
					if sentence, n := mostRepeatedAdvice(out); n > 2 && !slices.Contains(knownRepeats, sentence) {
						t.Errorf("%s %s says %d times: %s", verb, dir, n, sentence)
					}
				}
			}
		})
	}
}

func TestAPlanForManyTornLogsGivesEachCautionOnce(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/single")
	for _, log := range glob(t, dir, "orders-*") {
		editing("*.log", -1, firstHalf)(t, log)
	}
	_, out, _ := kafsck("repair", "--dry-run", "--full", dir)
	if sentence, n := mostRepeatedAdvice(out); n != 1 {
		t.Errorf("it says %d times: %s\n%s", n, sentence, out)
	}
}

func TestOutputsThatPromiseNoRecordsHaveNone(t *testing.T) {
	t.Parallel()
	const secret = "s3cr3t"
	record := func(offset string) string {
		return " ; batch base=" + offset + " key=" + secret + "-key-" + offset + " value=" + secret + "-value header=" + secret
	}
	const compacted = "topic c-0 ; segment 0"
	end := record("2") + " ; segment 3" + record("3") + " ; epochs 0:0 ; hw 4 ; cleaner 3\n"
	forked := "topic f-0 ; segment 0" + record("0") + record("1")
	dir := t.TempDir()
	must(t, os.CopyFS(dir, logtest.FS(t,
		"broker 1\n"+compacted+record("0")+record("1")+end+forked+" epoch=1 ; epochs 0:0 1:1 ; hw 2\n"+
			"broker 2\n"+compacted+record("0")+end+forked+" ; epochs 0:0 ; hw 2\n")))
	for _, command := range []string{"verdict --full", "diff --records 1"} {
		if _, out, _ := kafsck(append(strings.Fields(command), dir)...); !strings.Contains(out, secret+"-key-1") {
			t.Errorf("kafsck %s does not name the key:\n%s", command, out)
		}
	}
	for _, command := range []string{"diff", "diff --full", "diff --partition c-0", "report --out r.html", "report --out r.md", "epochs", "ls", "history"} {
		args := strings.Fields(strings.Replace(command, "r.", filepath.Join(t.TempDir(), "r."), 1))
		_, out, errs := kafsck(append(args, dir)...)
		if args[0] == "report" {
			out += contentOf(args[2])
		}
		if out+errs == "" || strings.Contains(out+errs, secret) {
			t.Errorf("kafsck %s prints nothing, or a record:\n%s%s", command, out, errs)
		}
	}
}

func TestAnUnknownCommandIsJudgedBeforeItsFlags(t *testing.T) {
	dir := t.TempDir()
	for command, meant := range map[string]string{"head -n 3": "dump", "logs --tail 5": "dump", "du -sh": "usage", "get -o wide": "ls"} {
		code, _, errs := kafsck(append(strings.Fields(command), dir)...)
		if code != 64 || !strings.Contains(errs, `"kafsck `+meant+`"`) {
			t.Errorf("kafsck %s: exit code %d, want a hint at %s:\n%s", command, code, meant, errs)
		}
	}
	if _, _, errs := kafsck(dir, "--tail"); !strings.Contains(errs, "unknown flag") {
		t.Errorf("after a path, the flag is not blamed:\n%s", errs)
	}
}

func TestNumbersCountWhatExists(t *testing.T) {
	exhaustiveInParallel(t)
	busy := fixture.Shared(t, "busy")
	const checkpoint = "/broker-1/replication-offset-checkpoint"
	expectProse(t, "verdict", busy+"/incident", 3, "NO LEADER 14 partitions have no leader; in 13 of them")
	expectProse(t, "verdict", busy+"/healed/broker-1", 2, "33 partitions had an unclean election .* chose broker 5\\.")
	expectProse(t, "history --all", busy+"/healed", 3, "one of 33 partitions in this election")
	expectProse(t, "dump --partition orders-0", busy+"/incident"+checkpoint, 0, "1 of 47 entries")
	expectProse(t, "diff "+busy+"/incident"+checkpoint, busy+"/healed"+checkpoint, 1, "^note this compares the logs beside the checkpoints")
}
