package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
)

// By this time, the default retention has passed for every recording.
func init() { retentionDate = "2030-01-01" }

// usageLines runs kafsck usage and returns its JSON lines by type.
func usageLines(t *testing.T, wantCode int, args ...string) map[string][]map[string]any {
	t.Helper()
	code, stdout, stderr := kafsck(append([]string{"usage", "--json"}, args...)...)
	if code != wantCode && wantCode >= 0 {
		t.Fatalf("usage %v: exit code %d, want %d\n%s", args, code, wantCode, stderr)
	}
	if err := ValidateOutput(stdout); err != nil {
		t.Error(err)
	}
	byType := map[string][]map[string]any{}
	for _, l := range lines(t, stdout) {
		byType[l["type"].(string)] = append(byType[l["type"].(string)], l)
	}
	return byType
}

func bytesBelow(t *testing.T, dir string) json.Number {
	t.Helper()
	n := int64(0)
	err := filepath.Walk(dir, func(_ string, info os.FileInfo, err error) error {
		if err == nil && info.Mode().IsRegular() {
			n += info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return json.Number(fmt.Sprint(n))
}

func TestUsageCountsEveryByteAndBundlesAgree(t *testing.T) {
	for _, stage := range []string{"reassigned-dirs/stage-b", "transactions/stage1-killed", "compaction/stage2-killed"} {
		recording, sub, _ := strings.Cut(stage, "/")
		dir := filepath.Join(fixture.Unpack(t, recording), sub)
		direct := usageLines(t, -1, "--at", "2026-12-01", dir)
		for _, l := range slices.Concat(direct["usage"], direct["usage-disk"]) {
			if want := bytesBelow(t, filepath.Join(dir, l["dir"].(string))); l["bytes"] != want {
				t.Errorf("%s: %s has %s bytes, want %s", stage, l["dir"], l["bytes"], want)
			}
		}
		bundle := filepath.Join(t.TempDir(), "all.kafsck")
		if code, _, stderr := kafsck("collect", "--out", bundle, dir); code != 0 {
			t.Fatal(stderr)
		}
		collected := usageLines(t, -1, "--at", "2026-12-01", bundle)
		for _, kind := range []string{"usage", "usage-disk", "usage-leftover"} {
			for _, l := range slices.Concat(direct[kind], collected[kind]) {
				delete(l, "dir")
			}
			if diff := cmp.Diff(direct[kind], collected[kind]); diff != "" || len(direct["usage"]) == 0 {
				t.Errorf("%s: a bundle has other %s lines:\n%s", stage, kind, diff)
			}
		}
	}
}

func TestUsageReadsReleasedBundles(t *testing.T) {
	replicas := usageLines(t, 0, "collect/endtoend/testdata/version-1/broker-1.kafsck")["usage"]
	if !slices.ContainsFunc(replicas, func(l map[string]any) bool { return l["dueSegments"] != json.Number("0") }) {
		t.Errorf("nothing is due after years: %v", replicas)
	}
}

func TestUsageTriesSettings(t *testing.T) {
	dir := fixture.Unpack(t, "base/P1") // three segments of 23,010 bytes, from 2023-11-14
	for _, tc := range []struct {
		args    string
		due     string
		reason  string
		command string
	}{
		{"", "3", "nothing-stays", "kafsck predict start"},
		{"--at 2023-11-15", "0", "within-retention", "--add-config retention.bytes=32768"},
		{"--at -2240d", "0", "within-retention", ""},
		{"--set retention.ms=-1", "0", "no-limit", ""},
		{"--set retention.ms=-1,segment.bytes=4096", "0", "no-limit", ""}, // the release may be older than 4.1
		{"--at 2023-11-15 --set retention.bytes=46020", "1", "within-retention", "--bootstrap-server HOST:9092 --alter --entity-type topics --entity-name orders --add-config retention.bytes=46020"},
		{"--at 2023-11-15 --kafka 2.1 --set cleanup.policy=compact,delete,retention.ms=1", "3", "nothing-stays", "--zookeeper HOST:2181 --alter --entity-type topics --entity-name orders --add-config 'cleanup.policy=[compact,delete],retention.ms=1'"},
	} {
		got := usageLines(t, -1, append(strings.Fields(tc.args), "--topic", "orders", dir)...)
		if l := got["usage"][0]; l["dueSegments"] != json.Number(tc.due) || l["reason"] != tc.reason {
			t.Errorf("%s: %v due, reason %v; want %s and %s", tc.args, l["dueSegments"], l["reason"], tc.due, tc.reason)
		}
		if !strings.Contains(fmt.Sprint(got["usage-remedy"]), tc.command) {
			t.Errorf("%s: no command with %q in %v", tc.args, tc.command, got["usage-remedy"])
		}
		if code, _, _ := kafsck("explain", tc.reason); code != 0 {
			t.Errorf("explain does not know %s", tc.reason)
		}
	}
	for _, args := range []string{"--set retention.ms", "--set retention.ms=1d", "--set retention.ms=-2", "--kafka 4.1 --set segment.bytes=4096", "--kafka 2.8 --set local.retention.ms=1",
		"--set log.retention.hours=1", "--set retention.ms=1,retention.ms=2", "--at soon", "--move-to /no/such/place", "--move-to " + dir} {
		if code, stdout, _ := kafsck(append(append([]string{"usage"}, strings.Fields(args)...), dir)...); code != 64 || stdout != "" {
			t.Errorf("%s: exit code %d, output %q", args, code, stdout)
		}
	}
}

func TestUsageEstimatesCompaction(t *testing.T) {
	dir := logtest.Dir(t, `broker 1 ; clean ; topic state-0
		segment 0 ; batch key=a size=900 ; batch key=b size=900 ; batch key=c size=900
		segment 3 ; batch key=a size=900 ; batch key=b size=900 ; batch key=d size=900
		segment 6 ; batch key=c size=900
		hw 7 ; cleaner 3`)
	got := usageLines(t, 0, "--level", "records", dir)
	batch, _ := got["usage"][0]["byKind"].(map[string]any)["records"].(json.Number).Int64()
	want := json.Number(fmt.Sprint(batch / 7 * 2)) // the newer c is in the active segment, and does not count
	if l := got["usage"][0]; l["reason"] != "dirty-ratio" || l["compactableBytes"] != want || got["usage-remedy"][0]["bytes"] != want {
		t.Errorf("want dirty-ratio and %s bytes: %v", want, got)
	}
}

func TestUsageMovesOnlyWhatIsNotNeeded(t *testing.T) {
	const uid = "0123456789abcdef0123456789abcdef"
	dir := logtest.Dir(t, `broker 1 dir=it's ; clean
		topic due-0 ; segment 0 ; batch ; segment 1 ; batch ; segment 2 ; batch ; segment 3 ; batch ; hw 2
		file 00000000000000000009.log.cleaned zeros=9
		topic swap-0 ; segment 0 suffix=.deleted ; batch ; segment 1 ; batch ; segment 1 suffix=.swap ; batch base=1
		file 00000000000000000001.index.cleaned zeros=8
		topic gone-0 dir=gone-0.`+uid+`-stray ; segment 0 ; batch`)
	move := func(args ...string) (moved []string) {
		target := t.TempDir()
		code, script, stderr := kafsck(append(append([]string{"usage", "--move-to", target}, args...), dir)...)
		if out, err := exec.Command("sh", "-c", script).CombinedOutput(); code != 0 || err != nil {
			t.Fatalf("exit code %d, %v\n%s%s%s", code, err, stderr, script, out)
		}
		files, _ := filepath.Glob(filepath.Join(target, "*", "*", "*", "*"))
		for _, f := range files {
			moved = append(moved, filepath.Base(filepath.Dir(f))+"/"+strings.TrimPrefix(filepath.Base(f), strings.Repeat("0", 19)))
		}
		return moved
	}
	if diff := cmp.Diff([]string{"due-0/9.log.cleaned", "gone-0." + uid + "-stray/0.log", "swap-0/0.log.deleted"}, move()); diff != "" {
		t.Errorf("with assumed settings:\n%s", diff)
	}
	if diff := cmp.Diff([]string{"due-0/0.log", "due-0/1.log"}, move("--set", "cleanup.policy=delete,retention.ms=1")); diff != "" {
		t.Errorf("with known settings:\n%s", diff)
	}
}

func TestUsageSaysWhyDueSegmentsStay(t *testing.T) {
	const log = "broker 1 ; clean ; topic t-0 ; segment 0 ; batch ; segment 1 ; batch ; hw 2 ; segment 2 ; batch"
	for spec, want := range map[string]bool{log + " ; hw 3": true, log + fmt.Sprint(" ts=", retentionClock().UnixMilli()): false} {
		_, stdout, _ := kafsck("usage", "--set", "cleanup.policy=delete,retention.ms=1", logtest.Dir(t, spec))
		if text := strings.Join(strings.Fields(stdout), " "); !strings.Contains(text, "of due segments") || strings.Contains(text, "less than is due") != want {
			t.Errorf("%s: want due segments, and \"less than is due\" to be said: %v; got\n%s", spec, want, stdout)
		}
	}
}

func TestUsageMoveScriptWarns(t *testing.T) {
	dir := logtest.Dir(t, "broker 1 ; clean ; topic gone-0 dir=gone-0.0123456789abcdef0123456789abcdef-stray ; segment 0 ; batch")
	_, script, _ := kafsck("usage", "--move-to", t.TempDir(), dir)
	out, err := exec.Command("sh", "-c", script).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "Do not delete") || !strings.Contains(string(out), "frees no space") {
		t.Errorf("the script ends with %v, want success and warnings that the move frees no space and must not be deleted:\n%s", err, out)
	}
}

// The broker of this recording was killed before it had checkpointed its last high watermarks.
func TestUsageSeesNoFaultInALaggingCheckpoint(t *testing.T) {
	dir := fixture.Unpack(t, "tiered/stage1-killed")
	if !slices.ContainsFunc(usageLines(t, 0, dir)["usage"], func(l map[string]any) bool { return l["reason"] == "high-watermark" }) {
		t.Error("no replica waits for its high watermark")
	}
}

func TestUsageFitsAScreen(t *testing.T) {
	var spec strings.Builder
	for disk := range 8 {
		fmt.Fprintf(&spec, "broker %d ; clean\n", disk)
		for topic := range 12 {
			fmt.Fprintf(&spec, "topic topic-with-a-long-name-%d-0 ; segment 0 ; batch ts=%d ; segment 1 ; batch ; segment 2 ; batch ; hw %d\n",
				topic, []int64{1_700_000_000, logtest.T0, 4 * logtest.T0}[topic%3], 3*(topic%4))
			fmt.Fprintf(&spec, "file 00000000000000000000.log.deleted zeros=9\n%s\n", []string{"", "", "", "", "cleaner 1"}[topic%5])
		}
	}
	code, stdout, _ := kafsck("usage", logtest.Dir(t, spec.String()))
	if n := strings.Count(stdout, "\n"); code != 1 || n > 40 || n < 25 {
		t.Errorf("exit code %d and %d lines:\n%s", code, n, stdout)
	}
}

func TestStartPredictsExpiry(t *testing.T) {
	base := fixture.Unpack(t, "base/P1") // 300 records of 2023
	const old = "broker 1 ; clean ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch records=5 ; "
	for _, tc := range []struct {
		dir, properties string
		records         any
	}{
		{base, "log.retention.hours=168", json.Number("300")},
		{base, "log.retention.ms=-1\nlog.retention.bytes=0", json.Number("300")},
		{base, "log.cleanup.policy=delete", nil}, // only the default takes them
		{base, "log.retention.hours=-1", nil},
		{base, "log.retention.hours=168\nlog.cleanup.policy=compact", nil},
		{logtest.Dir(t, old+"logstart 2"), "log.retention.hours=1", json.Number("3")},
		{logtest.Dir(t, old+fmt.Sprint("segment 5 ; batch ts=", retentionClock().UnixMilli())), "log.retention.hours=1", nil},
	} {
		file := filepath.Join(t.TempDir(), "server.properties")
		write(t, file, tc.properties+"\n")
		code, stdout, stderr := kafsck("predict", "start", "--json", "--server-properties", file, tc.dir)
		all := lines(t, stdout)
		l := all[slices.IndexFunc(all, func(l map[string]any) bool { return l["type"] == "predicted-start" })]
		expires := tc.records != nil
		if l["expiringRecords"] != tc.records || (code == 1) != expires || (fmt.Sprint(l["verdicts"]) == "[EXPIRES]") != expires {
			t.Errorf("%q: exit code %d, %v records, verdicts %v; want %v records\n%s", tc.properties, code, l["expiringRecords"], l["verdicts"], tc.records, stderr)
		}
		bundle := filepath.Join(t.TempDir(), "b.kafsck")
		kafsck("collect", "--out", bundle, tc.dir)
		for _, args := range [][]string{{"check", tc.dir}, {"check", "--level=files", tc.dir}, {tc.dir}, {"check", bundle}} {
			code, stdout, _ := kafsck(append(args, "--json", "--server-properties", file)...)
			if found := strings.Contains(stdout, `"code":"retention-empties-log"`); found != expires || expires && code != 1 {
				t.Errorf("%q: %v has exit code %d, and disagrees with predict start:\n%s", tc.properties, args, code, stdout)
			}
		}
	}
}

func TestStartPredictsExpiryOfTimestampsInSeconds(t *testing.T) {
	const seconds = "broker 1 ; clean ; topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch records=5 ts=1700000000"
	for _, tc := range []struct {
		spec, properties string
		expires          bool
	}{
		{seconds, "log.cleanup.policy=delete", true},
		{seconds, "log.retention.hours=168", true},
		{seconds, "log.retention.hours=-1", false},
		{seconds, "log.cleanup.policy=compact", false},
		{seconds + " ; segment 5 ; batch", "log.cleanup.policy=delete", false}, // the rest expires only by default
	} {
		file := filepath.Join(t.TempDir(), "server.properties")
		write(t, file, tc.properties+"\n")
		code, stdout, _ := kafsck("predict", "start", "--server-properties", file, logtest.Dir(t, tc.spec))
		if (code == 1) != tc.expires || strings.Contains(stdout, "1970") != tc.expires || strings.Contains(stdout, "can load its own logs") == tc.expires {
			t.Errorf("%q: exit code %d\n%s", tc.properties, code, stdout)
		}
	}
}

func TestUsagePrintsDeletingCommandsOnlyForNamedTopics(t *testing.T) {
	dir := logtest.Dir(t, "broker 1 ; clean ; topic a-0 ; segment 0 ; batch ; hw 1 ; topic b-0 ; segment 0 ; batch ; hw 1")
	for args, want := range map[string]int{"": 0, "--partition a-0": 1, "--topic a": 1, "--topic a --topic b": 2} {
		remedies := usageLines(t, 0, append(strings.Fields(args), "--at", "2020-01-01", "--set", "retention.bytes=0", dir)...)["usage-remedy"]
		if got := strings.Count(fmt.Sprint(remedies), "--add-config"); got != want || len(remedies) == 0 {
			t.Errorf("%q: %d commands, want %d: %v", args, got, want, remedies)
		}
	}
}

func TestUsageNamesAndCountsTheFilesOfKafsck(t *testing.T) {
	root := logtest.Dir(t, "broker 1 dir=data version=0 ; topic t-0 ; segment 0 ; batch records=5 ; hw 2 ; file leader-epoch-checkpoint text=junk")
	dir := filepath.Join(root, "data")
	for _, args := range [][]string{{"repair", "--yes", dir}, {"prestart", dir}} {
		if code, stdout, stderr := kafsck(args...); code > 1 {
			t.Fatalf("%v: exit code %d\n%s%s", args, code, stdout, stderr)
		}
	}
	disk := usageLines(t, -1, dir)["usage-disk"][0]
	if want := bytesBelow(t, root); disk["bytes"] != want {
		t.Errorf("the disk has %s bytes, want %s", disk["bytes"], want)
	}
	var backups, ends int
	for _, entry := range disk["ownFiles"].([]any) {
		switch own := entry.(map[string]any); {
		case own["unfinished"] == true:
			t.Errorf("%s counts as unfinished", own["path"])
		case own["backup"] == true:
			backups++
		default:
			ends++
		}
	}
	if backups != 1 || ends == 0 {
		t.Errorf("%d backups and %d files of prestart are named, want both kinds", backups, ends)
	}
	if _, text, _ := kafsck("usage", dir); !strings.Contains(text, dir+".kafsck-") {
		t.Errorf("the text does not name the backup:\n%s", text)
	}
}
