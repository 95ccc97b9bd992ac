package cli

import (
	"path/filepath"
	"testing"

	"kafsck/internal/exit"
)

// healedFolder returns the folder "f", whose newest evidence lacks 100 records that it has kept.
func healedFolder(t *testing.T) desk {
	d := deskWith(t, "unclean-election")
	d.expect("kafsck -q --keep f --running 2 in/stage-b; cp -a in/stage-c f/evidence-2", 0)
	return d
}

// The metadata of the last two rounds are the same.
func TestAnAcceptedLossDoesNotGrow(t *testing.T) {
	t.Parallel()
	d := healedFolder(t)
	d.expect("kafsck --accept-loss unclean-demo f; kafsck --accept-loss unclean-demo f; ls f", 0, "100 accepted", "stated-2", "!stated-3")
	d.expect("cp -a in/stage-c f/evidence-3 && truncate -s 1577 f/evidence-3/*/unclean-demo-0/*.log", 0)
	d.expect("kafsck --close f", exit.Findings, "NOT CLOSED 20 records", "100 accepted", "!cannot be saved")
	d.expect("kafsck export --missing --out more.jsonl f", 0, "SAVED 20 ")
	d.expect("kafsck -q --accept-loss unclean-demo f; kafsck f; true", 0, "120 accepted")
}

func TestSlipsOnAFolderAreRefused(t *testing.T) {
	t.Parallel()
	d := healedFolder(t)
	d.expect("kafsck --accept-loss unclean-dmeo f", exit.Usage, "matches no topic")
	for _, flag := range []string{"--down 1", "--dead 1", "--stopped"} {
		d.expect("kafsck --running 1 "+flag+" f", exit.Usage, "contradict")
	}
	d.expect("kafsck --close --partition unclean-demo-0 f", exit.Usage, "all partitions")
	d.expect("ls f", 0, "!stated-2")
	for _, name := range []string{"f/evidence3", "f/evidence-03"} {
		d.expect("cp -a in/stage-c "+name+"; kafsck f", exit.Usage, name, "rename it to f/evidence-3")
		d.expect("rm -r "+name, 0)
	}
}

func TestASelectionSaysNothingAboutTheIncident(t *testing.T) {
	t.Parallel()
	d := healedFolder(t)
	d.expect("kafsck --accept-loss unclean-demo --topic unclean-demo f", 0, "the other partitions were not checked", "!every record")
	d.expect("kafsck --json --topic unclean-demo f", 0, `"missing":0`, `"passed":false`)
}

func TestTheReportOfAnOpenIncidentNamesWhatIsMissing(t *testing.T) {
	t.Parallel()
	healedFolder(t).expect("kafsck report --out r.md f; cat r.md", 0,
		"shows 100 records that the cluster lacks", "Topic unclean-demo still lacks 100 records", "!Nothing needs")
}

func TestGrepSearchesAllEvidenceOfAFolder(t *testing.T) {
	t.Parallel()
	d := healedFolder(t)
	want := d.expect("kafsck grep -c '' --topic unclean-demo in/stage-b in/stage-c && rm -r in", 0)
	if got := d.expect("kafsck grep -c '' --topic unclean-demo f", 0); got != want {
		t.Errorf("the folder has %s records, and its sources had %s", got, want)
	}
	d.expect(`kafsck grep -m1 '\<onlyleader' f`, 0, "broker 1 (evidence-1.kept)")
	d.expect("kafsck grep --topic typo x f", exit.Incomplete, "typo")
}

// The cleaner has already removed most of the lost records from the longest copy.
func TestEveryLostRecordOfACompactedTopicHasAFate(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "busy")
	d.expect("kafsck loss --topic state in/incident; true", 0, "2,823 committed records")
	d.expect("kafsck --topic state --before in/incident in/healed; true", 0, "NOT CLOSED 5 records", "2,818 superseded")
}

// The first release stored no scope. The metadata of the last two rounds are the same.
func TestAnAcceptedLossOfTheFirstReleaseDoesNotGrow(t *testing.T) {
	t.Parallel()
	d := healedFolder(t)
	acceptAsReleased(t, filepath.Join(d.dir, "f"))
	d.expect("cp -a in/stage-c f/evidence-3 && truncate -s 1577 f/evidence-3/*/unclean-demo-0/*.log", 0)
	d.expect("kafsck --close f", exit.Findings, "NOT CLOSED 20 records", "100 accepted")
	d.expect("kafsck --close f; ls f", 0, "NOT CLOSED 20 records", "stated-10", "!stated-11")
}

func TestAChangedSourceDoesNotHideKeptRecords(t *testing.T) {
	t.Parallel()
	const log = "src/broker-1/unclean-demo-0"
	const usesKept = "the kept bundles are used"
	d := deskWith(t, "unclean-election")
	for change, want := range map[string]string{
		"rm -r " + log: usesKept,
		"rm -r " + log + "; cp -a src/broker-2/unclean-demo-0 " + log: usesKept,
		"kafsck repair plan --out f/plan.json src; rm -r " + log:      usesKept,
		"truncate -s 2000 " + log + "/*.log":                          usesKept,
		"truncate -s +100 " + log + "/*.log":                          "!" + usesKept,
	} {
		d.expect("rm -rf src f x.jsonl; cp -a in/stage-b src; kafsck -q --keep f --running 2 src; "+change, 0)
		d.expect("kafsck export --lost --out x.jsonl f", 0, "SAVED 100 ", want)
		d.expect("rm -r src; cp -a in/stage-c src; kafsck f", exit.Findings, "!"+usesKept)
	}
}

func TestARepairInPlaceMayRemoveKeptRecordsFromTheSource(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "unclean-election/stage-b")
	d.expect("cp -a in/. src; printf XXXX | dd of=src/broker-2/unclean-demo-0/"+firstSegment+" bs=1 seek=200 conv=notrunc", 0)
	d.expect("kafsck -q --keep f --stopped src; kafsck repair plan --out f/plan.json f; kafsck repair apply f/plan.json --in-place --confirm truncate", 0)
	d.expect("kafsck f; true", 0, "Checked:", "!the kept bundles are used")
	d.expect("mv f/plan.json .; kafsck f; true", 0, "the kept bundles are used")
}
