package cli

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

// runShards returns the output of each of n shards.
func runShards(n int, args ...string) (outputs []string) {
	for k := 1; k <= n; k++ {
		_, out, _ := kafsck(slices.Concat(args, []string{"--json", "--shard", fmt.Sprintf("%d/%d", k, n)})...)
		outputs = append(outputs, out)
	}
	return outputs
}

// saveShards writes outputs to 1.jsonl, 2.jsonl and so on, and returns their folder.
func saveShards(t *testing.T, outputs ...string) string {
	dir := t.TempDir()
	for i, out := range outputs {
		put(filepath.Join(dir, fmt.Sprint(i+1, ".jsonl")), out)
	}
	return dir
}

// requireSameAsOneRun compares both streams and the exit code in every format, and returns the text.
func requireSameAsOneRun(t *testing.T, n int, args ...string) (text string) {
	t.Helper()
	outputs := runShards(n, args...)
	slices.Reverse(outputs)
	dir := saveShards(t, outputs...)
	for _, format := range []string{"--json", "--full=false", "--full"} {
		code, out, errs := kafsck(append(args, format)...)
		mergedCode, mergedOut, mergedErrs := kafsck("merge", dir, format)
		if strings.Contains(mergedErrs, "no usable shard") && code == 2 && mergedCode == 2 && !strings.Contains(outputs[0], `"type":"shard"`) {
			continue // the run itself fails: there is nothing to compare in these inputs
		}
		if diff := cmp.Diff(fmt.Sprintln(code, errs, out), fmt.Sprintln(mergedCode, mergedErrs, mergedOut)); diff != "" {
			t.Fatalf("%v %s (-one run +merged):\n%.3000s", args, format, diff)
		}
		text = out
	}
	return text
}

func requireEveryVerbMerges(t *testing.T, n int, args ...string) {
	t.Helper()
	for _, verb := range []string{"", "check", "diff", "loss"} {
		requireSameAsOneRun(t, n, append(strings.Fields(verb), args...)...)
	}
}

// bundleEachBroker returns a folder with a bundle of each folder in stage, or else of stage itself.
func bundleEachBroker(t *testing.T, stage string, flags ...string) string {
	dir, brokers := t.TempDir(), []string{stage}
	if !exists(filepath.Join(stage, "meta.properties")) {
		brokers = slices.DeleteFunc(sure(filepath.Glob(stage+"/*")), func(path string) bool { return !sure(os.Stat(path)).IsDir() || filepath.Base(path) == "tiered" })
	}
	for _, broker := range brokers {
		if code, _, errs := kafsck(append([]string{"collect", broker, "--out", filepath.Join(dir, filepath.Base(broker)+".kafsck")}, flags...)...); code != 0 {
			t.Errorf("collect %s: exit %d: %s", broker, code, errs)
		}
	}
	return dir
}

func TestMergeDrawsDamagedBatches(t *testing.T) {
	t.Parallel()
	if text := requireSameAsOneRun(t, 2, "diff", fixture.Unpack(t, "cases/BR-23a")); !strings.Contains(text, "D damaged batches") {
		t.Errorf("the chart shows no damage:\n%s", text)
	}
}

func TestMergeKeepsCorrectedEpochs(t *testing.T) {
	t.Parallel()
	requireSameAsOneRun(t, 2, fixture.Unpack(t, "cases/BR-05a"))
}

func TestMergeKnowsWhichCopiesAreHot(t *testing.T) {
	t.Parallel()
	if text := requireSameAsOneRun(t, 2, fixture.Unpack(t, "hot-copies/during-cleaning")); !strings.Contains(text, "that its copy lacks?") {
		t.Errorf("nothing asks about the copy of the running broker:\n%s", text)
	}
}

func TestMergeEqualsOneRunOnRecordings(t *testing.T) {
	names := []string{"unclean-election", "static-unclean"}
	if fixture.Exhaustive() {
		names = append(names, "zk-unclean-election", "cleaner-swap")
	}
	all := append(slices.Clone(fixture.Names), "hw-truncation-loss", "hw-truncation-oldformat", "static-unclean", "hard-crash", "tiered",
		"hot-copies", "busy-elections", "busy", "cases")
	for _, name := range sweep.Cases(names, all, 1) {
		t.Run(name, func(t *testing.T) {
			root := fixture.Unpack(t, name)
			for _, stage := range sure(os.ReadDir(root)) {
				if stage.IsDir() && stage.Name() != "dump" && stage.Name() != "consumer" {
					requireEveryVerbMerges(t, 3, filepath.Join(root, stage.Name()))
					if name != "cases" {
						requireEveryVerbMerges(t, 2, bundleEachBroker(t, filepath.Join(root, stage.Name())))
					}
				}
			}
			if name == "busy" {
				recent := bundleEachBroker(t, root+"/incident", "--since", "1s")
				requireEveryVerbMerges(t, 2, recent)
				// This note adds up the partitions of all shards.
				text := requireSameAsOneRun(t, 7, "loss", "--server-log", root+"/server-1.log", root+"/healthy-frozen")
				if !strings.Contains(strings.Join(strings.Fields(text), " "), "31 truncations") { // as many as the "Truncating to offset" lines of the log
					t.Errorf("no note about later truncations:\n%s", text)
				}
			}
		})
	}
}

func TestMergeNamesAStrayDirectoryThatWasNotCompared(t *testing.T) {
	t.Parallel()
	if text := requireSameAsOneRun(t, 2, "diff", fixture.Unpack(t, "cases/BR-66b")); !strings.Contains(text, "-stray\n") {
		t.Errorf("no command compares the stray directory:\n%s", text)
	}
}

