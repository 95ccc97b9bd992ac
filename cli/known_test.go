package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/records/receipt"
)

// saveLosses writes the output of loss --json to a file.
func saveLosses(t *testing.T, args ...string) string {
	_, out, _ := kafsck(append([]string{"loss", "--json"}, args...)...)
	return put(filepath.Join(t.TempDir(), "known.jsonl"), out)
}

// withKnown runs loss with a file, and counts its lines by type.
func withKnown(t *testing.T, file string, args ...string) (code int, count map[string]int) {
	t.Helper()
	code, out, errs := kafsck(append([]string{"loss", "--json", "--known", file}, args...)...)
	if code > 3 {
		t.Fatalf("exit code %d: %s", code, errs)
	}
	return code, countTypes(t, out)
}

func countTypes(t *testing.T, out string) map[string]int {
	count := map[string]int{}
	for _, l := range lines(t, out) {
		count[l["type"].(string)]++
	}
	return count
}

// editLines returns a copy of a file in which the lines of one type are changed.
func editLines(t *testing.T, file, kind string, change func(map[string]any)) string {
	var out bytes.Buffer
	for _, l := range lines(t, contentOf(file)) {
		if l["type"] == kind {
			change(l)
		}
		out.Write(append(sure(json.Marshal(l)), '\n'))
	}
	return put(filepath.Join(t.TempDir(), "edited.jsonl"), out.String())
}

func TestOwnLossesAreKnown(t *testing.T) {
	names := []string{"unclean-election", "divergence"}
	if fixture.Exhaustive() {
		names = fixture.Names
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, stage := range stagesOf(t, name, fixture.Unpack(t, name)) {
				file := saveLosses(t, stage)
				before := countTypes(t, contentOf(file))
				if before["ruling"] == 0 || before["error"] > 0 {
					continue
				}
				// A run with --known lists everything again, so its output can replace the file.
				for _, file := range []string{file, saveLosses(t, "--known", file, stage)} {
					if code, after := withKnown(t, file, stage); code != 0 || after["loss"] != 0 || after["known-loss"] != before["loss"] {
						t.Errorf("%s: exit code %d, lines %v; before %v", stage, code, after, before)
					}
				}
			}
		})
	}
}

// acceptLosses is saveLosses for an operator who also gives up the records that are only at risk.
func acceptLosses(t *testing.T, args ...string) string {
	t.Helper()
	return editLines(t, saveLosses(t, args...), "loss", func(l map[string]any) { delete(l, "atRisk") })
}

func TestKnownOnLaterCopies(t *testing.T) {
	t.Parallel()
	recovered, power := fixture.Shared(t, "recovery-recovered"), fixture.Shared(t, "recovery-power-loss")
	election := fixture.Shared(t, "recovery-unclean-election")
	cases := [][2][]string{
		{{election + "/incident"}, {recovered + "/recovered"}},
		{{power + "/power"}, {power + "/power-restarted"}},
	}
	if fixture.Exhaustive() {
		busy := fixture.Shared(t, "busy")
		cases = append(cases, [2][]string{{busy + "/incident"}, {busy + "/healed"}}, [2][]string{{election + "/incident"}, {election + "/incident", "--running=2,3"}})
	}
	for _, c := range cases {
		if code, _, _ := kafsck(append([]string{"loss", "-q"}, c[1]...)...); code == 0 {
			t.Errorf("%s has nothing to report", c[1])
		}
		file := acceptLosses(t, c[0]...)
		if code, count := withKnown(t, file, c[1]...); code != 0 {
			t.Errorf("%s: exit code %d, lines %v", c[1], code, count)
		}
		// In healed, some followers also lack the latest value of a key, which no file lists.
		if code, out, _ := kafsck(append([]string{"--known", file}, c[1]...)...); code != 0 && !strings.Contains(c[1][0], "healed") {
			t.Errorf("the verdict on %s: exit code %d\n%s", c[1], code, out)
		}
	}
	earlier := editLines(t, acceptLosses(t, power+"/power"), "crash", func(l map[string]any) { l["processes"] = []string{"1@1", "2@2", "3@3"} })
	if code, _ := withKnown(t, earlier, power+"/power-restarted"); code&2 == 0 {
		t.Errorf("an earlier crash hides a later one: exit code %d", code)
	}
	// Traces of a later election at the same offsets.
	earlier = editLines(t, saveLosses(t, recovered+"/recovered"), "ruling", func(l map[string]any) { l["leaderEpoch"] = 1 })
	earlier = editLines(t, earlier, "loss", func(l map[string]any) { l["election"] = map[string]any{"leaderEpoch": 1} })
	if code, count := withKnown(t, earlier, recovered+"/recovered"); code&1 == 0 || count["known-loss"] > 0 {
		t.Errorf("an earlier election hides a later one: exit code %d, lines %v", code, count)
	}
}

