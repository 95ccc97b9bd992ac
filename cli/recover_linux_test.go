package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kafsck/format/restorecall"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/records/receipt"
)

const (
	startAll   = "Start brokers 1, 2 and 3"
	startSmall = "Start brokers 3, 4 and 8"
	noStart    = "!Start broker"
)

func TestRecoverAfterAPowerCut(t *testing.T) {
	t.Parallel()
	f := afterPowerCut(t)
	f.hook(`printf 'Welcome\nno newline'; echo warning >&2; trap 'echo logout' EXIT`)
	before := contentsOf(t, f.cluster)
	f.requires(f.recover(exit.Findings), "AT RISK 1,471", "PLAN", "--yes", noStart)
	requireSameContents(t, "without a confirmation", contentsOf(t, f.cluster), before)

	code, out, _ := f.kafsck("recover", "incident-1", "--yes") // the folder has the nodes
	f.requires(out, "REPAIR ", startAll)
	if got := missingAcks(t, fixture.Shared(t, f.recording), f.cluster); got != 368 || code != exit.Findings {
		t.Errorf("the exit code is %d, and %d acknowledged records are missing, want the 368 that no disk has", code, got)
	}
	for _, host := range []string{"kafka-1", "kafka-2", "kafka-3"} {
		if got := f.requests(host); len(got) > 4 { // evidence, records, the patch, and evidence of the result
			t.Errorf("%s got the requests %v", host, got)
		}
	}
}

func TestRecoverAfterAnElection(t *testing.T) {
	t.Parallel()
	f := afterElection(t)
	before, after, _ := strings.Cut(f.recover(exit.Findings), "Saved the newest records")
	f.requires(before, "DO NOT START broker 1", "!LOST")
	f.requires(after, "100 committed records", "Start broker 1")
	f.requires(f.recover(exit.Findings), "100 committed records", "Start broker 1", "!DO NOT START", "!in sync")
	f.advance("stage-c")
	f.requires(f.recover(exit.Findings), "up and in sync", "--bootstrap-server HOST:9092", "!DO NOT START", "!CLOSED")
	if got := strings.Count(contentOf(f.path("incident-1/lost.jsonl")), `{"type":"record"`); got != 100 {
		t.Errorf("%d records are saved, want 100", got)
	}
	f.requires(f.recover(0, "--accept-loss", "unclean-demo"), "CLOSED", "postmortem.html")
	f.hook("exit 255")
	f.requires(f.recover(0), "is closed", "incident-2")
	f.requires(contentOf(f.path("incident-1/postmortem.html")), "unclean-demo")
}

func TestRecoverAsksForAnotherCheckAfterALaterRestore(t *testing.T) {
	t.Parallel()
	f := afterElection(t)
	restore := func(outcome receipt.Outcome, offsets ...receipt.Run) {
		done := receipt.Range{Complete: true, Outcomes: map[receipt.Outcome]int64{outcome: 100}, Offsets: offsets}
		r := sure(receipt.Read(strings.NewReader(contentOf(receiptFor(t, f.path("incident-1/evidence-1"), done)))))
		r.WrittenMs = time.Now().UnixMilli()
		var text strings.Builder
		if err := r.Write(&text); err != nil {
			t.Fatal(err)
		}
		write(t, f.path("incident-1/lost.jsonl.receipt"), text.String())
	}
	f.recover(exit.Findings)
	f.advance("stage-c")
	f.recover(exit.Findings)
	restore(receipt.Declined)
	f.requires(f.recover(0), "CLOSED", "postmortem.html")
	restore(receipt.Restored, receipt.Run{Old: 100, New: 120, Count: 100})
	f.requires(f.recover(exit.Findings), "NOT CLOSED", "kafsck --close incident-1", "!is closed", "!postmortem")
}

func TestRecoverLeavesAHealthyClusterAlone(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "busy", "healthy-frozen")
	f.requires(f.recover(0), "OK", "nothing to recover")
	if f.has("*incident*") {
		t.Error("it has left a folder")
	}
}

