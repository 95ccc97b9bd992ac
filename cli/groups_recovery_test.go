package cli

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// groupLine has the fields of the lines of groups that these tests compare.
type groupLine struct {
	Type, Group, Partition, Finds, Cause string
	Offset, ReadAgainTo                  int64
	ResetTo, ShortestLogEnd              *int64
	Share, Held, OnlyMarkers             bool
	Skip                                 *groupRange
	Stop                                 *groupRange
}

type groupRange struct {
	Outcome, Cause string
	From, To       int64
}

// askGroups returns the positions by "GROUP PARTITION", and the gaps by partition.
func askGroups(t *testing.T, args ...string) (code int, by map[string]groupLine) {
	t.Helper()
	code, out, _ := kafsck(append([]string{"groups", "--json"}, args...)...)
	requireDocumented(t, out)
	by = map[string]groupLine{}
	for text := range strings.Lines(out) {
		var l groupLine
		if err := json.Unmarshal([]byte(text), &l); err != nil {
			t.Fatal(err)
		}
		if l.Type == "group-offset" || l.Type == "commit-gap" {
			by[strings.TrimSpace(l.Group+" "+l.Partition)] = l
		}
	}
	return code, by
}

// The expected offsets are those that the clients of the recording were seen to miss or to read again.
func TestGroupsAfterUncleanElections(t *testing.T) {
	t.Parallel()
	root := fixture.Shared(t, "recovery-unclean-election")
	code, by := askGroups(t, filepath.Join(root, "incident"))
	for name, l := range by {
		switch {
		case name != "workers jobs-0":
			if l.Skip != nil || l.ResetTo != nil {
				t.Errorf("%s skipped nothing: %+v", name, l)
			}
		case !l.Share || l.Offset != 506 || l.Skip == nil || *l.Skip != (groupRange{"will-skip", "", 275, 508}) || *l.ResetTo != 275:
			t.Errorf("%s: %+v, skip %+v", name, l, l.Skip)
		}
	}
	if code != exit.Findings || len(by) != 20 {
		t.Errorf("exit code %d, %d positions", code, len(by))
	}

	code, by = askGroups(t, filepath.Join(root, "option-b"))
	if l := by["billing orders-0"]; code&exit.Findings == 0 || l.Finds != "lost-epoch" || l.Offset != 1708 || l.ReadAgainTo != 1955 || l.Skip != nil {
		t.Errorf("exit code %d, %+v", code, l)
	}
	if l := by["workers jobs-0"]; l.Finds != "in-log" || l.Skip != nil {
		t.Errorf("the share group is back on the records that it had read: %+v", l)
	}
	if l := by["billing ledger-1"]; !l.OnlyMarkers || by["billing orders-2"].OnlyMarkers {
		t.Errorf("only ledger-1 has nothing but a marker left: %+v", l)
	}
}

func TestGroupsAfterAPowerCut(t *testing.T) {
	t.Parallel()
	root := fixture.Shared(t, "recovery-power-loss")
	for stage, want := range map[string]int{"power": exit.Findings | exit.Incomplete, "power-restarted": exit.Incomplete} {
		code, by := askGroups(t, filepath.Join(root, stage))
		if code != want || by["__consumer_offsets-0"].Cause != "crash" || by["__share_group_state-1"].Cause != "crash" {
			t.Errorf("%s: exit code %d, %+v", stage, code, by)
		}
		if end := by["billing orders-1"].ShortestLogEnd; (end != nil) != (stage == "power") || end != nil && *end != 2590 {
			t.Errorf("%s: the shortest replica ends at %v", stage, end)
		}
	}
}

// damagedLog writes a broker whose orders-0 has three batches of ten records, the second damaged, and groups with
// positions in it.
func damagedLog(t *testing.T, positions map[string]byte) string {
	dir := t.TempDir()
	var log []byte
	for base := int64(0); base < 30; base += 10 {
		log = append(log, logtest.Batch{BaseOffset: base, Records: make([]logtest.Record, 10)}.Encode()...)
		if base == 10 {
			log[len(log)-3] ^= 1
		}
	}
	var commits []logtest.Record
	for group, offset := range positions {
		commits = append(commits, commitRecord(group, "orders", offset))
	}
	write(t, filepath.Join(dir, "meta.properties"), "version=1\nnode.id=1\n")
	write(t, filepath.Join(dir, "orders-0", logtest.LogName(0)), string(log))
	write(t, filepath.Join(dir, "__consumer_offsets-0", logtest.LogName(0)), string(logtest.Batch{Records: commits}.Encode()))
	return dir
}

