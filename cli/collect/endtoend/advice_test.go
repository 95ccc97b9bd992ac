package endtoend

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

func TestSuggestedCommandsFitBundles(t *testing.T) {
	stage := fixture.Unpack(t, "unclean-election/stage-b")
	kafsck(t, collectAll(t, stage)).want(t, 1, "$ kafsck --keep", "; collect the records to save")
	kafsck(t, "--json", "--keep", filepath.Join(t.TempDir(), "incident-1"), "--running", "2", collectAll(t, stage, "--quick")).want(t, 1, "On broker 1, with a copy", "kafsck collect "+stage+"/broker-1 --tails")
	kafsck(t, collectAll(t, stage, "--quick", "--with-records")).want(t, 1, "start broker 1; export the kept records")
	bundles := collectAll(t, stage, "--with-records")
	kafsck(t, bundles).want(t, 1, "start broker 1; export the kept records")
	kafsck(t, "history", bundles).want(t, 1, "From 3 bundles")

	write(t, stage+"/broker-2/unclean-demo-0/leader-epoch-checkpoint", make([]byte, 20))
	bundles = collectAll(t, stage)
	kafsck(t, "--partition", "unclean-demo-0", bundles).want(t, 1, "$ kafsck collect "+stage+"/broker-1 --tails")
	kafsck(t, collectAll(t, stage, "--with-records")).want(t, 1, "; plan the repair")
}

func TestMissingDetailIsNoAgreement(t *testing.T) {
	bundles := collectAll(t, writeCluster(t, longLog{to: 3000}, longLog{to: 3000, rewritten: 1777}), littleDetail...)
	for verb, next := range map[string]string{"diff": "Verdict and steps: kafsck ", "predict leader": "On broker 2: Collect the missing detail"} {
		r := kafsck(t, append(strings.Fields(verb), bundles)...).want(t, 2, "lack the detail", next)
		if strings.Contains(r.out, "agree") || strings.Contains(r.out, "leader's log is missing") {
			t.Errorf("%s:\n%s", verb, r.out)
		}
	}
}

func TestOneNewBundleForEachBroker(t *testing.T) {
	fixture.SkipUnlessExhaustive(t, "unpacks the busy recording")
	root := fixture.Unpack(t, "busy")
	bundles := collectAll(t, root+"/healthy-frozen", "--detail", "1KiB")
	// The logs are cleaned between the two rounds.
	secondRound(t, root+"/healthy-hot", bundles, kafsck(t, "--json", bundles))
	out := kafsck(t, bundles).want(t, 2, "all earlier bundles").out
	commands := regexp.MustCompile(`On broker (\d):(?s:.*?) kafsck (collect .*--whole.*--whole.*)`).FindAllStringSubmatch(out, -1)
	if len(commands) != 3 {
		t.Fatalf("want one command for each of three brokers:\n%s", out)
	}
	t.Chdir(bundles)
	for _, c := range commands {
		for _, old := range must(filepath.Glob("broker-" + c[1] + ".*")) {
			must(0, os.Remove(old))
		}
		kafsck(t, strings.Fields(c[2])...).want(t, 0)
	}
	if out := kafsck(t, bundles).out; strings.Contains(out, "collect again") {
		t.Errorf("the advice is repeated:\n%s", out)
	}
}

func TestSinceRaisesNoFalseWarning(t *testing.T) {
	for _, stage := range []string{"compaction/stage1-clean", "transactions/stage2-clean"} {
		name, part, _ := strings.Cut(stage, "/")
		bundles := collectAll(t, filepath.Join(fixture.Unpack(t, name), part), "--since", "1s")
		if out := kafsck(t, "check", bundles).out; strings.Contains(out, "cleaner-position") || strings.Contains(out, "producer-snapshot-content") || !strings.Contains(out, "older") {
			t.Errorf("%s:\n%s", stage, out)
		}
	}
}

func TestInterruptedBundleIsNamedAsSuch(t *testing.T) {
	bundles := collectAll(t, writeCluster(t, longLog{to: 100}, longLog{to: 100}))
	whole := must(os.ReadFile(bundles + "/broker-2.kafsck"))
	write(t, bundles+"/broker-3.kafsck.partial", whole[:len(whole)/2])
	kafsck(t, bundles).want(t, 2, "broker-3.kafsck.partial", "resumes it")
}

func TestBundleNamesABackupThatWasNotRead(t *testing.T) {
	disk := fixture.Unpack(t, "release-2b8ba7c6/disk") // the paths in its journal are placeholders
	out := filepath.Join(t.TempDir(), "1.kafsck")
	kafsck(t, "collect", filepath.Join(disk, "broker-1"), "--out", out).want(t, 2, "this backup may show a loss, and was not read")
	kafsck(t, out).want(t, 2, "NOT READ", "this backup may show a loss")
}
