package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/format/checkpoint"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/sweep"
)

const epochFile = "leader-epoch-checkpoint"

// copyPartition copies a partition directory, except for the files whose names have one of some endings.
func copyPartition(from, to string, without ...string) string {
	for _, name := range filesBelow(from) {
		if !slices.ContainsFunc(without, func(end string) bool { return strings.HasSuffix(name, end) }) {
			put(filepath.Join(to, name), contentOf(filepath.Join(from, name)))
		}
	}
	return to
}

// provedByBatches returns the epoch ranges of two copies, their fork, and the entries that repair writes for the epochs
// that begin in the first copy.
func provedByBatches(t *testing.T, a, b string) (facts []string) {
	var begun []string
	for _, row := range runForm(t, "epochs", a, b).of("epochs") {
		isFirst := row["dir"] == a
		highest := int64(-1)
		for _, r := range row["ranges"].([]any) {
			if r := r.(map[string]any); r["inBatches"] == true {
				facts = append(facts, fmt.Sprint("range ", isFirst, r["epoch"], r["from"], r["to"]))
				// Kafka writes no entry for an epoch that goes back, as in KIP-279.
				epoch := sure(r["epoch"].(json.Number).Int64())
				if isFirst && 0 <= highest && highest < epoch {
					begun = append(begun, fmt.Sprint(epoch, " "))
				}
				highest = max(highest, epoch)
			}
		}
	}
	for _, row := range runForm(t, "diff", a, b).of("divergence") {
		if row["kind"] == "epoch-fork" {
			facts = append(facts, fmt.Sprint("fork ", row["from"]))
		}
	}
	file := filepath.Join(a, epochFile)
	sure(0, os.RemoveAll(file))
	_, out, errs := kafsck("repair", file, "--yes")
	written, err := os.ReadFile(file)
	if err != nil {
		t.Fatalf("%v\n%s%s", err, out, errs)
	}
	entries := strings.Split(string(written), "\n")
	for _, epoch := range begun {
		at := slices.IndexFunc(entries, func(line string) bool { return strings.HasPrefix(line, epoch) })
		if at < 0 {
			t.Fatalf("epoch %sis not in %q", epoch, written)
		}
		facts = append(facts, "entry "+entries[at])
	}
	slices.Sort(facts)
	return facts
}