func TestGroupsAtADamagedBatch(t *testing.T) {
	code, by := askGroups(t, damagedLog(t, map[string]byte{"before": 3, "at": 10, "after": 20}))
	before, at, after := by["before orders-0"], by["at orders-0"], by["after orders-0"]
	if code != exit.Findings || at.Stop == nil || *at.Stop != (groupRange{"", "damaged-batch", 10, 20}) || *at.ResetTo != 20 {
		t.Errorf("exit code %d, %+v", code, at)
	}
	if before.Stop == nil || before.ResetTo != nil || after.Stop != nil {
		t.Errorf("before the batch %+v, after it %+v", before, after)
	}
}

func TestGroupsWithoutTheirCommits(t *testing.T) {
	dir := damagedLog(t, map[string]byte{"g": 20})
	write(t, filepath.Join(dir, "__consumer_offsets-0", logtest.LogName(0)), "")
	write(t, filepath.Join(dir, "replication-offset-checkpoint"), "0\n1\n__consumer_offsets 0 6\n")
	if code, by := askGroups(t, dir); code != exit.Incomplete || by["__consumer_offsets-0"].Cause != "loss" {
		t.Errorf("exit code %d, %+v", code, by)
	}
}

// The script is run with a stand-in for Kafka's tool, which prints its arguments one on a line.
func TestResetScriptPassesGroupIDsAsText(t *testing.T) {
	const group = "a b'\"$(touch x);`id` HOST:9092"
	out, bin := filepath.Join(t.TempDir(), "resets"), t.TempDir()
	kafsck("groups", "--out", out, damagedLog(t, map[string]byte{group: 10}))
	if err := os.WriteFile(filepath.Join(bin, "kafka-consumer-groups.sh"), []byte("#!/bin/sh\nprintf '%s\\n' \"$@\"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	script := exec.Command("bash", filepath.Join(out, "reset.sh"), "b:1", "--command-config", "c")
	script.Dir, script.Env = bin, append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"))
	got, err := script.CombinedOutput()
	want := "--bootstrap-server\nb:1\n--command-config\nc\n--group\n" + group + "\n--reset-offsets\n--topic\norders:0\n--to-offset\n20\n--execute\n"
	if err != nil || string(got) != want {
		t.Errorf("%v\n%s", err, got)
	}
}

func TestGroupIsResetAfterOffsetsWereReusedInOneEpoch(t *testing.T) {
	t.Parallel()
	_, by := askGroups(t, fixture.Unpack(t, "same-epoch/restarted"))
	// These are the log ends that prestart had reported.
	for partition, end := range map[string]int64{"orders-0": 56, "orders-1": 48, "orders-2": 36} {
		if l := by["legacy "+partition]; l.ResetTo == nil || *l.ResetTo != end {
			t.Errorf("%s: got %+v, want a reset to %d", partition, l, end)
		}
	}
	if l := by["legacy ledger-0"]; l.Offset == 0 || l.ResetTo != nil {
		t.Errorf("ledger-0 has lost nothing, but got %+v", l)
	}
}

// The high watermark of orders-1 was not above its end. The group has skipped the new records from offset 48 on.
func TestGroupIsResetAfterALossThatOnlyTheServerLogShows(t *testing.T) {
	t.Parallel()
	root := fixture.Unpack(t, "same-epoch")
	_, by := askGroups(t, "--server-log", filepath.Join(root, "logged-server-2.log"), filepath.Join(root, "logged"))
	if l := by["legacy orders-1"]; l.ResetTo == nil || *l.ResetTo != 48 {
		t.Errorf("got %+v, want a reset to 48", l)
	}
}
