package cli

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/cli/statement"
	"kafsck/incident"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/plan"
)

// readingCommands returns each command that reads log directories without a terminal, with its required arguments.
func readingCommands() (commands [][]string) {
	verbs := request.Verbs{}
	listVerbs(newRootCommand(&console.App{}), verbs)
	required := map[string][]string{"grep": {""}, "predict catchup": {"--follower", "1"}}
	others := []string{"tui", "salvage", "repair epochs", "report"} // they need a terminal, or write files
	for verb, takes := range verbs {
		if takes[statement.Broker] && !slices.Contains(others, verb) {
			commands = append(commands, append(strings.Fields(verb), required[verb]...))
		}
	}
	return commands
}

func TestEveryCommandTakesEveryFormOfPath(t *testing.T) {
	disks := filepath.Join(t.TempDir(), "disks")
	runWith(t, []int{0}, "demo", "healthy", "--extract", disks)
	properties := filepath.Join(t.TempDir(), "server.properties")
	write(t, properties, "log.dirs="+strings.Join(glob(t, disks, "broker-*"), ",")+"\n")
	// These forms have no records, or are not named as a repair needs them.
	refusing := map[string][]string{
		"*/orders-0/leader-epoch-checkpoint": {"export", "grep", "stats", "repair plan"},
		"*/replication-offset-checkpoint":    {"export", "grep", "stats", "repair plan"},
		"server.properties":                  {"repair"},
	}
	forms := map[string][]string{"folder": {disks}, "server.properties": {properties}}
	for _, pattern := range []string{"broker-*", "broker-*/[^.]*", "*/orders-0", "*/orders-0/*", "*/orders-0/leader-epoch-checkpoint", "*/replication-offset-checkpoint"} {
		forms[pattern] = glob(t, disks, pattern)
	}
	for name, paths := range forms {
		for _, command := range readingCommands() {
			want := 0
			if slices.Contains(refusing[name], strings.TrimSpace(strings.Join(command, " "))) {
				want = 2
			}
			if code, out, errs := kafsck(slices.Concat(command, paths)...); code != want {
				t.Errorf("%q on %s: exit code %d, want %d\n%.200s%.200s", command, name, code, want, errs, out)
			}
		}
	}
}

func TestPartitionDirectoriesAnswerAsTheFilterDoes(t *testing.T) {
	for recording, partition := range map[string]string{"unclean-election/stage-b": "unclean-demo-0", "unclean-election/stage-c": "unclean-demo-0", "one-broker/killed": "payments-1"} {
		disks := fixture.Unpack(t, recording)
		for _, verb := range []string{"verdict", "loss", "check", "diff"} {
			wantCode, want, _ := kafsck(slices.Concat([]string{verb, "--json", "--partition", partition}, glob(t, disks, "broker-*"))...)
			for _, form := range []string{"", "*", "*.log", "leader-epoch-checkpoint"} {
				code, got, _ := kafsck(slices.Concat([]string{verb, "--json"}, glob(t, disks, "broker-*", partition, form))...)
				if code != wantCode || !reflect.DeepEqual(ofType(t, got, "loss", "finding", "divergence"), ofType(t, want, "loss", "finding", "divergence")) {
					t.Errorf("%s on %s/%s of %s: exit code %d, want %d, or other lines", verb, partition, form, recording, code, wantCode)
				}
			}
		}
	}
}

func TestEvidenceIsNotExported(t *testing.T) {
	disks := fixture.Unpack(t, "one-broker/killed")
	type source struct {
		Partition string
		Broker    int
	}
	out := runWith(t, []int{0}, "export", disks+"/broker-1/orders-2", disks+"/broker-3/orders-0")
	if got := slices.Compact(typedLines[source](t, out, "record")); !slices.Equal(got, []source{{"orders-0", 3}, {"orders-2", 1}}) {
		t.Errorf("exported %v", got)
	}
}

func TestNoArgumentIsIgnored(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/single")
	runWith(t, []int{64}, "-v", dir)
	for _, filter := range []string{"--partition orders-1", `--where partition=="orders-1"`} {
		expectProse(t, "dump "+filter, dir+"/replication-offset-checkpoint", 0, "orders 1 ", "!orders 0 ")
	}
}