func TestRecoverAsksOnATerminal(t *testing.T) {
	t.Parallel()
	f := afterSmallPowerCut(t)
	before := contentsOf(t, f.cluster)
	run := f.onTerminal()
	run.sees("Apply this repair on kafka-3, kafka-4 and kafka-8? [y/N]")
	run.typed("\n")
	if code := run.ends(); code != exit.Findings || f.has("incident-1/patches") {
		t.Errorf("the exit code is %d, or patches were written", code)
	}
	requireSameContents(t, "after a no", contentsOf(t, f.cluster), before)

	run = f.onTerminal()
	run.sees("[y/N]")
	run.typed("y\n")
	run.sees("Is that done?")
	run.typed("y\n")
	run.sees("nodes 3, 4 and 8 are not up")
	run.typed("\x03")
	if code := run.ends(); code != exit.Interrupted {
		t.Errorf("the exit code is %d", code)
	}
}

func TestRecoverPutsTheRunbooksQuestion(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "unclean-election", "stage-b")
	f.requires(f.recover(exit.Findings, "--yes"), "--running 2", noStart)
	run := f.onTerminal()
	run.sees("Type a number")
	run.typed("1\n")
	run.sees("Start broker 1")
	run.typed("n\n")
	run.ends()
}

func TestRecoverAsksForAMissingNode(t *testing.T) {
	t.Parallel()
	f := afterElection(t)
	all := contentOf(f.path("nodes.txt"))
	_, others, _ := strings.Cut(all, "\n")
	write(t, f.path("nodes.txt"), others)
	f.requires(f.recover(exit.Findings, "--yes"), "broker 1", "the file of --nodes", noStart)
	run := f.onTerminal()
	run.sees("Is that done?")
	write(t, f.path("nodes.txt"), all)
	run.typed("y\n")
	run.sees("Saved the newest records of kafka-1")
}

// Whatever happens to one request, no start is advised, and the next run has the result of an undisturbed one.
func TestRecoverSurvivesCutsAndKills(t *testing.T) {
	t.Parallel()
	cluster, host, other, disk, start := afterSmallPowerCut, "kafka-3", "kafka-4", "broker-3", startSmall
	if fixture.Exhaustive() { // these brokers have two disks
		cluster, host, other, disk, start = afterPowerCut, "kafka-1", "kafka-2", "broker-1/d1", startAll
	}
	undisturbed := cluster(t)
	original := copyOf(t, undisturbed.cluster)
	undisturbed.recover(exit.Findings, "--yes")
	want := contentsOf(t, undisturbed.cluster)
	for name, fault := range map[string]struct {
		script string
		usual  int // the request that an ordinary run disturbs, or 0
	}{
		"unreachable":   {`echo "No route to host" >&2; exit 255`, 0},
		"silent":        {`exit 0`, 0},
		"request cut":   {`head -c $((request == 3 ? 2000 : 40)) | serve`, 0},
		"answer cut":    {`serve | head -c -9`, 2},
		"answer lost":   {`serve | head -c 20`, 3},
		"killed before": {`kill -9 $PPID`, 0},
		"killed after":  {`serve >/dev/null; kill -9 $PPID`, 1},
		// The node's kafsck is killed as soon as it has begun to change the directory.
		"node killed": {`[ $request = 3 ] || exit; exec 3<&0; eval "exec $command" <&3 >/dev/null & ` +
			`until set -- "$cluster"/` + disk + "/" + logdir.UnfinishedRepair + `*; [ -e "$1" ] || [ $((n += 1)) -gt 50000 ]; do :; done; kill -9 $!`, 3},
	} {
		for request := 1; request <= 3; request++ {
			if !fixture.Exhaustive() && request != fault.usual {
				continue
			}
			t.Run(fmt.Sprint(name, " ", request), func(t *testing.T) {
				t.Parallel()
				f := fleetOf(t, copyOf(t, original))
				f.hook(fmt.Sprintf(`request=%d cluster=%s; if [ $host = %s ] && [ $(grep -c "^$host" "$desk/requests") -ge $request ]; then %s; exit; fi`,
					request, visible.Word(f.cluster), host, fault.script))
				if strings.HasPrefix(name, "killed") {
					f.requires(f.recover(-1, "--yes"), noStart)
				} else {
					f.requires(f.recover(exit.Incomplete, "--yes"), host+": ", "!"+other+": ", noStart)
				}
				f.hook("")
				f.requires(f.recover(exit.Findings, "--yes"), start)
				requireSameContents(t, "after the second run", contentsOf(t, f.cluster), want)
			})
		}
	}
}

