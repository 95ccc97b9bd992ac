//go:build broker

package nodestart

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"kafsck/internal/fixture"
)

// prediction is what kafsck says of the start of an installed node.
type prediction struct {
	node       line
	partitions map[string]line
}

func (r *rig) predict(n *installed) prediction {
	p := prediction{partitions: map[string]line{}}
	for _, l := range r.ask(n.T, n.cluster, "predict start --kafka "+n.release+" --server-properties "+n.config) {
		switch l.Type {
		case "predicted-broker-start":
			p.node = l
		case "predicted-start":
			p.partitions[l.Partition] = l
		}
	}
	return p
}

func (r *rig) expectStart(n *installed, outcome string, beforeLogs bool) prediction {
	n.Helper()
	p := r.predict(n)
	if p.node.Outcome != outcome || p.node.BeforeLogs != beforeLogs {
		n.Errorf("predicted %+v, want %s", p.node, outcome)
	}
	return p
}

// singleNode returns a broker and only voter that Kafka 4.3.1 stopped cleanly. Its partition is compact-swap-0.
func singleNode(t *testing.T) cluster {
	return cluster{"plain", filepath.Join(fixture.Unpack(t, "cleaner-swap"), "stage-c")}
}

// TestLiveOperatorMistakes confirms the predicted starts after a wrong release or configuration.
func TestLiveOperatorMistakes(t *testing.T) {
	const old, current = "3.5.2", "4.3.1"
	r := newRig(t)

	t.Run("release too old", func(t *testing.T) {
		n := install(t, old, singleNode(t))
		if p := r.expectStart(n, "broker-aborts", true); p.node.OldestKafka != "4.3" {
			t.Errorf("the oldest release is %q", p.node.OldestKafka)
		}
		n.exitsWith("No MetadataVersion with metadata version 30")
		n.release = current
		r.expectStart(n, "ok", false)
		n.start(nodeIsUp)
	})

	t.Run("old release", func(t *testing.T) {
		n := install(t, old, cluster{"plain", t.TempDir()})
		n.tool("", "kafka.tools.StorageTool", "format", "-t", "b3RoZXItaWQtMDAwMDAwMQ", "-c", n.config)
		n.start(nodeIsUp)
		n.stop()
		must(t, os.CopyFS(n.logDirs(1)[0]+"/compact-swap-0", os.DirFS(singleNode(t).logDirs(1)[0]+"/compact-swap-0")))

		n.configure("voters=1@", "voters=2@127.0.0.1:1,1@")
		r.expectStart(n, "broker-aborts", true)
		n.exitsWith("is different from the voter set read from the state file")
		n.configure("voters=2@127.0.0.1:1,", "voters=")

		if l := r.expectStart(n, "ok", false).partitions["compact-swap-0"]; l.Outcome != "deleted" || !slices.Contains(l.Verdicts, "DELETES") {
			t.Errorf("predicted %+v", l)
		}
		r.expectDamage(t, n.cluster)
		n.start(nodeIsUp)
		n.await("the removal of the directory", func() bool { return len(n.find("compact-swap-0*")) == 0 })
	})

	for _, c := range []struct {
		name, shape, message string
		changes              []string
	}{
		{"node.id", "", "Stored node id 1 doesn't match previous node id 2", []string{"node.id=1", "node.id=2", "voters=1@", "voters=2@"}},
		{"broker.id", "", "Stored node id 1 doesn't match previous node id 2", []string{"node.id=1", "broker.id=2", "voters=1@", "voters=2@"}},
		{"controller that is no voter", "", "must be included in the set of voters", []string{"voters=1@", "voters=2@"}},
		{"order of log.dirs", "trimmed", "Found unexpected metadata location", []string{"/d0", "/d1", "/d1", "/d0"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			node := singleNode(t)
			if c.shape != "" {
				node = r.copy(t, c.shape)
			}
			n := install(t, current, node)
			r.expectStart(n, "ok", false)
			n.configure(c.changes...)
			r.expectStart(n, "broker-aborts", true)
			n.exitsWith(c.message)
		})
	}

	t.Run("node id edited", func(t *testing.T) {
		n := install(t, current, singleNode(t))
		n.configure("node.id=1", "node.id=2", "voters=1@", "voters=2@")
		rewrite(t, n.logDirs(1)[0]+"/meta.properties", func(b []byte) []byte { return []byte(strings.Replace(string(b), "node.id=1", "node.id=2", 1)) })
		if l := r.expectStart(n, "broker-aborts", false).partitions["compact-swap-0"]; l.LoadOutcome != "stray" {
			t.Errorf("predicted %+v", l)
		}
		n.start("Broker 1 is already registered with directory")
		n.await("the renaming", func() bool { return len(n.find("compact-swap-0.*-stray")) == 1 })
		if n.logged(nodeIsUp) {
			t.Error("the node came up")
		}
	})

	t.Run("only a snapshot is left", func(t *testing.T) {
		n := install(t, current, r.copy(t, "dynamic"))
		for _, file := range slices.Concat(n.find(metadata+"/*.log"), n.find(metadata+"/*index"), n.find(metadata+"/*.snapshot")) {
			must(t, os.Remove(file))
		}
		p := r.expectStart(n, "ok", false)
		n.start(nodeIsUp)
		for _, name := range []string{"first-0", "second-0", "third-0"} {
			if stray := len(n.find(name+".*-stray")) > 0; stray != (p.partitions[name].Outcome == "stray") || stray != (name == "third-0") {
				t.Errorf("%s: predicted %s, renamed: %t", name, p.partitions[name].Outcome, stray)
			}
		}
	})
}

