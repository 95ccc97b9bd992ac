package command

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/internal/exit"
	"kafsck/records/export"
)

const (
	repartition = "app-counts-repartition"
	changelog   = "app-counts-changelog"
	appProducer = 55
)

func readersLine(lost []*export.Record, readTo int64, groups ...string) string {
	topic := strings.TrimSuffix(lost[0].Partition, "-0")
	var list []string
	for _, g := range groups {
		list = append(list, fmt.Sprintf(`{"group":%q,"kind":"consumer","topic":%q,"partition":0,"fork":2,"epoch":-1,"position":2,"risk":"safe","readTo":%d}`, g, topic, readTo))
	}
	return fmt.Sprintf(`{"type":"lost-partition","partition":%q,"topicId":%q,"records":%d,"groups":[%s]}`, lost[0].Partition, lost[0].TopicID, len(lost), strings.Join(list, ","))
}

// saveStreams writes the export of an application that has counted the orders a, b and c, and committed after a.
// It has counted another a since the election. Another producer has written to its output topic too.
func (m *mock) saveStreams() (orders []*export.Record) {
	m.topic("orders")
	m.topic(repartition)
	m.topic(changelog, "cleanup.policy=compact")
	m.topic("out")
	orders = m.lose("orders", "a=x", "b=x", "c=x")
	all := slices.Clone(orders)
	for _, topic := range []string{repartition, changelog, "out"} {
		for i, r := range m.lose(topic, "a=1", "b=1", "c=1") {
			orders[i].Timestamp = orders[0].Timestamp + int64(i)
			r.Timestamp = orders[i].Timestamp
			r.ProducerID = appProducer
			all = append(all, r)
		}
	}
	other := m.lose("out", "", "", "", "a=other")[3]
	m.write("orders", "a=y")
	m.write(changelog, "a=2")
	m.write("out", "a=2")
	m.commit("app", fork+1)
	m.save(append(all, other), readersLine(orders, fork+1, "app"), readersLine(all[3:6], fork+1, "app"))
	return orders
}

func (m *mock) requireTopics(want ...string) {
	m.t.Helper()
	if got := []string{m.texts("orders"), m.texts(repartition), m.texts(changelog), m.texts("out")}; !slices.Equal(got, want) {
		m.t.Errorf("got %q, want %q", got, want)
	}
}

func TestAStreamsApplicationNeedsAChoice(t *testing.T) {
	m := newMock(t)
	m.saveStreams()
	out := m.run(exit.Findings, "--execute")
	requireText(t, out, "app (Kafka Streams): ", "With --spare it skips all restored input", "Keep its local state", "--execute --spare app", "--execute --duplicates allow")
	if m.texts("orders") != "a=y" || m.receipt().Partitions[0].Ranges[0].Complete {
		t.Error(out)
	}
}

func TestWhatStreamsDerivesAgainIsNotSent(t *testing.T) {
	m := newMock(t)
	m.saveStreams()
	for range 2 {
		requireText(t, m.run(0, "--execute", "--duplicates", "allow"), "orders-0: at 3; restored records at offsets 3–5")
		m.requireTopics("a=y a=x b=x c=x", "", "a=2", "a=2 a=other")
		m.requirePosition("app", fork+1)
	}
}

// A record of the same millisecond has survived, so the results with that timestamp may be its own.
func TestASharedTimestampProvesNothing(t *testing.T) {
	m := newMock(t)
	c := m.saveStreams()[2]
	m.must(m.client.ProduceSync(context.Background(), &kgo.Record{Topic: "orders", Key: []byte("d"), Timestamp: time.UnixMilli(c.Timestamp)}).FirstErr())
	requireText(t, m.run(0, "--execute", "--duplicates", "allow"), "orders-0: at 3; restored records at offsets 4–6", "app-counts-repartition-0: no position; restored records at offset 2")
	m.requireTopics("a=y d= a=x b=x c=x", "c=1", "a=2 c=1", "a=2 c=1 a=other")
}

func TestASparedApplicationGetsItsResultsButNoInput(t *testing.T) {
	m := newMock(t)
	m.saveStreams()
	requireText(t, m.run(0, "--spare", "app"), "a consumer may have read further", "will be moved past 3 restored copies")

	member := m.connect(kgo.ConsumerGroup("app"), kgo.ConsumeTopics(changelog), kgo.DisableAutoCommit())
	m.must(member.PollFetches(context.Background()).Err())
	requireText(t, m.run(exit.Refused, "--execute", "--spare", "app", "--timeout", "200ms"), "app must not run")
	member.Close()
	m.write("orders", "d=y")
	requireText(t, m.run(exit.Refused, "--execute", "--spare", "app"), "only from the log end")
	m.commit("app", fork+2)

	// The receipt remembers the choice.
	for _, flags := range [][]string{{"--spare", "app"}, {"--reset-groups"}} {
		requireText(t, m.run(0, append(flags, "--execute")...), "orders-0: moved from 4 to 7, over offsets 4–6; restored records at offsets 4–6")
		m.requireTopics("a=y d=y a=x b=x c=x", "", "a=2 b=1 c=1", "a=2 b=1 c=1 a=other")
		m.requirePosition("app", fork+5)
	}
}