func TestRecoverTakesTurnsWithAnOperator(t *testing.T) {
	t.Parallel()
	f := afterSmallPowerCut(t)
	dirs := nodesOf(t, f.cluster)
	f.kafsck("--keep", "incident-1", collectNodes(t, f.cluster))
	f.requires(f.recover(exit.Findings), "PLAN")
	f.kafsck("repair", "apply", "incident-1/plan.json", "--patches", "incident-1/patches")
	f.kafsck(append([]string{"repair", "apply", "incident-1/patches/broker-4.patch"}, dirs["4"]...)...)
	f.requires(f.recover(exit.Findings), "--yes", noStart)
	patch := f.path("incident-1/patches/broker-8.patch")
	intact := contentOf(patch)
	write(t, patch, "PK")
	f.requires(f.recover(exit.Incomplete, "--yes"), "broker-8.patch", noStart)
	write(t, patch, intact)
	f.requires(f.recover(exit.Findings, "--yes"), "verified kafka-3 and kafka-8", startSmall)
	f.requires(f.recover(exit.Findings), "!REPAIR", startSmall)

	f.kafsck("repair", "undo", dirs["8"][0])
	f.requires(f.recover(exit.Findings), "--yes", noStart)
	f.requires(f.recover(exit.Findings, "--yes"), "verified kafka-8", startSmall)
}

func TestRecoverNoticesAnEarlyStart(t *testing.T) {
	t.Parallel()
	f := afterPowerCut(t)
	f.recover(exit.Findings, "--stopped")
	f.advance("power-restarted")
	for range 2 {
		f.requires(f.recover(exit.Findings, "--stopped", "--yes"), "--bootstrap-server", "!Repaired", noStart)
	}
	if !f.has("incident-1/lost.jsonl") || f.has("incident-1/stated-2") {
		t.Error("the truncated records were not saved, or --stopped was held against the running cluster")
	}
}

func TestRecoverDropsRecordsOnlyIfAPersonAgrees(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "drills", "unclean-and-power")
	before := contentsOf(t, f.cluster)
	f.requires(f.recover(exit.Findings, "--yes", "--stopped"), "Dropped, with the lost records kept in incident-1", "--confirm", noStart)
	requireSameContents(t, "with --yes", contentsOf(t, f.cluster), before)
	run := f.onTerminal("--yes")
	run.sees("although it DROPS RECORDS? [y/N]")
	run.typed("y\n")
	run.sees("Repaired and verified")
}

func TestRecoverNamesAWrongAnswer(t *testing.T) {
	t.Parallel()
	f := afterElection(t)
	other := fixture.Unpack(t, "recovery-recovered/incident/broker-1")
	for script, want := range map[string]string{
		`printf 'This account is \033[31mlocked\n'`: `kafka-1: it answered with something else: "This account is \x1b[31mlocked"`,
		`yes`:                                   "kafka-1: it answered with something else",
		`serve | sed 's/$/\r/'`:                 "leave -t out",
		`serve | tr K k`:                        "arrived damaged",
		`serve </dev/null`:                      "add -i",
		`sed s/broker-1/broker-2/ | serve`:      "kafka-1 and kafka-2: each answered as node 2",
		`sed s/broker-1/nothing/ | serve`:       "no such file",
		`sed s,/broker-1,, | serve`:             "a line of its own",
		`echo kafsck-absent:Plan9 mips`:         "another platform",
		`sed 's,/[^"]*,` + other + `,' | serve`: "kafka-1: it belongs to the cluster",
	} {
		f.instead("kafka-1", "collect", script)
		f.requires(f.recover(exit.Incomplete, "--yes"), want, "keep it stopped", noStart, "!\x1b")
		if f.has("*incident*") {
			t.Fatal("it has left a folder")
		}
	}
}

func TestRecoverGoesOnWithoutANodeOnlyIfItIsDeclaredDead(t *testing.T) {
	t.Parallel()
	f := afterPowerCut(t)
	f.hook(`[ $host = kafka-1 ] || exit 255`)
	f.requires(f.recover(exit.Incomplete, "--yes", "--dead", "2"), "kafka-2 and kafka-3", noStart)
	f.hook(`[ $host != kafka-2 ] || exit 255`)
	f.requires(f.recover(exit.Findings, "--yes", "--dead", "2", "--stopped"), "kafka-2 is left out", "Start brokers 1 and 3")
}

