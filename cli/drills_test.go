package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/cli/repairrun"
	"kafsck/internal/fixture"
	"kafsck/repair/plan"
)

// TestStepsOnRecordedDrills gives the verdict the first evidence of drills whose steps had been wrong.
func TestStepsOnRecordedDrills(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		rule, recording string
		remove, flags   []string
		want            []string
	}{
		{rule: "a deleted topic is kept before a repair and a start", recording: "deleted-and-damaged",
			want: []string{"setting", "keep", "add-input"}},
		{rule: "bundles are renewed after space was freed", recording: "full-disk", flags: []string{"--topic", "*"},
			want: []string{"inspect", "copy", "inspect"}},
		{rule: "copies are renewed after a broker was stopped", recording: "restarted",
			want: []string{"keep", "stop", "copy", "inspect"}},
		{rule: "topics that were not copied are asked for before the extension", recording: "power", remove: []string{"*/__consumer_offsets-*"},
			want: []string{"add-input"}},
		{rule: "topics that were not copied are asked for before the export, and after the keeping", recording: "some-topics",
			want: []string{"keep", "add-input"}},
		{rule: "topics that were not copied are asked for before a loss is recorded", recording: "healed-some-topics",
			want: []string{"add-input"}},
		{rule: "a missing broker that is down is asked for before any start", recording: "dead-follower",
			want: []string{"add-input", "keep", "plan", "repair", "inspect"}},
		{rule: "a broker on which space was freed is started, after a missing one is asked for", recording: "freed-and-dead", flags: []string{"--freed", "4"},
			want: []string{"add-input", "keep", "add-input", "add-input", "add-input", "inspect"}},
		{rule: "a deleted topic is collected if a broker has missed the deletion", recording: "freed-and-dead", flags: []string{"--freed", "4", "--dead", "6"},
			want: []string{"keep", "add-input", "add-input", "add-input", "inspect"}},
		{rule: "a deleted topic is saved, and no start is advised without a broker that is down", recording: "deleted-and-down",
			want: []string{"setting", "keep", "save", "add-input", "undo-setting"}},
		{rule: "if all brokers beside a dead one must be down, they are judged as stopped", recording: "all-damaged-and-dead", flags: []string{"--dead", "8"},
			want: []string{"keep", "stop", "copy", "inspect"}},
		{rule: "a broker that waits for the quorum is stopped before space is freed on another", recording: "full-and-restarted",
			want: []string{"stop", "copy", "inspect"}},
		{rule: "after that stop, the records are kept before space is freed", recording: "full-and-restarted", flags: []string{"--stopped"},
			want: []string{"keep", "add-input", "add-input", "inspect"}},
		{rule: "records that only a -delete directory has are saved before the extension", recording: "moved-and-power", flags: []string{"--topic", "state"},
			want: []string{"save", "plan", "repair", "inspect"}},
		{rule: "a broker that is down is asked for before a deleted topic is created again", recording: "deleted-and-dead",
			want: []string{"setting", "add-input", "keep", "save", "add-input"}},
		{rule: "an incomplete copy of a running follower does not delay the export", recording: "torn-follower",
			want: []string{"keep", "add-input", "add-input", "add-input", "inspect"}},
		{rule: "lost metadata are asked for before any repair", recording: "power", remove: []string{"broker-9", "*/__cluster_metadata-0"}, flags: []string{"--stopped"},
			want: []string{"add-input"}},
	} {
		t.Run(c.rule, func(t *testing.T) {
			t.Parallel()
			if kinds := stepKinds(t, append(c.flags, drillWithout(t, c.recording, c.remove...))...); !slices.Equal(kinds, c.want) {
				t.Errorf("the steps are %v, want %v", kinds, c.want)
			}
		})
	}
}