func TestOtherLossesAreNotKnown(t *testing.T) {
	t.Parallel()
	stage := fixture.Unpack(t, "unclean-election") + "/stage-b"
	file := saveLosses(t, stage)
	set := func(kind, field string, value any) string {
		return editLines(t, file, kind, func(l map[string]any) { l[field] = value })
	}
	for name, c := range map[string]struct {
		file string
		code int
	}{
		"another epoch":   {set("loss", "epochs", []int{1}), 1},
		"fewer offsets":   {set("loss", "to", 199), 1},
		"later offsets":   {set("loss", "from", 101), 1},
		"another topic":   {set("loss", "topicId", "hF7bEvJ3TEm5wvFBX5mlPw"), 1},
		"other partition": {set("loss", "partition", "unclean-demo-1"), 1},
		"another cluster": {set("ruling", "clusterId", "other"), 3},
	} {
		if code, count := withKnown(t, c.file, stage); code != c.code || count["loss"] != 1 {
			t.Errorf("%s: exit code %d, lines %v", name, code, count)
		}
	}
}

// receiptFor writes a receipt for the loss of the recording unclean-election.
func receiptFor(t *testing.T, stage string, r receipt.Range) string {
	all := lines(t, contentOf(saveLosses(t, stage)))
	ruling := all[slices.IndexFunc(all, func(l map[string]any) bool { return l["type"] == "ruling" })]
	r.From, r.To, r.Epochs, r.Saved = new(int64(100)), new(int64(200)), []int32{0}, receipt.SavedAll
	x := receipt.Receipt{Header: receipt.Header{ClusterID: ruling["clusterId"].(string)},
		Partitions: []receipt.Partition{{Topic: "unclean-demo", TopicID: ruling["topicId"].(string), Ranges: []receipt.Range{r}}}}
	var out bytes.Buffer
	if err := x.Write(&out); err != nil {
		t.Fatal(err)
	}
	return put(filepath.Join(t.TempDir(), "lost.jsonl.receipt"), out.String())
}