// A node that has died without its patch must not start with the others, because Kafka could elect it.
func TestRecoverGoesOnIfANodeDiesDuringTheRepair(t *testing.T) {
	t.Parallel()
	f := afterSmallPowerCut(t)
	f.recover(exit.Findings)
	f.hook(`[ $host != kafka-4 ] || exit 255`)
	f.requires(f.recover(exit.Incomplete, "--yes"), "They wait for these steps: apply the patches", "A start now can", "--dead ID", noStart)
	f.requires(f.recover(exit.Findings, "--yes", "--dead", "4"), "Start brokers 3 and 8", "!3, 4 and 8")
}

func TestRecoverNamesASlowNodeAndWaits(t *testing.T) {
	t.Parallel()
	f := afterElection(t)
	f.instead("kafka-3", "collect", `until [ -e "$desk/named" ]; do sleep 0.1; done; serve`)
	run := f.onTerminal()
	run.sees("2 of 3 done: kafka-3 connecting")
	write(t, f.path("named"), "")
	run.sees("Start broker 1")
}

func TestRecoverEndsWithoutProgress(t *testing.T) {
	t.Parallel()
	f := afterElection(t)
	f.instead("kafka-1", "collect", `sed 's/"Ranges":/"Ignored":/' | serve`)
	f.requires(f.recover(exit.Incomplete, "--yes"), "keeps coming back", noStart)
}

func TestRecoverCopiesItself(t *testing.T) {
	t.Parallel()
	f := afterElection(t)
	write(t, f.path("old/README"), "")
	f.script("old/kafsck", "#!/bin/sh\necho kafsck v0.1.0\n")
	const lacks = `case $host in kafka-1) PATH=/usr/bin:/bin ;; kafka-2) PATH=$desk/old:/usr/bin:/bin HOME=$desk/none ;; esac; `
	f.hook(lacks)
	f.requires(f.recover(exit.Findings), "kafka-1 and kafka-2 lack this version", "--yes")
	f.hook(lacks + `[ $operation != ping ] || { head -c 5000000 | serve; exit; }`)
	f.requires(f.recover(exit.Incomplete, "--yes"), "incomplete", noStart)
	if f.has("home/*/.kafsck/*") {
		t.Error("a copy was made without consent, or an incomplete one was left")
	}
	f.hook(lacks)
	f.requires(f.recover(exit.Findings, "--yes"), "Copied kafsck to kafka-1 and kafka-2", "Start broker 1")
	f.requires(f.recover(exit.Findings), "!lack this version", "Start broker 1")
	if !f.has("home/kafka-1/.kafsck/kafsck") || !f.has("kafsck-*/kafsck") {
		t.Error("the copies are not in the home and in the temporary directory")
	}
}

// The home of Kafka's user can be its log directory, where a foreign folder keeps it from starting.
func TestRecoverCopiesItselfIntoNoLogDirectory(t *testing.T) {
	t.Parallel()
	f := afterElection(t)
	before := contentsOf(t, f.cluster)
	f.hook(`PATH=/usr/bin:/bin HOME=` + visible.Word(f.cluster) + `/broker-1`)
	f.requires(f.recover(exit.Findings, "--yes"), "until you delete "+f.path("kafsck-"), "Start broker 1")
	requireSameContents(t, "after the copy", contentsOf(t, f.cluster), before)
}

func TestRecoverTriesADroppedConnectionAgain(t *testing.T) {
	t.Parallel()
	f := afterElection(t)
	f.hook(`[ $(grep -c "^$host " "$desk/requests") -gt 2 ] || exit 255`)
	f.requires(f.recover(exit.Findings), "Start broker 1")
}

