package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/cli/exportrun"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/words"
)

func TestBusyClusterIsSummarised(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "every command on every stage of the busy recording")
	if testing.Short() {
		t.Skip("reads a large recording many times")
	}
	root := fixture.Unpack(t, "busy")
	dir := filepath.Join(root, "incident")
	run := func(verb string, args ...string) string {
		_, out, errs := kafsck(append(strings.Fields(verb), args...)...)
		return out + errs
	}
	texts := map[string]string{}
	for _, stage := range []string{"healthy-frozen", "healthy-hot", "healed", "incident"} {
		for _, verb := range []string{"", "loss", "diff", "epochs", "check", "history", "groups"} {
			texts[verb] = run(verb, filepath.Join(root, stage))
			if n := strings.Count(texts[verb], "\n"); n == 0 || n > 100 {
				t.Errorf("%s %s prints %d lines", verb, stage, n)
			}
		}
	}
	if out := run("loss", "--full", dir); !strings.Contains(out, "\n  orders-3 ") || !strings.Contains(out, "committed: a replica's high watermark") {
		t.Error("loss --full has no row or no proof")
	}
	if out := run("loss", "--partition", "orders-3", dir); !strings.Contains(out, "broker-1/orders-3") {
		t.Error("loss --partition gives no proof")
	}

	file := filepath.Join(t.TempDir(), "lost.jsonl")
	code, out, errs := kafsck("export", "--lost", "--out", file, dir)
	if code != 0 || !strings.Contains(out, "safe (12 partitions)") || strings.Count(out+errs, "\n") > 40 {
		t.Errorf("export: exit code %d\n%s%s", code, out, errs)
	}
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	userRecords, committed, leftOut := 0, 0, 0
	for line := range strings.Lines(string(data)) {
		var l struct {
			Type, Partition, TransactionState string
			Control                           bool
		}
		if err := json.Unmarshal([]byte(line), &l); err != nil {
			t.Fatal(err)
		}
		switch {
		case l.Type == "left-out":
			leftOut++
		case l.Type == "record" && !l.Control && l.TransactionState != "aborted" && !strings.HasPrefix(l.Partition, "__"):
			userRecords++
			if strings.Contains(line, `"committed":"yes"`) {
				committed++
			}
		}
	}
	total := words.Comma(userRecords)
	// Of the 14 partitions without a leader, __transaction_state-0 is empty, so no election can cost it a record.
	if leftOut != 13 || !strings.HasPrefix(out, "SAVED  "+total+" lost records") {
		t.Errorf("the file has %s user records and names %d partitions as left out:\n%s", total, leftOut, out)
	}
	for _, verb := range []string{"", "loss", "diff", "check", "history"} {
		if answersLoss := verb == "" || verb == "loss"; strings.Contains("\n"+texts[verb], "\nLOST ") != answersLoss || strings.Contains(texts[verb], "recoverable") != answersLoss {
			t.Errorf("kafsck %s does not answer its own question:\n%s", verb, texts[verb])
		}
		next := words.If(verb == "" || verb == "check", "$ kafsck --keep", "Verdict and steps: kafsck "+dir)
		for _, want := range []string{" " + words.Comma(committed) + " committed records", next} {
			if !strings.Contains(texts[verb], want) {
				t.Errorf("kafsck %s lacks %q:\n%s", verb, want, texts[verb])
			}
		}
	}
}

func TestExportNamesWhatItLeftOut(t *testing.T) {
	dir := fixture.Unpack(t, "divergence/stage-b")
	for out, file := range map[string]string{"a.jsonl": "a.jsonl", "a.parquet": "a.parquet", "a/": "a/" + exportrun.LeftOutFile} {
		tmp := t.TempDir()
		code, _, errs := kafsck("export", "--lost", "--out", tmp+"/"+out, dir)
		data, err := os.ReadFile(filepath.Join(tmp, file))
		if code != exit.Incomplete || !strings.Contains(errs, "left out: div-unclean-longer-0") || !strings.Contains(string(data), `"left-out","partition":"div-unclean-longer-0"`) {
			t.Errorf("%s: exit code %d, %v\n%s", out, code, err, errs)
		}
	}
}

func TestUnreadInputIsNeverOK(t *testing.T) {
	dir := fixture.Unpack(t, "base/B1")
	for _, verb := range []string{"", "loss", "diff", "epochs", "check", "history", "groups"} {
		code, out, _ := kafsck(append(strings.Fields(verb), dir, filepath.Join(dir, "missing"))...)
		if code&exit.Incomplete == 0 || strings.Contains("\n"+out, "\nOK ") {
			t.Errorf("kafsck %s: exit code %d\n%s", verb, code, out)
		}
	}
}

func TestHundredsOfGroupsAreSummarised(t *testing.T) {
	dir := t.TempDir()
	var commits []logtest.Record
	for i := range 20 {
		topic := fmt.Sprint("topic", i)
		write(t, filepath.Join(dir, topic+"-0", logtest.LogName(0)), string(logtest.Batch{Records: make([]logtest.Record, 3)}.Encode()))
		for g := range 300 {
			commits = append(commits, commitRecord(fmt.Sprint("group", g), topic, 9))
		}
	}
	write(t, filepath.Join(dir, "meta.properties"), "version=1\nnode.id=1\n")
	write(t, filepath.Join(dir, "__consumer_offsets-0", logtest.LogName(0)), string(logtest.Batch{Records: commits}.Encode()))
	_, out, _ := kafsck("groups", dir)
	if !strings.HasPrefix(out, "STRANDED 300 of 300 groups") || !strings.Contains(out, "290 more groups") || strings.Count(out, "\n") > 40 {
		t.Error(out)
	}
	if _, out, _ = kafsck("groups", "--full", dir); strings.Count(out, "\ngroup") != 300 {
		t.Error("--full does not show every group")
	}
}
