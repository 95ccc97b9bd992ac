package endtoend

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

var brokerFolder = regexp.MustCompile(`^(broker-?|b)\d+$`)

// eachStage runs a test on the folders of brokers in some recordings.
func eachStage(t *testing.T, test func(t *testing.T, stage string)) {
	eachStageOf(t, []string{"unclean-election"}, test)
}

// eachStageOf is eachStage with other recordings for the ordinary run.
func eachStageOf(t *testing.T, names []string, test func(t *testing.T, stage string)) {
	if fixture.Exhaustive() {
		names = append(names, "busy-elections", "compaction", "hw-truncation-oldformat", "kip279-silent-fork")
	}
	for _, name := range sweep.Cases(names, fixture.All(t), 2) {
		t.Run(name, func(t *testing.T) {
			root := fixture.UnpackReleased(t, name)
			fs.WalkDir(os.DirFS(root), ".", func(path string, e fs.DirEntry, err error) error {
				if filepath.Base(path) == "lost+found" { // the bytes that a salvage has dropped are in no log directory
					return fs.SkipDir
				}
				entries, _ := os.ReadDir(filepath.Join(root, path))
				if strings.Contains(path, "dump") || !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return brokerFolder.MatchString(e.Name()) }) {
					return err
				}
				t.Run(path, func(t *testing.T) { test(t, filepath.Join(root, path)) })
				return fs.SkipDir
			})
		})
	}
}

var conclusions = []string{"loss", "divergence", "candidate", "undetermined"}

func TestBundlesGiveTheAnswersOfDirectories(t *testing.T) {
	eachStage(t, func(t *testing.T, stage string) {
		bundles := collectAll(t, stage)
		compare := func(args ...string) {
			got, want := kafsck(t, append(args, "--json", bundles)...), kafsck(t, append(args, "--json", stage)...)
			if got.code != want.code {
				t.Errorf("%v: exit code %d, want %d: %.300s", args, got.code, want.code, got.err)
			}
			sameLines(t, strings.Join(args, " "), comparable(got), withoutKeys(comparable(want)))
		}
		compare()
		compare("predict", "leader")
		compare("epochs")
		compare("history")
		if acks := filepath.Join(stage, "..", "acks.jsonl"); len(must(filepath.Glob(acks))) > 0 {
			compare("loss", "--acks", acks)
		}
	})
}

// comparable leaves out the lines that name the inputs, and the wording of findings, which may quote masked bytes. Of a
// failing start it keeps the broker: how the start fails depends on the contents of the logs, which a bundle lacks.
func comparable(r result) (out []line) {
	for text := range strings.Lines(withSamePaths(r.out)) {
		switch kind := strings.Split(text, `"`)[3]; kind {
		case "note", "error", "step", "summary":
		case "verdict":
			text, _, _ = strings.Cut(text, `"resume"`)
			out = append(out, line{text: text})
		case "finding":
			text, _, _ = strings.Cut(text, `"summary"`)
			out = append(out, line{text: text})
		case "predicted-broker-start", "predicted-start":
			text, _, _ = strings.Cut(text, `"outcome"`)
			fallthrough
		default:
			out = append(out, line{text: text})
		}
	}
	return out
}

var (
	missedKeys = regexp.MustCompile(`"keys":\[("([^"\\]|\\.)*",?)*\],"gap"`)
	keyCounts  = regexp.MustCompile(`,"keys":\{[^}]*\}`)
	firstTime  = regexp.MustCompile(`"firstTimestamp":"[^"]*","firstTimestampMs":(\d+)`)
)

// withoutKeys empties the lists of keys, because a bundle must not have any.
func withoutKeys(lines []line) []line {
	for i := range lines {
		lines[i].text = missedKeys.ReplaceAllString(lines[i].text, `"keys":[],"gap"`)
	}
	return lines
}

// withExactTimes replaces each line by the wanted one if the only difference is that its time span begins earlier. Without
// the batches of a loss, kafsck has to begin that span at an earlier batch. It must never begin too late. Without
// the hashes of an entire compacted log, it also leaves out the counts of keys. If it has them, they must be right.
func withExactTimes(got, want []line) []line {
	split := func(l line) (rest string, ms int64) {
		if match := firstTime.FindStringSubmatch(l.text); match != nil {
			ms = must(strconv.ParseInt(match[1], 10, 64))
		}
		return firstTime.ReplaceAllString(l.text, ""), ms
	}
	exact := map[string]line{}
	for _, l := range want {
		rest, _ := split(l)
		exact[rest] = l
		exact[keyCounts.ReplaceAllString(rest, "")] = l
	}
	for i, l := range got {
		rest, gotMs := split(l)
		wanted, found := exact[rest]
		if _, wantMs := split(wanted); found && gotMs <= wantMs {
			got[i] = wanted
		}
	}
	return got
}

