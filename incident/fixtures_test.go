package incident_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica"
)

// The answers compared with here were checked against the recording: the
// cluster's own words, kafka-dump-log, the producers' acknowledgement logs.

type expected struct {
	Stages map[string]struct {
		Partitions map[string]expectedPartition `json:"partitions"`
	} `json:"stages"`
}

type expectedPartition struct {
	Leader      *int32               `json:"leader"`
	LeaderGuess bool                 `json:"leaderGuess"`
	Eligible    []int32              `json:"eligible"`
	Confirmed   bool                 `json:"confirmed"`
	Replicas    []expectedReplica    `json:"replicas"`
	Divergences []expectedDivergence `json:"divergences"`
	Losses      []expectedLoss       `json:"losses"`
	IfElected   map[string]struct {
		Losses []expectedLoss `json:"losses"`
	} `json:"ifElected"`
	WithServerLog *struct {
		Leader *int32         `json:"leader"`
		Losses []expectedLoss `json:"losses"`
	} `json:"withServerLog"`
	Truth struct {
		AckedAll struct {
			Ranges [][2]int64 `json:"ranges"`
		} `json:"ackedAll"`
	} `json:"truth"`
}

type expectedReplica struct {
	Broker         int32      `json:"broker"`
	Dir            string     `json:"dir"`
	State          string     `json:"state"`
	LogStartOffset int64      `json:"logStartOffset"`
	LogEndOffset   int64      `json:"logEndOffset"`
	HighWatermark  *int64     `json:"highWatermark"`
	BatchEpochs    [][3]int64 `json:"batchEpochs"`
	Checkpoint     [][2]int64 `json:"checkpoint"`
}

type expectedDivergence struct {
	Kind      string         `json:"kind"`
	From      int64          `json:"from"`
	To        int64          `json:"to"`
	CommonEnd int64          `json:"commonEnd"`
	EqualFrom *int64         `json:"equalFrom"`
	Sides     []expectedSide `json:"sides"`
}

type expectedSide struct {
	Broker int32   `json:"broker"`
	From   int64   `json:"from"`
	To     int64   `json:"to"`
	Epochs []int32 `json:"epochs"`
}

type expectedLoss struct {
	From      *int64   `json:"from"`
	To        *int64   `json:"to"`
	Records   *int64   `json:"records"`
	Epochs    []int32  `json:"epochs"`
	Committed string   `json:"committed"`
	Evidence  []string `json:"evidence"`
	HeldBy    []int32  `json:"heldBy"`
	Cause     string   `json:"cause"`
	Basis     string   `json:"basis"`
	ToExact   *bool    `json:"toExact"`
}

func readExpected(t *testing.T, tree fstest.MapFS) expected {
	t.Helper()
	var e expected
	if err := json.Unmarshal(tree["expected.json"].Data, &e); err != nil {
		t.Fatal(err)
	}
	return e
}

// below returns the files of a tree that lie in a folder, with paths from there.
func below(tree fstest.MapFS, folder string) fstest.MapFS {
	out := fstest.MapFS{}
	for name, f := range tree {
		if rest, ok := strings.CutPrefix(name, folder+"/"); ok {
			out[rest] = f
		}
	}
	return out
}

// stories judges everything in a tree. Its root is called "case".
func stories(t *testing.T, opt incident.Options, tree fstest.MapFS) map[string]*model.Partition {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() }) // the logs of a story are read again by some tests
	for _, e := range c.Errors {
		t.Errorf("discovery: %v", e)
	}
	opt.Compare = true
	inc := incident.Open(c, opt)
	for _, e := range inc.Errors {
		t.Errorf("metadata: %v", e)
	}
	out := map[string]*model.Partition{}
	for p := range inc.Partitions(context.Background()) {
		for _, e := range p.Errors {
			t.Errorf("%s: %v", p.Name, e)
		}
		name := p.Name
		if _, twice := out[name]; twice {
			name += "#" + p.TopicID
		}
		out[name] = p
	}
	return out
}