func TestReceiptClosesTheIncident(t *testing.T) {
	t.Parallel()
	stage, out := fixture.Unpack(t, "unclean-election")+"/stage-b", t.TempDir()
	done := receiptFor(t, stage, receipt.Range{Complete: true, Outcomes: map[receipt.Outcome]int64{receipt.Restored: 90, receipt.Superseded: 10}})
	unfinished := receiptFor(t, stage, receipt.Range{Outcomes: map[receipt.Outcome]int64{receipt.Restored: 90, receipt.Missing: 10}})
	withoutHolder := []string{stage + "/broker-2", stage + "/broker-3"}
	for _, verb := range []string{"", "loss", "check", "diff", "history", "predict start", "predict leader", "predict catchup", "export --lost --out " + out + "/lost.jsonl"} {
		code, text, errs := kafsck(append(strings.Fields(verb), "--known", done, stage)...)
		if code != 0 || !strings.Contains(text+errs, "RESTORED 90 ") {
			t.Errorf("kafsck %s: exit code %d\n%s%s", verb, code, text, errs)
		}
	}
	for _, inputs := range [][]string{{stage}, withoutHolder, {bundleEachBroker(t, stage)}} {
		code, text, _ := kafsck(append([]string{"--json", "--known", done}, inputs...)...)
		requireDocumented(t, text, "known-loss")
		want := 0
		if len(inputs) == len(withoutHolder) {
			want = 2 // the last in-sync replica must not start unchecked
		}
		if known, _ := lines(t, text)[strings.Count(text, "\n")-1]["known"].(map[string]any); code != want || fmt.Sprint(known["restoredRecords"]) != "90" {
			t.Errorf("%s: exit code %d, known %v", inputs, code, known)
		}
		if code, _ := withKnown(t, unfinished, inputs...); code&1 == 0 {
			t.Errorf("%s: an unfinished restore gives exit code %d", inputs, code)
		}
	}
	if code, _, errs := kafsck("report", "--known", done, "--out", out+"/report.md", stage); code != 0 || !strings.Contains(contentOf(out+"/report.md"), "90 records of topic unclean-demo were restored") {
		t.Errorf("report: exit code %d, %s", code, errs)
	}
	if _, restored, _ := strings.Cut(contentOf(out+"/report.md"), "## Restored records"); !strings.Contains(restored, "| unclean-demo | 100+ | 90 | 1 |") {
		t.Errorf("the report lacks the table of restored records: %s", restored)
	}
	kafsck("--known", done, "--metrics", out+"/m.prom", stage)
	if m := contentOf(out + "/m.prom"); !strings.Contains(m, "\nkafsck_lost_partitions 0\n") || !strings.Contains(m, `kafsck_known_records{state="restored"} 90`) || strings.Contains(m, "last_unclean") {
		t.Error(m)
	}
	requireEveryVerbMerges(t, 2, "--known", done, stage)
	for _, verb := range []string{"", "check", "diff", "loss"} {
		shards := saveShards(t, runShards(2, append(strings.Fields(verb), stage)...)...)
		if code, text, _ := kafsck("merge", "--known", done, shards); code != 0 {
			t.Errorf("merge --known of kafsck %s: exit code %d\n%s", verb, code, text)
		}
	}
}

// receiptOfExport writes the receipt of a restore that has finished every range of an export.
func receiptOfExport(t *testing.T, stage string) string {
	name := filepath.Join(t.TempDir(), "lost.jsonl")
	kafsck("export", "--lost", "--out", name, stage)
	var r receipt.Receipt
	for line := range strings.Lines(contentOf(name)) {
		var x receipt.ExportedPartition
		if !strings.HasPrefix(line, `{"type":"lost-partition",`) || json.Unmarshal([]byte(line), &x) != nil {
			continue
		}
		dash := strings.LastIndex(x.Partition, "-")
		p := receipt.Partition{Topic: x.Partition[:dash], Number: int32(sure(strconv.Atoi(x.Partition[dash+1:]))), TopicID: *x.TopicID, LeaderEpoch: x.LeaderEpoch, Crashes: x.Crashes}
		for _, l := range x.Ranges {
			p.Ranges = append(p.Ranges, receipt.Range{Loss: l, Complete: true})
		}
		r.ClusterID, r.Partitions = *x.ClusterID, append(r.Partitions, p)
	}
	var out bytes.Buffer
	if err := r.Write(&out); err != nil {
		t.Fatal(err)
	}
	return put(name+".receipt", out.String())
}

// Compacted topics are exported in pieces, with gaps between them.
func TestEveryExportCanBeConfirmed(t *testing.T) {
	t.Parallel()
	incidents := map[string][]string{"recovery-compacted": {"incident", "fresh1"}}
	if fixture.Exhaustive() {
		incidents["busy"], incidents["recovery-unclean-election"] = []string{"incident"}, []string{"incident"}
	}
	stated := map[string][]string{"recovery-unclean-election": {"--running=2,3"}} // a follower lags, as after a power cut
	for name, stages := range incidents {
		root := fixture.Unpack(t, name)
		file := receiptOfExport(t, filepath.Join(root, stages[0]))
		for _, stage := range stages {
			if code, out, errs := kafsck(append([]string{"--known", file, filepath.Join(root, stage)}, stated[name]...)...); code != 0 || !strings.Contains(out, "KNOWN") {
				t.Errorf("%s/%s: exit code %d\n%s%s", name, stage, code, out, errs)
			}
		}
	}
}

