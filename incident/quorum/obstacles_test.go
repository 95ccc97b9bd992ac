package quorum

import (
	"slices"
	"strings"
	"testing"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/format/checkpoint"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/wire"
	"kafsck/logdir"
)

type outcome string

const (
	starts  outcome = "starts"
	mayFail outcome = "may fail"
	fails   outcome = "fails"
)

func outcomeOf(all ...obstacle) outcome {
	switch {
	case slices.ContainsFunc(all, func(o obstacle) bool { return o.certain }):
		return fails
	case slices.ContainsFunc(all, func(o obstacle) bool { return o.why != "" }):
		return mayFail
	}
	return starts
}

func release(major, minor int) broker.Version { return broker.Version{Major: major, Minor: minor} }

// kraftNode has one directory, /data/a, with its metadata log and a partition.
func kraftNode(id int32) *logdir.Broker {
	b := &logdir.Broker{ID: id, IDKnown: true}
	d := &logdir.LogDir{Broker: b, Path: "/data/a", MetaFile: &logdir.File{Path: "/data/a/meta.properties"}, Partitions: []*logdir.Partition{{}},
		Meta: &checkpoint.MetaProperties{Version: 1, NodeID: id, HasNodeID: true, ClusterID: "A", DirectoryID: wire.UUID{byte(id)}.String(), Properties: map[string]string{"version": "1"}}}
	d.Metadata, b.Dirs = &logdir.Partition{LogDir: d}, []*logdir.LogDir{d}
	return b
}

// clusterOf gives each node a copy of a metadata log with a metadata.version, in which voters 1, 2 and 3 have
// registered their directories.
func clusterOf(level int16, nodes ...*logdir.Broker) *model.Cluster {
	log := &kraft.Log{EndOffset: 100, Features: map[string][]kraft.FeatureChange{"metadata.version": {{Level: level}}}, Brokers: map[int32]*kraft.Broker{}}
	for id := int32(1); id <= 3; id++ {
		log.Voters = append(log.Voters, kraft.Voter{ID: id})
		log.Brokers[id] = &kraft.Broker{ID: id, Events: []kraft.BrokerEvent{{Kind: kraft.Registered, LogDirs: []wire.UUID{{byte(id)}}}}}
	}
	cl := &model.Cluster{ID: "A", Brokers: nodes, Metadata: log, State: clusterstate.FromKRaft(log, "")}
	for _, b := range nodes {
		cl.MetadataCopies = append(cl.MetadataCopies, model.MetadataDir{Dir: b.Dirs[0].Metadata, Log: log})
	}
	return cl
}

// The values of metadata.version that some releases introduced.
const level32, level37, level39, level41 = 3, 15, 21, 26

func configure(cl *model.Cluster, b *logdir.Broker, lines string) {
	values := map[string]string{}
	for line := range strings.FieldsSeq(lines) {
		key, value, _ := strings.Cut(line, "=")
		values[key] = value
	}
	cl.OwnProperties = map[*logdir.Broker]clusterstate.Properties{b: {File: "server.properties", Values: values}}
}

func TestReleaseAgainstTheMetadata(t *testing.T) {
	for _, c := range []struct {
		name    string
		level   int16
		release broker.Version
		want    outcome
	}{
		{"the release that wrote them", level39, release(3, 9), starts},
		{"an upgrade", level39, release(4, 4), starts},
		{"a downgrade below metadata.version", level39, release(3, 8), fails},
		{"a downgrade before metadata.version was raised", level37, release(3, 8), starts},
		{"Kafka 4 on metadata from before 3.3", level32, release(4, 0), fails},
		{"Kafka 3.9 on those", level32, release(3, 9), starts},
	} {
		b := kraftNode(1)
		if got := outcomeOf(releaseObstacle(clusterOf(c.level, b), b, c.release)); got != c.want {
			t.Errorf("%s: %s", c.name, got)
		}
	}
}

func TestServerPropertiesAgainstTheDirectories(t *testing.T) {
	const three, two = " controller.quorum.voters=1@a:1,2@b:1,3@c:1", " controller.quorum.voters=1@a:1,2@b:1"
	for _, c := range []struct {
		name, lines string
		release     broker.Version
		want        outcome
	}{
		{"they agree", "node.id=1 process.roles=broker,controller log.dirs=/data/a" + three, release(3, 9), starts},
		{"an excerpt proves nothing", "log.retention.ms=1", release(3, 9), starts},
		{"another node's id", "node.id=2", release(3, 9), fails},
		{"two different ids", "node.id=1 broker.id=2", release(3, 9), fails},
		{"ZooKeeper beside a directory of KRaft", "broker.id=1 zookeeper.connect=z:2181", release(3, 9), fails},
		{"a mere broker that lists itself as a voter", "node.id=1 process.roles=broker" + three, release(3, 9), fails},
		{"a mere controller with partitions", "node.id=1 process.roles=controller" + three, release(3, 9), mayFail},
		{"other voters, which Kafka 3.7 refuses", "node.id=1" + two, release(3, 7), fails},
		{"other voters, among which Kafka 3.8 elects", "node.id=1" + two, release(3, 8), mayFail},
		{"a copy may have another path", "node.id=1 log.dirs=/var/kafka", release(3, 9), starts},
		{"the metadata log is not in the first directory", "node.id=1 log.dirs=/data/b,/data/a", release(3, 9), fails},
	} {
		b := kraftNode(1)
		cl := clusterOf(level37, b)
		configure(cl, b, c.lines)
		if got := outcomeOf(settingsObstacles(cl, b, c.release)...); got != c.want {
			t.Errorf("%s: %s", c.name, got)
		}
	}
}