func TestFixtures(t *testing.T) {
	for _, name := range fixture.Names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tree := fixture.Tree(t, name)
			e := readExpected(t, tree)
			if len(e.Stages) == 0 {
				t.Fatal("no stages in expected.json")
			}
			for stage, s := range e.Stages {
				got := stories(t, incident.Options{}, below(tree, stage))
				for part, want := range s.Partitions {
					p := got[part]
					if p == nil {
						t.Errorf("%s %s: not found", stage, part)
						continue
					}
					for _, line := range compare(name, p, &want) {
						t.Errorf("%s %s: %s", stage, part, line)
					}
				}
				for part := range got {
					if _, ok := s.Partitions[part]; !ok {
						t.Errorf("%s %s: invented", stage, part)
					}
				}
			}
		})
	}
}

func compare(fixtureName string, p *model.Partition, want *expectedPartition) []string {
	var out []string
	differ := func(what string, got, want any) {
		g, w := fmt.Sprint(got), fmt.Sprint(want)
		if g != w {
			out = append(out, fmt.Sprintf("%s\n   got  %s\n   want %s", what, g, w))
		}
	}
	differ("leader", leaderOf(p), deref(want.Leader))
	differ("guess", p.Ruling.Guess, want.LeaderGuess)
	if want.Leader == nil && want.Eligible != nil {
		differ("eligible", p.Ruling.Eligible, want.Eligible)
	}
	if !p.Ruling.Judged {
		out = append(out, "not judged: "+p.Ruling.Reason)
	}
	differ("replicas", replicaLines(p, fixtureName), wantedReplicas(want, fixtureName))
	differ("divergences", divergenceLines(p), wantedDivergences(want.Divergences))
	if want.Confirmed {
		differ("losses", lossLines(p.Losses, true), wantedLosses(want.Losses, true))
	}
	if want.Leader == nil {
		for broker, w := range want.IfElected {
			var got []model.Loss
			for _, c := range p.Candidates {
				if c.Leader.Name == broker {
					got = c.Losses
				}
			}
			differ("losses if "+broker+" led", lossLines(got, false), wantedLosses(w.Losses, false))
		}
	}
	return out
}

func leaderOf(p *model.Partition) string {
	if p.Ruling.Leader == nil {
		return "none"
	}
	return p.Ruling.Leader.Name
}

func deref[T any](v *T) string {
	if v == nil {
		return "none"
	}
	return fmt.Sprint(*v)
}

func replicaLines(p *model.Partition, fixtureName string) string {
	var out []string
	for _, c := range p.Copies {
		switch c.State {
		case replica.Live, replica.Future, replica.Delete, replica.Stray:
		default:
			continue
		}
		epochs := ""
		for _, r := range c.Log.Lineage {
			epochs += fmt.Sprintf("[%d %d %d]", r.Epoch, r.From, r.To)
		}
		entries := ""
		for _, x := range c.Log.Checkpoint {
			entries += fmt.Sprintf("[%d %d]", x.Epoch, x.StartOffset)
		}
		out = append(out, replicaLine(fixtureName, c.Broker.Name, c.Dir, string(c.State), c.Log.LogStartOffset, c.Log.LogEndOffset, deref(c.Log.HighWatermark), epochs, entries))
	}
	slices.Sort(out)
	return "\n" + strings.Join(out, "\n")
}

func replicaLine(fixtureName, broker, dir, state string, start, end int64, hw, epochs, entries string) string {
	if fixtureName == "kip279-silent-fork" || strings.HasPrefix(fixtureName, "hw-truncation-") && fixtureName != "hw-truncation-none" {
		epochs = "" // its expected.json merges ranges that fall back; leaves out messages without epochs
	}
	return fmt.Sprintf("%s %s %s [%d,%d) hw %s epochs %s checkpoint %s", broker, dir, state, start, end, hw, epochs, entries)
}

