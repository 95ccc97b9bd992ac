package incident_test

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/incident/predict"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/logdir"
	"kafsck/verdict"
)

func TestStoredSettingsAreValidatedAsTheReleaseDoes(t *testing.T) {
	for _, c := range []struct {
		value   string
		release broker.Version
		fails   bool
	}{
		{"0", broker.Version{Major: 3, Minor: 2}, false}, {"0", broker.Version{Major: 3, Minor: 3}, true}, {"1", broker.Version{Major: 3, Minor: 9}, false},
		{"0", broker.Version{}, false}, // the cluster may still run a release that accepts it
		{"often", broker.Version{}, true},
	} {
		tree := frozenBroker(t)
		tree["broker-1/safe-0/00000000000000000000.log"] = &fstest.MapFile{}
		writing(busyZooKeeper+"log.c6", logtest.ZooKeeperLog(0xc6, frozenMs, "/config/topics/orders", `{"version":1,"config":{"flush.messages":"`+c.value+`"}}`))(tree)
		inc := openWith(t, tree, incident.Options{Files: true, Release: c.release})
		starts, err := inc.Start(t.Context(), predict.StartOptions{})
		if err != nil {
			t.Fatal(err)
		}
		reported := slices.ContainsFunc(inc.Findings(), func(f finding.Finding) bool { return f.Code == finding.StartUnsafe })
		if aborts := starts.Brokers[0].Outcome == broker.BrokerAborts; aborts != c.fails || reported != c.fails {
			t.Errorf("%+v: aborts %v, reported %v", c, aborts, reported)
		}
		// The cluster runs 3.9, which changes no topic through ZooKeeper.
		if advice := starts.Brokers[0].Advice; strings.Contains(advice, "kafka-configs.sh --bootstrap-server") != c.fails {
			t.Errorf("%+v: %q", c, advice)
		}
	}
}

func TestServerPropertiesAreValidatedAsTheReleaseDoes(t *testing.T) {
	for _, c := range []struct {
		segmentBytes string
		release      broker.Version
		fails        bool
	}{
		{"100000", broker.Version{Major: 3, Minor: 9}, false}, {"100000", broker.Version{Major: 4}, true}, {"1048576", broker.Version{Major: 4}, false},
		{"100000", broker.Version{}, false}, // the cluster may still run 3.9
		{"${env:BYTES}", broker.Version{Major: 4}, false},
	} {
		tree := nodeFiles(below(fixture.Tree(t, "kraft39-unclean-election"), "stage-c"))
		found, effects, _ := nodeStarts(t, tree, incident.Options{Release: c.release, ServerProperties: map[string]string{"node.id": "1", "log.segment.bytes": c.segmentBytes}})
		if fails := effects[1]&verdict.StartFails != 0; fails != c.fails || slices.Contains(found, "start-unsafe damage") != c.fails || effects[2]&verdict.StartFails != 0 {
			t.Errorf("%+v: findings %q, effects %v", c, found, effects)
		}
	}
}

// nodeFiles keeps only meta.properties and the metadata log of each node.
func nodeFiles(tree fstest.MapFS) fstest.MapFS {
	maps.DeleteFunc(tree, func(name string, _ *fstest.MapFile) bool {
		return !strings.HasSuffix(name, "/meta.properties") && !strings.Contains(name, "/__cluster_metadata-0/")
	})
	return tree
}

func TestAdviceNeverGivesTwoBrokersOneID(t *testing.T) {
	for _, cloned := range []bool{false, true} {
		tree := nodeFiles(below(fixture.Tree(t, "busy"), "healthy-frozen"))
		for name, f := range below(tree, "broker-1") {
			tree["broker-7/"+name] = f
		}
		writing("broker-7/meta.properties", bytes.Replace(tree["broker-1/meta.properties"].Data, []byte("node.id=1"), []byte("node.id=7"), 1))(tree)
		if !cloned {
			removing("broker-1/")(tree)
		}
		_, effects, advice := nodeStarts(t, tree, incident.Options{})
		if effects[7]&verdict.StartFails == 0 || strings.Contains(advice, "Put node.id=1") == cloned {
			t.Errorf("cloned %v: effects %v, advice %q", cloned, effects, advice)
		}
	}
}

func TestMetadataOfAnOnlyVoterAreCommitted(t *testing.T) {
	recording := fixture.Tree(t, "way-back")
	tree := nodeFiles(below(recording, "separate"))
	var clusterID []byte
	idLine := regexp.MustCompile(`cluster.id=.*`)
	for _, f := range tree {
		if id := idLine.Find(f.Data); id != nil {
			clusterID = id
		}
	}
	check := func(want bool) {
		t.Helper()
		inc := openWith(t, tree, incident.Options{Files: true})
		damage := slices.ContainsFunc(inc.Findings(), func(f finding.Finding) bool {
			return f.Code == finding.MetadataLogDiverges && f.Severity == finding.Damage && strings.Contains(f.Summary, "only voter")
		})
		starts, err := inc.Start(t.Context(), predict.StartOptions{StartOptions: broker.StartOptions{Only: func(*logdir.Partition) bool { return false }}})
		if err != nil || damage != want || (verdict.NodeEffects(starts.Brokers[0])&verdict.StartForgets != 0) != want {
			t.Errorf("want %v: damage %v, error %v, start %+v", want, damage, err, starts.Brokers[0])
		}
	}
	check(false)
	// The controllers of another recording stand in for peers that were formatted later and elected a leader.
	for name, f := range nodeFiles(below(recording, "combined")) {
		if strings.HasSuffix(name, "/meta.properties") {
			f = &fstest.MapFile{Data: bytes.Replace(idLine.ReplaceAll(f.Data, clusterID), []byte("node.id="), []byte("node.id=10"), 1)}
		}
		tree["peers/"+name] = f
	}
	check(true)
}

func TestEpochFilesThatNeedNoRepair(t *testing.T) {
	purged := below(fixture.Tree(t, "recovery-unclean-election"), "incident/broker-1")
	emptied := below(fixture.Tree(t, "busy"), "healthy-frozen/broker-3")
	writing("orders-0/leader-epoch-checkpoint", nil)(emptied)
	for topic, tree := range map[string]fstest.MapFS{"counter-counts-repartition": purged, "orders": emptied} {
		inc := openWith(t, tree, incident.Options{Files: true, Compare: true, Match: func(name string, n int32) bool { return name == topic && n == 0 }})
		p := inc.One(t.Context(), inc.Refs()[0])
		if slices.ContainsFunc(p.Findings, func(f finding.Finding) bool { return f.Severity > finding.Note }) || !p.Epochs().Copies[0].Agree {
			t.Errorf("%s: %+v", topic, p.Findings)
		}
	}
}

func TestAcknowledgementWithoutAcks(t *testing.T) {
	log, err := commitment.ReadAcks(strings.NewReader(`{"topic":"t","offset":1,"value":"a"}`+"\n"+`{"topic":"t","offset":2,"value":"b","acks":1}`), "acks", false)
	if err != nil || log.Answer("t-0", 1, []byte("a")) != commitment.AckedUnstated || log.Answer("t-0", 2, []byte("b")) != commitment.AckedLeader {
		t.Errorf("%+v, %v", log, err)
	}
}
