package agreement

import (
	"fmt"
	"slices"
	"testing"

	"kafsck/broker/clusterstate"
	"kafsck/broker/zkstate"
	"kafsck/epoch"
	"kafsck/format/checkpoint"
	"kafsck/format/kraft"
	"kafsck/format/zookeeper"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/wire"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/copywindow"
)

// healthy is a partition t-0 on broker 1. ZooKeeper assigns it to brokers 1 and 2, and both sides have leader epoch 3.
func healthy() *model.Partition {
	topic := &kraft.Topic{ID: clusterstate.StandInID(1), Name: "t", RemovedAt: -1}
	part := &kraft.Partition{Changes: []kraft.Change{{Leader: 1, LeaderEpoch: 3, Members: &kraft.Members{Replicas: []int32{1, 2}}}}}
	state := &clusterstate.State{
		Topics:     map[wire.UUID]*kraft.Topic{topic.ID: topic},
		Partitions: map[kraft.PartitionID]*kraft.Partition{{Topic: topic.ID}: part},
	}
	dir := &logdir.Partition{Topic: "t", Dir: "t-0", State: logdir.Live, MetaFile: &logdir.File{}, EpochsFile: &logdir.File{}}
	server := &zkstate.Server{Store: &zookeeper.Store{Usable: true, Logs: make([]zookeeper.Log, 1), Member: zookeeper.Member{Dirs: []string{"version-2"}}}}
	cl := &model.Cluster{ID: "A", State: state, Brokers: []*logdir.Broker{node(1, 0, dir)}, Relabelled: map[int32]int32{},
		ZooKeeper: &zkstate.Cluster{ID: "A", State: state, Server: server}}
	return &model.Partition{Topic: "t", Cluster: cl, Dirs: []model.ReplicaDir{{Dir: dir}}, Metadata: model.PartitionMetadata{Topic: topic, Part: part},
		Copies: []*model.Copy{{Broker: model.BrokerRef{ID: 1, Known: true}, State: replica.Live, Dir: "t-0", Disk: &model.Disk{},
			Log: &replica.Log{Lineage: epoch.Lineage{{Epoch: 3, To: 10}}}}}}
}

// node has one directory of cluster A. Its meta.properties has version 0 with ZooKeeper, and 1 with KRaft.
func node(id int32, version int, partitions ...*logdir.Partition) *logdir.Broker {
	meta := &checkpoint.MetaProperties{Version: version, ClusterID: "A", Properties: map[string]string{"cluster.id": "A"}}
	return &logdir.Broker{ID: id, IDKnown: true, Dirs: []*logdir.LogDir{{Meta: meta, MetaFile: &logdir.File{Path: "meta.properties"}, Partitions: partitions}}}
}

type change func(*model.Partition)

func TestDirectoryAgainstZooKeeper(t *testing.T) {
	var (
		running    change = func(p *model.Partition) { p.Copies[0].Disk.Window.State = copywindow.Running }
		laterEpoch change = func(p *model.Partition) { p.Copies[0].Log.Lineage[0].Epoch = 4 }
		removed    change = func(p *model.Partition) { p.Metadata.Topic.RemovedAt, p.Metadata.Removed = 9, true }
		deleting   change = func(p *model.Partition) { p.Cluster.ZooKeeper.PendingDeletes = map[string]zkstate.Moment{"t": {}} }
		gap        change = func(p *model.Partition) { p.Cluster.ZooKeeper.Server.Gaps = []zookeeper.Gap{{From: 5, To: 9}} }
		noLogs     change = func(p *model.Partition) { p.Cluster.ZooKeeper.Server.Logs = nil }
		otherTopic change = func(p *model.Partition) { p.Metadata.Topic = &kraft.Topic{Name: "t"} }
	)
	for _, c := range []struct {
		name    string
		changes []change
		want    model.Disagreement
		certain bool
	}{
		{name: "they agree"},
		{"the log has a later epoch", []change{laterEpoch}, model.ZooKeeperOlder, true},
		{"a running broker may have been copied after ZooKeeper", []change{laterEpoch, running}, model.ZooKeeperOlder, false},
		{name: "the election may be in a gap of ZooKeeper's logs", changes: []change{laterEpoch, gap}},
		{name: "the election may be in logs that were not given", changes: []change{laterEpoch, noLogs}},
		{"the topic is marked for deletion", []change{deleting}, model.TopicDeleting, true},
		{"ZooKeeper no longer has the topic", []change{removed}, model.TopicForgotten, true},
		{name: "a running broker has yet to delete the directory", changes: []change{removed, running}},
		{"the directory is of an earlier topic with this name", []change{otherTopic}, model.OtherTopicID, true},
	} {
		p := healthy()
		for _, apply := range c.changes {
			apply(p)
		}
		if got, certain := Of(p, p.Copies[0]); got != c.want || certain != c.certain {
			t.Errorf("%s: %v, certain %v", c.name, got, certain)
		}
	}
}

func TestNodesAgainstZooKeeper(t *testing.T) {
	migration := func(offset int64) change {
		return func(p *model.Partition) { p.Cluster.ZooKeeper.Migration.Offset = offset }
	}
	joins := func(id int32, version int) change {
		return func(p *model.Partition) { p.Cluster.Brokers = append(p.Cluster.Brokers, node(id, version)) }
	}
	clusterID := func(id string) change { return func(p *model.Partition) { p.Cluster.ZooKeeper.ID = id } }
	var renumbered change = func(p *model.Partition) { p.Cluster.Brokers[0].ID = 7 }
	var emptied change = func(p *model.Partition) {
		p.Cluster.EmptyZooKeeper, p.Cluster.ZooKeeper, p.Cluster.State = p.Cluster.ZooKeeper.Server, nil, nil
	}
	for _, c := range []struct {
		name     string
		changes  []change
		code     finding.Code // empty if there is no finding
		severity finding.Severity
		former   []int32 // the ids that broker 7 may have had
	}{
		{name: "they agree"},
		{"ZooKeeper has another cluster id", []change{clusterID("B")}, finding.ZooKeeperClusterID, finding.Damage, nil},
		{name: "ZooKeeper is too old to have a cluster id", changes: []change{clusterID("")}},
		{"ZooKeeper was emptied", []change{emptied}, finding.ZooKeeperClusterID, finding.Damage, nil},
		{"the disk has the partitions of other ids", []change{renumbered}, finding.ZooKeeperBrokerID, finding.Damage, []int32{1, 2}},
		{"an id that another input has is ruled out", []change{renumbered, joins(2, 0)}, finding.ZooKeeperBrokerID, finding.Damage, []int32{1}},
		{name: "a migration has copied nothing yet", changes: []change{migration(-1), joins(9, 1)}},
		{"a migration was rolled back", []change{migration(412)}, finding.ZooKeeperMigrationLeft, finding.Warning, nil},
		{"a new controller would continue that migration", []change{migration(412), joins(9, 1)}, finding.ZooKeeperMigrationLeft, finding.Damage, nil},
	} {
		p := healthy()
		for _, apply := range c.changes {
			apply(p)
		}
		FindFormerIDs(p.Cluster)
		var got, want []string
		for _, f := range Findings(p.Cluster) {
			got = append(got, fmt.Sprint(f.Code, f.Severity))
		}
		if c.code != "" {
			want = append(want, fmt.Sprint(c.code, c.severity))
		}
		if !slices.Equal(got, want) || !slices.Equal(p.Cluster.FormerIDs[7], c.former) {
			t.Errorf("%s: %q, former ids %v", c.name, got, p.Cluster.FormerIDs)
		}
	}
}