func TestMergeKeepsFlagsAndEvidence(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks three recordings")
	h, fullDisk := newHandover(t, "unclean-election"), fixture.Unpack(t, "cases/BR-87")
	t.Chdir(t.TempDir())
	oddName := linkTree(h.held, "odd")
	sure(0, os.Rename(filepath.Join(oddName, h.holder), filepath.Join(oddName, "not\xffutf8")))
	for want, args := range map[string][]string{
		"--acks acks":          {"loss", "--acks", put("acks", h.acks), "--min-isr", "1", h.held},
		"--server-log":         {"loss", "--server-log", put("server.log", h.log), h.held},
		"out-of-space-pattern": {"check", fullDisk}, // needs partitions of several shards
		"tar -xf":              {pack(fullDisk, "full.tar")},
		"nowhere":              {h.held, "nowhere"},
		"utf8":                 {"loss", oddName},
		"Only some partitions": {"--partition", h.partition, h.held},
		"1 broker":             {filepath.Join(h.held, h.holder)},
		"Checked":              {"check", "--level", "files", "--fail-on", "note", h.held},
	} {
		if text := requireSameAsOneRun(t, 4, args...); !strings.Contains(text, want) {
			t.Errorf("%v: no %q in\n%s", args, want, text)
		}
	}
}

func TestMergeNamesBadShards(t *testing.T) {
	healthy := fixture.Unpack(t, "unclean-election/stage-a")
	good := runShards(3, "check", healthy)
	requireDocumented(t, good[0], "shard", "shard-state", "shard-end")
	_, unsplit, _ := kafsck("check", "--json", healthy)
	without := func(kind string) string {
		return strings.Join(slices.DeleteFunc(slices.Collect(strings.Lines(good[1])), func(l string) bool { return strings.HasPrefix(l, `{"type":"`+kind+`"`) }), "")
	}
	bad := map[string]string{
		"shard 2/3 is truncated or damaged":     good[1][:len(good[1])-20],
		"shard 2/3 is truncated: its last":      without("summary"),
		"shard 2/3 does not match its checksum": without("shard-state"),
		"shard 1/3 is repeated":                 good[0],
		"one of 2 shards, not of 3":             runShards(2, "check", healthy)[1],
		"its command is loss, not check":        runShards(3, "loss", healthy)[1],
		"--level=files, not with no flags":      runShards(3, "check", "--level", "files", healthy)[1],
		"failed with":                           runShards(3, "check", t.TempDir())[1],
		"written without --shard":               unsplit,
		"line 1 is not the start of a shard":    "OK\n",
		"is empty":                              "",
	}
	sure(0, os.Chtimes(sure(filepath.Glob(healthy + "/*/*/*.log"))[0], time.Time{}, time.Unix(1, 0)))
	bad["different file names, sizes or times"] = runShards(3, "check", healthy)[1]
	sure(0, os.RemoveAll(healthy)) // a merge does not need the inputs

	for want, output := range bad {
		runForm(t, "merge", saveShards(t, good[0], output, good[2])).notRead("2.jsonl", "shard 2/3", want)
	}
	runForm(t, "merge", saveShards(t, good[1])).notRead("shards 1/3, 3/3", "missing")
	runForm(t, "merge", saveShards(t, good...), "nowhere").notRead("nowhere")
	runForm(t, "merge", saveShards(t, unsplit)).notRead("no usable shard")
	// The majority decides which shard is foreign, not the first file.
	runForm(t, "merge", saveShards(t, bad["one of 2 shards, not of 3"], good[0], good[1], good[2])).notRead("shard 2/2 is from a different run")

	all := strings.Join(good, "")
	for _, form := range []string{all, gzipped(all), strings.ReplaceAll(all, "\n", "\r\n"), inUTF16("\ufeff"+all, binary.LittleEndian), strings.TrimSpace(all)} {
		if got := pipeForm(t, form, "merge", "-").output; got != unsplit {
			t.Errorf("merged %.20q:\n%s", form, got)
		}
	}
}

func TestMissingShardIsNeverOK(t *testing.T) {
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	for _, verb := range []string{"", "check", "diff", "loss"} {
		for _, output := range runShards(2, append(strings.Fields(verb), stage)...) {
			code, out, errs := kafsck("merge", saveShards(t, output))
			if code&2 == 0 || strings.HasPrefix(out, "OK") || !strings.Contains(out, "NOT READ") || !strings.Contains(out+errs, "/2: missing") {
				t.Errorf("%q: exit %d\n%s%s", verb, code, out, errs)
			}
		}
	}
}

func TestShardFlagIsChecked(t *testing.T) {
	for _, value := range []string{"", "1", "0/2", "3/2", "1/0", "-1/2", "a/b", "1/2/3", "1/10001", "1/99999999999999999999"} {
		runForm(t, "check", "--shard="+value, ".").exits(64).says("K from 1 to N")
	}
}

func TestShardTextStatesItsScope(t *testing.T) {
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	if code, out, _ := kafsck("--shard", "1/2", stage); code != 1 || !strings.HasPrefix(out, "Shard 1/2 covers 1 of 1 partition.\nDO NOT START broker 1") {
		t.Errorf("exit %d\n%s", code, out)
	}
	if code, out, _ := kafsck("--shard", "2/2", stage); code != 0 || out != "Shard 2/2 covers 0 of 1 partition.\n" {
		t.Errorf("exit %d\n%s", code, out)
	}
}
