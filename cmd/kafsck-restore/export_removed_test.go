package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/internal/fixture"
)

// removeAll removes the files that match a pattern, which must match some.
func removeAll(t *testing.T, pattern string) {
	t.Helper()
	paths, _ := filepath.Glob(pattern)
	if len(paths) == 0 {
		t.Fatalf("nothing matches %s", pattern)
	}
	for _, path := range paths {
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
	}
}

func mustPrint(t *testing.T, code int, want string, args ...string) string {
	t.Helper()
	got, out, errs := kafsck(args...)
	if got != code || !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
		t.Fatalf("%v: exit code %d, want %d and %q:\n%s%s", args, got, code, want, out, errs)
	}
	return out
}

func TestRemovedRecordsAreThoseThatWereAcknowledged(t *testing.T) {
	root := fixture.Unpack(t, "deleted")
	stage := filepath.Join(root, "recreated-and-retention")
	text, err := os.ReadFile(filepath.Join(root, "truth", "admin-acks.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	acked := map[string]string{} // the first value at each place
	for line := range strings.Lines(string(text)) {
		var a struct {
			Topic, Value      string
			Partition, Offset int
		}
		if err := json.Unmarshal([]byte(line), &a); err != nil {
			t.Fatal(err)
		}
		if at := fmt.Sprintf("%s-%d@%d", a.Topic, a.Partition, a.Offset); acked[at] == "" {
			acked[at] = a.Value
		}
	}
	for _, name := range []string{"deleted.jsonl", "deleted.parquet", "deleted/"} {
		path := t.TempDir() + "/" + name
		mustPrint(t, 0, "600 records of 3 partitions", "export", "--deleted", "--out", path, stage)
		e := openExport(t, path)
		if e.ClusterID == "" || slices.ContainsFunc(e.Partitions, func(p *lostfile.Partition) bool { return !p.TopicGone() }) {
			t.Errorf("%s does not tell kafsck-restore that its topics are gone", name)
		}
		counts := map[string]int32{}
		for _, p := range e.Partitions {
			counts[p.Topic]++
		}
		for _, p := range e.Partitions {
			if p.Removed.Partitions != counts[p.Topic] {
				t.Errorf("%s: %s has the partition count %d", name, p.Name(), p.Removed.Partitions)
			}
		}
		for partition, records := range recordsByPartition(t, e) {
			for i, r := range records {
				if want := acked[fmt.Sprintf("%s@%d", partition, i)]; r.Offset != int64(i) || want == "" || !strings.Contains(string(r.Body), want) {
					t.Fatalf("%s: record %d of %s has offset %d and %q, want %q", name, i, partition, r.Offset, r.Body, want)
				}
			}
		}
	}
}

func TestRetentionIsExportedFromWhicheverReplicaHasTheFiles(t *testing.T) {
	stage := fixture.Unpack(t, "deleted/recreated-and-retention")
	out := func() string { return filepath.Join(t.TempDir(), "audit.jsonl") }
	removeAll(t, stage+"/broker-[12]/d1/audit-0/*.deleted")
	mustPrint(t, 0, "Retention removed 180 records of audit", "--full", "--topic", "audit", stage)
	path := out()
	mustPrint(t, 0, "offsets 0–179 taken from what retention left in broker-3/d1/audit-0", "export", "--below-log-start", "--out", path, stage)
	if p := openExport(t, path).Partitions; len(p) != 1 || p[0].Count != 180 || p[0].Removed == nil || p[0].TopicGone() {
		t.Errorf("the export has %+v", p)
	}
	// Offsets that were not written are never claimed.
	mustPrint(t, 0, "not on disk offsets 0–179: below the log start offset, and the files are gone offsets 180–255",
		"export", "--topic", "audit", "--offsets", "0..", "--from", "1", "--out", out(), stage)
}

func TestAcknowledgementsOfAnEarlierTopic(t *testing.T) {
	root := fixture.Unpack(t, "deleted")
	stage, acks := filepath.Join(root, "recreated-and-retention"), filepath.Join(root, "truth", "admin-acks.jsonl")
	text, err := os.ReadFile(acks)
	if err != nil {
		t.Fatal(err)
	}
	more := filepath.Join(root, "more.jsonl")
	if err := os.WriteFile(more, append(text, `{"topic":"again","partition":0,"offset":7,"value":"missing","acks":"all"}`+"\n"...), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, filesGone := range []bool{false, true} {
		want := "DELETED topic again was deleted; 200 records can still be saved"
		if filesGone {
			removeAll(t, stage+"/*/*/again-0.*-delete")
			want = "nothing is lost"
		}
		mustPrint(t, 0, want, "--topic", "again", "--acks", acks, stage)
		// One of the new topic is still reported. The brokers were running, so it may be newer than the copies.
		mustPrint(t, 2, "broker 1 lacks offset 7:", "--topic", "again", "--acks", more, stage)
	}
}

func TestMovedReplicaIsNotADeletedTopic(t *testing.T) {
	stage := fixture.Unpack(t, "deleted/deleted")
	if err := os.Rename(stage+"/broker-1/d1/orders-1", stage+"/broker-1/d1/orders-1.09dafc95c0e440fc9ed4264fe6a7c398-delete"); err != nil {
		t.Fatal(err)
	}
	// The metadata know the topic; without them, another of its partitions shows that it exists.
	for _, withMetadata := range []bool{true, false} {
		if !withMetadata {
			removeAll(t, stage+"/*/d0/__cluster_metadata-0")
		}
		if _, out, _ := kafsck("--json", "--topic", "orders", stage+"/broker-1"); !strings.Contains(out, `"type":"verdict"`) || strings.Contains(out, `"remains"`) {
			t.Errorf("with metadata: %v:\n%s", withMetadata, out)
		}
	}
}

func TestTransactionsKeepTheirOutcomeAcrossTheLogStart(t *testing.T) {
	stage := fixture.Unpack(t, "transactions/stage2-clean")
	states := func(args ...string) (list []string) {
		path := filepath.Join(t.TempDir(), "out.jsonl")
		mustPrint(t, 0, "DONE", slices.Concat([]string{"export", "--partition", "tx-orders-0", "--out", path, stage}, args)...)
		for _, r := range recordsByPartition(t, openExport(t, path))["tx-orders-0"] {
			list = append(list, fmt.Sprint(r.Offset, r.State))
		}
		return list
	}
	want := states()
	logs, _ := filepath.Glob(stage + "/broker-2/tx-orders-0/*.log")
	for _, log := range logs[:len(logs)-1] {
		files, _ := filepath.Glob(strings.TrimSuffix(log, "log") + "*")
		for _, file := range files {
			if err := os.Rename(file, file+".deleted"); err != nil {
				t.Fatal(err)
			}
		}
		if got := states("--below-log-start"); len(got) == 0 || !slices.Equal(got, want[:len(got)]) {
			t.Fatalf("without %s:\n%v, want the start of\n%v", filepath.Base(log), got, want)
		}
	}
	if got := states("--offsets", "0.."); !slices.Equal(got, want) {
		t.Errorf("%v, want\n%v", got, want)
	}
}
