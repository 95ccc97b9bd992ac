package incident_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/format/bundle"
	"kafsck/format/serverlog"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/verdict"
)

// unflushedTruth says where the logs were cut, and which acknowledged offsets the final read did not return.
type unflushedTruth struct {
	Running []int32
	Cuts    []struct {
		Partition                      string
		Start, HighWatermarkCheckpoint int64
	}
	Partitions map[string]struct {
		Lost   int64
		Ranges [][2]int64
	}
}

func (x *unflushedTruth) isLost(partition string, offset int64) bool {
	return slices.ContainsFunc(x.Partitions[partition].Ranges, func(r [2]int64) bool { return r[0] <= offset && offset < r[1] })
}

func serverLogsIn(t *testing.T, tree fstest.MapFS) (files []*serverlog.File) {
	for _, name := range slices.Sorted(maps.Keys(tree)) {
		if strings.HasPrefix(name, "logs/") && path.Ext(name) == ".log" {
			f, err := serverlog.Read(t.Context(), name, bytes.NewReader(tree[name].Data), serverlog.Options{Broker: -1})
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, f)
		}
	}
	return files
}

// judgeUnflushed judges a stage either with the files of kafsck prestart or with the server logs, or with both. edit may
// change what those files say.
func judgeUnflushed(t *testing.T, stage string, kept, logged bool, edit func(*bundle.LogEnd)) (map[string]*model.Partition, *unflushedTruth) {
	tree := below(fixture.Tree(t, "unflushed"), stage)
	truth := new(unflushedTruth)
	if err := json.Unmarshal(tree["truth.json"].Data, truth); err != nil {
		t.Fatal(err)
	}
	opener := &logdir.Opener{Context: t.Context()}
	t.Cleanup(func() { opener.Close() })
	c, err := logdir.Discover([]string{fixture.Unpack(t, "unflushed/"+stage+"/disks")}, logdir.Options{Opener: opener, IgnorePrestart: !kept})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	for _, d := range c.LogDirs() {
		for _, f := range d.PrestartFiles {
			for _, l := range f.Logs {
				edit(l.LogEnd)
			}
		}
	}
	opt := incident.Options{Compare: true, Running: truth.Running}
	if logged {
		opt.ServerLogs = serverLogsIn(t, tree)
	}
	partitions := map[string]*model.Partition{}
	for p := range incident.Open(c, opt).Partitions(t.Context()) {
		if !verdict.IsInternal(p.Topic) {
			partitions[p.Name] = p
		}
	}
	return partitions, truth
}

func asRecorded(*bundle.LogEnd) {}

func TestLossesAgreeWithTheAcknowledgements(t *testing.T) {
	for _, stage := range []string{"not-fenced", "fetched-again", "elected", "truncated", "expired", "alone", "cut-shutdown", "single", "failover-expired"} {
		for _, kept := range []bool{true, false} {
			t.Run(fmt.Sprint(stage, " with prestart ", kept), func(t *testing.T) {
				partitions, truth := judgeUnflushed(t, stage, kept, true, asRecorded)
				for _, p := range partitions {
					checkAgainstAcknowledged(t, p, truth)
					wasRemoved := stage == "alone" && p.Topic == "u-rf3" // the release that recorded it had deleted those files
					if kept && !wasRemoved && p.Ruling.Leader != nil {
						checkWatermarksUsed(t, p, truth)
					}
				}
			})
		}
	}
}

func checkAgainstAcknowledged(t *testing.T, p *model.Partition, truth *unflushedTruth) {
	lost := truth.Partitions[p.Name].Lost
	total := verdict.Total(p.Topic, p.Losses).Lost()
	if isExact := total.Ranges > 0 && !total.AtLeast; total.Records > lost || (isExact && total.Records < lost) {
		t.Errorf("%s: got %s, want a true count or bound of %d", p.Name, total.Phrase(""), lost)
	}
	for _, l := range p.Losses {
		if l.From == nil || l.To == nil {
			continue
		}
		for _, offset := range []int64{*l.From, *l.To - 1} {
			if isLost := truth.isLost(p.Name, offset); l.Counts() != isLost {
				t.Errorf("%s offset %d: committed is %q, want it to count: %t", p.Name, offset, l.Committed, isLost)
			}
		}
	}
}

func checkWatermarksUsed(t *testing.T, p *model.Partition, truth *unflushedTruth) {
	for _, cut := range truth.Cuts {
		for offset := cut.Start; cut.Partition == p.Name && offset < cut.HighWatermarkCheckpoint; offset++ {
			isProved := slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Committed == commitment.Yes && l.Overlaps(offset, offset+1) })
			if truth.isLost(p.Name, offset) && !isProved {
				t.Errorf("%s: want offset %d proved lost by the high watermark %d", p.Name, offset, cut.HighWatermarkCheckpoint)
				break
			}
		}
	}
}

func TestServerLogsAndCommitsShowALossWithoutPrestart(t *testing.T) {
	for stage, names := range map[string][]string{
		"expired": {"c-fresh-0", "b-group-0", "e-group-0"}, "cut-shutdown": {"u-rf3-0"}, "alone": {"g-alone-0"}, "single": {"torn-0"},
	} {
		partitions, _ := judgeUnflushed(t, stage, false, true, asRecorded)
		for _, name := range names {
			if (verdict.Question{LossOnly: true}).Of(partitions[name]).Class == verdict.OK {
				t.Errorf("%s %s is OK, want a loss or a doubt", stage, name)
			}
		}
	}
}

func TestAStoredGradeYieldsToOtherEvidence(t *testing.T) {
	neverCommitted := func(l *bundle.LogEnd) {
		l.Grade = &bundle.Grade{NeverCommitted: []bundle.GradedRange{{To: l.Last.End, Claim: "the election was clean"}}}
	}
	for _, c := range []struct {
		why, stage, partition string
		logged                bool
		want                  commitment.Grade
	}{
		{"nothing else is left", "failover-expired", "orders-0", false, commitment.No},
		{"a high watermark", "expired", "c-classic-0", false, commitment.Yes},
		{"an unclean election in a server log", "expired", "c-fresh-0", true, commitment.Unknown},
		{"the metadata", "truncated", "c-fresh-0", false, commitment.Yes},
	} {
		partitions, _ := judgeUnflushed(t, c.stage, true, c.logged, neverCommitted)
		if losses := partitions[c.partition].Losses; len(losses) != 1 || losses[0].Committed != c.want {
			t.Errorf("%s: got %s, want one range graded %q", c.why, lossLines(losses, true), c.want)
		}
	}
}