// TestLiveTopicsSetAside lets a KRaft node set a ZooKeeper broker's partitions aside, and follows the advice
// of the finding for one topic with an id and one without.
func TestLiveTopicsSetAside(t *testing.T) {
	r := newRig(t)
	n := install(t, "4.3.1", singleNode(t))
	dir := n.logDirs(1)[0]
	partitions, err := filepath.Glob(fixture.Unpack(t, "zk-unclean-election") + "/stage-a/broker-1/zk-*-0")
	must(t, err)
	for _, p := range partitions {
		must(t, os.CopyFS(filepath.Join(dir, filepath.Base(p)), os.DirFS(p)))
	}
	expectSetAside := func(records int64) {
		t.Helper()
		found := slices.DeleteFunc(r.ask(t, n.cluster, ""), func(l line) bool { return l.Code != "topics-set-aside" })
		if len(found) != 1 || found[0].Records != records {
			t.Errorf("want one finding of %d records: %+v", records, found)
		}
	}
	p := r.expectStart(n, "ok", false)
	n.start(nodeIsUp)
	for _, old := range partitions {
		if name := filepath.Base(old); p.partitions[name].Outcome != "stray" || len(n.find(name+".*-stray")) != 1 {
			t.Fatalf("%s: predicted %s, found %v", name, p.partitions[name].Outcome, n.find(name+"*"))
		}
	}
	restored := map[string]int{"zk-unclean": 200, "zk-tail": 129}
	for topic := range restored {
		n.tool("", "org.apache.kafka.tools.TopicCommand", "--bootstrap-server", n.address, "--create", "--topic", topic, "--replica-assignment", "1", "--config", "retention.ms=-1")
		n.await("the new partition", func() bool { return len(n.find(topic+"-0/partition.metadata")) == 1 })
	}
	n.stop()
	expectSetAside(507)

	for topic := range restored {
		live, moved := filepath.Join(dir, topic+"-0"), filepath.Join(t.TempDir(), "new")
		must(t, os.Rename(live, moved))
		must(t, os.Rename(n.find(topic + "-0.*-stray")[0], live))
		id, err := os.ReadFile(moved + "/partition.metadata")
		must(t, err)
		must(t, os.WriteFile(live+"/partition.metadata", id, 0o644))
	}
	expectSetAside(507 - 200 - 129)
	n.start(nodeIsUp)
	for topic, records := range restored {
		n.tool("new\n", "org.apache.kafka.tools.ConsoleProducer", "--bootstrap-server", n.address, "--topic", topic)
		want := strconv.Itoa(records + 1)
		out := n.tool("", "org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server", n.address, "--topic", topic, "--partition", "0", "--offset", "earliest", "--max-messages", want, "--timeout-ms", "30000")
		if !strings.Contains(out, "Processed a total of "+want+" messages") {
			t.Errorf("%s: want its %d records and the new one:\n%s", topic, records, out[max(0, len(out)-1500):])
		}
	}
}