// TestRecordedDrillsReachTheStart takes the steps that need no cluster. want are the kinds of the remaining steps.
func TestRecordedDrillsReachTheStart(t *testing.T) {
	exhaustiveInParallel(t)
	const rebuild = "repair plan --rebuild-metadata --out plan.json --stopped --controller "
	for _, c := range []struct{ rule, recording, first, want string }{
		{"records that a plan truncates are restored", "unclean-and-power", "",
			"start restore restart-clients copy close"},
		{"zeros at the end of a log do not make an export incomplete", "zero-pages", "--stopped",
			"start restore restart-clients copy close"},
		{"an extension that cannot add records is not planned again", "diverged-and-dead", "--dead 3",
			"save start"},
		{"damage is repaired and committed transactions are saved after a rebuild", "power-without-metadata", rebuild + "2,3,5",
			"start reset-groups restore restart-clients undo-setting copy close"},
	} {
		t.Run(c.rule, func(t *testing.T) {
			t.Parallel()
			kinds := followToStart(t, drillWithout(t, c.recording), c.first)
			rest := kinds
			for _, want := range strings.Fields(c.want) {
				i := slices.Index(rest, want)
				if i < 0 || slices.Contains(kinds, "manual") {
					t.Fatalf("the steps are %v, want %s among them and none by hand", kinds, c.want)
				}
				rest = rest[i:]
			}
		})
	}
}

// checkAfterRepair applies plan.json in place, and returns the output of the check that follows.
func checkAfterRepair(t *testing.T, dir, flags string) string {
	_, out, errs := shellIn(t, dir, "kafsck repair apply plan.json --in-place --json "+flags)
	list := printedSteps(t, out)
	if len(list) != 1 || !list[0].Continues {
		t.Fatalf("the steps after the repair are %v: %s", list, errs)
	}
	_, out, _ = shellIn(t, dir, list[0].Command+" --json")
	return out
}

// followToStart runs each command that prints the remaining steps, with repairs in place. It returns the kinds of the
// steps that then remain.
func followToStart(t *testing.T, dir, first string) (kinds []string) {
	command := "kafsck " + first + " " + filepath.Base(dir)
	for range 24 { // each repair is followed by a verdict, which may ask for another
		command = regexp.MustCompile(`--patches \S+`).ReplaceAllString(strings.ReplaceAll(command, "NEW-COPIES", filepath.Base(dir)), "--in-place")
		_, out, _ := shellIn(t, filepath.Dir(dir), command+" --json")
		steps := printedSteps(t, out)
		next := slices.IndexFunc(steps, func(s printedStep) bool { return s.Continues })
		if next < 0 || slices.ContainsFunc(steps[:next], func(s printedStep) bool { return s.Kind == "start" }) {
			for _, s := range steps {
				kinds = append(kinds, s.Kind)
			}
			return kinds
		}
		if slices.ContainsFunc(steps[:next], func(s printedStep) bool {
			return s.Kind == "manual" && s.Brokers != nil && !strings.Contains(command, "apply")
		}) {
			t.Fatalf("%s asks for a step by hand", command)
		}
		command = steps[next].Command
	}
	t.Fatalf("the steps do not end: %s", command)
	return nil
}

// TestLossesOnRecordedDrills checks ranges that a crash had hidden.
func TestLossesOnRecordedDrills(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		rule, recording, partition string
		offset                     int64
		epoch                      int32
	}{
		{"a replica that went down before a fork hides neither branch", "short-replica-before-fork", "ledger-0", 160, 0},
		{"a shortened log does not show where the next epoch began", "reassigned-and-power", "state-1", 118, 0},
		{"the shortest replica's own branch is lost if it has diverged", "short-diverged-replica", "orders-2", 108, 3},
	} {
		_, out, _ := kafsck("loss", "--json", "--partition", c.partition, drillWithout(t, c.recording))
		found := false
		for line := range strings.Lines(out) {
			var l struct {
				Type, Committed, Basis string
				From, To               int64
				Epochs                 []int32
			}
			if json.Unmarshal([]byte(line), &l) == nil && l.Type == "loss" && l.From <= c.offset && c.offset < l.To {
				found = found || l.Basis == "copy" && l.Committed != "no" && slices.Contains(l.Epochs, c.epoch)
			}
		}
		if !found {
			t.Errorf("%s: offset %d of epoch %d is not lost:\n%s", c.rule, c.offset, c.epoch, out)
		}
	}
}

