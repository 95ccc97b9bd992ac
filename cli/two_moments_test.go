package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

type changeRow struct {
	Partition        string
	Ordinary         bool
	CommittedRecords int
	Changes          []struct {
		Kind                    string
		From, To                int64
		Records, AbortedRecords int
	}
}

type clientRecord struct {
	Topic     string
	Partition int
	Offset    int64
	Value     string
}

func clientRecords(t *testing.T, file string) map[clientRecord]bool {
	records := map[clientRecord]bool{}
	for _, r := range typedLines[clientRecord](t, strings.ReplaceAll(fileText(t, file), `{"topic"`, `{"type":"record","topic"`), "record") {
		records[r] = true
	}
	return records
}

func TestChangesAddUpToWhatTheClientsMiss(t *testing.T) {
	t.Parallel()
	root := fixture.Shared(t, "busy")
	read, missing := clientRecords(t, root+"/read.jsonl"), map[string][]int64{}
	for r := range clientRecords(t, root+"/acks.jsonl") {
		isComplete := r.Topic != "brief" && r.Topic != "state" // retention and compaction thin out the final read
		if name := fmt.Sprint(r.Topic, "-", r.Partition); isComplete && !read[r] {
			missing[name] = append(missing[name], r.Offset)
		}
	}
	out := runWith(t, []int{exit.Findings}, "diff", "--json", "--topic", "orders,ledger,safe", root+"/incident", root+"/healed")
	rows := typedLines[changeRow](t, out, "change")
	for _, row := range rows {
		var dropped, inRanges int
		hasElection := false
		for _, c := range row.Changes {
			hasElection = hasElection || c.Kind == "unclean-election"
			if c.Kind != "truncated" && c.Kind != "replaced" {
				continue
			}
			dropped += c.Records
			inRanges += len(slices.DeleteFunc(slices.Clone(missing[row.Partition]), func(offset int64) bool { return offset < c.From || offset >= c.To }))
		}
		if want := len(missing[row.Partition]); dropped != want || inRanges != want || row.Ordinary != (want == 0 && !hasElection) {
			t.Errorf("%d records are missing, of which %d are in the ranges of %+v", want, inRanges, row)
		}
	}
	if len(rows) != 30 || len(missing) != 18 {
		t.Errorf("got %d rows and %d partitions with a loss, want 30 and 18", len(rows), len(missing))
	}
}

func TestOrdinaryChangesRaiseNoAlarm(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ life, before, after, kinds string }{
		{"ordinary-kraft", "killed", "returned", "replaced appended expired cleaned new-epochs"},
		{"ordinary-kraft", "stalled", "deleted", "reassigned new topic-deleted"},
		{"ordinary-zookeeper", "stalled", "deleted", "reassigned new topic-deleted"},
	} {
		before, after := fixture.Unpack(t, c.life+"/"+c.before+"/nodes"), fixture.Unpack(t, c.life+"/"+c.after+"/nodes")
		for _, verb := range []string{"loss --running 1 --running 2 --running 3", "epochs", "groups"} {
			runWith(t, []int{0}, append(strings.Fields(verb), before, after)...)
		}
		out := runWith(t, []int{0}, "diff", "--json", before, after)
		for kind := range strings.FieldsSeq(c.kinds) {
			if !strings.Contains(out, `"kind":"`+kind+`","ordinary":true`) {
				t.Errorf("%v: no ordinary change is of the kind %s", c, kind)
			}
		}
	}
}

func TestSegmentsThatWereRemovedByHandHaveNotExpired(t *testing.T) {
	t.Parallel()
	before, after := fixture.Unpack(t, "epoch-history/stage-b"), fixture.Unpack(t, "epoch-history/stage-b")
	for _, file := range glob(t, after, "broker-1/epochs-0/00000000000000000000.*") {
		must(t, os.Remove(file))
	}
	expectProse(t, "diff "+before, after, exit.Findings, "^DIFFER the copy of broker 1 from after lacks offsets 0–82 of epochs-0")
}

func TestOnlyDiffTakesTheOrderFromItsPaths(t *testing.T) {
	t.Parallel()
	dir, now := t.TempDir(), time.Now()
	x, y := filepath.Join(dir, "x"), filepath.Join(dir, "y")
	rename(t, fixture.Unpack(t, "zookeeper-busy/incident/broker-3"), x)
	rename(t, fixture.Unpack(t, "zookeeper-busy/healed/broker-3"), y)
	for _, name := range filesBelow(dir) {
		sure(0, os.Chtimes(filepath.Join(dir, name), now, now))
	}
	for _, verb := range []string{"verdict", "loss", "check", "epochs", "groups"} {
		if code, text := prose(verb, x, y); code != exit.Incomplete || !strings.HasSuffix(text, "kafsck diff "+x+" "+y) {
			t.Errorf("%s: exit code %d: %s", verb, code, text)
		}
	}
	expectProse(t, "diff --partition orders-0 "+x, y, exit.Findings, "^DIFFER broker 3 has replaced offsets 651–957 of orders-0")
	before, after := filepath.Join(dir, "before"), filepath.Join(dir, "after")
	rename(t, x, before)
	rename(t, y, after)
	expectProse(t, "diff --partition orders-0 "+after, before, exit.Findings, "offsets 651–957", `The files show that \S+before is from before`)
	expectProse(t, "loss --partition orders-0 "+after, before, exit.Findings, "^LOST", "651")
}

func TestTheLastLineExportsWhatWasDropped(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "unclean-election")
	for i, paths := range []string{"stage-b stage-c", "stage-b/broker-1 stage-c/broker-1", "stage-b/broker-1/unclean-demo-0 stage-c/broker-1/unclean-demo-0"} {
		_, out, _ := shellIn(t, dir, "kafsck diff "+paths)
		_, command, _ := strings.Cut(out, "\nExport what was dropped: ")
		file := fmt.Sprint(t.TempDir(), "/", i, ".jsonl")
		shellIn(t, dir, strings.Replace(command, "dropped.jsonl", file, 1))
		records := typedLines[struct{ Offset, LeaderEpoch int }](t, fileText(t, file), "record")
		if len(records) != 100 || records[0].Offset != 100 || records[99].Offset != 199 {
			t.Errorf("%s exports %v, want offsets 100 to 199", command, records)
		}
	}
}
