package incident_test

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"kafsck/cli/demodata"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/logdir/extent"
)

const (
	epochsOfOrders = "orders-0/leader-epoch-checkpoint"
	logStarts      = "log-start-offset-checkpoint"
)

// fileEdit changes the files of a recording.
type fileEdit func(fstest.MapFS)

// healthyCluster returns three brokers after a clean stop. orders-0 has the epochs 0@0, 1@23, 2@46 and 3@69, which brokers
// 1, 2, 3 and 1 led. Its segments begin at 0, 17, 31, 46, 63 and 77, and it ends at 92.
func healthyCluster(t *testing.T, changes []fileEdit) fstest.MapFS {
	t.Helper()
	example, err := demodata.Example("healthy")
	if err != nil {
		t.Fatal(err)
	}
	files := fstest.MapFS{}
	err = fs.WalkDir(example, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		data, err := fs.ReadFile(example, name)
		files[name] = &fstest.MapFile{Data: data, Mode: info.Mode(), ModTime: info.ModTime()}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, apply := range changes {
		apply(files)
	}
	return files
}

// onBrokers applies an edit to one file of each broker in a list such as "13".
func onBrokers(brokers, file string, edit func(files fstest.MapFS, name string)) fileEdit {
	return func(files fstest.MapFS) {
		for _, id := range brokers {
			edit(files, fmt.Sprintf("broker-%c/%s", id, file))
		}
	}
}

func withLines(brokers, file string, lines ...string) fileEdit {
	return withText(brokers, file, fmt.Sprintf("0\n%d\n", len(lines))+strings.Join(append(lines, ""), "\n"))
}

func withText(brokers, file, text string) fileEdit {
	return onBrokers(brokers, file, func(files fstest.MapFS, name string) { files[name].Data = []byte(text) })
}

func withoutFile(brokers, file string) fileEdit {
	return onBrokers(brokers, file, func(files fstest.MapFS, name string) { delete(files, name) })
}

func datedBack(brokers, file string, by time.Duration) fileEdit {
	return onBrokers(brokers, file, func(files fstest.MapFS, name string) { files[name].ModTime = files[name].ModTime.Add(-by) })
}

func withoutBytes(brokers, file string, from, to int) fileEdit {
	return onBrokers(brokers, file, func(files fstest.MapFS, name string) {
		data := files[name].Data
		files[name].Data = slices.Concat(data[:from], data[min(to, len(data)):])
	})
}

func withOnly(brokers string) fileEdit {
	return func(files fstest.MapFS) {
		for name := range files {
			if id, isBroker := strings.CutPrefix(name, "broker-"); !isBroker || !strings.Contains(brokers, id[:1]) {
				delete(files, name)
			}
		}
	}
}

func withoutTimes(files fstest.MapFS) {
	for _, f := range files {
		f.ModTime = time.Time{}
	}
}

// faultsOf lists the codes of the findings above a note.
func faultsOf(p *model.Partition) string {
	var list []string
	for _, f := range p.Findings {
		if f.Severity > finding.Note {
			list = append(list, string(f.Code))
		}
	}
	slices.Sort(list)
	return strings.Join(slices.Compact(list), " ")
}

func copyOnBroker(t *testing.T, p *model.Partition, id int32) *model.Copy {
	t.Helper()
	at := slices.IndexFunc(p.Copies, func(c *model.Copy) bool { return c.Broker.Is(id) })
	if at < 0 {
		t.Fatalf("broker %d has no copy of %s", id, p.Name)
	}
	return p.Copies[at]
}

func ordersOptions() incident.Options {
	return incident.Options{Files: true, Match: func(topic string, number int32) bool { return topic == "orders" && number == 0 }}
}

func TestALateFirstEpochIsADeletionOnlyIfOneExplainsIt(t *testing.T) {
	begins := func(brokers string, entries ...string) fileEdit {
		return withLines(brokers, epochsOfOrders, entries...)
	}
	killed := withoutFile("123", ".kafka_cleanshutdown")
	linesLag := datedBack("123", logStarts, 30*time.Second)
	const late = "epoch-range-missing epoch-start-wrong"
	for name, tc := range map[string]struct {
		changes []fileEdit
		broker  int32
		want    extent.Strength
		effect  extent.Effect
		faults  string
	}{
		"intact":                       {nil, 2, extent.Refuted, extent.Readable, ""},
		"clean stop":                   {[]fileEdit{begins("2", "3 81")}, 2, extent.Refuted, extent.Readable, late},
		"clean stop of the leader":     {[]fileEdit{begins("1", "3 81"), withOnly("1")}, 1, extent.Proved, extent.InDoubt, "log-start-file-malformed"},
		"clean stop of all":            {[]fileEdit{begins("123", "3 81")}, 2, extent.Proved, extent.InDoubt, "log-start-file-malformed"},
		"clean stop without times":     {[]fileEdit{begins("2", "3 81"), withoutTimes}, 2, extent.Refuted, extent.Readable, late},
		"lines were written later":     {[]fileEdit{begins("2", "3 81"), killed, withOnly("2")}, 2, extent.Possible, extent.InDoubt, late + " log-start-file-malformed"},
		"an old entry above a segment": {[]fileEdit{begins("2", "3 81"), datedBack("2", epochsOfOrders, time.Hour), withOnly("2")}, 2, extent.Refuted, extent.Readable, late},
		"a recent one":                 {[]fileEdit{begins("2", "3 81"), datedBack("2", epochsOfOrders, time.Minute), withOnly("2")}, 2, extent.Possible, extent.InDoubt, late + " log-start-file-malformed"},
		"follower alone":               {[]fileEdit{begins("2", "3 81"), killed, linesLag, withOnly("2")}, 2, extent.Possible, extent.InDoubt, ""},
		"leader alone":                 {[]fileEdit{begins("1", "3 81"), killed, linesLag, withOnly("1")}, 1, extent.Proved, extent.InDoubt, ""},
		"all replicas":                 {[]fileEdit{begins("123", "3 81"), killed, linesLag}, 2, extent.Proved, extent.InDoubt, ""},
		"at an epoch":                  {[]fileEdit{begins("123", "3 69"), killed, linesLag}, 2, extent.Possible, extent.InDoubt, ""},
		"at a segment":                 {[]fileEdit{begins("123", "3 77"), killed, linesLag}, 2, extent.Possible, extent.InDoubt, ""},
		"at a segment, no times":       {[]fileEdit{begins("2", "3 77"), killed, withoutTimes}, 2, extent.Refuted, extent.Readable, late},
		"inside an epoch, no times":    {[]fileEdit{begins("2", "3 81"), killed, withoutTimes}, 2, extent.Possible, extent.InDoubt, ""},
		"another has the line":         {[]fileEdit{begins("123", "3 77"), withLines("13", logStarts, "orders 0 77")}, 2, extent.Proved, extent.InDoubt, "log-start-file-malformed"},
		"no broker has crashed":        {[]fileEdit{begins("123", "2 54", "3 69")}, 2, extent.Proved, extent.InDoubt, "log-start-file-malformed"},
		"empty log starts":             {[]fileEdit{begins("123", "3 81"), withText("123", logStarts, "")}, 2, extent.Proved, extent.InDoubt, "log-start-file-malformed"},
		"missing log starts":           {[]fileEdit{begins("1", "3 81"), withoutFile("1", logStarts), withOnly("1")}, 1, extent.Proved, extent.InDoubt, "log-start-file-malformed"},
		"log starts are cut off": {[]fileEdit{begins("123", "3 81"), withLines("13", logStarts, "orders 0 81"), withText("2", logStarts, "0\n1\norders 0 8")},
			2, extent.Proved, extent.InDoubt, "log-start-file-malformed"},
		"empty, nothing deleted": {[]fileEdit{withText("2", logStarts, "")}, 2, extent.Refuted, extent.Readable, ""},
		"empty, not proved": {[]fileEdit{begins("2", "3 81"), withText("2", logStarts, ""), withOnly("2")}, 2, extent.Possible, extent.InDoubt,
			late + " log-start-file-malformed"},
		"both files are empty": {[]fileEdit{begins("13", "3 81"), withLines("13", logStarts, "orders 0 81"), withText("2", logStarts, ""), withText("2", epochsOfOrders, "")},
			2, extent.Proved, extent.InDoubt, "epoch-file-missing log-start-file-malformed"},
	} {
		p := stories(t, ordersOptions(), healthyCluster(t, tc.changes))["orders-0"]
		x := copyOnBroker(t, p, tc.broker).Extent()
		if x.Latest.Strength != tc.want || x.Effect != tc.effect {
			t.Errorf("%s: got %+v with effect %d, want strength %d with effect %d", name, x.Latest, x.Effect, tc.want, tc.effect)
		}
		if got := faultsOf(p); got != tc.faults {
			t.Errorf("%s: got the findings %q, want %q", name, got, tc.faults)
		}
	}
}

// In each of these, a leader has deleted records that its followers know nothing of.
func TestADeletionThatReachedNoFollowerIsNoDamage(t *testing.T) {
	for stage, want := range map[string]struct {
		broker int32
		effect extent.Effect
	}{
		"leader-killed":     {1, extent.InDoubt},
		"leader-restarted":  {1, extent.InDoubt}, // an election has just rewritten the file
		"followers-stalled": {2, extent.InDoubt},
		"metadata-expired":  {2, extent.Readable},
	} {
		p := stories(t, ordersOptions(), below(fixture.Tree(t, "unshared-deletions"), stage))["orders-0"]
		if x := copyOnBroker(t, p, want.broker).Extent(); !x.Latest.IsPossible() || x.Effect != want.effect {
			t.Errorf("%s: got %+v with effect %d, want a deletion with effect %d", stage, x.Latest, x.Effect, want.effect)
		}
		if got := faultsOf(p); strings.Contains(got, "epoch-") {
			t.Errorf("%s: got the findings %q", stage, got)
		}
	}
}

func TestKafkaDeletesRecordsUnderAnyPolicyButCompact(t *testing.T) {
	for _, name := range []string{"del-0", "none-0"} {
		for _, entry := range []string{"2 70", "2 50"} { // inside epoch 2, and where it begins
			files := fixture.Tree(t, "just-deleted")
			withLines("1", name+"/leader-epoch-checkpoint", entry)(files)
			if got := faultsOf(stories(t, incident.Options{Files: true}, files)[name]); got != "" {
				t.Errorf("%s with the entry %q: got the findings %q", name, entry, got)
			}
		}
	}
}

func TestALogStartAboveTheEndNeedsAnotherFile(t *testing.T) {
	cut := withoutBytes("2", "orders-0/00000000000000000077.log", 0, 1000)
	line := withLines("2", logStarts, "orders 0 92")
	for name, tc := range map[string]struct {
		changes   []fileEdit
		resumesAt int64
	}{
		"no other file":   {[]fileEdit{cut, line}, 77},
		"the epoch file":  {[]fileEdit{cut, line, withLines("2", epochsOfOrders, "3 92")}, 92},
		"another replica": {[]fileEdit{cut, withLines("12", logStarts, "orders 0 92")}, 92},
	} {
		p := stories(t, ordersOptions(), healthyCluster(t, tc.changes))["orders-0"]
		if got := copyOnBroker(t, p, 2).Extent().ResumesAt(); got != tc.resumesAt {
			t.Errorf("%s: the log resumes at %d, want %d", name, got, tc.resumesAt)
		}
		if got := faultsOf(p); strings.Contains(got, string(finding.LogStartBeyondEnd)) != (tc.resumesAt == 77) {
			t.Errorf("%s: got the findings %q", name, got)
		}
	}
}

func TestTheCleanersLineExplainsOnlyTheGapsThatItReaches(t *testing.T) {
	lacksBatch := withoutBytes("2", "orders-0/00000000000000000046.log", 233, 466) // offsets 50–53
	cleaned := func(brokers string, offset int) fileEdit {
		return withLines(brokers, "cleaner-offset-checkpoint", "state 0 48", "state 1 48", fmt.Sprint("orders 0 ", offset))
	}
	for name, tc := range map[string]struct {
		changes []fileEdit
		want    finding.Severity // of the gap; a note stands for none
	}{
		"no line":                  {nil, finding.Damage},
		"in an earlier segment":    {[]fileEdit{cleaned("123", 17)}, finding.Damage},
		"above the log end":        {[]fileEdit{cleaned("2", 9999)}, finding.Damage},
		"at the log start":         {[]fileEdit{cleaned("2", 0)}, finding.Damage},
		"in a malformed file":      {[]fileEdit{cleaned("13", 17), withText("2", "cleaner-offset-checkpoint", "0\n1\norders 0 63\njunk x\n")}, finding.Note},
		"above the gap":            {[]fileEdit{cleaned("123", 63)}, finding.Note},
		"at the gap's segment":     {[]fileEdit{cleaned("123", 46)}, finding.Note},
		"another cleaner is ahead": {[]fileEdit{cleaned("23", 17), cleaned("1", 63)}, finding.Note},
		"a replica is not given":   {[]fileEdit{cleaned("23", 17), withOnly("23")}, finding.Warning},
	} {
		p := stories(t, ordersOptions(), healthyCluster(t, append(tc.changes, lacksBatch)))["orders-0"]
		got := finding.Note
		for _, f := range p.Findings {
			if f.Code == finding.OffsetGap {
				got = min(f.Severity, finding.Damage)
			}
		}
		if got != tc.want {
			t.Errorf("%s: the gap is reported as %v, want %v", name, got, tc.want)
		}
	}
}
