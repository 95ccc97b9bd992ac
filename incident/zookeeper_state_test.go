package incident_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

const busyZooKeeper = "zookeeper-1/version-2/"

func openWith(t *testing.T, tree fstest.MapFS, opt incident.Options) *incident.Incident {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return incident.Open(c, opt)
}

// moveZooKeeper gives ZooKeeper's files new directories. An empty directory removes the file.
func moveZooKeeper(tree fstest.MapFS, to func(name string) (dir string)) {
	for _, old := range slices.Collect(maps.Keys(tree)) {
		if name, ok := strings.CutPrefix(old, busyZooKeeper); ok {
			file := tree[old]
			delete(tree, old)
			if dir := to(name); dir != "" {
				tree[dir+name] = file
			}
		}
	}
}

func flipByte(tree fstest.MapFS, name string, pos int) {
	data := bytes.Clone(tree[name].Data)
	data[pos] ^= 0x40
	tree[name] = &fstest.MapFile{Data: data, ModTime: tree[name].ModTime}
}

func TestZooKeeperLayoutsGiveTheSameLeadersAndLosses(t *testing.T) {
	recording := fixture.Tree(t, "zookeeper-busy")
	var truth struct {
		Partitions map[string]struct{ Leader int32 }
	}
	if err := json.Unmarshal(recording["incident/zookeeper-truth.json"].Data, &truth); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name     string
		change   func(fstest.MapFS)
		findings map[finding.Code]finding.Severity
	}{
		{name: "as recorded", change: func(fstest.MapFS) {}},
		{name: "separate dataLogDir", change: func(tree fstest.MapFS) {
			moveZooKeeper(tree, func(name string) string { return "zk/" + name[:3] + "/version-2/" })
		}},
		{name: "purged", change: func(tree fstest.MapFS) {
			for _, name := range []string{"log.1", "log.4e", "snapshot.0", "snapshot.4c"} {
				delete(tree, busyZooKeeper+name)
			}
		}},
		{name: "members that lag", change: func(tree fstest.MapFS) {
			for name, file := range below(recording, "healthy-frozen/zookeeper-1") {
				tree["zookeeper-0/"+name], tree["zookeeper-2/"+name] = file, file
			}
		}},
		{name: "newest snapshot damaged", findings: map[finding.Code]finding.Severity{finding.ZooKeeperDamaged: finding.Warning},
			change: func(tree fstest.MapFS) { flipByte(tree, busyZooKeeper+"snapshot.187", 5000) }},
		{name: "last transaction damaged", findings: map[finding.Code]finding.Severity{finding.ZooKeeperDamaged: finding.Damage, finding.ZooKeeperIncomplete: finding.Warning},
			change: func(tree fstest.MapFS) {
				flipByte(tree, busyZooKeeper+"log.18b", len(bytes.TrimRight(tree[busyZooKeeper+"log.18b"].Data, "\x00"))-3)
			}},
	} {
		t.Run(c.name, func(t *testing.T) {
			tree := below(recording, "incident")
			c.change(tree)
			inc := openWith(t, tree, incident.Options{Compare: true, Files: true, Match: func(topic string, n int32) bool { return n == 0 && (topic == "orders" || topic == "safe") }})
			got := map[finding.Code]finding.Severity{}
			for _, f := range inc.Findings() {
				if f.Severity > finding.Note {
					got[f.Code] = f.Severity
				}
			}
			if !maps.Equal(got, c.findings) || len(inc.Errors) > 0 {
				t.Errorf("findings %v, errors %v", got, inc.Errors)
			}
			partitions := slices.Collect(inc.Partitions(t.Context()))
			orders, safe := partitions[0], partitions[1]
			if orders.Ruling.Guess || orders.Ruling.Leader.ID != truth.Partitions[orders.Name].Leader || safe.Ruling.Leader != nil || len(safe.Losses) > 0 {
				t.Fatalf("orders %+v, safe %+v", orders.Ruling, safe.Ruling)
			}
			lost, cited := int64(0), false
			for _, l := range orders.Losses {
				if l.Cause == model.CauseUnclean && l.Committed == commitment.Yes {
					lost += *l.Records
				}
				cited = cited || slices.ContainsFunc(l.Evidence, func(e commitment.Evidence) bool { return path.Base(e.Source) == "log.f9, zxid 0xfa" })
			}
			if lost != 594 || !cited {
				t.Errorf("%d records lost, evidence cites the log: %v", lost, cited)
			}
		})
	}
}

func TestZooKeeperWithHalfItsFiles(t *testing.T) {
	for _, kept := range []string{"snapshot.", "log.1e5"} {
		tree := below(fixture.Tree(t, "zookeeper-busy"), "healed")
		maps.DeleteFunc(tree, func(name string, _ *fstest.MapFile) bool {
			return strings.HasPrefix(name, busyZooKeeper) && !strings.HasPrefix(name, busyZooKeeper+kept)
		})
		inc := openWith(t, tree, incident.Options{Files: true})
		reported := slices.ContainsFunc(inc.Findings(), func(f finding.Finding) bool { return f.Code == finding.ZooKeeperIncomplete })
		if hasState := inc.Clusters[0].State != nil; !reported || hasState != (kept == "snapshot.") {
			t.Errorf("only %s: reported %v, state %v", kept, reported, hasState)
		}
	}
}

func TestMigrationUsesTheSideInCharge(t *testing.T) {
	const none, zooKeeper, kraft = "none", "ZooKeeper", "KRaft"
	for _, c := range []struct{ stage, without, source, newestTopic string }{
		{"waiting", "", zooKeeper, "before"},
		{"waiting", "zookeeper/", none, ""},
		{"dual-write", "", kraft, "during"},
		{"dual-write", "__cluster_metadata", none, ""},
		{"finished", "", kraft, "after"},
		{"reverted", "", zooKeeper, "after"},
	} {
		tree := below(fixture.Tree(t, "zookeeper-migration"), c.stage)
		maps.DeleteFunc(tree, func(name string, _ *fstest.MapFile) bool { return c.without != "" && strings.Contains(name, c.without) })
		inc := openWith(t, tree, incident.Options{Compare: true, Files: true})
		cl, source := inc.Clusters[0], none
		if cl.StateFromZooKeeper() {
			source = zooKeeper
		} else if cl.State != nil {
			source = kraft
		}
		if source != c.source || cl.State != nil && len(cl.State.TopicByName(c.newestTopic)) != 1 || cl.UsesZooKeeper() != (c.stage == "waiting" || c.stage == "reverted") {
			t.Errorf("%s without %q: source %s, uses ZooKeeper %v", c.stage, c.without, source, cl.UsesZooKeeper())
		}
		found := inc.Findings()
		for p := range inc.Partitions(t.Context()) {
			if found = append(found, p.Findings...); p.Ruling.Guess != (source == none) {
				t.Errorf("%s without %q: %s has %+v", c.stage, c.without, p.Name, p.Ruling)
			}
		}
		for _, f := range found {
			if f.Severity > finding.Note && c.without == "" {
				t.Errorf("%s: %s: %s", c.stage, f.Code, f.Summary)
			}
		}
	}
}
