package incident_test

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/predict"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/logdir"
	"kafsck/verdict"
)

const frozenMs = 1798250524396 // the time of the last transaction in zookeeper-busy/healthy-frozen

type treeEdit func(fstest.MapFS)

func writing(name string, data []byte) treeEdit {
	return func(tree fstest.MapFS) { tree[name] = &fstest.MapFile{Data: data, Mode: 0o644} }
}

func removing(prefixes ...string) treeEdit {
	return func(tree fstest.MapFS) {
		maps.DeleteFunc(tree, func(name string, _ *fstest.MapFile) bool {
			return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
		})
	}
}

func flipping(name string, pos int) treeEdit {
	return func(tree fstest.MapFS) { flipByte(tree, name, pos) }
}

// nodeStarts returns the findings above a note as "code severity", and the effects of each node's own start.
func nodeStarts(t *testing.T, tree fstest.MapFS, opt incident.Options) (found []string, effects map[int32]verdict.StartEffects, advice string) {
	t.Helper()
	opt.Files = true
	inc := openWith(t, tree, opt)
	for _, f := range inc.Findings() {
		if f.Severity > finding.Note {
			found, advice = append(found, string(f.Code)+" "+f.Severity.String()), advice+f.Next
		}
	}
	starts, err := inc.Start(t.Context(), predict.StartOptions{StartOptions: broker.StartOptions{Only: func(*logdir.Partition) bool { return false }}})
	if err != nil || len(inc.Errors) > 0 {
		t.Fatal(err, inc.Errors)
	}
	effects = map[int32]verdict.StartEffects{}
	for _, b := range starts.Brokers {
		effects[b.Broker.ID] = verdict.NodeEffects(b)
	}
	return found, effects, advice
}

// frozenBroker is one broker's meta.properties and ZooKeeper's files, which is all that these starts depend on.
func frozenBroker(t *testing.T) fstest.MapFS {
	tree := below(fixture.Tree(t, "zookeeper-busy"), "healthy-frozen")
	maps.DeleteFunc(tree, func(name string, _ *fstest.MapFile) bool {
		return !strings.HasPrefix(name, busyZooKeeper) && name != "broker-1/meta.properties"
	})
	return tree
}

func TestStartOfZooKeeper(t *testing.T) {
	const one, two, three = busyZooKeeper, "zookeeper-2/version-2/", "zookeeper-3/version-2/"
	const damaged, incomplete, epoch, differ = "zookeeper-damaged damage", "zookeeper-incomplete damage", "zookeeper-epoch damage", "zookeeper-members-differ damage"
	const blocked, fails = verdict.StartBlocked, verdict.StartFails
	ensemble := func(tree fstest.MapFS) { maps.Copy(tree, fixture.Tree(t, "zookeeper-ensemble")) }
	newEpoch := writing(one+"log.200000001", logtest.ZooKeeperLog(0x200000001, frozenMs, "/other", ""))
	emptied := func(dir string) treeEdit {
		return func(tree fstest.MapFS) { removing(dir)(tree); writing(dir+"currentEpoch", []byte("0"))(tree) }
	}
	for _, c := range []struct {
		name    string
		changes []treeEdit
		found   []string
		effects verdict.StartEffects
		advice  string // a number or a command that the operator types
	}{
		{name: "healthy"},
		{"no snapshot", []treeEdit{removing(one + "snapshot.")}, []string{incomplete}, blocked, "Start ZooKeeper with -Dzookeeper.snapshot.trust.empty"},
		{"no snapshot, and the first log purged", []treeEdit{removing(one+"snapshot.", one+"log.1")}, []string{incomplete}, blocked, "Do not use -Dzookeeper.snapshot.trust.empty"},
		{"no snapshot, and a gap", []treeEdit{removing(one+"snapshot.", one+"log.4e")}, []string{incomplete}, blocked, "Do not use -Dzookeeper.snapshot.trust.empty"},
		{"a new server's snapshot under purged logs", []treeEdit{removing(one+"snapshot.4c", one+"snapshot.ab", one+"log.1")},
			[]string{"zookeeper-cluster-id damage", "zookeeper-incomplete warning"}, fails, ""},
		{"empty log", []treeEdit{writing(one+"log.c6", nil)}, []string{damaged}, blocked, "log.c6"},
		{"half a header, renamed", []treeEdit{writing(one+"log.c6.bak", []byte("ZKLG"))}, []string{damaged}, blocked, "log.c6.bak"},
		{name: "a log with only its header", changes: []treeEdit{writing(one+"log.c6", logtest.ZooKeeperLog(0xc6, 0, "/other", "")[:16])}},
		{name: "an empty log before the snapshot's", changes: []treeEdit{writing(one+"log.1", nil)}},
		{"a wrong checksum that the snapshot covers", []treeEdit{flipping(one+"log.4e", 40)}, []string{damaged}, blocked, "head -c 16 log.4e"},
		{"a wrong checksum in an older log", []treeEdit{flipping(one+"log.1", 40)}, []string{"zookeeper-damaged warning"}, 0, ""},
		{"epoch behind", []treeEdit{newEpoch, writing(one+"currentEpoch", []byte("1")), writing(one+"acceptedEpoch", []byte("2"))}, []string{epoch}, blocked, "2 into currentEpoch"},
		{name: "epoch reached", changes: []treeEdit{newEpoch, writing(one+"currentEpoch", []byte("2\n")), writing(one+"acceptedEpoch", []byte("2"))}},
		{"emptied", []treeEdit{removing(one+"log.", one+"snapshot.4c", one+"snapshot.ab"), writing(one+"log.1", logtest.ZooKeeperLog(1, frozenMs, "/other", ""))},
			[]string{"zookeeper-cluster-id damage"}, fails, ""},

		{name: "ensemble", changes: []treeEdit{ensemble}},
		{"one member fails", []treeEdit{ensemble, writing(two+"acceptedEpoch", nil)}, []string{epoch}, 0, "2 into acceptedEpoch"},
		{"two members fail", []treeEdit{ensemble, writing(two+"acceptedEpoch", []byte("1")), writing(three+"log.100000009", nil)}, []string{epoch, damaged}, blocked, ""},
		{"the only given member of three fails", []treeEdit{ensemble, removing(two, three), writing(one+"currentEpoch", []byte("1"))}, []string{epoch}, 0, ""},
		{name: "one member is empty", changes: []treeEdit{ensemble, emptied(three)}},
		{"two members are empty", []treeEdit{ensemble, emptied(two), emptied(three)}, []string{differ, differ}, 0, ""},
		{"members with different changes at one zxid", []treeEdit{ensemble, removing(three),
			writing(one+"log.200000003", logtest.ZooKeeperLog(0x200000003, frozenMs, "/admin/delete_topics/safe", "")),
			writing(two+"log.200000003", logtest.ZooKeeperLog(0x200000003, frozenMs, "/other", ""))}, []string{differ}, 0, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			tree := frozenBroker(t)
			for _, apply := range c.changes {
				apply(tree)
			}
			found, effects, advice := nodeStarts(t, tree, incident.Options{})
			if !slices.Equal(found, c.found) || effects[1] != c.effects || !strings.Contains(advice, c.advice) {
				t.Errorf("findings %q, effects %b, advice %q", found, effects[1], advice)
			}
		})
	}
}

