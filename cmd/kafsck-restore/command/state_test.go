package command

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/cmd/kafsck-restore/restore"
	"kafsck/internal/exit"
	"kafsck/records/receipt"
	"kafsck/replica/visibility"
)

// begin leaves a transaction open in a topic, and returns its first record.
func (m *mock) begin(topic string) *kgo.Record {
	producer := m.connect(kgo.TransactionalID(topic))
	first := &kgo.Record{Topic: topic, Key: []byte("a"), Value: []byte("1")}
	m.must(producer.BeginTransaction())
	m.must(producer.ProduceSync(context.Background(), first).FirstErr())
	return first
}

// forgetTransactions makes the coordinator list no transaction.
func (m *mock) forgetTransactions() {
	m.ControlKey(kmsg.ListTransactions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		return r.ResponseKind(), nil, true
	})
}

func (m *mock) delayDeletes() {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeBroker,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: restore.DeleteDelay, Value: new("3600000")}}}}
	response, err := request.RequestWith(context.Background(), m.client)
	m.must(err)
	m.must(kerr.ErrorForCode(response.Resources[0].ErrorCode))
}

const lostMarker = `{"type":"lost-partition","partition":"t-0","ranges":[{"from":3,"to":4,"saved":"all"}]}`

// The partition has lost only a marker, so there is nothing to send.
func TestNoSuccessBesideAHangingTransaction(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.begin("t")
	m.save(nil, lostMarker)
	requireText(t, m.run(0, "--execute"), "RESTORED")
	m.forgetTransactions()
	requireText(t, m.run(exit.Findings, "--execute"), "INCOMPLETE", "1 hanging transaction in t-0", "abort --topic t --partition 0 --start-offset 2")
}

func TestNoSuccessBesideAGroupBeyondTheLogEnd(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.commit("unlisted", fork+2)
	m.save(m.lose("orders", "a=1"))
	requireText(t, m.run(exit.Findings, "--execute"), "BEYOND unlisted would skip records")
	m.commit("unlisted", fork+1)
	m.run(0, "--execute")
}

func TestATransactionThatTheUserMayNotSeeIsNotTakenForDead(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	first := m.begin("t")
	lost := m.lose("t", "", "b=1")[1:]
	lost[0].State = visibility.Open
	lost[0].ProducerID = first.ProducerID
	lost[0].ProducerEpoch = first.ProducerEpoch
	m.save(lost, lostMarker)
	m.forgetTransactions()
	m.ControlKey(kmsg.DescribeTransactions.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		response := r.ResponseKind().(*kmsg.DescribeTransactionsResponse)
		response.TransactionStates = []kmsg.DescribeTransactionsResponseTransactionState{{ErrorCode: kerr.TransactionalIDAuthorizationFailed.Code}}
		return response, nil, true
	})
	out := m.run(exit.Findings, "--execute", "--timeout", "100ms")
	requireText(t, out, "Describe on all transactional ids")
	if r := m.receipt().Partitions[0].Ranges[0]; strings.Contains(out, " abort ") || r.Outcomes[receipt.Uncommitted] != 1 {
		t.Errorf("%+v\n%s", r, out)
	}
}

func TestGroupsThatTheUserMayNotSeeAreUnknown(t *testing.T) {
	allow := func(kind kmsg.ACLResourceType, name string) kfake.ACL {
		return kfake.ACL{Resource: kind, Name: name, Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationAll, Allow: true}
	}
	topic := allow(kmsg.ACLResourceTypeTopic, "t")
	m := newMock(t, kfake.EnableSASL(), kfake.EnableACLs(), kfake.SeedTopics(1, "t"),
		kfake.User("PLAIN", "some", "secret", topic, allow(kmsg.ACLResourceTypeGroup, "billing")), kfake.User("PLAIN", "all", "secret", topic, allow(kmsg.ACLResourceTypeGroup, "*")))
	lost := m.lose("t", "a=1")
	lost[0].Offset = 0 // the topic is empty
	m.save(lost)
	run := func(user string, code int) string {
		file := m.dir + "/client.properties"
		m.must(os.WriteFile(file, fmt.Appendf(nil, "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=a.PlainLoginModule required username=%s password=secret;", user), 0o600))
		return m.run(code, "--execute", "--command-config", file)
	}
	requireText(t, run("some", exit.Findings), "UNVERIFIED 1 record was sent", "Describe on all groups")
	requireText(t, run("all", 0), "RESTORED no record needed to be sent")
}

func TestTheDelayOfDeletionsIsNamed(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.save(m.ofDeletedTopic("orders", "a=1"), removedLine("orders", earlierTopicID, clusterID, true))
	requireText(t, m.run(0, "--execute"), "Nothing else is left to do")
	m.delayDeletes()
	if out := m.run(0, "--execute"); strings.Contains(out, "Nothing else") || !strings.HasSuffix(out, "--entity-default --delete-config log.segment.delete.delay.ms\n") {
		t.Error(out)
	}
}