// TestResetsOnRecordedDrills checks the group legacy, whose commits have no leader epoch.
func TestResetsOnRecordedDrills(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ rule, recording, command, want string }{
		{"a group had read a batch that the power cut tore", "read-torn-batch", "repair plan --dead 4 --out plan.json", "orders:2 --to-offset 84"},
		{"a group had read a branch that only another group's commit shows", "election-without-metadata", "groups --stopped", "orders,0,104"},
	} {
		dir := drillWithout(t, c.recording)
		_, out, _ := shellIn(t, filepath.Dir(dir), "kafsck "+c.command+" --json "+c.recording)
		if strings.HasPrefix(c.command, "repair plan") {
			if out = checkAfterRepair(t, filepath.Dir(dir), ""); !strings.Contains(out, `"kind":"reset-groups"`) {
				t.Errorf("%s: no later step resets a group: %v", c.rule, printedSteps(t, out))
			}
			_, out, _ = shellIn(t, filepath.Dir(dir), "kafsck --script --dead 4 --applied plan.json "+c.recording)
		}
		if !regexp.MustCompile("--group legacy.*" + c.want + "|" + c.want + ".*--group legacy").MatchString(out) {
			t.Errorf("%s: no step resets legacy to %s: %s", c.rule, c.want, out)
		}
	}
}

// The group copier checks leader epochs, and went back after each of two elections.
func TestGroupThatFollowedTwoElectionsNeedsNoReset(t *testing.T) {
	t.Parallel()
	_, out, _ := kafsck("groups", "--json", drillWithout(t, "two-elections"))
	var resets string
	for _, s := range printedSteps(t, out) {
		resets += s.Command
	}
	if strings.Contains(resets, "--group copier") || !strings.Contains(resets, "--group legacy") {
		t.Errorf("want a reset of legacy alone: %s", resets)
	}
}

// Broker 3 had compacted three keys against records that were then lost, and that no disk had for the restore.
func TestReceiptDoesNotHideKeysThatAFollowerStillLacks(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "keys-missing-after-restore")
	if code, out, _ := shellIn(t, dir, "kafsck --json --topic state --known lost.jsonl.receipt broker-*"); code != 1 || !strings.Contains(out, `"class":"differs"`) {
		t.Errorf("the exit code is %d:\n%.2000s", code, out)
	}
	const known = "--json --topic state --known lost.jsonl.receipt"
	if _, out, _ := shellIn(t, dir, "kafsck "+known+" broker-*"); printedSteps(t, out)[0].Kind != "stop" {
		t.Errorf("the steps do not begin by stopping the follower: %v", printedSteps(t, out))
	}
	if _, out, _ := shellIn(t, dir, "kafsck repair plan --down 3 "+known+" broker-*"); !strings.Contains(out, `"take-from-sibling"`) || strings.Contains(out, `"kind":"save"`) {
		t.Errorf("the plan does not return the keys, or asks for another export:\n%.2000s", out)
	}
}

// The output of copier was lost with a dead disk, and it has read on since.
func TestResetThatCausesDuplicatesIsAChoice(t *testing.T) {
	t.Parallel()
	_, out, _ := kafsck("groups", "--json", "--dead", "1", drillWithout(t, "pipeline-read-on"))
	steps := printedSteps(t, out)
	if len(steps) != 2 || steps[0].Command != "" || len(steps[0].Instead) != 1 || !strings.Contains(steps[0].Instead[0].Command, "--group copier") {
		t.Errorf("the steps are %v", steps)
	}
}