func TestControllerThatBeginsAMigration(t *testing.T) {
	migrate := map[string]string{"process.roles": "controller", "node.id": "3000", "controller.quorum.voters": "3000@localhost:9093", "zookeeper.metadata.migration.enable": "true"}
	plain := maps.Clone(migrate)
	delete(plain, "zookeeper.metadata.migration.enable")
	left := func(offset string) treeEdit {
		return writing(busyZooKeeper+"log.c6", logtest.ZooKeeperLog(0xc6, frozenMs, "/migration", `{"version":0,"kraft_metadata_offset":`+offset+`}`))
	}
	for _, c := range []struct {
		name       string
		changes    []treeEdit
		properties map[string]string
		found      []string
		effects    verdict.StartEffects
	}{
		{name: "first step", properties: migrate},
		{name: "nothing was copied yet", changes: []treeEdit{left("-1")}, properties: migrate},
		{"tried again", []treeEdit{left("412")}, migrate, []string{"zookeeper-migration-left damage"}, verdict.StartForgets},
		{"tried again, without properties", []treeEdit{left("412")}, nil, []string{"zookeeper-migration-left damage"}, verdict.StartForgets},
		{"no controller", []treeEdit{left("412"), removing("controller/")}, nil, []string{"zookeeper-migration-left warning"}, 0},
		{"no ZooKeeper", []treeEdit{removing(busyZooKeeper)}, migrate, []string{"start-unsafe damage"}, verdict.StartMayFail},
		{"not configured to migrate", nil, plain, []string{"voter-lost-state warning"}, verdict.StartForgets},
	} {
		tree := frozenBroker(t)
		meta := bytes.Replace(tree["broker-1/meta.properties"].Data, []byte("broker.id=1"), []byte("node.id=3000"), 1)
		writing("controller/meta.properties", bytes.Replace(meta, []byte("version=0"), []byte("version=1"), 1))(tree)
		tree["broker-1/t-0/00000000000000000000.log"] = &fstest.MapFile{}
		for _, apply := range c.changes {
			apply(tree)
		}
		if found, effects, _ := nodeStarts(t, tree, incident.Options{ServerProperties: c.properties}); !slices.Equal(found, c.found) || effects[3000] != c.effects || effects[1] != 0 {
			t.Errorf("%s: findings %q, effects %v", c.name, found, effects)
		}
	}
}