func TestRecoverAsAUserWhoMayNotWrite(t *testing.T) {
	t.Parallel()
	f := afterPowerCut(t)
	if os.Geteuid() == 0 { // without its capabilities, root obeys the modes
		f.hook(`serve() { setpriv --inh-caps=-all --bounding-set=-all sh -c "$command"; }`)
	}
	chmod := func(args string) { shellIn(t, f.cluster, "chmod "+args) }
	defer chmod("-R u+rwX .")
	chmod("a-r broker-2/d0")
	f.requires(f.recover(exit.Incomplete, "--yes"), "kafka-2: ", "sudo", noStart)
	chmod("-R u+r,a-w broker-2")
	_, out, errs := f.kafsck(recoverArgs("--yes")...)
	f.requires(out+errs, "kafka-2: ", "did not confirm the patch", noStart)
	chmod("-R u+w broker-2")
	f.requires(f.recover(exit.Findings, "--yes"), "verified kafka-2.", startAll)
}

func TestRecoverKeepsNamesAsText(t *testing.T) {
	t.Parallel()
	f := afterPowerCut(t)
	const name = "-o a'b\" $(touch marker) `touch marker`;touch marker {} *"
	home := f.path("home/" + name)
	write(t, filepath.Join(home, "README"), "")
	if err := os.Rename(filepath.Join(f.cluster, "broker-1"), filepath.Join(home, name)); err != nil {
		t.Fatal(err)
	}
	_, others, _ := strings.Cut(contentOf(f.path("nodes.txt")), "\n")
	write(t, f.path("nodes.txt"), visible.Command(name, name+"/d0", name+"/d1")+"\n"+others)
	f.requires(f.recover(exit.Usage), "for an option")
	f.requires(f.recover(exit.Findings, "--via", "ssh -- {}"), "PLAN")

	// Neither the folder's nodes nor the steps in its plan are trusted.
	if code, _, errs := f.kafsck("recover", "incident-1"); code != exit.Usage {
		t.Errorf("the folder has supplied --via, or its host was not checked: %s", errs)
	}
	plan := f.path("incident-1/plan.json")
	write(t, plan, strings.ReplaceAll(contentOf(plan), "kafsck-restore", "touch marker;"))
	f.requires(f.recover(exit.Findings, "--via", "ssh -- {}", "--yes"), startAll)
	if f.has("marker") || f.has("home/*/marker") || len(f.requests(name)) != 4 {
		t.Error("a name was run, or did not arrive as it is")
	}
}

// restorer installs a kafsck-restore that sees a cluster in sync, offers one step in a dry run, and sends nothing.
func (f *fleet) restorer(offer steps.Step) {
	asJSON := func(v any) string { return visible.Word(string(sure(json.Marshal(v)))) }
	f.script("kafsck-restore", fmt.Sprintf(`#!/bin/sh
case "$*" in
*--version*) kafsck --version | sed s/kafsck/kafsck-restore/ ;;
*cluster*) echo %s ;;
*--execute*) echo "$*" >>executed; echo %s ;;
*) echo %s ;;
esac
`, asJSON(restorecall.Cluster{Up: []int32{1, 2, 3}}), asJSON(restorecall.NewResult([]string{"RESTORED"}, steps.List{{Kind: steps.Close}})),
		asJSON(restorecall.NewResult([]string{"DRY RUN"}, steps.List{offer}))))
}

func TestRecoverTakesTheStepsOfTheRestore(t *testing.T) {
	t.Parallel()
	f := afterElection(t)
	flags := []string{"--yes", "--bootstrap-server", "127.0.0.1:24999", "--command-config", "client.properties"}
	f.recover(exit.Findings, flags...)
	f.advance("stage-c")
	f.requires(f.recover(exit.Incomplete, flags...), "needs kafsck-restore")

	execute := &task.Restore{Flags: []string{"--execute"}}
	f.restorer(steps.Step{Kind: steps.Restore, Task: execute})
	f.requires(f.recover(exit.Findings, flags...), "DRY RUN", "a person's decision", "!RESTORED")

	allow := steps.Alternative{Text: "To accept duplicates:", Task: &task.Restore{Flags: []string{"--execute", "--duplicates", "allow"}, Stops: true}}
	f.restorer(steps.Step{Kind: steps.Manual, Instead: []steps.Alternative{allow}})
	f.requires(f.recover(exit.Findings, flags...), allow.Text, "!RESTORED")
	run := f.onTerminal(flags...)
	run.sees("[1] " + allow.Text)
	run.typed("1\n")
	run.sees("Start the applications")
	run.typed("n\n")
	run.ends()
	f.requires(contentOf(f.path("executed")), "incident-1 --execute --duplicates allow", "--command-config client.properties")

	execute.Harmless = true
	f.restorer(steps.Step{Kind: steps.Restore, Task: execute})
	f.requires(f.recover(exit.Incomplete, flags...), "RESTORED", "keeps coming back", "NOT CLOSED")
}