// The steps confirm a plan's truncations after an export, so that export must have records of each truncated range.
func TestExportCoversPlannedTruncations(t *testing.T) {
	t.Parallel()
	for _, recording := range []string{"three-branches", "unclean-and-power"} {
		dir := drillWithout(t, recording)
		_, out, _ := kafsck("export", "--lost", dir)
		saved := map[string][]int64{}
		for line := range strings.Lines(out) {
			var r struct {
				Type, Partition string
				Offset          int64
			}
			if json.Unmarshal([]byte(line), &r) == nil && r.Type == "record" {
				saved[r.Partition] = append(saved[r.Partition], r.Offset)
			}
		}
		file := filepath.Join(t.TempDir(), "plan.json")
		kafsck("repair", "plan", "--out", file, dir)
		p, err := repairrun.ReadPlan(file)
		if err != nil {
			t.Fatal(err)
		}
		truncations := slices.DeleteFunc(p.Actions, func(a plan.Action) bool { return a.Kind != plan.Truncate })
		if len(truncations) == 0 {
			t.Errorf("%s: nothing is truncated", recording)
		}
		for _, a := range truncations {
			for _, l := range a.Loses {
				if !slices.ContainsFunc(saved[a.Partition], func(offset int64) bool { return l.From <= offset && offset < l.To }) {
					t.Errorf("%s: %s loses offsets %d to %d, which the export lacks", recording, a.Dir, l.From, l.To)
				}
			}
		}
	}
}

// The extension makes the logs equal, and they then look like those of running brokers.
func TestBundlesAfterExtensionStillShowTheCrash(t *testing.T) {
	t.Parallel()
	dir, plan := fixture.Unpack(t, "crashes/combined-3.9/power"), filepath.Join(t.TempDir(), "plan.json")
	kafsck("repair", "plan", "--out", plan, dir)
	if code, _, errs := kafsck("repair", "apply", plan, "--in-place", "--confirm", "extend"); code > 1 {
		t.Fatal(errs)
	}
	bundles := t.TempDir()
	for _, node := range glob(t, dir, "broker-[0-9]") {
		kafsck("collect", "--out", filepath.Join(bundles, filepath.Base(node)+".kafsck"), node)
	}
	if code, out, _ := kafsck("--json", bundles); code == 0 || !strings.Contains(out, `{"type":"crash"`) {
		t.Errorf("the exit code is %d, and no crash is reported", code)
	}
}

// The running brokers were copied within a second, the leader before its follower.
func TestShortCopyOfRunningZooKeeperBrokersShowsNoNewLoss(t *testing.T) {
	t.Parallel()
	_, out, _ := kafsck("loss", "--json", "--partition", "ledger-0", drillWithout(t, "zookeeper-hot"))
	if !strings.Contains(out, `"cause":"unclean-election"`) || strings.Contains(out, `"cause":"leader-behind"`) {
		t.Errorf("want only the losses of the election:\n%s", out)
	}
}

// After a power cut, a service manager has restarted one of three combined nodes.
func TestNodeWithoutQuorumDoesNotProveThatOthersRun(t *testing.T) {
	t.Parallel()
	if code, out, _ := kafsck("--json", drillWithout(t, "restarted-without-quorum")); code == 0 || strings.Contains(out, `"proved":true`) {
		t.Errorf("the exit code is %d:\n%.2000s", code, out)
	}
}

func TestCopiesOfCrashedBrokersCanBeDeclaredStopped(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		recording, kind string
		flags           []string
	}{
		{"zeroed-without-times", "add-input", nil},
		{"unnoticed-power-cut", "add-input", []string{"--dead", "6"}}, // the files look like those of running brokers
	} {
		_, out, _ := kafsck("--json", inFolder(t, append(c.flags, drillWithout(t, c.recording))...))
		if !slices.ContainsFunc(printedSteps(t, out), func(s printedStep) bool {
			return s.Kind == c.kind && strings.Contains(fmt.Sprint(s.Instead), "--stopped")
		}) {
			t.Errorf("%s: no step offers --stopped: %v", c.recording, printedSteps(t, out))
		}
	}
}

// Only broker 4 still ran, so no controller could record that broker 5, the damaged leader, had gone down.
func TestBrokerThatWentDownUnnoticedIsRepairedBeforeTheStart(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "down-without-quorum")
	_, out, _ := kafsck("--json", inFolder(t, dir))
	if s := printedSteps(t, out)[1]; !strings.Contains(fmt.Sprint(s.Instead), "--down ") {
		t.Errorf("the second step does not offer --down: %v", s)
	}
	if kinds := stepKinds(t, "--down", "5", dir); !slices.Equal(kinds, []string{"keep", "plan", "repair", "inspect"}) {
		t.Errorf("with --down 5, the steps are %v", kinds)
	}
	if code, _, stderr := kafsck("--down", "7", dir); code != 64 || !strings.Contains(stderr, "no directory of broker 7") {
		t.Errorf("a mistyped id gives exit code %d: %s", code, stderr)
	}
}

