package incident_test

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/predict"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/verdict"
)

// withZooKeeperOf returns the brokers of one stage with the ZooKeeper of another.
func withZooKeeperOf(recording fstest.MapFS, brokers, zooKeeper string) fstest.MapFS {
	tree := below(recording, brokers)
	maps.DeleteFunc(tree, func(name string, _ *fstest.MapFile) bool { return strings.HasPrefix(name, "zookeeper") })
	for name, file := range below(recording, zooKeeper) {
		if strings.HasPrefix(name, "zookeeper") {
			tree[name] = file
		}
	}
	return tree
}

// startEffects returns the effects of a start on each partition that ZooKeeper disagrees with, and counts the brokers that exit.
func startEffects(t *testing.T, tree fstest.MapFS) (effects map[string]verdict.StartEffects, exiting int) {
	c, err := logdir.DiscoverFS(rofs.FromFS(tree), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	starts, err := incident.Open(c, incident.Options{}).Start(context.Background(), predict.StartOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range starts.Brokers {
		if b.Outcome == broker.BrokerAborts && b.BeforeLogs {
			exiting++
		}
	}
	effects = map[string]verdict.StartEffects{}
	for p := range incident.Open(c, incident.Options{Compare: true, Starts: starts}).Partitions(context.Background()) {
		if e := new(verdict.StartTally).Add(p) & verdict.StartDisagrees; e != 0 {
			effects[p.Name] |= e
		}
	}
	return effects, exiting
}

// The expected effects are what the brokers of the recording did next; see its truth.json.
func TestZooKeeperAgreement(t *testing.T) {
	type effects = map[string]verdict.StartEffects
	all := fixture.Tree(t, "zookeeper-clusters")
	for release, first := range map[string]string{"2.8.2": "0", "3.9.1": "11"} {
		recording := below(all, release)
		renumbered := below(recording, "healed")
		replace("broker-"+first+"/meta.properties", "broker.id="+first, "broker.id=1001")(t, renumbered)
		for name, c := range map[string]struct {
			tree     fstest.MapFS
			findings []string
			effects  effects
			exiting  int
		}{
			"healthy":  {tree: below(recording, "healthy")},
			"incident": {tree: below(recording, "incident")},
			"healed":   {tree: below(recording, "healed")},
			"deleting": {tree: below(recording, "deleting"), findings: []string{"zookeeper-topic-deleting doomed-0"}, effects: effects{"doomed-0": verdict.StartDeletesTopic}},
			"backup": {tree: withZooKeeperOf(recording, "healed", "healthy"),
				findings: []string{"zookeeper-older orders-0", "zookeeper-older orders-1", "zookeeper-topic-id again-0", "zookeeper-topic-missing later-0"},
				effects:  effects{"orders-0": verdict.StartOutdated, "orders-1": verdict.StartOutdated, "again-0": verdict.StartIgnores, "later-0": verdict.StartIgnores}},
			"emptied": {tree: withZooKeeperOf(recording, "healed", "emptied"), findings: []string{"zookeeper-cluster-id "}, exiting: 2},
			"renumbered": {tree: renumbered, findings: []string{"zookeeper-broker-id "},
				effects: effects{"orders-0": verdict.StartIgnores, "orders-1": verdict.StartIgnores, "again-0": verdict.StartIgnores, "later-0": verdict.StartIgnores}},
		} {
			var got []string
			for code, list := range checked(t, incident.Options{}, c.tree) {
				for _, f := range list {
					if strings.HasPrefix(string(code), "zookeeper-") {
						got = append(got, string(code)+" "+f.At.Partition)
					}
				}
			}
			if slices.Sort(got); !slices.Equal(got, c.findings) {
				t.Errorf("%s %s: findings %q, want %q", release, name, got, c.findings)
			}
			if effects, exiting := startEffects(t, c.tree); !maps.Equal(effects, c.effects) || exiting != c.exiting {
				t.Errorf("%s %s: effects %v and %d exiting brokers, want %v and %d", release, name, effects, exiting, c.effects, c.exiting)
			}
		}
	}
}
