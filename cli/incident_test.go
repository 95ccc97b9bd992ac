package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"kafsck/incident/fakecluster"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

// desk is a working directory with a recording in the folder "in".
type desk struct {
	*testing.T
	dir string
}

func deskWith(t *testing.T, recording string) desk {
	d := desk{t, t.TempDir()}
	if err := os.Rename(fixture.Unpack(t, recording), filepath.Join(d.dir, "in")); err != nil {
		t.Fatal(err)
	}
	return d
}

// expect runs a command line, and checks its exit code and its words. A word after "!" must be absent.
func (d desk) expect(line string, code int, want ...string) string {
	d.Helper()
	got, out, errs := shellIn(d.T, d.dir, line)
	text := strings.Join(strings.Fields(out+errs), " ")
	if got != code || slices.ContainsFunc(want, func(w string) bool { return strings.Contains(text, strings.TrimPrefix(w, "!")) == (w[0] == '!') }) {
		d.Errorf("%s: want exit code %d and %q, got %d:\n%.3000s%s", line, code, want, got, out, errs)
	}
	return out
}

func TestSavedIsRead(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "unclean-election/stage-b")
	other := fixture.Unpack(t, "divergence/stage-b")
	d.expect("touch empty.jsonl && kafsck export --lost --redact --out redacted.jsonl in && kafsck export --lost --offsets 100..109 --out part.jsonl in", 0)
	shellIn(t, d.dir, "kafsck export --lost --out other.jsonl "+other)
	for _, file := range []string{"nope.jsonl", "empty.jsonl", "redacted.jsonl", "other.jsonl"} {
		d.expect("kafsck --saved "+file+" in", exit.Usage, file, "!Start broker")
	}
	d.expect("kafsck --saved part.jsonl --json in", exit.Findings, `"kind":"save"`, `"keepStopped":[1]`)
	d.expect("kafsck --saved part.jsonl --broker 1=in/broker-1 in", exit.Findings, "90 lost records are not in part.jsonl") // that flag rules out a folder
	d.expect("kafsck export --lost --out all.jsonl in", 0)
	d.expect("kafsck --saved all.jsonl --json in", exit.Findings, `"keepStopped":[]`, "kafsck --before in --saved all.jsonl NEW-COPIES", `"kind":"restore"`, `!"kind":"save"`)
}

func TestAppliedIsHeldAgainstTheInputs(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "recovery-power-loss/power")
	d.expect("kafsck repair plan -q --out plan.json in", exit.Findings)
	d.expect("kafsck --applied plan.json in", exit.Findings|exit.Incomplete, "from before plan.json was applied", "!plan-2.json", "!Start brokers")
	d.expect("kafsck repair apply -q plan.json --in-place", 0)
	d.expect("kafsck --json --applied plan.json in", exit.Findings|exit.Incomplete, `"class":"lost"`, `"kind":"start"`, `"kind":"restart-clients"`)
}

func TestFolderRemembers(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "unclean-election/stage-b")
	files := func() string { return d.expect("find . -type f | sort", 0) }
	before := files()
	d.expect("kafsck --json in", exit.Findings, `"resume":"kafsck --keep incident-1 in"`)
	if files() != before {
		t.Error("a verdict has written a file")
	}

	d.expect("kafsck --keep incident-1 in", exit.Findings, "Say whether broker 2 was running")
	first := d.expect("kafsck --running 2 incident-1", exit.Findings, "1. Start broker 1")
	before = files()
	for _, again := range []string{"kafsck incident-1", "kafsck --keep incident-1 in", "kafsck --running 2 incident-1"} {
		if d.expect(again, exit.Findings) != first || files() != before {
			t.Errorf("%s has changed the steps or the folder", again)
		}
	}
	d.expect("kafsck in", exit.Findings, "still open", "$ kafsck --keep incident-1 in")

	d.expect("cp -r incident-1 cut && : > cut/evidence-1.kept/broker-1.tails.kafsck && kafsck cut", exit.Incomplete, "broker-1.tails.kafsck is missing or incomplete", "!Start broker")

	// A colleague has only the folder.
	d.expect("rm -r in && mv incident-1 moved", 0)
	d.expect("kafsck --json moved", exit.Findings, `"resume":"kafsck moved"`, `"kind":"save"`)
	d.expect("kafsck export --lost --out moved/lost.jsonl moved", 0, "SAVED 100 lost records")
	d.expect("kafsck export --lost --out moved/lost.jsonl moved", exit.Refused, "kafsck moved gives the next one")
	d.expect("kafsck moved", exit.Findings, "1. Start broker 1", "moved/evidence-2", "Later: restore the records; close the incident")
	d.expect("kafsck --close moved", exit.Findings, "NOT CLOSED 100 records")
}