// An unclean election removed the COMMIT of offsets 55 and 56 of ledger-0, and the producer went on in a later epoch.
// An earlier election had removed other records at the same offsets.
func TestTransactionWhoseMarkerAnElectionRemovedIsSaved(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "marker-lost-in-second-election")
	if kinds := stepKinds(t, dir); slices.Contains(kinds, "manual") || !slices.Contains(kinds, "restore") {
		t.Errorf("the steps are %v", kinds)
	}
	_, out, _ := kafsck("export", "--lost", "--partition", "ledger-0", "--out", "-", dir)
	if n := strings.Count(out, `"cause":"commit-marker-lost"`); n != 3 {
		t.Errorf("the export names the cause %d times, want once for the range and for each of two records", n)
	}
	// Without its epoch, the receipt would count the earlier election's records in this range.
	if !strings.Contains(out, `"from":55,"to":57,"epochs":[2],`) {
		t.Errorf("the range of the transaction lacks its epoch:\n%s", out)
	}
}

// The bundle is from the drill's seed 784119. A single node of Kafka 3.9 lost the COMMIT at offset 102 of mirror-0 in a
// power cut, and had just restarted with prestart.
func TestTransactionThatLostItsMarkerBeforeARestartHangs(t *testing.T) {
	t.Parallel()
	expectProse(t, "verdict", "testdata/single-node-restarted.kafsck", 3, "starts at offset 94 is hanging", "the coordinator decided to commit it")
}

// Broker 4 lost power during a transaction. Its second unclean election replaced no other leader, so it removed no marker.
// ledger-1 proves the commit, so the records are saved first. Without that proof, the transaction is simply aborted.
func TestTransactionIsAbortedAfterItsLeaderIsElectedAgain(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "leader-elected-again")
	_, script, _ := kafsck("--script", dir) // the steps leave these commands to kafsck-restore
	kinds := stepKinds(t, dir)
	if slices.Contains(kinds, "manual") || !slices.Contains(kinds, "restore") || strings.Contains(script, " abort --") {
		t.Errorf("the steps are %v, and the script is\n%s", kinds, script)
	}
	_, script, _ = kafsck("--script", drillWithout(t, "leader-elected-again", "*/ledger-1"))
	if !strings.Contains(script, " abort --") {
		t.Errorf("without the proof, the script is\n%s", script)
	}
}

// After a power cut, broker 1 came back alone and lacked the markers of three transactions. It ran while it was collected.
func TestTransactionsHangOnABrokerThatRunsAgain(t *testing.T) {
	t.Parallel()
	_, out, _ := kafsck("--json", drillWithout(t, "hanging-on-restarted-broker"))
	if n := strings.Count(out, `"code":"hanging-transaction"`); n != 3 {
		t.Errorf("%d transactions are reported as hanging, want 3", n)
	}
	for _, s := range printedSteps(t, out) {
		if s.Kind == "save" && strings.Contains(s.Command, "--lost") && len(s.Brokers) != 3 || strings.HasPrefix(s.Command, "kafsck txns") || s.Kind == "manual" {
			t.Errorf("the committed transactions are not all saved and left to the restore: %v", s)
		}
	}
}

// The coordinator sent a marker to the new leader again, while the next transaction of copier was open.
func TestRepeatedMarkerDoesNotHideThePipelinesOutput(t *testing.T) {
	t.Parallel()
	_, out, _ := kafsck("export", "--lost", "--dead", "4", drillWithout(t, "repeated-marker"))
	if want := `{"topic":"mirror","partition":1,"from":135,"to":143,"producerEpoch":16,"visible":8}`; !strings.Contains(out, want) {
		t.Errorf("the export lacks the output %s", want)
	}
}

