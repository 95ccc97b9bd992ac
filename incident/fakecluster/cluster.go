// Package fakecluster starts and stops the brokers of a recording without Kafka. A start loads the logs as package broker
// predicts, registers the broker in the cluster's metadata, and lets the followers truncate and fetch.
//
// It has no clients and no coordinators, and its elections are simpler than Kafka's. It shares the mistakes of package
// broker, so it tests the steps of a recovery, and proves nothing about Kafka.
package fakecluster

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/logdir"
)

const cleanShutdown = ".kafka_cleanshutdown"

// Cluster is a folder with the log directories of all nodes, and perhaps ZooKeeper's data.
type Cluster struct {
	t    *testing.T
	root string
	// running has an entry for each broker with replicas or with a new disk. Any other node always runs.
	running map[int32]bool
	// unregistered are the brokers that have started, and wait for a majority of the controllers.
	unregistered map[int32]bool
	hasMetadata  bool
}

// New returns the cluster below root. A broker runs unless its files or the metadata show that it is down.
func New(t *testing.T, root string) *Cluster {
	c := &Cluster{t: t, root: root, running: map[int32]bool{}, unregistered: map[int32]bool{}}
	m := c.open()
	defer m.files.Close()
	c.hasMetadata = m.State != nil
	for _, b := range m.Brokers {
		if b.IDKnown && b.HasPartitions() {
			c.running[b.ID] = model.IsInService(m.Cluster, b.ID) && m.Disks[b].Activity.IsAssumedToServe()
		}
	}
	return c
}

// CanStart reports whether the cluster has the metadata that a start needs.
func (c *Cluster) CanStart() bool { return c.hasMetadata }

// Brokers returns the brokers that have a disk.
func (c *Cluster) Brokers() []int32 { return slices.Sorted(maps.Keys(c.running)) }

// Runs reports whether a broker's process exists.
func (c *Cluster) Runs(id int32) bool { return c.running[id] }

// Kill ends the processes of some brokers. The controller notices that with the next change.
func (c *Cluster) Kill(ids ...int32) {
	for _, id := range ids {
		if c.running[id] {
			c.running[id] = false
		}
	}
}

// Stop shuts brokers down cleanly.
func (c *Cluster) Stop(ids ...int32) {
	c.settle(nil) // the metadata log reaches up to the stop, even if that takes the quorum away
	m := c.open()
	defer m.files.Close()
	for _, id := range ids {
		if c.running[id] {
			for _, d := range m.Broker(id).Dirs {
				for _, p := range d.Partitions {
					c.closeIndexes(p.HostPath)
				}
				c.write(filepath.Join(d.HostPath, cleanShutdown), nil)
			}
		}
	}
	c.Kill(ids...)
	c.settle(nil)
}

// Start starts the nodes that are down, and lets all running replicas catch up.
func (c *Cluster) Start(ids ...int32) {
	m := c.open()
	defer m.files.Close()
	for _, id := range ids {
		b := m.Broker(id)
		if b == nil {
			c.t.Fatalf("node %d has no disk to start on", id)
		}
		if !m.isUp(id) {
			m.load(b)
			c.running[id] = true
			c.unregistered[id] = true
		}
	}
	c.settle(nil)
}

// ElectUncleanly gives a leader to each of the chosen partitions that has a running replica.
func (c *Cluster) ElectUncleanly(isChosen func(topic string, partition int32) bool) {
	c.settle(isChosen)
}

// Format gives a node a new, empty disk.
func (c *Cluster) Format(id int32) {
	m := c.open()
	defer m.files.Close()
	if m.Broker(id) != nil {
		c.t.Fatalf("node %d has a disk, which formatting would erase", id)
	}
	c.write(filepath.Join(c.root, nodeName(id), "meta.properties"), metaProperties(m.Cluster, id))
	if m.IsBroker(id) {
		c.running[id] = false
	}
}

// moment is the cluster as its files show it before a change.
type moment struct {
	*model.Cluster
	c       *Cluster
	files   *logdir.Case
	release broker.Version
}

func (c *Cluster) open() *moment {
	files, err := logdir.Discover([]string{c.root}, logdir.Options{})
	c.must(err)
	cl := incident.Open(files, incident.Options{Quick: true}).Clusters[0]
	release, _ := cl.ReleaseFor(broker.Latest, false)
	return &moment{cl, c, files, release}
}

// nowMs is later than all metadata, also on a machine whose clock is behind that of the recording.
func (m *moment) nowMs() int64 { return max(time.Now().UnixMilli(), m.State.EndTimeMs+1) }

// isUp is Runs for any node.
func (m *moment) isUp(id int32) bool {
	runs, isBroker := m.c.running[id]
	return runs || (!isBroker && m.Broker(id) != nil)
}

func (m *moment) hasQuorum() bool {
	voters := model.VoterIDs(m.Cluster)
	return m.StateFromZooKeeper() || len(voters) == 0 || 2*len(among(voters, m.isUp)) > len(voters)
}

func among(ids []int32, is func(int32) bool) []int32 {
	return slices.DeleteFunc(slices.Clone(ids), func(id int32) bool { return !is(id) })
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// read returns nothing for a file that does not exist.
func (c *Cluster) read(path string) []byte {
	data, err := os.ReadFile(path)
	if !os.IsNotExist(err) {
		c.must(err)
	}
	return data
}

func (c *Cluster) write(path string, data []byte) {
	c.must(os.MkdirAll(filepath.Dir(path), 0o755))
	c.must(os.WriteFile(path, data, 0o644))
}
