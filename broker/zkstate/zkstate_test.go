package zkstate_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"kafsck/broker/clusterstate"
	"kafsck/broker/zkstate"
	"kafsck/format/kraft"
	"kafsck/format/zookeeper"
	"kafsck/internal/fixture"
	"kafsck/internal/wire"
)

func read(t testing.TB, m zookeeper.Member, chroot string) *zkstate.Cluster {
	t.Helper()
	c, err := zkstate.Open(m, nil).Read(chroot)
	if err != nil {
		t.Fatal(err)
	}
	checkInvariants(t, c.State)
	return c
}

// checkInvariants checks what the users of a State rely on.
func checkInvariants(t testing.TB, s *clusterstate.State) {
	t.Helper()
	for id, p := range s.Partitions {
		if s.Topics[id.Topic] == nil || id.Topic.IsZero() || len(p.Changes) == 0 {
			t.Fatalf("partition %v: %+v", id, p)
		}
		for i, c := range p.Changes {
			if c.ISR == nil || c.Replicas == nil || c.Leader < -1 || i > 0 && c.Offset < p.Changes[i-1].Offset || c.Unclean && (i == 0 || slices.Contains(p.Changes[i-1].ISR, c.Leader)) {
				t.Fatalf("change %d of %+v", i, p.Changes)
			}
		}
	}
	for _, b := range s.Brokers {
		if len(b.Events) == 0 || !slices.IsSortedFunc(b.Events, func(x, y kraft.BrokerEvent) int { return int(x.Offset - y.Offset) }) {
			t.Fatalf("%+v", b)
		}
	}
}

func changesByName(s *clusterstate.State) map[string][]kraft.Change {
	out := map[string][]kraft.Change{}
	for id, p := range s.Partitions {
		if topic := s.Topics[id.Topic]; topic.RemovedAt < 0 {
			out[fmt.Sprintf("%s-%d", topic.Name, id.Partition)] = p.Changes
		}
	}
	return out
}

type leadership struct {
	Leader, LeaderEpoch int32
	ISR                 []int32
}

// However many files are purged, the state must be what ZooKeeper's client read. Each change must be as in
// the full history, except that an election cannot be judged without the change before it.
func TestRecordingWithAnyLogsMissing(t *testing.T) {
	tree := fixture.Tree(t, "zookeeper-busy")
	var elections map[string]leadership
	if err := json.Unmarshal(tree["unclean-elections.json"].Data, &elections); err != nil {
		t.Fatal(err)
	}
	for _, stage := range []string{"healthy-frozen", "incident", "healed"} {
		var truth struct {
			ClusterID  string
			Partitions map[string]leadership
		}
		if err := json.Unmarshal(tree[stage+"/zookeeper-truth.json"].Data, &truth); err != nil {
			t.Fatal(err)
		}
		var dir zookeeper.Dir
		for name, f := range tree {
			if path.Dir(name) == stage+"/zookeeper-1/version-2" {
				dir.Files = append(dir.Files, fileOf(path.Base(name), f.Data))
			}
		}
		all := zookeeper.Members([]zookeeper.Dir{dir})[0]
		full := read(t, all, "")
		history, unclean := changesByName(full.State), map[string]leadership{}
		for name, changes := range history {
			for _, c := range changes {
				if c.Unclean {
					unclean[name] = leadership{c.Leader, c.LeaderEpoch, c.ISR}
				}
			}
		}
		if diff := cmp.Diff(elections, unclean); diff != "" && stage != "healthy-frozen" || stage == "healthy-frozen" && len(unclean) > 0 {
			t.Errorf("%s: unclean elections (-true +ours):\n%s", stage, diff)
		}

		for missing := range 1 << (len(all.Logs) - 2) { // ZooKeeper needs the last two
			m := zookeeper.Member{Dirs: all.Dirs, Snapshots: all.Snapshots[missing%len(all.Snapshots):]}
			for i, log := range all.Logs {
				if missing>>i&1 == 0 {
					m.Logs = append(m.Logs, log)
				}
			}
			c, got := read(t, m, ""), map[string]leadership{}
			for name, changes := range changesByName(c.State) {
				for _, x := range changes {
					got[name] = leadership{x.Leader, x.LeaderEpoch, x.ISR}
					if !slices.ContainsFunc(history[name], func(y kraft.Change) bool {
						return x.Offset == y.Offset && x.TimeMs == y.TimeMs && x.Leader == y.Leader && (y.Unclean || !x.Unclean)
					}) {
						t.Fatalf("%s without logs %b: %s never had %+v", stage, missing, name, x)
					}
				}
			}
			if diff := cmp.Diff(truth.Partitions, got); diff != "" || c.ID != truth.ClusterID {
				t.Fatalf("%s without logs %b: cluster %s (-true +ours):\n%s", stage, missing, c.ID, diff)
			}
			for id, b := range full.State.Brokers {
				if events := c.State.Brokers[id].Events; events[len(events)-1].Fenced != b.Events[len(b.Events)-1].Fenced {
					t.Fatalf("%s without logs %b: broker %d has %+v", stage, missing, id, events)
				}
			}
			if s := clusterstate.NewTopicConfig(c.State, nil, "safe").Get(clusterstate.MinISR); s.Int() != 2 {
				t.Fatalf("%s without logs %b: %+v", stage, missing, s)
			}
		}
	}
}