// Broker 7 was elected in state-1 between its copy and that of ZooKeeper.
func TestKnownUndeterminedLeaderClosesTheIncident(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "elected-during-copy")
	shellIn(t, filepath.Dir(dir), "kafsck loss --json elected-during-copy > known.jsonl")
	if code, out, _ := shellIn(t, filepath.Dir(dir), "kafsck --known known.jsonl elected-during-copy"); code != 0 {
		t.Errorf("the exit code is %d:\n%s", code, out)
	}
}

func TestTruncatedTransactionsDoNotHang(t *testing.T) {
	t.Parallel()
	_, out, _ := shellIn(t, drillWithout(t, "best-replica-unassigned"), "kafsck repair plan --dead 1 .")
	if !strings.Contains(out, "producer 3000 at offsets 60–63") || strings.Contains(out, "producer 3000 at offsets 65–68") {
		t.Errorf("want only the transaction that begins below the truncation at offset 64:\n%s", out)
	}
}

// Broker 7 has the most committed records of ledger-1, but a reassignment has removed its replica.
func TestUnassignedReplicaIsNotElected(t *testing.T) {
	t.Parallel()
	dir := drillWithout(t, "best-replica-unassigned")
	shellIn(t, filepath.Dir(dir), "kafsck --keep incident-1 --dead 1 "+filepath.Base(dir)+"; kafsck repair plan --skip truncate --out incident-1/plan.json incident-1")
	_, out, _ := shellIn(t, filepath.Dir(dir), "kafsck predict leader --json --out elections incident-1")
	if !slices.ContainsFunc(printedSteps(t, out), func(s printedStep) bool { return s.Kind == "start" }) {
		t.Fatalf("no step starts a broker: %v", printedSteps(t, out))
	}
	leaders, err := os.ReadFile(glob(t, filepath.Dir(dir), "elections/leaders-*.txt")[0])
	if err != nil || !strings.Contains(string(leaders), "--leader=ledger-1=5\n") {
		t.Errorf("the leaders are %s (%v)", leaders, err)
	}
}

// Broker 8 has later offsets of some keys, but broker 5 has their newer values, in a later epoch.
func TestNewerValuesAreNotTakenForRetries(t *testing.T) {
	t.Parallel()
	_, out, _ := kafsck("export", "--lost", "--partition", "state-1", "--leader", "state-1=8", drillWithout(t, "newer-values-at-lower-offsets"))
	if n := strings.Count(out, `{"type":"record"`); n != 24 {
		t.Errorf("%d records are exported, want the 24 of epoch 3", n)
	}
}

// drillWithout unpacks the evidence of a drill, and removes some of it.
func drillWithout(t *testing.T, recording string, patterns ...string) string {
	dir := fixture.Unpack(t, "drills/"+recording)
	for _, pattern := range patterns {
		for _, path := range glob(t, dir, pattern) {
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}
		}
	}
	return dir
}

func stepKinds(t *testing.T, args ...string) (kinds []string) {
	_, out, _ := kafsck(append(args, "--json")...)
	for _, step := range printedSteps(t, out) {
		if step.Kind != "keep-stopped" {
			kinds = append(kinds, step.Kind)
		}
	}
	return kinds
}

// Broker 7 ran. Its log of jobs-1 was copied two seconds before its last file, and just before the checkpoint.
func TestOneShortLogOfRunningZooKeeperBrokerIsNotLost(t *testing.T) {
	t.Parallel()
	_, out, _ := kafsck("loss", "--partition", "jobs-1", drillWithout(t, "zookeeper-one-short-log"))
	if !strings.Contains(out, "396–511") || strings.Contains(out, "no copy among these inputs") {
		t.Errorf("want the loss of the election alone:\n%s", out)
	}
}

// All three nodes lost power, and broker 1 has come back by itself. A start of the others had truncated its committed records.
func TestRestartedNodeIsStoppedBeforeTheOthersStart(t *testing.T) {
	t.Parallel()
	bundles := fixture.Unpack(t, "awaiting-quorum/bundles")
	for _, flags := range [][]string{nil, {"--down", "2,3"}} {
		kinds := stepKinds(t, append(flags, bundles)...)
		if want := []string{"keep", "stop", "copy", "inspect"}; !slices.Equal(kinds, want) {
			t.Errorf("with %v, the steps are %v, want %v", flags, kinds, want)
		}
	}
}
