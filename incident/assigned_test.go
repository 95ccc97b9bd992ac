package incident_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

func openTree(t *testing.T, tree fstest.MapFS, opt incident.Options) *incident.Incident {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return incident.Open(c, opt)
}

func TestMissingReplicas(t *testing.T) {
	disks := fixture.Tree(t, "recovery-disks")
	intact := below(disks, "unregistered")
	lacking := func(parts ...string) fstest.MapFS {
		return without(intact, func(name string) bool {
			return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(name+"/", part) })
		})
	}
	onDisk := 0
	for p := range openTree(t, intact, incident.Options{}).Case.AllPartitions() {
		if strings.HasPrefix(p.Dir, "broker-2/d1/") && p.State == logdir.Live {
			onDisk++
		}
	}
	again := func(topic string, _ int32) bool { return topic == "again" }
	for name, c := range map[string]struct {
		tree   fstest.MapFS
		match  func(string, int32) bool
		broker string
		count  int
	}{
		"all disks":                {tree: intact},
		"a broker left out":        {tree: lacking("broker-2/")},
		"a topic left out":         {tree: lacking("/orders-")},
		"a disk left out":          {tree: lacking("broker-2/d1/"), broker: "2", count: onDisk},
		"an empty disk":            {tree: below(disks, "jbod-empty"), broker: "3", count: 10},
		"a formatted disk":         {tree: below(disks, "jbod-formatted"), broker: "3", count: 10},
		"one topic of such a disk": {tree: below(disks, "jbod-formatted"), match: again, broker: "3", count: 1},
	} {
		got := slices.DeleteFunc(openTree(t, c.tree, incident.Options{Files: true, Match: c.match}).Findings(), func(f finding.Finding) bool { return f.Code != finding.ReplicasMissing })
		if len(got) != min(c.count, 1) || c.count > 0 && (got[0].Count != c.count || got[0].At.Broker != c.broker) {
			t.Errorf("%s: %+v, want %d on broker %q", name, got, c.count, c.broker)
		}
	}
}

// Broker 1 was stopped before the leader deleted the records that it has, and its cleaner had set lost
// records aside in several files.
func TestStoppedFollowerOfARecordedElection(t *testing.T) {
	selected := func(topic string, _ int32) bool { return topic == "state" || topic == "counter-counts-repartition" }
	inc := openTree(t, below(fixture.Tree(t, "recovery-unclean-election"), "incident"), incident.Options{Compare: true, Match: selected})
	var files []string
	for p := range inc.Partitions(t.Context()) {
		if p.Topic != "state" && slices.ContainsFunc(p.Divergences, func(d model.Divergence) bool { return d.Kind != diff.Behind }) {
			t.Errorf("%s: a follower that ends below the leader's log start is not just behind: %+v", p.Name, p.Divergences)
		}
		for _, l := range p.Losses {
			for _, f := range l.Files {
				files = append(files, f.File)
			}
		}
	}
	want := []string{
		"broker-1/d1/state-0/00000000000000000148.log.deleted",
		"broker-1/d1/state-0/00000000000000000275.log.deleted",
		"broker-1/d0/state-1/00000000000000000273.log.deleted",
	}
	if !slices.Equal(files, want) {
		t.Errorf("the lost records are said to be in %q, want %q", files, want)
	}
}