// Segments of 4 KiB are refused in server.properties since Kafka 4.0, and for a topic since 4.1.
func TestSmallSegments(t *testing.T) {
	for _, c := range []struct {
		name          string
		level         int16
		release       broker.Version
		named         bool
		broker, topic outcome
	}{
		{"Kafka 3.9", level39, release(3, 9), true, starts, starts},
		{"Kafka 4.0", level39, release(4, 0), true, fails, starts},
		{"Kafka 4.1", level39, release(4, 1), true, fails, fails},
		{"a guess, while the cluster may run 3.9", level39, release(4, 4), false, starts, starts},
		{"a guess, while it runs 4.1 at least", level41, release(4, 4), false, fails, fails},
	} {
		b := kraftNode(1)
		cl := clusterOf(c.level, b)
		configure(cl, b, "log.segment.bytes=4096")
		cl.State.Topics = map[wire.UUID]*kraft.Topic{{1}: {Name: "t", RemovedAt: -1}}
		cl.State.Configs = []kraft.ConfigChange{{ResourceType: kraft.ResourceTopic, ResourceName: "t", Name: "segment.bytes", Value: new("4096")}}
		if own, topic := outcomeOf(refusedProperties(cl, b, c.release, c.named)), outcomeOf(refusedSettings(cl, c.release, c.named)); own != c.broker || topic != c.topic {
			t.Errorf("%s: it %s by server.properties, and %s by the topic", c.name, own, topic)
		}
	}
}

// Node 7 has a disk that is registered to broker 1. Two nodes must never be given one id.
func TestDiskOfAnotherBroker(t *testing.T) {
	withDiskOf := func(id, owner int32) *logdir.Broker {
		b := kraftNode(id)
		b.Dirs[0].Meta.DirectoryID = wire.UUID{byte(owner)}.String()
		return b
	}
	for _, c := range []struct {
		name   string
		other  *logdir.Broker
		isFree bool
	}{
		{"no input has that id", kraftNode(2), true},
		{"broker 1 is among the inputs", kraftNode(1), false},
		{"node 8 has a copy of the same disk", withDiskOf(8, 1), false},
	} {
		b := withDiskOf(7, 1)
		cl := clusterOf(level39, b, c.other)
		if got, free := outcomeOf(foreignDisk(cl, b)), rivalFor(cl, b, 1) == nil; got != fails || free != c.isFree {
			t.Errorf("%s: it %s, and the id is free: %v", c.name, got, free)
		}
	}
	if b := kraftNode(7); outcomeOf(foreignDisk(clusterOf(level39, b), b)) != starts {
		t.Error("a new broker with its own disk does not start")
	}
}

func TestLossOfVoters(t *testing.T) {
	for _, c := range []struct {
		name string
		// ends has the end of each given voter's metadata log. The quorum has three voters and had reached offset 100.
		ends     []int64
		majority bool
		forgets  int64 // the offset from which no voter knows anything, or -1
	}{
		{"all are intact", []int64{100, 100, 100}, true, -1},
		{"one is empty", []int64{100, 100, 0}, true, -1},
		{"two are empty, and the third may still lead", []int64{100, 0, 0}, false, -1},
		{"voters that were not given count as intact", []int64{0}, true, -1},
		{"all are empty", []int64{0, 0, 0}, false, 0},
	} {
		cl := clusterOf(level39)
		for i, end := range c.ends {
			b := kraftNode(int32(i + 1))
			b.Dirs[0].Metadata.Segments = []*logdir.Segment{{Log: &logdir.File{}}}
			cl.Brokers = append(cl.Brokers, b)
			cl.MetadataCopies = append(cl.MetadataCopies, model.MetadataDir{Broker: model.BrokerRef{ID: b.ID, Known: true}, Dir: b.Dirs[0].Metadata, Log: &kraft.Log{EndOffset: end}})
		}
		if lost := Lost(&model.Inputs{}, cl); (lost == nil) != c.majority || lost != nil && lost.ForgetsFrom != c.forgets {
			t.Errorf("%s: %+v", c.name, lost)
		}
	}
}
