package reader_test

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/internal/wire"
	"kafsck/logdir"
)

// uncleanElectionState is what the controller of the recording unclean-election knew at stage-b,
// written as a store other than KRaft would supply it.
func uncleanElectionState(topic wire.UUID) *clusterstate.State {
	const startMs = 1796003500000
	change := func(offset, ms int64, leader, epoch, previous int32, isr ...int32) kraft.Change {
		return kraft.Change{Offset: offset, TimeMs: startMs + ms, Leader: leader, LeaderEpoch: epoch, PrevLeader: previous, LeaderWritten: leader != previous,
			Members: &kraft.Members{Replicas: []int32{1, 2}, ISR: isr}}
	}
	changes := []kraft.Change{
		change(30, 14_994, 1, 0, -2, 1, 2),
		change(61, 29_208, 1, 0, 1, 1),
		change(93, 42_008, -1, 1, 1, 1),
		change(201, 94_547, 2, 2, 1, 2),
	}
	changes[3].Unclean = true
	id, one := kraft.PartitionID{Topic: topic}, "1"
	return &clusterstate.State{
		Source:     clusterstate.Source{Name: "version-2", Numbering: clusterstate.Numbering{Unit: "zxid", Hex: true}},
		EndOffset:  215,
		EndTimeMs:  startMs + 100_856,
		Topics:     map[wire.UUID]*kraft.Topic{topic: {ID: topic, Name: "unclean-demo", CreatedAt: 26, RemovedAt: -1, RemovedMs: -1}},
		Partitions: map[kraft.PartitionID]*kraft.Partition{id: {ID: id, Changes: changes}},
		Configs:    []kraft.ConfigChange{{Offset: 27, ResourceType: kraft.ResourceTopic, ResourceName: "unclean-demo", Name: clusterstate.MinISR, Value: &one}},
	}
}

func discover(t *testing.T, tree fstest.MapFS) *logdir.Case {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// lossFacts are the fields of a loss that do not depend on how the source is worded.
type lossFacts struct {
	From, To, Records, ElectionOffset int64
	Cause                             string
	Committed                         any
	Evidence                          []any
}

func lossesOf(p *model.Partition) (list []lossFacts) {
	for _, l := range p.Losses {
		facts := lossFacts{From: *l.From, To: *l.To, Records: *l.Records, ElectionOffset: l.Election.Offset, Cause: l.Cause, Committed: l.Committed}
		for _, e := range l.Evidence {
			facts.Evidence = append(facts.Evidence, e.Kind, e.Says)
		}
		list = append(list, facts)
	}
	return list
}

func TestAnotherSourceGivesTheSameLosses(t *testing.T) {
	opt := incident.Options{Compare: true, Files: true}
	tree := fixture.Tree(t, "unclean-election")
	maps.DeleteFunc(tree, func(name string, _ *fstest.MapFile) bool { return !strings.HasPrefix(name, "stage-b/") })
	fromKRaft := slices.Collect(incident.Open(discover(t, tree), opt).Partitions(t.Context()))[0]

	// Make the disks those of brokers without KRaft.
	maps.DeleteFunc(tree, func(name string, _ *fstest.MapFile) bool {
		return strings.Contains(name, "__cluster_metadata") || strings.HasSuffix(name, "bootstrap.checkpoint")
	})
	for _, id := range []string{"1", "2", "3"} {
		tree["stage-b/broker-"+id+"/meta.properties"].Data = []byte("version=0\ncluster.id=" + fromKRaft.Cluster.ID + "\nbroker.id=" + id + "\n")
	}
	sources := reader.StateSources
	defer func() { reader.StateSources = sources }()
	reader.StateSources = append(slices.Clip(sources), func(*model.Inputs, *model.Cluster) *clusterstate.State {
		return uncleanElectionState(fromKRaft.Metadata.Topic.ID)
	})
	inc := incident.Open(discover(t, tree), opt)
	p := slices.Collect(inc.Partitions(t.Context()))[0]

	if p.Cluster.Metadata != nil || p.Ruling.Guess || p.Ruling.Leader.ID != 2 || len(p.Losses) != 1 {
		t.Fatalf("metadata log %v, ruling %+v, %d losses", p.Cluster.Metadata, p.Ruling, len(p.Losses))
	}
	if diff := cmp.Diff(lossesOf(fromKRaft), lossesOf(p)); diff != "" {
		t.Errorf("losses (-KRaft +other source):\n%s", diff)
	}
	if got := inc.Findings(); len(got) > 0 {
		t.Errorf("findings about the nodes: %+v", got)
	}
	loss := p.Losses[0]
	cited := slices.ContainsFunc(loss.Evidence, func(e commitment.Evidence) bool { return e.Source == "version-2, zxid 0x3d" })
	if !cited || loss.Election.Numbering.Unit != "zxid" {
		t.Errorf("the source is not cited in its own words: %+v, %+v", loss.Evidence, loss.Election)
	}
	h := inc.Histories(history.HistoryOptions{})[0]
	if len(h.Partitions) != 1 || len(h.Partitions[0].Unclean) != 1 || h.Reach.To != 215 {
		t.Errorf("the history lacks the unclean election: %+v", h)
	}
}
