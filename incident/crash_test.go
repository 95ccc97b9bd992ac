package incident_test

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"kafsck/format/serverlog"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/fixture"
	"kafsck/verdict"
)

// powerCuts are recordings of one cluster before and after its start.
var powerCuts = []struct{ fixture, before, after string }{
	{"recovery-power-loss", "power", "power-restarted"},
	{"crashes", "combined-3.9/power", "combined-3.9/restarted"},
	{"crashes", "separate-4.4/power", "separate-4.4/restarted"},
}

// What is predicted before the start holds against what Kafka then did.
func TestPowerCutBeforeAndAfterTheStart(t *testing.T) {
	for _, cut := range powerCuts {
		tree := fixture.Tree(t, cut.fixture)
		after, truncated := stories(t, incident.Options{}, below(tree, cut.after)), 0
		for name, p := range stories(t, predictWith("4.4"), below(tree, cut.before)) {
			pending, past := p.PendingCrash(), after[name].OpenCrash()
			if pending == nil || !pending.Open() || past == nil || past.Pending {
				t.Errorf("%s %s: before the start %+v, after it %+v", cut.before, name, pending, past)
				continue
			}
			if (verdict.Question{LossOnly: true}).Of(after[name]).Status&verdict.Incomplete == 0 {
				t.Errorf("%s %s: not undetermined", cut.after, name)
			}
			if !slices.ContainsFunc(past.Processes, func(x model.Process) bool { return pending.Same([]string{x.String()}) }) {
				t.Errorf("%s %s: %v and %v are not the same crash", cut.before, name, pending.Processes, past.Processes)
			}
			if !slices.Contains(pending.MayLead, past.Leader) {
				t.Errorf("%s %s: Kafka elected %d, not one of %v", cut.before, name, past.Leader, pending.MayLead)
			}
			// Every offset that the elected log lacks and another had is reported as at risk.
			elected := p.Live()[slices.IndexFunc(p.Live(), func(c *model.Copy) bool { return c.Broker.ID == past.Leader })]
			for offset := elected.Log.LogEndOffset; offset < *pending.End; offset++ {
				truncated++
				if !slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return p.AwaitsStart(&l) && *l.From <= offset && offset < *l.To }) {
					t.Errorf("%s %s: offset %d was truncated and is not at risk", cut.before, name, offset)
					break
				}
			}
			// The longest log loses just what no replica has.
			best, gone := verdict.ChooseLeader(p).Lost.Lost(), verdict.Total(p.Topic, p.LostSoFar()).Lost()
			if best.All() != gone.All() {
				t.Errorf("%s %s: the best leader loses %+v, but %+v are on no replica", cut.before, name, best, gone)
			}
		}
		if truncated == 0 {
			t.Errorf("%s: the start truncated nothing", cut.before)
		}
	}
}

// A copy keeps its answer whether its file times are those of a real power cut or of the copying.
func TestUnrecordedPowerCutNeedsNoFileTimes(t *testing.T) {
	tree := fstest.MapFS{}
	for name, f := range below(fixture.Tree(t, "recovery-power-loss"), "power") {
		tree[name] = &fstest.MapFile{Data: f.Data, Mode: f.Mode, ModTime: time.Unix(1_900_000_000, 0)}
	}
	for _, gone := range []string{"none", "broker-3/"} {
		opt := incident.Options{Match: func(topic string, _ int32) bool { return topic == "orders" }}
		for name, p := range stories(t, opt, without(tree, func(name string) bool { return strings.HasPrefix(name, gone) })) {
			if c := p.PendingCrash(); c == nil || c.Recorded || !p.NeedsExtension() {
				t.Errorf("%s without %s: %+v", name, gone, c)
			}
		}
	}
}

func TestNoCrashWhileAnInSyncReplicaSurvives(t *testing.T) {
	for _, at := range [][2]string{
		{"busy", "healthy-frozen"}, {"busy", "healthy-hot"}, {"hot-copies", "reverse-order"}, {"hot-copies", "fast"},
		{"epoch-history", "stage-c"}, {"replica-rebuild", "stage-c"}, {"static-unclean", "copies"}, {"recovery-disks", "unregistered"},
		{"crashes", "followers-just-truncated"}, {"crashes", "followers-just-rejoined"}, {"crashes", "stopped-one-by-one-3.9"},
	} {
		h := theHistory(t, openCase(t, incident.Options{}, below(fixture.Tree(t, at[0]), at[1])).Histories(history.HistoryOptions{}))
		for _, p := range h.Partitions {
			// Before the followers rejoined, their brokers had been killed.
			if slices.ContainsFunc(p.Crashes, func(c model.Crash) bool { return c.Pending || at[1] != "followers-just-rejoined" }) {
				t.Errorf("%v %s: %+v", at, p.Name, p.Crashes)
			}
		}
	}
}

func TestCrashOfTheOnlyReplicaIsUndetermined(t *testing.T) {
	crashes := 0
	for name, p := range stories(t, incident.Options{}, below(fixture.Tree(t, "cleaner-swap"), "stage-c")) {
		crashes += len(p.Crashes)
		if status := (verdict.Question{LossOnly: true}).Of(p).Status; status != verdict.StatusOf(false, len(p.Crashes) > 0) {
			t.Errorf("%s: status %d, crashes %+v", name, status, p.Crashes)
		}
	}
	if crashes == 0 {
		t.Error("the killed broker gets no remark")
	}
}

