package fakecluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/format/checkpoint"
	"kafsck/internal/lists"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

const epochFile = "leader-epoch-checkpoint"

// load changes a broker's files as its start does. What Kafka would delete after a minute is deleted at once.
func (m *moment) load(b *logdir.Broker) {
	for _, d := range b.Dirs {
		for _, p := range d.Partitions {
			if p.State == logdir.Delete {
				m.c.must(os.RemoveAll(p.HostPath))
			} else if p.State == logdir.Live {
				m.loadReplica(p)
			}
		}
		m.c.must(os.RemoveAll(filepath.Join(d.HostPath, cleanShutdown)))
	}
}

func (m *moment) loadReplica(p *logdir.Partition) {
	loaded := m.loaded(p)
	for _, a := range loaded.Actions {
		path := filepath.Join(p.HostPath, a.File)
		switch a.Action {
		case broker.ActTruncate:
			m.c.must(os.Truncate(path, a.Position))
		case broker.ActDelete, broker.ActMarkDeleted:
			m.c.must(os.RemoveAll(path))
		}
	}
	m.c.remove(p.HostPath, "*.deleted")
	m.c.trimIndexes(p.HostPath, loaded.LogEndOffset)
	m.c.write(filepath.Join(p.HostPath, epochFile), checkpoint.FormatEpochs(loaded.Epochs))
	if !m.StateFromZooKeeper() && !m.isAssigned(p) {
		m.c.must(os.Rename(p.HostPath, p.HostPath+"."+strings.Repeat("0", 32)+"-stray"))
	}
}

func (m *moment) isAssigned(p *logdir.Partition) bool {
	t := m.State.Topics[p.TopicID]
	now := m.State.Last(p.TopicID, p.Partition)
	return t != nil && t.RemovedAt < 0 && slices.Contains(now.Replicas, p.LogDir.Broker.ID)
}

// loaded ignores a failing load, because Kafka's exit would only end the test early.
func (m *moment) loaded(p *logdir.Partition) *broker.Loaded {
	loaded, err := broker.LoadReplica(m.c.t.Context(), p, m.release, nil)
	m.c.must(err)
	if loaded.Outcome != broker.OK {
		loaded = &broker.Loaded{}
		state := m.c.stateOf(p.HostPath)
		loaded.LogEndOffset = state.LogEnd
		loaded.Epochs = state.Epochs
	}
	return loaded
}

// dirOf returns a broker's directory of a partition, and creates an empty one if there is none.
func (m *moment) dirOf(p *partition, id int32) string {
	name := fmt.Sprint(p.topic, "-", p.Partition)
	dirs := m.Broker(id).Dirs
	for _, d := range dirs {
		if dir := filepath.Join(d.HostPath, name); len(m.c.segments(dir)) > 0 {
			return dir
		}
	}
	dir := filepath.Join(dirs[0].HostPath, name)
	m.c.createSegment(dir, 0)
	if id := clusterstate.IDText(p.Topic); id != "" {
		m.c.write(filepath.Join(dir, "partition.metadata"), []byte("version: 0\ntopic_id: "+id))
	}
	return dir
}

func (c *Cluster) createSegment(dir string, base int64) {
	for _, ext := range []string{".log", ".index", ".timeindex"} {
		c.write(filepath.Join(dir, withExtension(logtest.LogName(base), ext)), nil)
	}
}

// replicate lets the running followers truncate and fetch, and returns the replicas that are then in sync.
func (m *moment) replicate(p *partition) (isr []int32) {
	source := m.dirOf(p, p.leader)
	leader := m.c.stateOf(source)
	if leader.Epochs.Latest() < p.epoch {
		leader = broker.BecomeLeader(leader, p.epoch)
		m.c.write(filepath.Join(source, epochFile), checkpoint.FormatEpochs(leader.Epochs))
	}
	for _, id := range among(p.replicas, m.c.Runs) {
		if id == p.leader || m.follow(m.dirOf(p, id), source, leader) {
			isr = append(isr, id)
		}
	}
	return isr
}

// follow reports whether a follower has reached the end of the leader's log. It cannot fetch a damaged batch.
func (m *moment) follow(dir, source string, leader broker.State) bool {
	own := m.c.stateOf(dir)
	cut := broker.Truncate(m.release.Era(), leader, own)
	switch {
	case cut.Stuck:
		return false
	case cut.Rebuild:
		m.c.remove(dir, "0*")
		m.c.createSegment(dir, cut.To)
	case cut.To < own.LogEnd:
		m.c.truncate(dir, cut.To)
	case cut.To == leader.LogEnd:
		return true
	}
	epochs := cut.Epochs
	end := cut.To
	for _, b := range m.c.fetch(dir, source, cut.To) {
		if b.epoch > epochs.Latest() {
			epochs = epochs.Assign(b.epoch, b.base)
		}
		end = b.next
	}
	m.c.write(filepath.Join(dir, epochFile), checkpoint.FormatEpochs(epochs))
	return end == leader.LogEnd
}

// writeCheckpoints marks all records of the running brokers as flushed, and as committed if their partition has a leader.
func (c *Cluster) writeCheckpoints() {
	m := c.open()
	defer m.files.Close()
	hasLeader := map[string]bool{}
	for _, p := range m.partitions() {
		hasLeader[fmt.Sprint(p.topic, "-", p.Partition)] = p.leader != noLeader
	}
	for _, d := range m.files.LogDirs() {
		if !c.running[d.Broker.ID] {
			continue
		}
		var flushed, committed, cleaned []checkpoint.OffsetEntry
		for _, p := range d.Partitions {
			if p.State != logdir.Live {
				continue
			}
			c.preallocate(p)
			line := checkpoint.OffsetEntry{Topic: p.Topic, Partition: p.Partition, Offset: c.stateOf(p.HostPath).LogEnd}
			flushed = append(flushed, line)
			if old, _ := d.HighWatermarks.Line(p); !hasLeader[p.Name()] {
				line.Offset = min(line.Offset, old)
			}
			committed = append(committed, line)
			if old, isCleaned := d.CleanerOffsets.Line(p); isCleaned { // a truncation lowers it to the active segment
				line.Offset = min(old, p.Segments[len(p.Segments)-1].BaseOffset)
				cleaned = append(cleaned, line)
			}
		}
		c.write(filepath.Join(d.HostPath, "recovery-point-offset-checkpoint"), checkpoint.FormatOffsets(flushed))
		c.write(filepath.Join(d.HostPath, "replication-offset-checkpoint"), checkpoint.FormatOffsets(committed))
		c.write(filepath.Join(d.HostPath, "cleaner-offset-checkpoint"), checkpoint.FormatOffsets(cleaned))
	}
}

// preallocate gives an empty active segment the indexes that it has while Kafka runs.
func (c *Cluster) preallocate(p *logdir.Partition) {
	const entries = 100
	segments := c.segments(p.HostPath)
	if len(segments) < 2 || len(c.read(lists.Last(segments))) > 0 {
		return
	}
	c.write(withExtension(lists.Last(segments), ".index"), make([]byte, entries*offsetEntry))
	c.write(withExtension(lists.Last(segments), ".timeindex"), make([]byte, entries*timeEntry))
}