// replicasWithBatches returns the directories of each partition that has batches on several brokers.
func replicasWithBatches(stage string) (partitions [][]string) {
	byName := map[string][]string{}
	for _, log := range sure(filepath.Glob(stage + "/*/[a-z]*-[0-9]/*.log")) {
		dir := filepath.Dir(log)
		if name := filepath.Base(dir); contentOf(log) != "" && !slices.Contains(byName[name], dir) {
			byName[name] = append(byName[name], dir)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		if len(byName[name]) > 1 {
			partitions = append(partitions, byName[name])
		}
	}
	return partitions
}

func TestNamesAndOtherFilesChangeNothingThatBatchesProve(t *testing.T) {
	stages := []string{"unclean-election/stage-b", "zk-unclean-election/stage-b", "divergence/stage-b", "epoch-history/stage-b", "kip279-silent-fork/stage-c", "compaction/stage1-clean"}
	for i, stage := range stages {
		partitions := replicasWithBatches(fixture.Unpack(t, stage))
		for _, seed := range sweep.Seeds(t, 1, 3) {
			form(t, fmt.Sprint(stage, "/", seed), func(t *testing.T) {
				random := rand.New(rand.NewPCG(seed, uint64(i)))
				dirs := partitions[random.IntN(len(partitions))]
				name := filepath.Base(dirs[0])
				namings := [][2]string{{"leader", "follower"}, {name + ".old", name}, {name, name + " (1)"}, {name + "-b", name + "-a"}, {"x/data", "y/data"}}
				names := namings[random.IntN(len(namings))]
				for side, at := range random.Perm(len(dirs))[:2] {
					without := slices.DeleteFunc([]string{".index", ".timeindex", ".txnindex", ".snapshot", ".metadata", epochFile}, func(string) bool { return random.IntN(2) == 0 })
					t.Log(names[side], "is", dirs[at], "without", without)
					copyPartition(dirs[at], names[side], without...)
					copyPartition(dirs[at], fmt.Sprint("complete", side, "/", name))
				}
				want := provedByBatches(t, "complete0/"+name, "complete1/"+name)
				if d := cmp.Diff(want, provedByBatches(t, names[0], names[1])); d != "" || len(want) == 0 {
					t.Errorf("of %d facts:\n%s", len(want), d)
				}
			})
		}
	}
}

func TestCopiesMadeByHand(t *testing.T) {
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	history := fixture.Unpack(t, "epoch-history/stage-b") + "/broker-1"
	leader := stage + "/broker-2/unclean-demo-0/"
	follower := stage + "/broker-1/unclean-demo-0/"
	form(t, "folders, segments and archives", func(t *testing.T) {
		pairs := [][]string{
			{copyPartition(leader, "both/a"), copyPartition(follower, "both/b")},
			{"both"},
			{pack("both/a", "a.tgz"), pack("both/b", "b.tgz")},
			{put("a.log", contentOf(leader+firstSegment)), put("b.log", contentOf(follower+firstSegment))},
		}
		for _, paths := range pairs {
			runForm(t, append([]string{"diff"}, paths...)...).exits(exit.Findings).says(`"kind":"epoch-fork","from":100`, `"kind":"assumed"`)
			runForm(t, paths...).exits(exit.Findings).says(`"type":"loss"`, `"records":100`)
			if got := runForm(t, append([]string{"grep", "base-42"}, paths...)...).of("record"); len(got) != 2 {
				t.Errorf("%v: grep shows %d records, want one of each copy", paths, len(got))
			}
		}
	})
	form(t, "names of two partitions, without topic ids", func(t *testing.T) {
		runForm(t, "diff", copyPartition(leader, "copies/broker-2", ".metadata"), copyPartition(follower, "copies/broker-1", ".metadata")).exits(exit.Incomplete).says("broker-1/orders-0")
		if _, out, _ := kafsck("copies/broker-2", "copies/broker-1"); !strings.Contains(out, "broker-1/orders-0") {
			t.Error(out)
		}
	})
	form(t, "no common batch", func(t *testing.T) {
		r := runForm(t, "loss", copyPartition(history+"/epochs-0", "a", ".metadata"), copyPartition(follower, "b", ".metadata"))
		if losses := r.says(`"kind":"assumed"`).of("loss"); len(losses) > 0 {
			t.Error(losses)
		}
	})
	form(t, "segments that continue each other", func(t *testing.T) {
		logs := sure(filepath.Glob(history + "/epochs-0/*.log"))
		runForm(t, "check", put("a.log", contentOf(logs[0])), put("b.log", contentOf(logs[1]))).exits(0).says(`"replicas":1`)
		runForm(t, "check", logs[0], logs[2]).says("gap")
	})
	form(t, "checkpoints alone", func(t *testing.T) {
		runForm(t, "epochs", put("a.txt", contentOf(leader+epochFile)), put("b.txt", contentOf(follower+epochFile))).exits(exit.Findings).says(`"commonEnd":100`, `"unproved":true`)
		runForm(t, "epochs", put("c.txt", contentOf("a.txt")+"\n\n")).exits(exit.Findings).says(`"malformed":{`)
	})
	for _, obstacle := range []string{"partition.metadata", "notes.log"} {
		form(t, "checkpoint beside a bad "+obstacle, func(t *testing.T) {
			put(copyPartition(leader, "x", epochFile)+"/"+obstacle, "junk")
			runForm(t, "repair", "x/"+epochFile, "--yes").says(obstacle)
			if got := contentOf("x/" + epochFile); got != contentOf(leader+epochFile) {
				t.Errorf("got %q", got)
			}
		})
	}
	form(t, "only the segments, in a log directory", func(t *testing.T) {
		copyPartition(history, "data")
		sure(0, os.RemoveAll("data/epochs-0"))
		before := filesBelow(copyPartition(history+"/epochs-0", "data/epochs-0", "index", ".snapshot", ".metadata", epochFile))
		runForm(t, "repair", "data", "--yes").exits(0)
		runForm(t, "epochs", "data").exits(0)
		runForm(t, "repair", "undo", "data").exits(0)
		if d := cmp.Diff(before, filesBelow("data/epochs-0")); d != "" {
			t.Error(d)
		}
	})
}

// addRecordedCheckpoints passes on the first few recorded files of a kind, since each seed runs whole commands.
func addRecordedCheckpoints(f *testing.F, kind string, add func(text string)) {
	left := 4
	fixture.Seeds(f, kind, func(b []byte) {
		if left > 0 {
			add(string(b))
		}
		left--
	})
}

// FuzzBareCheckpointsEndToEnd checks that no two files make epochs fail, or claim that their logs agree. Their order does
// not change the exit code.
func FuzzBareCheckpointsEndToEnd(f *testing.F) {
	f.Add("0\n2\n0 0\n2 100\n", "0\n1\n0 0\n")
	f.Add("0\n2\n5 9223372036854775807\n2 -7\n", "0\n0\n")
	f.Add("", "\x00\x00")
	previous := ""
	addRecordedCheckpoints(f, epochFile, func(text string) {
		f.Add(previous, text)
		previous = text
	})
	f.Fuzz(func(t *testing.T, a, b string) {
		prefix := filepath.Join(t.TempDir(), epochFile)
		code, out, errs := kafsck("epochs", put(prefix+".a", a), put(prefix+".b", b))
		if code > exit.Findings|exit.Incomplete || strings.HasPrefix(out, "OK") {
			t.Errorf("exit code %d:\n%s%s", code, out, errs)
		}
		if swapped, other, _ := kafsck("epochs", put(prefix+".a", b), put(prefix+".b", a)); swapped != code {
			t.Errorf("exit code %d:\n%s\nbut %d in the other order:\n%s", code, out, swapped, other)
		}
	})
}

// FuzzLoneCheckpointEndToEnd dumps a file alone, under the name of each kind of checkpoint and under another one. The
// output is JSON, and a file that Kafka would refuse never exits with 0.
func FuzzLoneCheckpointEndToEnd(f *testing.F) {
	const watermarkFile = "replication-offset-checkpoint"
	for _, kind := range []string{epochFile, watermarkFile} {
		addRecordedCheckpoints(f, kind, func(text string) { f.Add(text) })
	}
	f.Add("0\n2147483647\n0 0\n")
	f.Fuzz(func(t *testing.T, text string) {
		badEpochs := checkpoint.ParseEpochs([]byte(text)).Malformed != nil
		badOffsets := checkpoint.ParseOffsets([]byte(text)).Malformed != nil
		dir := t.TempDir()
		for name, isMalformed := range map[string]bool{epochFile: badEpochs, watermarkFile: badOffsets, "renamed.txt": false} {
			code, out, errs := kafsck("dump", "--json", put(filepath.Join(dir, name), text))
			lines(t, out)
			if code > exit.Findings|exit.Incomplete || (isMalformed && code == 0) {
				t.Errorf("%s: exit code %d:\n%s%s", name, code, out, errs)
			}
		}
	})
}

func TestAnAssumedPairingPromisesNoRepair(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "unclean-election/stage-b")
	d.expect("cp -a in/broker-1/unclean-demo-0 a; cp -a a b; printf XXXX | dd of=b/"+firstSegment+" bs=1 seek=200 conv=notrunc", 0)
	d.expect("kafsck loss --leader b a b", 1, "assumed to be copies", "still on a", "!repair plan restores")
}