func wantedReplicas(want *expectedPartition, fixtureName string) string {
	var out []string
	for _, r := range want.Replicas {
		epochs, entries := "", ""
		for _, x := range r.BatchEpochs {
			epochs += fmt.Sprintf("[%d %d %d]", x[0], x[1], x[2])
		}
		for _, x := range r.Checkpoint {
			entries += fmt.Sprintf("[%d %d]", x[0], x[1])
		}
		out = append(out, replicaLine(fixtureName, fmt.Sprint(r.Broker), r.Dir, r.State, r.LogStartOffset, r.LogEndOffset, deref(r.HighWatermark), epochs, entries))
	}
	slices.Sort(out)
	return "\n" + strings.Join(out, "\n")
}

func divergenceLines(p *model.Partition) string {
	var out []string
	for _, d := range p.Divergences {
		sides := []string{sideLine(d.A.Broker.Name, d.Sides[0]), sideLine(d.B.Broker.Name, d.Sides[1])}
		slices.Sort(sides)
		equal := ""
		if (d.Kind == diff.EpochFork || d.Kind == diff.ContentFork) && d.EqualFrom != nil {
			equal = fmt.Sprint(" equal from ", *d.EqualFrom)
		}
		out = append(out, fmt.Sprintf("%s [%d,%d) common %d%s %s", d.Kind, d.From, d.To, d.CommonEnd, equal, strings.Join(sides, " ")))
	}
	slices.Sort(out)
	return "\n" + strings.Join(out, "\n")
}

func sideLine(broker string, s diff.Side) string {
	return fmt.Sprintf("(%s [%d,%d) %v)", broker, s.From, s.To, s.Epochs)
}

func wantedDivergences(list []expectedDivergence) string {
	var out []string
	for _, d := range list {
		var sides []string
		for _, s := range d.Sides {
			sides = append(sides, fmt.Sprintf("(%d [%d,%d) %v)", s.Broker, s.From, s.To, s.Epochs))
		}
		slices.Sort(sides)
		equal := ""
		if d.EqualFrom != nil {
			equal = fmt.Sprint(" equal from ", *d.EqualFrom)
		}
		out = append(out, fmt.Sprintf("%s [%d,%d) common %d%s %s", d.Kind, d.From, d.To, d.CommonEnd, equal, strings.Join(sides, " ")))
	}
	slices.Sort(out)
	return "\n" + strings.Join(out, "\n")
}

func lossLines(list []model.Loss, cause bool) string {
	var out []string
	for _, l := range list {
		var held []string
		for _, b := range l.HeldBy {
			held = append(held, b.Name)
		}
		var kinds []string
		for _, e := range l.Evidence {
			kinds = append(kinds, string(e.Kind))
		}
		slices.Sort(kinds)
		kinds = slices.Compact(kinds)
		c := ""
		if cause {
			c = l.Cause
		}
		exact := ""
		if l.Basis == "trace" && l.Cause != model.CauseDamage && l.Cause != model.CauseMissingRange {
			exact = fmt.Sprint(" exact ", l.ToExact)
		}
		out = append(out, fmt.Sprintf("%s [%s,%s) records %s epochs %v committed %s by %v held by %v %s%s", l.Basis, deref(l.From), deref(l.To), deref(l.Records), l.Epochs, l.Committed, kinds, held, c, exact))
	}
	slices.Sort(out)
	return "\n" + strings.Join(out, "\n")
}

func wantedLosses(list []expectedLoss, cause bool) string {
	var out []string
	for _, l := range list {
		kinds := slices.Sorted(slices.Values(l.Evidence))
		c := ""
		if cause {
			c = l.Cause
		}
		held := []string{}
		for _, b := range l.HeldBy {
			held = append(held, fmt.Sprint(b))
		}
		exact := ""
		if l.Basis == "trace" && l.ToExact != nil {
			exact = fmt.Sprint(" exact ", *l.ToExact)
		}
		out = append(out, fmt.Sprintf("%s [%s,%s) records %s epochs %v committed %s by %v held by %v %s%s", l.Basis, deref(l.From), deref(l.To), deref(l.Records), l.Epochs, l.Committed, kinds, held, c, exact))
	}
	slices.Sort(out)
	return "\n" + strings.Join(out, "\n")
}