// On a recorded drill, a run ends at a person's step, and has kept all that a start could destroy before it advises one.
func TestRecoverOnRecordedDrills(t *testing.T) {
	t.Parallel()
	var clusters []string
	if fixture.Exhaustive() {
		clusters = glob(t, fixture.Unpack(t, "drills"), "*")
	} else {
		for _, name := range []string{"compacted-fork", "deleted-and-down", "diverged-and-dead", "full-and-election", "power-without-metadata"} {
			clusters = append(clusters, fixture.Unpack(t, "drills/"+name))
		}
	}
	for _, cluster := range clusters {
		if len(nodesOf(t, cluster)) == 0 {
			continue
		}
		t.Run(filepath.Base(cluster), func(t *testing.T) {
			t.Parallel()
			f := fleetOf(t, cluster)
			first := rawReplicas(t, cluster)
			code, out, _ := f.kafsck(recoverArgs("--yes", "--stopped", "--json")...)
			starts := slices.ContainsFunc(printedSteps(t, out), func(s printedStep) bool { return s.Kind == "start" })
			if code > exit.Findings {
				t.Fatalf("the exit code is %d", code)
			}
			for replica, batches := range unkeptBatches(first, first, rawReplicas(t, cluster), keptBelow(t, f.desk).withBackupsBelow(cluster), starts) {
				t.Errorf("%s: %d batches are not kept", replica, len(batches))
			}
		})
	}
}

// Every new bundle shows the same short log of a running broker, as it can show a compacted one for good.
func TestRecoverEndsIfNewCopiesDoNotHelp(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "unseen-faults", "cluster")
	rewrite(t, filepath.Join(f.cluster, "broker-3/replication-offset-checkpoint"), func(text []byte) []byte {
		return []byte(strings.Replace(string(text), "idem 2 100", "idem 2 200", 1))
	})
	f.run("1", "2", "3", "9")
	f.requires(f.recover(exit.Findings, "--yes"), "More of them are unlikely to help", "--stopped")
	if rounds := len(glob(t, f.desk, "incident-1", "evidence-*")); rounds > 5 {
		t.Errorf("it has collected %d rounds", rounds)
	}
}

func TestAPlanLeavesOutTheDamageOfARunningBroker(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "unseen-faults", "cluster")
	for _, broker := range []string{"broker-1", "broker-2"} {
		write(t, filepath.Join(f.cluster, broker, "idem-0/leader-epoch-checkpoint"), "junk")
	}
	f.run("2", "3")
	for flags, want := range map[string]int{"": exit.Findings, "--rescan 2:idem-0": exit.Refused} {
		if code, _, _ := f.kafsck(slices.Concat([]string{"repair", "plan", f.cluster}, strings.Fields(flags))...); code != want {
			t.Errorf("with the flags %q, the exit code is %d, want %d", flags, code, want)
		}
	}
	f.run("1")
	if code, _, _ := f.kafsck("repair", "plan", f.cluster); code != exit.Refused {
		t.Errorf("with only running brokers to repair, the exit code is %d", code)
	}
}

// Evidence from the middle of a start shows some brokers as down, and may ask to stop the others.
func TestRecoverAsksForNoStopOnceTheOthersHaveStarted(t *testing.T) {
	t.Parallel()
	f := afterPowerCut(t)
	for _, dir := range glob(t, f.cluster, "broker-[23]/d0/__cluster_metadata-0") { // loading the log leaves this snapshot
		write(t, filepath.Join(dir, "00000000000000000385.snapshot"), contentOf(glob(t, dir, "*.snapshot")[0]))
	}
	f.run("2", "3")
	const stop = "Stop or kill them"
	for range 2 {
		f.requires(f.recover(exit.Findings, "--yes", "--down", "1"), stop)
	}
	if f.has("incident-1/evidence-2") {
		t.Error("new evidence was added although no node has started")
	}
	f.advance("power-restarted")
	f.requires(f.recover(exit.Findings, "--yes"), "!"+stop)
}