func TestOldFolderIsAnEarlierCopy(t *testing.T) {
	for name, lost := range map[string]string{"newfolder": "LOST 90 ", "newdisk": "LOST 80 ", "reformatted": "LOST 150 "} {
		disks := fixture.Unpack(t, "new-folder/"+name)
		expectProse(t, "verdict", disks, 1, lost, "is an earlier copy", "!DAMAGED")
		folder := filepath.Join(t.TempDir(), "incident")
		runWith(t, []int{1}, "--keep", folder, disks)
		expectProse(t, "verdict", filepath.Join(folder, "evidence-1.kept"), 1, lost)
	}
	expectProse(t, "verdict", fixture.Unpack(t, "new-folder/twodisks"), 1, "two directories", "!earlier copy")
}

func TestUndecidedFoldersAreAskedAbout(t *testing.T) {
	disks := fixture.Unpack(t, "new-folder/newfolder")
	dirs := glob(t, disks, "kafka", "*")
	for _, dir := range dirs {
		rewrite(t, dir+"/meta.properties", func(b []byte) []byte { return []byte(strings.ReplaceAll(string(b), "UTC", "")) })
	}
	expectProse(t, "verdict", disks, 1, "LOST 90 ")
	for _, log := range glob(t, dirs[1], "*", "*.log") {
		must(t, os.Truncate(log, 0))
	}
	if code, text := prose(disks); code&2 == 0 || !strings.Contains(text, "add .old") {
		t.Errorf("exit code %d: %s", code, text)
	}
	rename(t, dirs[0], dirs[0]+".old")
	expectProse(t, "verdict", disks, 1, `\.old" is an earlier copy`)
}

func TestClosingCheckCountsPartOfABatch(t *testing.T) {
	root := fixture.Unpack(t, "new-folder")
	out := runWith(t, []int{1}, "--json", "--before", root+"/before", glob(t, root, "newfolder/kafka/*")[1], root+"/newfolder/zookeeper")
	if got := typedLines[struct{ Missing int }](t, out, "closing"); len(got) != 1 || got[0].Missing != 90 {
		t.Errorf("got %v, want 90 missing records", got)
	}
}

func TestBackupSuppliesADamagedBatch(t *testing.T) {
	dir := fixture.Unpack(t, "one-broker/single")
	rename(t, fixture.Unpack(t, "one-broker/single"), dir+".bak")
	editing("orders-1/*.log", 0, func(b []byte) []byte { return append(b[:900], withFlippedBit(b[900:])...) })(t, dir)
	expectProse(t, "repair --dry-run "+dir, dir+".bak", 1, "take-from-sibling", "no record is lost")
}

func TestBuildGivesTheActionsOfTheCommand(t *testing.T) {
	disks := fixture.Unpack(t, "pipelines/zero-pages")
	c := sure(logdir.Discover([]string{disks}, logdir.Options{}))
	defer c.Close()
	got := sure(repair.Build(t.Context(), incident.Open(c, incident.Options{Files: true}), repair.BuildOptions{}))
	_, out, _ := kafsck("repair", "plan", "--json", disks)
	want := typedLines[plan.Plan](t, out, "repair-plan")[0]
	isSame := func(a, b plan.Action) bool {
		return a.Kind == b.Kind && a.Dir == b.Dir && len(a.Edits) == len(b.Edits)
	}
	if len(want.Actions) == 0 || !slices.EqualFunc(got.Actions, want.Actions, isSame) {
		t.Errorf("got %d actions, want the %d of the command", len(got.Actions), len(want.Actions))
	}
}

func TestDiffOfTwoFollowersNeedsNoLeader(t *testing.T) {
	disks := fixture.Unpack(t, "epoch-history/stage-b")
	expectProse(t, "diff "+disks+"/broker-1/epochs-0", disks+"/broker-3/epochs-0", 0, "!UNDETERMINED")
}

func TestPlanShowsOldEntryBesideNew(t *testing.T) {
	dir := fixture.Unpack(t, "epoch-history/stage-b/broker-1")
	file := dir + "/epochs-0/leader-epoch-checkpoint"
	write(t, file, strings.Replace(fileText(t, file), "4 110", "4 99", 1))
	for _, path := range []string{file, dir} {
		expectProse(t, "repair --dry-run", path, 1, "4@99 becomes 4@110")
	}
}

func TestBackupOfAFolderThatIsNoLongerRegistered(t *testing.T) {
	disks := fixture.Unpack(t, "new-folder/newdisk")
	must(t, os.RemoveAll(disks+"/broker-2/data"))
	const old = "/broker-2/kraft-logs"
	rename(t, fixture.Unpack(t, "new-folder/newdisk")+old, disks+old+".bak")
	if _, text := prose(disks); !strings.Contains(text, `kraft-logs.bak" is an earlier copy`) {
		t.Error(text)
	}
}
