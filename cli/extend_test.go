package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/internal/rofstest"
	"kafsck/repair/plan"
)

var succeeds, anyVerdict = []int{0}, []int{0, 1, 2, 3}

// planAndApply plans on the paths, and applies the plan if it has actions.
func planAndApply(t *testing.T, paths []string, applyFlags ...string) (*plan.Plan, string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "plan.json")
	runWith(t, anyVerdict, append([]string{"repair", "plan", "--out", file}, paths...)...)
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := plan.Decode(data)
	if err != nil {
		t.Fatal(err)
	}
	if len(plan.Actions) == 0 {
		return plan, ""
	}
	return plan, runWith(t, succeeds, append([]string{"repair", "apply", file}, applyFlags...)...)
}

func snapshotOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	fsys, err := rofs.Dir(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer rofs.Close(fsys)
	tree, err := rofstest.Snapshot(fsys)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

// missingAcks counts the acknowledged records that a read_committed consumer of some replica does not get. It leaves
// out the compacted topic.
func missingAcks(t *testing.T, recording, cluster string) (missing int) {
	t.Helper()
	read := func(name string) []map[string]any {
		data, err := os.ReadFile(filepath.Join(recording, "truth-at-power", name))
		if err != nil {
			t.Fatal(err)
		}
		return lines(t, string(data))
	}
	outcome := map[any]any{}
	for _, row := range read("txns.jsonl") {
		outcome[row["txn"]] = row["state"]
	}
	logs := map[string][]storedLog{}
	for _, ack := range read("acks.jsonl") {
		name := fmt.Sprint(ack["topic"], "-", ack["partition"])
		if logs[name] == nil {
			logs[name] = replicasOf(t, cluster, name)
		}
		offset, _ := ack["offset"].(json.Number).Int64()
		if ack["topic"] != "state" && (ack["txn"] == nil || outcome[ack["txn"]] == "committed") {
			if slices.ContainsFunc(logs[name], func(l storedLog) bool { return offset >= l.end() || ack["txn"] != nil && !l.committed()[offset] }) {
				missing++
			}
		}
	}
	return missing
}

func TestExtendAfterPowerCut(t *testing.T) {
	t.Parallel()
	recording := fixture.Unpack(t, "recovery-power-loss")
	power, result := filepath.Join(recording, "power"), filepath.Join(t.TempDir(), "repaired")
	plan, _ := planAndApply(t, []string{power}, "--out", result)
	if len(plan.Unconfirmed()) > 0 || len(plan.Left) > 0 || len(plan.AfterCrash.Unextended) > 0 {
		t.Errorf("unconfirmed %v, left %v, unextended %v", plan.Unconfirmed(), plan.Left, plan.AfterCrash.Unextended)
	}
	if got := missingAcks(t, recording, result); got != 368 {
		t.Errorf("%d acknowledged records are missing, want the 368 that no disk has", got)
	}
	if again, _ := planAndApply(t, []string{result}, "--in-place"); len(again.Actions) > 0 {
		t.Errorf("a second plan has %d actions", len(again.Actions))
	}

	before := snapshotOf(t, power)
	_, text := planAndApply(t, []string{power}, "--in-place")
	if last := text[strings.LastIndex(strings.TrimSpace(text), "\n")+1:]; !strings.Contains(last, " kafsck --applied ") {
		t.Errorf("the last line is %q", last)
	}
	sameLogs(t, power, result)
	// Equal logs do not show that the crash lost nothing. In place, the backups still have the high watermarks that prove a loss.
	expectProse(t, "", result, 2, "UNDETERMINED")
	expectProse(t, "", power, 3, "LOST at least 127 committed records", "UNDETERMINED")
	runWith(t, succeeds, "repair", "undo", glob(t, power, "broker-1", "d0.kafsck-*")[0])
	if after := snapshotOf(t, power); !maps.Equal(filesIn(after), filesIn(before)) {
		t.Errorf("undo leaves changes: %v", rofstest.Changes(before, after))
	}
}

// filesIn leaves out the directories, whose times a repair changes.
func filesIn(tree map[string]string) map[string]string {
	files := maps.Clone(tree)
	maps.DeleteFunc(files, func(name, _ string) bool {
		return !strings.Contains(filepath.Base(name), "000.") && !strings.HasSuffix(name, "checkpoint") || strings.Contains(name, ".kafsck-")
	})
	return files
}

// sameLogs fails unless two clusters have the same .log files.
func sameLogs(t *testing.T, got, want string) {
	t.Helper()
	content := func(cluster string) map[string][]byte {
		files := map[string][]byte{}
		for _, name := range glob(t, cluster, "broker-?", "d?", "*", "*.log") {
			files[strings.TrimPrefix(name, cluster)], _ = os.ReadFile(name)
		}
		return files
	}
	if a, b := content(got), content(want); len(a) == 0 || !maps.EqualFunc(a, b, bytes.Equal) {
		t.Errorf("the logs of %s and %s differ", got, want)
	}
}

// collectWithTails collects bundles, and runs the commands that the verdict prints for each broker.
func collectWithTails(t *testing.T, cluster string, collectFlags ...string) string {
	t.Helper()
	bundles := filepath.Join(t.TempDir(), "bundles")
	if err := os.Mkdir(bundles, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, node := range glob(t, cluster, "*-?") {
		runWith(t, succeeds, slices.Concat([]string{"collect", "--out", filepath.Join(bundles, filepath.Base(node)+".kafsck")}, collectFlags, []string{node})...)
	}
	// A script can use the directory of the bundles in place of the incident's folder.
	withoutFolder := strings.NewReplacer(" incident-1/evidence-1", " "+bundles, " incident-1", " "+bundles)
	printed := func() (commands [][]string) {
		for _, step := range ofType(t, runWith(t, anyVerdict, "--json", "--keep", filepath.Join(t.TempDir(), "incident-1"), bundles), "step") {
			if step["onBroker"] == true {
				commands = append(commands, strings.Fields(withoutFolder.Replace(step["command"].(string)))[1:])
			}
		}
		return commands
	}
	refused := func(node string) bool {
		code, _, _ := kafsck("repair", "plan", node, bundles)
		return code&int(exit.Refused) != 0
	}
	if !slices.ContainsFunc(glob(t, cluster, "broker-?"), refused) {
		t.Error("every broker made a plan without the tails")
	}
	for _, args := range printed() {
		runWith(t, succeeds, args...)
	}
	return bundles
}

// TestExtendFromBundles has each broker plan for itself, which needs no patch.
func TestExtendFromBundles(t *testing.T) {
	exhaustiveInParallel(t)
	recording := fixture.Unpack(t, "recovery-power-loss")
	power := filepath.Join(recording, "power")
	// So little detail leaves most of each log as fingerprints, as it is for large ones.
	bundles := collectWithTails(t, power, "--detail", "1KiB")
	for _, node := range glob(t, power, "broker-?") {
		planAndApply(t, []string{node, bundles}, "--in-place")
	}
	if got := missingAcks(t, recording, power); got != 368 {
		t.Errorf("%d acknowledged records are missing, want the 368 that no disk has", got)
	}
}

// TestExtendIsNotPlanned: replicas that lag, diverge or run are left to Kafka.
func TestExtendIsNotPlanned(t *testing.T) {
	t.Parallel()
	busy := fixture.Shared(t, "busy")
	for _, stage := range []string{"healthy-frozen", "healthy-hot", "incident"} {
		out := runWith(t, anyVerdict, "repair", "plan", "--json", "--topic", "safe", filepath.Join(busy, stage))
		if strings.Contains(out, `"kind":"extend"`) || !strings.Contains(out, `"repair-plan"`) {
			t.Errorf("%s: want a plan that extends no replica, got %.300s", stage, out)
		}
	}
}

// TestPlanAfterUncleanElection: the cuts are in the plan, but the advice is to save the records.
func TestPlanAfterUncleanElection(t *testing.T) {
	t.Parallel()
	incident := fixture.Unpack(t, "busy/incident")
	paths := []string{"--partition", "orders-0", "--partition", "orders-1", incident}
	text := runWith(t, anyVerdict, append([]string{"repair", "plan"}, paths...)...)
	if strings.Contains(text, "kafsck repair apply") || !strings.Contains(text, "\n   $ kafsck "+incident) {
		t.Errorf("the plan advises:\n%s", text)
	}
	result := filepath.Join(t.TempDir(), "repaired")
	_, text = planAndApply(t, paths, "--out", result, "--confirm", "truncate")
	if strings.Contains(text, "Start broker") || !strings.Contains(text, "--patches") {
		t.Errorf("a result that is on no broker leads to:\n%s", text)
	}
}

// TestExtendStopsAtAFork: broker 3 holds records that a leader of epoch 2 had abandoned.
func TestExtendStopsAtAFork(t *testing.T) {
	t.Parallel()
	power := fixture.Unpack(t, "recovery-power-loss/power")
	const fork = 2754 // the end of broker 2's log
	for i, dir := range replicaDirs(t, power, "orders-1") {
		var data []byte
		for _, b := range readStored(t, dir) {
			b[15] = min(b[15], 1) // the leader epoch, which no CRC covers
			data = append(data, b...)
		}
		write(t, filepath.Join(dir, "00000000000000000000.log"), string(data))
		epochs := readEpochs(t, dir)
		if i == 0 {
			epochs = append(epochs, fmt.Sprint("2 ", fork))
		}
		write(t, filepath.Join(dir, "leader-epoch-checkpoint"), fmt.Sprintf("0\n%d\n%s\n", len(epochs), strings.Join(epochs, "\n")))
	}
	p, _ := planAndApply(t, []string{"--partition", "orders-1", power}, "--in-place")
	var ends []int64
	for _, log := range replicasOf(t, power, "orders-1") {
		ends = append(ends, log.end())
	}
	if want := []plan.Unextended{{Partition: "orders-1", Broker: 3, Reason: "forked"}}; !slices.Equal(ends, []int64{fork, fork, 2918}) || !slices.Equal(p.AfterCrash.Unextended, want) {
		t.Errorf("the logs end at %v; not extended: %v", ends, p.AfterCrash.Unextended)
	}
}

// readEpochs returns the lines of an epoch checkpoint that describes the batches of a log.
func readEpochs(t *testing.T, dir string) (entries []string) {
	last := -1
	for _, b := range readStored(t, dir) {
		if int(b[15]) != last {
			last, entries = int(b[15]), append(entries, fmt.Sprint(b[15], " ", b.base()))
		}
	}
	return entries
}