func TestReleasedLossesAreKnown(t *testing.T) {
	withReleasedFiles(t, releasesWithBundles, func(t *testing.T) {
		for _, inputs := range []string{"incident", "bundles"} {
			requireExit(t, 0, "--known loss.jsonl "+inputs)
		}
		// Nothing is found on the last in-sync replica alone, but it must not start unchecked.
		requireExit(t, 2, "--known loss.jsonl incident/broker-2 incident/broker-3")
	})
}

func TestBadKnownFiles(t *testing.T) {
	t.Parallel()
	stage := fixture.Unpack(t, "unclean-election") + "/stage-b"
	good := contentOf(saveLosses(t, stage))
	_, listing, _ := kafsck("ls", "--json", stage)
	_, text, _ := kafsck("loss", stage)
	done := contentOf(receiptFor(t, stage, receipt.Range{Complete: true}))
	for name, content := range map[string]string{
		"empty": "", "text": text, "another verb": listing, "array": "[]", "cut in a line": good[:len(good)/2],
		"cut after a line": good[:strings.LastIndex(good, `{"type":"summary"`)], "cut receipt": done[:len(done)-10],
		"newer schema": strings.Replace(good, `"schema":1`, `"schema":2`, 1), "wrong type": strings.Replace(good, `"from":100`, `"from":"x"`, 1),
		"backwards": strings.Replace(good, `"from":100`, `"from":900`, 1),
	} {
		file := put(filepath.Join(t.TempDir(), "known.jsonl"), content)
		if code, _, errs := kafsck("--known", file, stage); code != 64 || !strings.Contains(errs, file) {
			t.Errorf("%s: exit code %d: %s", name, code, errs)
		}
	}
}

func TestRecordsAtRiskAreNoKnownLoss(t *testing.T) {
	t.Parallel()
	root := fixture.Shared(t, "recovery-power-loss")
	before, after := root+"/power", root+"/power-restarted"
	file := saveLosses(t, before)
	for _, c := range []struct {
		args      []string
		code      int // -1: any
		want, not string
	}{
		{[]string{"--known", file, before}, 1, "AT RISK", "OK  "},
		{[]string{"predict", "start", "--known", file, before}, -1, "EXTEND FIRST", "RECORDS REMOVED 0"},
		{[]string{"predict", "leader", "--known", file, before}, -1, "EXTEND FIRST", "SAVE FIRST"},
		{[]string{"--known", file, "--server-log", root + "/server-logs-restarted", after}, 1, "LOST", "OK  "},
		{[]string{"--known", file, after}, 2, "UNDETERMINED whether anything is lost in 13 partitions", "repair plan"},
		{[]string{"export", "--lost", "--known", file, before}, -1, `"lost-partition"`, "OK  "},
		{[]string{after}, 2, "--known known.jsonl", "OK  "},
		{[]string{"loss", "--acks", root + "/truth-at-power/acks.jsonl", "--acks-complete", after}, -1, "LOST", "Add --acks-complete"},
	} {
		code, out, errs := kafsck(c.args...)
		if c.code >= 0 && code != c.code || !strings.Contains(out, c.want) || strings.Contains(out, c.not) {
			t.Errorf("%v: exit code %d\n%s%s", c.args, code, out, errs)
		}
	}
}

func TestKnownRecordsAreSavedBeforeAStart(t *testing.T) {
	t.Parallel()
	stage := fixture.Unpack(t, "unclean-election") + "/stage-b"
	if code, out, _ := kafsck("predict", "leader", "--known", saveLosses(t, stage), stage); code != 0 || !strings.Contains(out, "SAVE FIRST") {
		t.Errorf("exit code %d\n%s", code, out)
	}
}
