package command

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/export"
	"kafsck/internal/base/exit"
)

// useFolder makes the following runs take the incident's folder, with a plan that has the given transactions and resets.
func (m *mock) useFolder(cluster string, transactions, resets []string) {
	plan := fmt.Sprintf(`{"type":"repair-plan","roots":[{"clusterId":%q}],"afterCrash":{"transactions":[%s],"resets":[%s]}}`, cluster, strings.Join(transactions, ","), strings.Join(resets, ","))
	m.must(os.WriteFile(filepath.Join(m.dir, "plan.json"), []byte(plan), 0o644))
	m.must(os.WriteFile(filepath.Join(m.dir, "incident.json"), nil, 0o644))
	m.export = m.dir
}

func (m *mock) isBlocked(topic string) bool {
	info := m.PartitionInfo(topic, 0)
	return info.LastStableOffset < info.HighWatermark
}

// endMarkedTransactions hides a producer's transaction once a marker has ended it. The mock's DescribeProducers does not.
func (m *mock) endMarkedTransactions() {
	ended := map[string]bool{}
	m.ControlKey(kmsg.WriteTxnMarkers.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		ended[r.(*kmsg.WriteTxnMarkersRequest).Markers[0].Topics[0].Topic] = true
		return nil, nil, false
	})
	m.ControlKey(kmsg.DescribeProducers.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		response := r.ResponseKind().(*kmsg.DescribeProducersResponse)
		response.Topics = []kmsg.DescribeProducersResponseTopic{{Partitions: make([]kmsg.DescribeProducersResponseTopicPartition, 1)}}
		return response, nil, ended[r.(*kmsg.DescribeProducersRequest).Topics[0].Topic]
	})
}

func hangs(topic, outcome string) string {
	return fmt.Sprintf(`{"topic":%q,"partition":0,"first":2,"outcome":%q,"endedBy":"operator"}`, topic, outcome)
}

func TestOneCommandFinishesAnIncident(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1")
	var transactions, resets []string
	for i := range 35 {
		name := fmt.Sprint("n", i)
		m.topic(name)
		m.begin(name)
		m.commit(name, fork+1)
		transactions = append(transactions, hangs(name, "unknown"))
		resets = append(resets, fmt.Sprintf(`{"group":%q,"topic":"orders","partition":0,"offset":2}`, name))
	}
	for _, topic := range []string{"exported", "unsaved"} {
		m.topic(topic)
		m.begin(topic)
		transactions = append(transactions, hangs(topic, "committed"))
	}
	committed := m.lose("exported", "a=1")
	committed[0].Timestamp = m.read("exported", 0, fork)[0].Timestamp.UnixMilli()
	committed[0].State = export.Committed
	m.save(committed)
	m.export = filepath.Join(m.dir, "lost-2.jsonl")
	m.save(m.lose("orders", "a=1"))
	m.forgetTransactions()
	m.endMarkedTransactions()
	m.useFolder(clusterID, transactions, resets)

	out := m.run(0)
	requireText(t, out, "35 hanging transactions", "1 hanging transaction in exported-0")
	if strings.Count(out, "--bootstrap-server") != 1 || strings.Count(out, "\n") > 50 || !m.isBlocked("n0") {
		t.Error(out)
	}
	for range 2 {
		if out := m.run(0, "--execute"); !strings.HasSuffix(out, "Next: kafsck "+m.dir+"\n") {
			t.Error(out)
		}
		if m.isBlocked("n34") || m.isBlocked("exported") || !m.isBlocked("unsaved") {
			t.Error("only the committed transaction that no export has may remain")
		}
		if got := m.texts("orders") + ", " + m.texts("exported"); got != "new=1 a=1, a=1 a=1" { // the first of the last two is aborted
			t.Error(got)
		}
		m.requirePosition("n0", fork)
	}
	m.commit("n0", fork+2)
	m.run(0, "--execute")
	m.requirePosition("n0", fork+2)
}

func TestAFolderChangesNothingWithoutTheRightToIt(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.begin("t")
	m.forgetTransactions()
	m.useFolder("anotherCluster", []string{hangs("t", "unknown")}, nil)
	requireText(t, m.run(exit.Refused, "--execute"), "anotherCluster")
	m.run(exit.Usage, "--topic", "t")

	m.useFolder(clusterID, []string{hangs("t", "unknown")}, nil)
	m.ControlKey(kmsg.WriteTxnMarkers.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		response := r.ResponseKind().(*kmsg.WriteTxnMarkersResponse)
		response.Markers = []kmsg.WriteTxnMarkersResponseMarker{{Topics: []kmsg.WriteTxnMarkersResponseMarkerTopic{{
			Partitions: []kmsg.WriteTxnMarkersResponseMarkerTopicPartition{{ErrorCode: kerr.ClusterAuthorizationFailed.Code}}}}}}
		return response, nil, true
	})
	requireText(t, m.run(exit.Incomplete, "--execute"), "lacks ClusterAction")

	m.must(os.WriteFile(filepath.Join(m.dir, "plan.json"), []byte(`{"type":"repair-plan"`), 0o644))
	requireText(t, m.run(exit.Incomplete, "--execute"), "plan.json: ")
	if !m.isBlocked("t") {
		t.Error("the transaction was aborted")
	}
}

func TestTheDelayIsRemovedOnlyOnceTheDeletedTopicIsBack(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.delayDeletes()
	m.save(m.lose("orders", "a=1"))
	m.useFolder(clusterID, nil, nil)
	requireText(t, m.run(0, "--execute"), "--delete-config")

	m.must(os.Mkdir(filepath.Join(m.dir, "deleted"), 0o755))
	m.export = filepath.Join(m.dir, "deleted", "gone-0.jsonl")
	m.save(m.ofDeletedTopic("gone", "a=1"), removedLine("gone", earlierTopicID, clusterID, true))
	m.export = m.dir
	requireText(t, m.run(exit.Refused, "--execute"), "--create --topic gone")
	m.topic("gone")
	requireText(t, m.run(0), "The restore removes that setting")
	if out := m.run(0, "--execute"); strings.Contains(out, "delay") || m.texts("gone") != "a=1" {
		t.Error(out)
	}
}