const (
	topicPath = "/brokers/topics/t"
	statePath = topicPath + "/partitions/0/state"
	assigned  = `{"version":1,"partitions":{"0":[1,2]}}`
)

func TestTopicsWithoutIDsAndReassignment(t *testing.T) {
	const id = "q1Sh-9_ISia_zwGINzRvyQ"
	c := read(t, zookeeper.Member{Logs: []zookeeper.File{logOf(1,
		create(topicPath, assigned), create(statePath, stateOf(1, 0, "1,2")),
		create("/admin/delete_topics/t", ""), remove(topicPath), remove("/admin/delete_topics/t"),
		create(topicPath, assigned), create(statePath, stateOf(2, 0, "1,2")),
		set(topicPath, `{"version":3,"topic_id":"`+id+`","partitions":{"0":[3,1,2]},"adding_replicas":{"0":[3]}}`, 1),
		set(statePath, stateOf(2, 0, "1,2,3"), 1), set(statePath, stateOf(3, 1, "3"), 2),
		create("/other"+topicPath, assigned), create("/other"+statePath, stateOf(9, 9, "9")),
	)}}, "")
	topics := c.State.TopicByName("t")
	if len(topics) != 2 || clusterstate.IDText(topics[0].ID) != "" || topics[0].RemovedAt != 3 || clusterstate.IDText(topics[1].ID) != id || len(c.PendingDeletes) > 0 {
		t.Fatalf("%+v", topics)
	}
	var got []string
	for _, x := range changesByName(c.State)["t-0"] {
		got = append(got, fmt.Sprint(x.Offset, x.Leader, x.Replicas, x.Adding, x.ISR, x.LeaderWritten, x.Unclean))
	}
	want := []string{"7 2 [1 2] [] [1 2] true false", "8 2 [3 1 2] [3] [1 2] false false", "9 2 [3 1 2] [3] [1 2 3] false false", "10 3 [3 1 2] [3] [3] true false"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// A former leader of the ensemble has logged a transaction that was never committed. It then receives a
// snapshot from the new leader.
func TestSnapshotOverridesAnUncommittedTransaction(t *testing.T) {
	const epoch1, epoch2 = 1 << 32, 2 << 32
	var snapshot bytes.Buffer
	if err := writeSnapshot(&snapshot, slices.Values([]node{{},
		{topicPath, assigned, epoch1 + 1, epoch1 + 1, 0}, {statePath, stateOf(1, 0, "1,2"), epoch1 + 2, epoch1 + 2, 0}})); err != nil {
		t.Fatal(err)
	}
	c := read(t, zookeeper.Member{Snapshots: []zookeeper.File{fileOf("snapshot.200000000", snapshot.Bytes())}, Logs: []zookeeper.File{
		logOf(epoch1+1, create(topicPath, assigned), create(statePath, stateOf(1, 0, "1,2")), set(statePath, stateOf(1, 0, "1"), 1), create("/brokers/topics/gone", assigned)),
		logOf(epoch2+1, set(statePath, stateOf(2, 1, "2"), 1)),
	}}, "")
	changes := changesByName(c.State)["t-0"]
	if len(changes) != 2 || changes[1].Leader != 2 || changes[1].Unclean || len(c.State.Gaps) > 0 || c.State.TopicByName("gone")[0].RemovedAt < 0 {
		t.Errorf("changes %+v, gaps %v", changes, c.State.Gaps)
	}
	if got := c.State.Source.Cite(epoch2 + 1); got != "log.200000001, zxid 0x200000001" {
		t.Errorf("cited as %q", got)
	}
}

func TestSettingsWithoutCredentials(t *testing.T) {
	const secret = `{"config":{"log.retention.hours":"1","listener.name.a.ssl.key.password":"hunter2"}}`
	c := read(t, zookeeper.Member{Logs: []zookeeper.File{logOf(1,
		create(topicPath, assigned), create("/config/brokers/<default>", secret),
		create("/config/topics/t", `{"config":{"retention.ms":"5"}}`), set("/config/topics/t", `{"config":{}}`, 1),
	)}}, "")
	config := clusterstate.NewTopicConfig(c.State, nil, "t")
	if then, now := config.At(3).Get(clusterstate.RetentionMs), config.Get(clusterstate.RetentionMs); then.Int() != 5 || now.Int() != 3_600_000 || len(c.State.Configs) != 3 {
		t.Errorf("then %+v, now %+v, all %+v", then, now, c.State.Configs)
	}
	if !zkstate.HoldsSecret([]byte("/kafka/config/brokers/1"), []byte(secret)) || zkstate.HoldsSecret([]byte(topicPath), []byte(assigned)) {
		t.Error("HoldsSecret is wrong")
	}
}

// A broker creates its node empty, and then sets the data.
func TestFormatOfTheNodesShowsTheRelease(t *testing.T) {
	for _, c := range []struct {
		registration, controller int
		oldest, newest           string
	}{
		{4, 1, "", "2.6"},
		{5, 1, "2.7", "3.3"},
		{5, 2, "2.7", "3.9"},
		{4, 2, "", "3.9"}, // a new broker with an old inter.broker.protocol.version
	} {
		got := read(t, zookeeper.Member{Logs: []zookeeper.File{logOf(1,
			create("/brokers/ids/1", ""), set("/brokers/ids/1", fmt.Sprintf(`{"version":%d}`, c.registration), 1),
			create("/controller", fmt.Sprintf(`{"version":%d,"brokerid":1}`, c.controller)))}}, "")
		if got.Newest.String() != c.newest || got.Oldest.Before(2, 7) != (c.oldest == "") {
			t.Errorf("%+v: from %s to %s", c, got.Oldest, got.Newest)
		}
	}
}

func TestInvalidStateIsNotTrusted(t *testing.T) {
	c := read(t, zookeeper.Member{Logs: []zookeeper.File{logOf(1,
		create(topicPath, assigned), create(statePath, stateOf(1, 0, "1,2")), set(statePath, `{"leader":2`, 1))}}, "")
	if changes := changesByName(c.State)["t-0"]; !changes[0].Uncertain || !slices.Equal(c.Invalid, []zkstate.InvalidNode{{Path: statePath, Zxid: 3}}) {
		t.Errorf("%+v, %+v", changes, c.Invalid)
	}
}

// FuzzReplay builds a history from a script. Each pair of bytes is a transaction or a node of a snapshot.
func FuzzReplay(f *testing.F) {
	paths := []string{topicPath, statePath, "/brokers/ids/1", "/config/topics/t", "/controller", "/admin/delete_topics/t", "/cluster/id", "/brokers/ids"}
	f.Add([]byte{0, 0, 1, 1, 9, 2, 2, 0, 18, 0, 24, 1, 25, 1, 9, 3, 16, 0}, assigned)
	f.Add([]byte{0, 0, 1, 1, 9, 4, 11, 4, 4, 4}, `{"leader":2,"leader_epoch":1,"isr":[],"brokerid":1,"config":{"a":"b"}}`)
	f.Fuzz(func(t *testing.T, script []byte, free string) {
		data := []string{assigned, stateOf(1, 0, "1,2"), stateOf(1, 0, "1"), stateOf(2, 1, "2"), free}
		var steps []step
		nodes, snapshotAt := []node{{}}, 0
		for i := 0; i+1 < len(script); i += 2 {
			path, value, n := paths[script[i]%8], data[int(script[i+1])%len(data)], int32(script[i+1]/8)
			if kind := script[i] / 8 % 4; kind < 3 {
				steps = append(steps, []step{create(path, value), set(path, value, n), remove(path)}[kind])
			} else {
				nodes, snapshotAt = append(nodes, node{path, value, int64(n/2 + 1), int64(n + 1), n}), len(steps)
			}
		}
		var snapshot bytes.Buffer
		if err := writeSnapshot(&snapshot, slices.Values(nodes)); err != nil {
			t.Fatal(err)
		}
		read(t, zookeeper.Member{Snapshots: []zookeeper.File{fileOf(fmt.Sprintf("snapshot.%x", snapshotAt), snapshot.Bytes())}, Logs: []zookeeper.File{logOf(1, steps...)}}, "")
	})
}

// testdata/pause.sh recorded a broker that was paused, stopped and killed, and came back each time.
func TestPauseIsNoRestart(t *testing.T) {
	var dir zookeeper.Dir
	for name, f := range fixture.Tree(t, "zookeeper-migration") {
		if path.Dir(name) == "sessions/zookeeper/version-2" {
			dir.Files = append(dir.Files, fileOf(path.Base(name), f.Data))
		}
	}
	var kinds []kraft.EventKind
	processes := map[wire.UUID]bool{}
	for _, e := range read(t, zookeeper.Members([]zookeeper.Dir{dir})[0], "").State.Brokers[1].Events {
		kinds, processes[e.IncarnationID] = append(kinds, e.Kind), true
	}
	want := []kraft.EventKind{kraft.Registered, kraft.Fenced, kraft.Unfenced, kraft.ControlledShutdown, kraft.Fenced, kraft.Registered, kraft.Fenced, kraft.Registered}
	if !slices.Equal(kinds, want) || len(processes) != 3 {
		t.Errorf("events %v of %d processes", kinds, len(processes))
	}
}

// ZooKeeper expires the sessions of crashed brokers only after its own start, which begins a new log.
func TestBrokerIsLastSeenBeforeZooKeeperWentDown(t *testing.T) {
	const restart = 1<<32 + 1
	first := logOf(1, create("/brokers/ids/1", ""), create("/brokers/ids/2", ""))
	state := read(t, zookeeper.Member{Logs: []zookeeper.File{first, logOf(restart, remove("/brokers/ids/1"))}}, "").State
	if ms, isLate := state.LastSeenMs(1, restart, timeOf(restart)); ms != timeOf(2) || !isLate {
		t.Errorf("after a restart: %d, %v; want %d", ms, isLate, timeOf(2))
	}
	state = read(t, zookeeper.Member{Logs: []zookeeper.File{first, logOf(3, remove("/brokers/ids/1"))}}, "").State
	if ms, isLate := state.LastSeenMs(1, 3, timeOf(3)); ms != timeOf(3) || isLate {
		t.Errorf("after a mere roll of the log: %d, %v; want %d", ms, isLate, timeOf(3))
	}
}
