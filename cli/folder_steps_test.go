package cli

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"kafsck/internal/exit"
	"kafsck/internal/fixture"
)

// The broker starts on its own directory, so that only the folder has the records afterwards.
func TestTheExportFollowsTheStart(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "unclean-election")
	const export = "kafsck export --lost --out incident-1/lost.jsonl incident-1"
	d.expect("kafsck in/stage-b", exit.Findings, "Later: say which brokers were running; start broker 1; export the kept records")
	d.expect("kafsck --full in/stage-b", exit.Findings, "Later: ", "!kafsck export", "!kafsck-restore", "!--before", "!--known")
	d.expect("kafsck --keep incident-1 --running 2 in/stage-b", exit.Findings, "1. Start broker 1", "!DO NOT START", "in force: --running 2")
	d.expect("kafsck export -q --lost --out early.jsonl in/stage-b && rm -r in/stage-b && mv in/stage-c in/stage-b", 0)
	d.expect("kafsck incident-1", exit.Findings, "$ "+export, "!in force")
	d.expect(export, 0, "SAVED 100 lost records", "$ kafsck-restore incident-1", "!Start broker")
	described := func(file string) string { return d.expect("grep lost-partition "+file, 0) }
	if early, late := described("early.jsonl"), described("incident-1/lost.jsonl"); early != late {
		t.Errorf("before the start the export says\n%safter it\n%s", early, late)
	}
	d.expect("kafsck incident-1", exit.Findings, "$ kafsck-restore incident-1", "!kafsck export")
	d.expect("kafsck --accept-loss unclean-demo --close incident-1", 0, "CLOSED", "!kafsck-restore")
	d.expect("echo junk > in/stage-b/broker-1/unclean-demo-0/leader-epoch-checkpoint; kafsck incident-1", exit.Findings, "is closed", "$ kafsck in/stage-b")
}

func TestRecordsThatAreNotKeptAreExportedBeforeTheStart(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "unclean-election/stage-b")
	d.expect("kafsck --keep incident-1 --keep-limit 1KiB --running 2 in", exit.Findings, "DO NOT START", "$ kafsck export --lost")
}

func TestTheStepsEndIfTheRecordsWereNeverCollected(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "unclean-election")
	d.expect("kafsck --keep incident-1 --running 2 "+collectNodes(t, d.dir+"/in/stage-b", "--quick"), exit.Findings, "--tails")
	d.expect("mv in/stage-c incident-1/evidence-2; kafsck incident-1", exit.Findings, "cannot be saved", "--accept-loss", "!kafsck export")
}

func TestAFolderIsNeverReadAsPlainInputs(t *testing.T) {
	t.Parallel()
	d := deskWith(t, "unclean-election/stage-b")
	d.expect("kafsck -q --keep incident-1 in; tar cf sent.tar incident-1; kafsck sent.tar", exit.Usage, "has to be unpacked")
	d.expect("kafsck --close incident-1 in", exit.Usage, "incident-1/evidence-2")
	d.expect("rm incident-1/incident.json; kafsck incident-1", exit.Incomplete, "incident.json is absent")
	d.expect("kafsck --before in in", exit.Usage, "compared with itself")
}

// After the start, the kept bundles are all that an export has.
func TestKeptBundlesGiveTheExportOfTheOriginals(t *testing.T) {
	t.Parallel()
	stages := []string{"drills/fork-in-damage", "drills/two-lost-markers"}
	if fixture.Exhaustive() {
		stages = slices.Concat(smallStages, largeStages)
	}
	record := regexp.MustCompile(`(?m)^\{"type":"record".*?("partition":"[^"]*").*?("offset":\d+)`)
	for _, chosen := range stages {
		stage, flags, _ := strings.Cut(chosen, " ")
		t.Run(stage, func(t *testing.T) {
			t.Parallel()
			d := deskWith(t, stage)
			exportAfter := func(command string) (records []string) {
				_, out, _ := shellIn(t, d.dir, command+"; kafsck export --lost f")
				for _, m := range record.FindAllStringSubmatch(out, -1) {
					records = append(records, m[1]+m[2])
				}
				if n := strings.Count(out, `{"type":"record"`); n != len(records) {
					t.Fatalf("%d of %d records were recognised", len(records), n)
				}
				slices.Sort(records)
				return records
			}
			if want, got := exportAfter("kafsck -q --keep f "+flags+" in"), exportAfter("rm -r in"); !slices.Equal(got, want) {
				t.Errorf("%d records from the kept bundles, %d from the originals", len(got), len(want))
			}
		})
	}
}