func TestEvidenceSettlesACrash(t *testing.T) {
	tree := fixture.Tree(t, "recovery-power-loss")
	acks, err := commitment.ReadAcks(bytes.NewReader(tree["truth-at-power/acks.jsonl"].Data), "acks", false)
	if err != nil {
		t.Fatal(err)
	}
	logs := func(replace ...string) (files []*serverlog.File) {
		for _, name := range []string{"server-1.log", "server-3.log"} {
			text := strings.NewReplacer(replace...).Replace(string(tree["server-logs-restarted/"+name].Data))
			f, err := serverlog.Read(context.Background(), name, strings.NewReader(text), serverlog.Options{Broker: -1})
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, f)
		}
		return files
	}
	for _, c := range []struct {
		opt  incident.Options
		want map[string]string
	}{
		{incident.Options{Acks: acks}, map[string]string{"orders-0": model.SettledByAcks, "orders-2": model.SettledByAcks, "__transaction_state-1": ""}},
		// Broker 1 had the longest log of orders-2, so nobody truncated it. Its end is lost all the same.
		{incident.Options{ServerLogs: logs()}, map[string]string{"orders-0": model.SettledByTruncation, "orders-2": ""}},
		{incident.Options{ServerLogs: logs("Recovering 10 logs", "Skipping recovery of 10 logs", "since no clean", "since clean")}, map[string]string{"orders-2": model.SettledByCleanStart}},
	} {
		c.opt.Match = func(topic string, _ int32) bool { return topic == "orders" || topic == "__transaction_state" }
		all := stories(t, c.opt, below(tree, "power-restarted"))
		for name, want := range c.want {
			if crashes := all[name].Crashes; len(crashes) != 1 || crashes[0].SettledBy != want {
				t.Errorf("%s: %+v, want it settled by %q", name, crashes, want)
			}
		}
	}
}

// Acknowledgements below the log start cannot be checked, so they prove nothing about a crash there.
func TestAcksDoNotSettleACrashThatRetentionHasPassed(t *testing.T) {
	recording := fixture.Tree(t, "recovery-power-loss")
	acks, err := commitment.ReadAcks(bytes.NewReader(recording["truth-at-power/acks.jsonl"].Data), "acks", true)
	if err != nil {
		t.Fatal(err)
	}
	tree := below(recording, "power-restarted")
	for name := range tree {
		if strings.HasSuffix(name, "/log-start-offset-checkpoint") {
			tree[name] = &fstest.MapFile{Data: []byte("0\n1\norders 0 2786\n")}
		}
	}
	opt := incident.Options{Acks: acks, Match: func(topic string, partition int32) bool { return topic == "orders" && partition == 0 }}
	if p := stories(t, opt, tree)["orders-0"]; p.OpenCrash() == nil {
		t.Errorf("crashes %+v", p.Crashes)
	}
}

func TestFailoverWouldLoseAKey(t *testing.T) {
	opt := predictWith("4.4")
	opt.Match = func(topic string, partition int32) bool { return topic == "state" && partition == 2 }
	p := stories(t, opt, below(fixture.Tree(t, "busy"), "healed"))["state-2"]
	for _, c := range p.Leadership.Candidates {
		if lacks := c.Holes == 1 && slices.Equal(c.HoleKeys, []string{"k21"}); lacks == c.Leads {
			t.Errorf("broker %s lacks %d records with keys %q", c.Copy.Broker.Name, c.Holes, c.HoleKeys)
		}
	}
	if !verdict.ChooseLeader(p).Findings {
		t.Error("no exit bit")
	}
}

// The steps are those that were followed between the two copies, on a cluster whose controller
// stayed up. Broker 1 had stopped cleanly, and brokers 2 and 3 were killed.
func TestStepsWaitForEveryCrashedMemberOfTheELR(t *testing.T) {
	tree := below(fixture.Tree(t, "crashes"), "crashed-elr")
	var plans predict.Plans
	up := stories(t, incident.Options{}, below(tree, "up"))
	for name, p := range stories(t, predictWith("4.4"), below(tree, "down")) {
		plans.Add(p)
		if got, want := p.Leadership.Recommended().Copy.Broker, *up[name].Ruling.Leader; got != want {
			t.Errorf("%s: broker %s is recommended, Kafka elected broker %s", name, got.Name, want.Name)
		}
		if open := name != "mixed-0"; (p.OpenCrash() != nil) != open || (up[name].OpenCrash() != nil) != open {
			t.Errorf("%s: crashes %+v, then %+v", name, p.Crashes, up[name].Crashes)
		}
	}
	var started []int32
	for _, s := range plans[0].Course().Starts {
		started = append(started, s.Broker)
		if len(s.Resumed) == 1 && s.Resumed[0].Name == "both-0" && slices.Contains(started, 2) && slices.Contains(started, 3) {
			return
		}
	}
	t.Errorf("no step waits for both-0 after brokers 2 and 3: %+v", plans[0].Course().Starts)
}
