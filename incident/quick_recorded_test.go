package incident_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"testing"
	"testing/fstest"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/predict"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
)

// incidentArchives are the archives in which every fault is one that Kafka or a power cut made.
var incidentArchives = append([]string{
	"base", "busy", "busy-elections", "commits-lost", "consumers", "crashes", "hard-crash", "hot-copies", "hw-truncation-loss", "hw-truncation-oldformat",
	"recovery-compacted", "recovery-disks", "recovery-power-loss", "recovery-recovered", "recovery-unclean-election", "short-power-cut", "static-unclean", "tiered",
}, fixture.Names...)

var nodeFolder = regexp.MustCompile(`/(broker|node|controller)-[^/]*(/.*)?$`)

// clustersIn returns the folders of an archive that each hold one copy of a cluster.
func clustersIn(tree fstest.MapFS) []string {
	found := map[string]bool{}
	for name := range tree {
		if path.Base(name) == "meta.properties" {
			found[nodeFolder.ReplaceAllString(path.Dir(name), "")] = true
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// judgedWithPredictions judges all partitions with every stage. probeBytes is 0 for a full run.
func judgedWithPredictions(t *testing.T, fsys rofs.FS, probeBytes int64) []*model.Partition {
	t.Helper()
	c, err := logdir.DiscoverFS(fsys, "case", logdir.Options{})
	if err != nil {
		return nil // some of the damaged cases have nothing to judge
	}
	t.Cleanup(func() { c.Close() })
	inc := incident.Open(c, incident.Options{Compare: true, Files: true, Transactions: true, Quick: probeBytes > 0, QuickProbeBytes: probeBytes,
		Leadership: &model.LeaderOptions{Version: broker.Latest}})
	starts, err := inc.Start(t.Context(), predict.StartOptions{StartOptions: broker.StartOptions{Version: broker.Latest}})
	if err != nil {
		t.Fatal(err)
	}
	inc.ExpectStarts(starts)
	return slices.Collect(inc.Partitions(t.Context()))
}

// answers returns what a quick run must get right about a partition, by subject.
func answers(t *testing.T, p *model.Partition) map[string]string {
	t.Helper()
	out := map[string]string{}
	add := func(subject string, values ...any) {
		text, err := json.Marshal(values)
		if err != nil {
			t.Fatal(err)
		}
		out[subject] += string(text)
	}
	add("losses", p.Losses, p.Candidates, p.Undetermined)
	add("leader", p.Ruling.Leader, p.Ruling.Judged, p.Ruling.Policy)
	for _, d := range p.Divergences {
		add("divergences", d.Divergence)
	}
	for _, c := range p.Copies {
		if l := c.Log; c.Readable() {
			add("logs", l.LogStartOffset, l.LogEndOffset, l.Lineage, l.Bytes)
			add("open transactions", l.FirstUnstableOffset(), len(l.Txns.Open))
		}
	}
	if p.Leadership != nil {
		for _, c := range p.Leadership.Candidates {
			add("elections", c.Losses)
		}
	}
	for _, s := range p.Starts {
		if l := s.Loaded; l != nil {
			add("starts", l.Outcome, l.LogStartOffset, l.LogEndOffset, l.HighWatermark, l.LastStableOffset, l.Epochs, l.ScanBytes, s.Cut)
		}
	}
	return out
}

// faultIsUnread reports whether the full run found something wrong in a range that the quick run skipped.
func faultIsUnread(full, quick *model.Partition) bool {
	for i, c := range quick.Copies {
		if !c.Readable() || !full.Copies[i].Readable() {
			continue
		}
		for _, u := range c.Log.Unread {
			damaged := slices.ContainsFunc(full.Copies[i].Log.Anomalies.Kept, func(a anomaly.Anomaly) bool {
				return a.File == nil && a.Segment == u.Segment && u.Position <= a.Position && a.Position < u.End()
			})
			differs := slices.ContainsFunc(full.Divergences, func(d model.Divergence) bool { return d.From < u.To && u.From < d.To })
			if damaged || differs {
				return true
			}
		}
	}
	return false
}

// compareQuick fails unless the quick run has the answers of the full run. If excuseUnread is true, it accepts a
// difference whose cause was not read, provided that the quick run states no loss that the full run lacks.
// It returns how many bytes were skipped.
func compareQuick(t *testing.T, name string, fsys rofs.FS, probeBytes int64, excuseUnread bool) (skipped int64) {
	t.Helper()
	fullRun := judgedWithPredictions(t, fsys, 0)
	for i, quick := range judgedWithPredictions(t, fsys, probeBytes) {
		full := fullRun[i]
		for _, c := range quick.Copies {
			if c.Readable() {
				skipped += c.Log.UnreadBytes()
			}
		}
		want, got := answers(t, full), answers(t, quick)
		if !maps.Equal(want, got) && excuseUnread && faultIsUnread(full, quick) {
			t.Logf("%s, %s: the fault was not read (same losses: %t)", name, quick.Name, want["losses"] == got["losses"])
			if l := lossTakenBack(full, quick); l != "" {
				t.Errorf("%s, %s: the full run takes back the loss of %s", name, quick.Name, l)
			}
			continue
		}
		for subject := range want {
			if want[subject] != got[subject] {
				t.Errorf("%s, %s: the %s differ:\nfull  %.700s\nquick %.700s", name, quick.Name, subject, want[subject], got[subject])
			}
		}
		for _, f := range quick.Findings {
			if !slices.ContainsFunc(full.Findings, func(x finding.Finding) bool { return x.Code == f.Code }) {
				t.Errorf("%s, %s: only the quick run finds %s", name, quick.Name, f.Code)
			}
		}
	}
	return skipped
}

// lossTakenBack returns an offset that only the quick run reports as lost, or "".
func lossTakenBack(full, quick *model.Partition) string {
	for _, l := range quick.Losses {
		if l.From == nil || l.To == nil {
			continue
		}
		for offset := *l.From; offset < min(*l.To, *l.From+10_000); offset++ {
			if !slices.ContainsFunc(full.Losses, func(x model.Loss) bool {
				return x.From != nil && *x.From <= offset && (x.To == nil || offset < *x.To)
			}) {
				return fmt.Sprint("offset ", offset)
			}
		}
	}
	return ""
}

// The recorded logs are tiny, so the probes are made as small as possible to have bytes skipped at all.
func TestQuickOnRecordings(t *testing.T) {
	archives, every := []string{"unclean-election", "divergence", "pairs"}, 6
	if fixture.Exhaustive() {
		archives, every = append([]string{"cases", "pairs"}, incidentArchives...), 1
	}
	var skipped int64
	clusters, withSkips := 0, 0
	for _, archive := range archives {
		tree, damaged := fixture.Tree(t, archive), !slices.Contains(incidentArchives, archive)
		for i, folder := range clustersIn(tree) {
			if damaged && i%every != 0 {
				continue
			}
			n := compareQuick(t, archive+"/"+folder, rofs.FromFS(below(tree, folder)), 1, damaged)
			if skipped, clusters = skipped+n, clusters+1; n > 0 {
				withSkips++
			}
		}
	}
	if t.Logf("%d bytes skipped in %d of %d clusters", skipped, withSkips, clusters); withSkips < clusters/4 {
		t.Error("too few bytes were skipped to test anything")
	}
}