// The first copies lack __consumer_offsets. An export that read them after the start would name no group to reset.
func TestExportUsesTheEvidenceThatCompletedTheInputs(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "commits-lost/kafka-4.4/copies")
	d.expect("cp -r in part && rm -r part/*/__consumer_offsets-* && kafsck --keep incident-1 part", exit.Findings|exit.Incomplete, "incident-1/evidence-2")
	d.expect("cp -r in incident-1/evidence-2", 0)
	fakecluster.New(t, filepath.Join(d.dir, "in")).Start(4)
	d.expect("cp -r in incident-1/evidence-3 && kafsck --running 1,3,4 incident-1 | grep -F '$ '", 0, "kafsck export --lost --out incident-1/lost.jsonl incident-1")
	d.expect(`kafsck export --lost --out incident-1/lost.jsonl incident-1 >/dev/null; grep -c '"legacy"' incident-1/lost.jsonl`, 0)
}

// Broker 1 is named as the leader although it is not, and its loss is declared known.
func TestRecordsAreKeptWhateverIsPredicted(t *testing.T) {
	t.Parallel()
	for _, flags := range []string{"--leader unclean-demo-0=1", "--known known.jsonl"} {
		d := deskWith(t, "unclean-election/stage-b")
		first := rawReplicas(t, filepath.Join(d.dir, "in"))
		shellIn(t, d.dir, "kafsck loss --json in > known.jsonl; kafsck --keep incident-1 "+flags+" in")
		kept := keptBelow(t, filepath.Join(d.dir, "incident-1"))
		holder := first[0]
		if last := holder.batches[len(holder.batches)-1]; last.last != 199 || !kept.has(holder.partition, last) {
			t.Errorf("with %s, the batch %+v of %s is not kept", flags, last, holder.dir)
		}
	}
}

// The brokers were started without a repair, and the shortest logs were elected.
func TestClosingCheckMissesWhatAStartDestroyed(t *testing.T) {
	exhaustiveInParallel(t)
	d := deskWith(t, "recovery-power-loss")
	const missing = "NOT CLOSED 1,019 records of the first evidence are missing"
	d.expect("kafsck --before in/power in/power-restarted", exit.Findings, missing, "$ kafsck export --missing")
	shellIn(t, d.dir, "kafsck loss --json in/power > first.jsonl; kafsck loss --json in/power-restarted > last.jsonl")
	d.expect("kafsck --before in/power --known first.jsonl --known last.jsonl in/power-restarted", exit.Findings, missing)
	d.expect("kafsck --before in/power --accept-loss '*' in/power-restarted", 0, "1,019 accepted")
	d.expect("kafsck --before in/power-restarted in/power", exit.Usage, "newer than")

	d.expect("for s in power power-restarted; do mkdir $s; for n in 1 2 3; do kafsck collect -q --quick in/$s/broker-$n/d* --out $s/broker-$n.kafsck; done; done", 0)
	d.expect("kafsck --before power power-restarted", exit.Findings, "NOT CLOSED")
}

func TestClosingCheckFindsRestoredRecordsByTheirContent(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "recovery-recovered")
	_, out, _ := shellIn(t, d.dir, "kafsck --json --before in/incident in/recovered")
	at := slices.IndexFunc(lines(t, out), func(l map[string]any) bool { return l["type"] == "closing" })
	if at < 0 {
		t.Fatalf("no closing line:\n%.2000s", out)
	}
	if l := lines(t, out)[at]; fmt.Sprint(l["missing"], " ", l["restored"]) != "0 2543" {
		t.Errorf("the closing line is %v", l)
	}
}

// Broker 1 serves 33 partitions, and an extension would gain no committed record.
func TestServingBrokerIsNotStoppedForNothing(t *testing.T) {
	exhaustiveInParallel(t)
	d := deskWith(t, "zookeeper-busy/incident")
	d.expect("kafsck export --lost --json --out lost.jsonl in", 0, "--saved lost.jsonl")
	for _, flags := range []string{"", "--down 1", "--stopped"} {
		d.expect("kafsck --json --saved lost.jsonl "+flags+" in", exit.Findings|exit.Incomplete, `!"kind":"stop"`, `"kind":"plan"`, "--saved lost.jsonl")
	}
}

// Kafka Streams keeps moving the log start of its repartition topics, which leaves their epoch files without the older entries.
func TestRepartitionTopicsNeedNoRepair(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "streams")
	d.expect("kafsck check in/restarted", 0, "!WARNING")
	d.expect("kafsck --keep incident-1 --json in/unclean", exit.Findings|exit.Incomplete)
	d.expect("kafsck --json incident-1", exit.Findings|exit.Incomplete, "--tails")
	if kinds := stepKinds(t, "--topic", "*-repartition", filepath.Join(d.dir, "in/unclean")); slices.Contains(kinds, "plan") {
		t.Error(kinds)
	}
	d.expect("kafsck repair plan --topic *-repartition in/unclean", exit.Findings, "Do not apply")
}