// With next to no detail a partition is either judged right, estimated or undetermined, and at most two more rounds settle it.
func TestLittleDetailIsNeverWrong(t *testing.T) {
	eachStage(t, func(t *testing.T, stage string) {
		bundles := collectAll(t, stage, "--detail", "1KiB")
		want := withoutKeys(kafsck(t, "--json", stage).lines(conclusions...))
		first := kafsck(t, "--json", bundles)
		neverWrong(t, first, want)

		// The first broker as a directory.
		paths := must(filepath.Glob(filepath.Join(bundles, "*")))
		if len(paths) > 1 {
			paths[0] = filepath.Join(stage, strings.TrimSuffix(filepath.Base(paths[0]), ".kafsck"))
			neverWrong(t, kafsck(t, append(paths, "--json")...), want)
		}

		secondRound(t, stage, bundles, first)
		last := kafsck(t, "--json", bundles)
		// The added detail may reveal a crash or a second fork, which calls for other comparisons.
		if slices.ContainsFunc(last.lines("undetermined", "refinement"), func(l line) bool { return l.Collect != "" }) {
			neverWrong(t, last, want)
			collectInto(t, stage, bundles, ".more", "--missing", write(t, filepath.Join(t.TempDir(), "verdict.jsonl"), []byte(last.out)))
			last = kafsck(t, "--json", bundles)
		}
		sameLines(t, "last round", withExactTimes(last.lines(conclusions...), want), want)
	})
}

// The tombstones that explain two gaps are in .deleted files whose hashes the bundle lacks.
func TestAnUnreadTombstoneGivesNoExactLoss(t *testing.T) {
	stage := fixture.Unpack(t, "quiet/tombstone-1")
	got := kafsck(t, "--json", collectAll(t, stage, "--detail", "1KiB"))
	neverWrong(t, got, nil)
	if !slices.ContainsFunc(got.lines("loss"), func(l line) bool { return strings.Contains(l.text, `"about":true`) }) {
		t.Error("no loss is an estimate")
	}
}

func neverWrong(t *testing.T, got result, want []line) {
	t.Helper()
	open := map[string]bool{}
	for _, l := range got.lines("undetermined") {
		open[l.Partition] = open[l.Partition] || l.Collect != ""
	}
	if len(open) > 0 && got.code&2 == 0 {
		t.Errorf("exit code %d with undetermined ranges", got.code)
	}
	estimated := map[string]bool{} // sameRanges checks these
	for _, l := range got.lines("refinement") {
		estimated[l.Partition] = true
	}
	isOpen := func(l line) bool { return open[l.Partition] || estimated[l.Partition] }
	lines := withExactTimes(withoutKeys(got.lines(conclusions...)), want) // an input that is a directory shows its keys
	sameLines(t, "settled partitions", slices.DeleteFunc(lines, isOpen), slices.DeleteFunc(slices.Clone(want), isOpen))
	for _, l := range withExactTimes(got.lines("loss"), want) {
		if strings.Contains(l.text, `"about":true`) {
			continue
		}
		if !slices.Contains(want, l) && !(isOpen(l) && slices.ContainsFunc(want, func(w line) bool { return isPartOf(l, w) })) {
			t.Errorf("a loss that the directories do not show: %.400s", l.text)
		}
	}
}

// isPartOf reports whether a loss has only offsets of another one, with the same grade.
func isPartOf(part, all line) bool {
	var a, b struct {
		Type, Partition, Committed string
		From, To                   *int64
	}
	if json.Unmarshal([]byte(part.text), &a) != nil || json.Unmarshal([]byte(all.text), &b) != nil || slices.Contains([]*int64{a.From, a.To, b.From, b.To}, nil) {
		return false
	}
	return a.Type == b.Type && a.Partition == b.Partition && a.Committed == b.Committed && *b.From <= *a.From && *a.To <= *b.To
}
