package prestart

import (
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/logdir"
)

// metadataLog is the KRaft metadata of brokers 1 to 3, whose topics have one partition each.
type metadataLog struct {
	data         []byte
	end, nowMs   int64
	brokerEpochs map[int32]int64
}

func newMetadataLog() *metadataLog {
	m := &metadataLog{nowMs: logtest.T0 - 3_600_000, brokerEpochs: map[int32]int64{}}
	for id := range int32(3) {
		m.start(id + 1)
	}
	return m
}

func topicID(name string) []byte { return fmt.Appendf(nil, "%-16.16s", name) }

// topicLine begins the directory of a topic's partition.
func topicLine(name string) string {
	return "topic " + name + "-0 id=" + base64.RawURLEncoding.EncodeToString(topicID(name)) + "\n"
}

func (m *metadataLog) add(record []byte) {
	m.data = append(m.data, logtest.Batch{BaseOffset: m.end, Epoch: 1, Records: []logtest.Record{{Timestamp: m.nowMs, Value: record}}}.Encode()...)
	m.end++
}

func (m *metadataLog) start(broker int32) {
	m.brokerEpochs[broker] = m.end
	m.add(logtest.RegisterBroker(broker, m.end))
	m.set(broker, logtest.TagFenced, -1)
}

func (m *metadataLog) set(broker int32, tag byte, value int8) {
	m.add(logtest.ChangeBroker(broker, m.brokerEpochs[broker], tag, value))
}

func (m *metadataLog) create(topic string, replicas ...int32) {
	m.add(logtest.CreateTopic(topic, topicID(topic)))
	m.add(logtest.CreatePartition(topicID(topic), 0, replicas...))
}

func (m *metadataLog) change(topic string, tag byte, ids ...int32) {
	m.add(logtest.ChangePartition(topicID(topic), 0, map[byte][]byte{tag: logtest.CompactIDs(ids)}))
}

func (m *metadataLog) elect(topic string, leader int32, isr ...int32) {
	m.add(logtest.ChangePartition(topicID(topic), 0, map[byte][]byte{logtest.TagLeader: logtest.Join(leader), logtest.TagISR: logtest.CompactIDs(isr)}))
}

func (m *metadataLog) writeTo(t *testing.T, dir string) {
	m.add(logtest.NoOp())
	must(t, os.MkdirAll(filepath.Join(dir, logdir.MetadataDir), 0o755))
	must(t, os.WriteFile(filepath.Join(dir, logdir.MetadataDir, logtest.LogName(0)), m.data, 0o644))
}