// Broker 2 stopped with one record of clicks-1 that it had not replicated, and the producer sent it to broker 1.
func TestAGroupThatReadARetryHasSkippedNothing(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "streams/retried")
	for _, policy := range []string{"delete", "compact"} {
		write(t, filepath.Join(d.dir, "server.properties"), "log.cleanup.policy="+policy)
		d.expect("kafsck groups --group alo --server-properties server.properties in", exit.Findings, "read lost offsets 283–365", "!SKIPPED", "!skipped offset")
	}
}

func TestABrokerThatWasStoppedDuringAnIncidentIsStarted(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "purged/restarted")
	d.expect("kafsck --keep incident-1 in", exit.Findings, "!Start broker")
	d.expect("kafsck --full --down 1 incident-1", exit.Findings, "Start broker")
}

func TestARebuildFromBundlesGoesThroughTheFolder(t *testing.T) {
	t.Parallel()
	for _, recording := range []string{"separate", "combined"} {
		d := deskWith(t, "way-back/"+recording+"/stopped")
		for _, path := range slices.Concat(glob(t, d.dir, "in", "*", "__cluster_metadata-0"), glob(t, d.dir, "in", "*", "*", "__cluster_metadata-0"), glob(t, d.dir, "in", "*-9")) {
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}
		}
		cluster := filepath.Join(d.dir, "in")
		rename(t, collectNodes(t, cluster, "--quick"), filepath.Join(d.dir, "bundles"))
		d.expect("kafsck bundles", exit.Incomplete, "kafsck --keep incident-1 bundles")
		d.expect("kafsck --keep incident-1 bundles", exit.Incomplete, "--out incident-1/plan.json")
		d.expect("kafsck repair plan --rebuild-metadata --controller 1 --kafka 4.4 --out incident-1/plan.json incident-1", exit.Findings)
		d.expect("kafsck incident-1", exit.Incomplete, "kafsck repair apply incident-1/plan.json", "!--rebuild-metadata --controller")
		applyPatches(t, filepath.Join(d.dir, "incident-1/plan.json"), cluster, "--confirm", "rebuild-metadata")
		rename(t, collectNodes(t, cluster, "--quick"), filepath.Join(d.dir, "incident-1/evidence-2"))
		d.expect("kafsck --stopped --json incident-1", exit.Incomplete, `"kind":"start"`, `!"kind":"repair"`)
	}
}

func TestIdleBrokersAreNotStartedAgainAndAgain(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "folder-drills/idle-zookeeper")
	shellIn(t, d.dir, "kafsck --keep incident-1 --dead 3 in/first; kafsck repair plan --out incident-1/plan.json incident-1; mv in/later incident-1/evidence-2")
	d.expect("kafsck --close incident-1", exit.Incomplete, "--running 1,3,5,8")
	if _, out, _ := shellIn(t, d.dir, "kafsck --running 1,3,5,8 --json incident-1"); strings.Contains(out, `"kind":"start"`) {
		t.Error(out)
	}
}

func TestAFailedStartThatThePlanRepairsNeedsNoStepByHand(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "folder-drills/failed-start")
	shellIn(t, d.dir, "kafsck --keep incident-1 --server-log in/LOGS in/copies; kafsck repair plan --out incident-1/plan.json incident-1")
	d.expect("kafsck --json incident-1", exit.Findings|exit.Incomplete, "start-failed", "repair apply incident-1/plan.json", `!"kind":"manual"`)
}

func TestCollectWritesIntoTheFolder(t *testing.T) {
	t.Parallel()
	d := desk{t, t.TempDir()}
	cluster := threeReplicas(t)
	segment := filepath.Join(cluster, "b1/orders-0/00000000000000000000.log")
	content := sure(os.ReadFile(segment))
	content[100]++
	write(t, segment, string(content))
	shellIn(t, d.dir, "kafsck --keep incident-1 "+collectNodes(t, cluster))
	_, out, _ := shellIn(t, d.dir, "kafsck repair plan --json --out incident-1/plan.json incident-1")
	steps := printedSteps(t, out)
	if len(steps) < 2 || !strings.Contains(steps[0].Command, "--out incident-1/evidence-1/") {
		t.Fatalf("the steps are %v", steps)
	}
	d.expect(steps[0].Command, 0)
	d.expect("kafsck collect --quick --out incident-1/evidence-2/broker-2.kafsck "+filepath.Join(cluster, "b2"), 0)
}