// Only the repartition topic has lost records, so nothing derives them again.
func TestRepartitionedRecordsThatWereNotProcessedAreSent(t *testing.T) {
	m := newMock(t)
	m.topic(repartition)
	lost := m.lose(repartition, "a=1", "b=1", "c=1")
	m.save(lost, readersLine(lost, fork+1, "app"))
	m.run(exit.Findings, "--execute")
	requireText(t, m.run(0, "--execute", "--duplicates", "allow"), "restored records at offsets 2–3")
	if got := m.texts(repartition); got != "b=1 c=1" {
		t.Error(got)
	}
}

// Streams deletes what it has read from a repartition topic.
func TestAGroupAtTheLogStartIsNotMovedBack(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1", "new=2")
	m.commit("app", fork+2)
	m.deleteBelow("orders", fork+2)
	lost := m.lose("orders", "a=1")
	m.save(lost, strings.Replace(readersLine(lost, 0, "app"), "safe", "skips", 1))
	requireText(t, m.run(0), "app: is not reset", "orders-0: at 4; may have skipped offsets 2–3")
}

func TestAGroupSkipsOnlyWhatItHadCommitted(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	lost := m.lose("orders", "a=1", "b=1", "c=1")
	m.save(lost, readersLine(lost, fork+2, "billing", "audit"))
	m.commit("billing", fork)
	m.commit("audit", fork)
	requireText(t, m.run(exit.Refused, "--spare", "nobody"), "no such consumer group")

	// This is the state after a run that was killed between sending and moving.
	requireText(t, m.run(0, "--execute", "--reset-groups"), "billing: needs no reset. orders-0: at 2; restored records at offsets 2–4")
	for range 2 {
		requireText(t, m.run(0, "--execute", "--spare", "billing"), "orders-0: moved from 2 to 4, over offsets 2–3", "audit: needs no reset. orders-0: at 2")
		m.requirePosition("billing", fork+2)
		m.requirePosition("audit", fork)
	}
}

func TestTheStateOfConnectIsNotSent(t *testing.T) {
	m := newMock(t)
	var lost []*export.Record
	texts := []string{"connector-a=1", "task-a-0=1", "commit-a=1", "status-task-a-0=1"}
	want := map[string]string{
		"docker-connect-configs": "connector-a=1", "mm2-status.a.internal": "connector-a=1", "a.checkpoints.internal": "", "mm2-offset-syncs.b.internal": "",
		"connect-offsets": strings.Join(texts, " "), "job-status": strings.Join(texts, " "), "audit-changelog": strings.Join(texts, " "),
	}
	for topic := range want {
		m.topic(topic, "cleanup.policy=compact")
		lost = append(lost, m.lose(topic, texts...)...)
	}
	m.save(lost)
	requireText(t, m.run(exit.Findings, "--execute"), "audit-changelog: Its name is that of a Kafka Streams topic", "--give-up docker-connect-configs")
	m.run(0, "--execute", "--give-up", "docker-connect-configs,mm2-status.a.internal,a.checkpoints.internal,mm2-offset-syncs.b.internal")
	m.run(0, "--execute")
	for topic, texts := range want {
		if got := m.texts(topic); got != texts {
			t.Errorf("%s has %q", topic, got)
		}
	}
}

func TestASinkConnectorIsToldHowToStop(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1", "new=2")
	m.commit("connect-files", fork+1)
	member := m.connect(kgo.ConsumerGroup("connect-files"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	m.must(member.PollFetches(context.Background()).Err())
	lost := m.lose("orders", "a=1")
	m.save(lost, strings.Replace(readersLine(lost, 0, "connect-files"), "safe", "skips", 1))
	requireText(t, m.run(0), "PUT /connectors/files/stop", "orders-0: to be moved from 3 to 2")
}

func (m *mock) deleteBelow(topic string, offset int64) {
	request := kmsg.NewPtrDeleteRecordsRequest()
	request.Topics = []kmsg.DeleteRecordsRequestTopic{{Topic: topic, Partitions: []kmsg.DeleteRecordsRequestTopicPartition{{Offset: offset}}}}
	_, err := request.RequestWith(context.Background(), m.client)
	m.must(err)
}

func TestStreamsMayHaveDeletedNewRecordsUpToItsOldPosition(t *testing.T) {
	m := newMock(t)
	m.topic(repartition)
	m.write(repartition, "new=1", "new=2", "new=3")
	m.deleteBelow(repartition, fork+3)
	lost := m.lose(repartition, "a=1", "b=1")
	m.save(lost, readersLine(lost, fork+2, "app"))
	requireText(t, m.run(0), "app-counts-repartition-0: no position; may have skipped offsets 2–3")
}
