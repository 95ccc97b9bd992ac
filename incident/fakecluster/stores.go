package fakecluster

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/logtest"
	"kafsck/logdir"
)

const metadataDir = "__cluster_metadata-0"

func nodeName(id int32) string { return fmt.Sprint("broker-", id) }

func metaProperties(cl *model.Cluster, id int32) []byte {
	if cl.StateFromZooKeeper() {
		return fmt.Appendf(nil, "version=0\nbroker.id=%d\ncluster.id=%s\n", id, cl.ID)
	}
	return fmt.Appendf(nil, "version=1\nnode.id=%d\ncluster.id=%s\n", id, cl.ID)
}

// metadataLog appends to the newest copy of the metadata log, and gives the result to all running nodes.
type metadataLog struct {
	*moment
	newest  *logdir.Broker
	records [][]byte
}

func (m *moment) metadataLog() *metadataLog {
	l := &metadataLog{moment: m}
	for _, b := range m.Brokers {
		own := m.Disks[b].Metadata
		if own != nil && (l.newest == nil || own.EndOffset > m.Disks[l.newest].Metadata.EndOffset) {
			l.newest = b
		}
	}
	return l
}

func (l *metadataLog) nextOffset() int64 {
	return l.Disks[l.newest].Metadata.EndOffset + int64(len(l.records))
}

func (l *metadataLog) register(id int32) {
	epoch := l.nextOffset()
	l.records = append(l.records, logtest.RegisterBroker(id, epoch), logtest.ChangeBroker(id, epoch, logtest.TagFenced, -1))
}

func (l *metadataLog) fence(id int32) {
	l.records = append(l.records, logtest.ChangeBroker(id, l.lastEvent(id).BrokerEpoch, logtest.TagFenced, 1))
}

func (l *metadataLog) change(p *partition, isElection bool) {
	fields := map[byte][]byte{logtest.TagISR: logtest.CompactIDs(p.isr)}
	if isElection {
		fields[logtest.TagLeader] = logtest.Join(p.leader)
	}
	if p.leader != noLeader && len(p.eligible)+len(p.lastEligible) > 0 {
		fields[logtest.TagELR] = logtest.CompactIDs(nil)
		fields[logtest.TagLastKnownELR] = logtest.CompactIDs(nil)
	}
	l.records = append(l.records, logtest.ChangePartition(p.Topic[:], p.Partition, fields))
}

func (l *metadataLog) flush() {
	source := metadataPath(l.newest)
	own := l.Disks[l.newest].Metadata
	segments := l.c.segments(source)
	var active []byte
	for _, b := range batchesOf(l.c.read(segments[len(segments)-1])) {
		active = append(active, b.data...)
	}
	for i, value := range append(l.records, logtest.NoOp()) {
		b := logtest.Batch{BaseOffset: own.EndOffset + int64(i), Epoch: own.RaftEpoch, Records: []logtest.Record{{Timestamp: l.nowMs(), Value: value}}}
		active = append(active, b.Encode()...)
	}
	for _, b := range l.Brokers {
		if !l.isUp(b.ID) {
			continue
		}
		dir := metadataPath(b)
		if dir != source {
			l.c.replaceDir(dir, source)
		}
		l.c.write(filepath.Join(dir, filepath.Base(segments[len(segments)-1])), active)
	}
}

func metadataPath(b *logdir.Broker) string {
	at := max(slices.IndexFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Metadata != nil }), 0)
	return filepath.Join(b.Dirs[at].HostPath, metadataDir)
}

func (c *Cluster) replaceDir(dir, source string) {
	c.must(os.RemoveAll(dir))
	c.must(os.CopyFS(dir, os.DirFS(source)))
}

// zooKeeper writes a new transaction log.
type zooKeeper struct {
	*moment
	ops []logtest.ZooKeeperOp
}

func (z *zooKeeper) brokerNode(id int32) string {
	return fmt.Sprint(z.ZooKeeper.Chroot, "/brokers/ids/", id)
}

func (z *zooKeeper) register(id int32) {
	z.ops = append(z.ops, logtest.CreateNode(z.brokerNode(id), `{"version":5}`, true))
}

func (z *zooKeeper) fence(id int32) { z.ops = append(z.ops, logtest.DeleteNode(z.brokerNode(id))) }

func (z *zooKeeper) change(p *partition, _ bool) {
	state, err := json.Marshal(map[string]any{"leader": p.leader, "leader_epoch": p.epoch, "isr": p.isr, "version": 1})
	z.c.must(err)
	p.version++
	node := fmt.Sprintf("%s/brokers/topics/%s/partitions/%d/state", z.ZooKeeper.Chroot, p.topic, p.Partition)
	z.ops = append(z.ops, logtest.SetNode(node, string(state), p.version))
}

func (z *zooKeeper) flush() {
	// A new process makes many requests before it registers, and a broker that renews its session does not.
	const request = 100
	isLog := func(f *logdir.File) bool { return strings.HasPrefix(f.Name, "log.") }
	for _, dir := range z.files.ZooKeeper {
		if len(z.ops) > 0 && slices.ContainsFunc(dir.Files, isLog) {
			zxid := z.State.EndOffset
			z.c.write(filepath.Join(dir.HostPath, fmt.Sprintf("log.%x", zxid)), logtest.ZooKeeperOps(zxid, z.nowMs(), request, z.ops...))
		}
	}
}