// The steps ask for new copies of the running brokers before anything has been recovered.
func TestNewerEvidenceIsNoRecovery(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "folder-drills/dead-leader")
	shellIn(t, d.dir, "kafsck --keep incident-1 --running 3,6 in/copies; cp -a in/copies incident-1/evidence-2")
	_, out, _ := shellIn(t, d.dir, "kafsck export --lost incident-1")
	if !strings.Contains(out, `"group":"legacy"`) {
		t.Errorf("the export does not list the group that would skip records:\n%.2000s", out)
	}
}

func TestServerLogsHideNoLoss(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "folder-drills/dead-leader")
	for _, flags := range []string{"", "--server-log in/LOGS"} {
		d.expect("kafsck loss --running 3,6 --dead 7 --partition orders-1 in/copies "+flags, exit.Findings, "offsets 216–467 are in no copy")
	}
}

// No disk has the lost records that legacy had read, so the export only lists that group.
func TestAGroupThatWillSkipRecordsKeepsTheIncidentOpen(t *testing.T) {
	t.Parallel()
	const reset = "kafsck export --lost --out incident-1/lost.jsonl incident-1"
	d := deskWith(t, "folder-drills/two-faults")
	d.expect("kafsck --keep incident-1 --running 2,3,7 --accept-loss state in", exit.Findings, reset)
	d.expect("kafsck --close incident-1", exit.Incomplete, "NOT CLOSED", reset)
	d.expect("kafsck export --deleted --out incident-1/deleted/ incident-1", 0)
	d.expect("kafsck incident-1", exit.Findings, reset)
	d.expect("rm -r incident-1/deleted; "+reset+" >/dev/null; cat incident-1/lost.jsonl", 0, `"group":"legacy"`)
	d.expect("kafsck --close incident-1", exit.Incomplete, "NOT CLOSED", "kafsck-restore incident-1", "!"+reset)
}

// Broker 5 was down when the topic was deleted, and its logs equal the others.
func TestABrokerThatIsDownIsStartedBeforeADeletedTopicComesBack(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "folder-drills/deleted-while-down")
	shellIn(t, d.dir, "kafsck --keep incident-1 --running 1,7,8 in; kafsck export --deleted --out incident-1/deleted/ incident-1")
	if _, out, _ := shellIn(t, d.dir, "kafsck --json incident-1"); printedSteps(t, out)[0].Kind != "start" {
		t.Errorf("the steps are %v", printedSteps(t, out))
	}
}

// Broker 6 was the only in-sync replica of some partitions. With an empty disk it would lead them, and empty the others.
func TestADeadBrokerStartsOnlyAfterTheElections(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "folder-drills/dead-in-sync")
	shellIn(t, d.dir, "kafsck --keep incident-1 --dead 6 in; kafsck repair plan --out incident-1/plan.json incident-1")
	_, out, _ := shellIn(t, d.dir, "kafsck predict leader --json --out elections incident-1")
	list := printedSteps(t, out)
	format := slices.IndexFunc(list, func(s printedStep) bool { return s.Kind == "format" })
	startsDead := func(s printedStep) bool { return s.Kind == "start" && slices.Contains(s.Brokers, 6) }
	if format < 0 || slices.IndexFunc(list, startsDead) < format {
		t.Errorf("the steps are %v", list)
	}
}

// Two copies of the earlier evidence have the lost records. Offsets 95 to 98 of ledger-1 are not missing: they were aborted
// under producer epoch 20, and the commit for those offsets is that of epoch 26, in the fork of broker 6.
func TestClosingCheckCountsARecordOnceInAllEvidence(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "folder-drills/aborted-commit")
	shellIn(t, d.dir, "kafsck --keep incident-1 --dead 2 --stopped in/first; cp -a in/first incident-1/evidence-2; mv in/later incident-1/evidence-3")
	if _, out, _ := shellIn(t, d.dir, "kafsck --close incident-1"); !strings.Contains(out, "12 aborted, 20 restored") || !strings.Contains(out, "is accounted for") {
		t.Error(out)
	}
}

// Broker 3 led before an unclean election, and has compacted k13 against a record that no log has any more.
func TestARunningFollowerThatLacksAKeyAfterAnElectionIsReported(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "folder-drills/compacted-follower")
	_, out, _ := shellIn(t, d.dir, "kafsck --full --partition state-1 in")
	if !strings.Contains(out, `key "k13" is missing on broker 3`) {
		t.Error(out)
	}
}

// Broker 8 ends inside an aborted transaction, and the coordinator is committing a later one of the same producer epoch.
func TestAMarkerOnAnotherReplicaOverridesTheCoordinatorsNewestDecision(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "folder-drills/earlier-abort")
	_, out, _ := shellIn(t, d.dir, "kafsck txns --dead 2 --partition ledger-0 in")
	if text := strings.Join(strings.Fields(out), " "); !strings.Contains(text, "decided to abort it") {
		t.Error(out)
	}
}
