package command

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/internal/exit"
	"kafsck/replica/visibility"
)

// useFolder makes the following runs take the incident's folder, with a plan that has the given transactions and resets.
func (m *mock) useFolder(cluster string, transactions, resets []string) {
	plan := fmt.Sprintf(`{"type":"repair-plan","roots":[{"clusterId":%q}],"afterCrash":{"transactions":[%s],"resets":[%s]}}`, cluster, strings.Join(transactions, ","), strings.Join(resets, ","))
	m.must(os.WriteFile(filepath.Join(m.dir, "plan.json"), []byte(plan), 0o644))
	m.must(os.WriteFile(filepath.Join(m.dir, "incident.json"), []byte("{}"), 0o644))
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
	committed[0].State = visibility.Committed
	m.save(committed)
	m.export = filepath.Join(m.dir, "lost-2.jsonl")
	m.save(m.lose("orders", "a=1"))
	m.forgetTransactions()
	m.endMarkedTransactions()
	m.useFolder(clusterID, transactions, resets)

	out := m.run(0)
	requireText(t, out, "36 hanging transactions", "30 more groups")
	if strings.Count(out, "--bootstrap-server") != 1 || strings.Count(out, "\n") > 50 || !m.isBlocked("n0") {
		t.Error(out)
	}
	for range 2 {
		if out := m.run(0, "--execute"); !strings.HasSuffix(out, "$ kafsck "+m.dir+"\n") {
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

// The plan expected the coordinator to abort the transaction, but that wrote no marker into this partition.
func TestATransactionThatItsCoordinatorLeftOpenIsAborted(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.begin("t")
	m.endMarkedTransactions()
	m.useFolder(clusterID, []string{strings.Replace(hangs("t", "unknown"), "operator", "coordinator", 1)}, nil)
	m.run(0, "--execute")
	if !m.isBlocked("t") {
		t.Error("a transaction that its coordinator still has was aborted")
	}
	m.forgetTransactions()
	m.run(0, "--execute")
	if m.isBlocked("t") {
		t.Error("the transaction still hangs")
	}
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
	requireText(t, m.run(exit.Incomplete, "--execute"), "lacks Alter on the cluster")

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
	requireText(t, m.run(0), "sets these back at its end: log.segment.delete.delay.ms of all brokers")
	requireText(t, m.run(0, "--execute"), "were set back: log.segment.delete.delay.ms")
	if out := m.run(0); strings.Contains(out, "delay") || m.texts("gone") != "a=1" {
		t.Error(out)
	}
}

func (m *mock) set(topic, name, value string) {
	request := kmsg.NewPtrIncrementalAlterConfigsRequest()
	request.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: name, Value: &value}}}}
	response, err := request.RequestWith(context.Background(), m.client)
	m.must(err)
	m.must(kerr.ErrorForCode(response.Resources[0].ErrorCode))
}

func TestSettingsAreSetBackOrNamed(t *testing.T) {
	m := newMock(t)
	m.topic("orders", "max.message.bytes=200", "cleanup.policy=delete", "retention.ms=86400000")
	m.save(m.lose("orders", "a="+strings.Repeat("x", 300)))
	m.useFolder(clusterID, nil, nil)
	const header = `{"settings":[{"type":2,"name":"gone"},{"type":4,"name":"7"},
		{"type":2,"name":"orders","values":{"max.message.bytes":"200","cleanup.policy":" Delete","retention.ms":"86400000"}}]}`
	m.must(os.WriteFile(filepath.Join(m.dir, "incident.json"), []byte(header), 0o644))
	asked := regexp.MustCompile(`max.message.bytes=(\d+)`).FindStringSubmatch(m.run(exit.Refused))[1]
	m.set("orders", "max.message.bytes", "5000")
	requireText(t, m.run(0), "leaves them: max.message.bytes of orders (was 200, is 5000).")
	m.set("orders", "max.message.bytes", asked)
	m.set("orders", "retention.ms", "-1")
	const named = "leaves them: retention.ms of orders (was 86400000, is -1)."
	requireText(t, m.run(0), "at its end: max.message.bytes of orders (was 200, is "+asked+").", named)

	m.ControlKey(kmsg.IncrementalAlterConfigs.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		response := r.ResponseKind().(*kmsg.IncrementalAlterConfigsResponse)
		response.Resources = []kmsg.IncrementalAlterConfigsResponseResource{{ErrorCode: kerr.TopicAuthorizationFailed.Code}}
		return response, nil, true
	})
	requireText(t, m.run(exit.Findings, "--execute"), "INCOMPLETE", "These remain: max.message.bytes", "needs AlterConfigs")
	requireText(t, m.run(0, "--execute"), "were set back: max.message.bytes of orders (is 200 again")
	out := m.run(0)
	if requireText(t, out, named); strings.Contains(out, "max.message.bytes") {
		t.Error(out)
	}

	m.ControlKey(kmsg.DescribeConfigs.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		response := r.ResponseKind().(*kmsg.DescribeConfigsResponse)
		response.Resources = []kmsg.DescribeConfigsResponseResource{{ErrorCode: kerr.ClusterAuthorizationFailed.Code}}
		return response, nil, slices.ContainsFunc(r.(*kmsg.DescribeConfigsRequest).Resources, func(x kmsg.DescribeConfigsRequestResource) bool { return x.ResourceName == "" })
	})
	requireText(t, m.run(exit.Findings, "--execute"), "UNVERIFIED", "DescribeConfigs on the cluster")
}

func TestAResetCanBeDeclinedForGood(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1", "new=2")
	var resets []string
	for _, group := range []string{"billing", "audit"} {
		m.commit(group, fork+2)
		resets = append(resets, fmt.Sprintf(`{"group":%q,"topic":"orders","partition":0,"offset":2}`, group))
	}
	m.useFolder(clusterID, nil, resets)
	requireText(t, m.run(0), "To decline a reset, add --no-reset GROUP")
	requireText(t, m.run(exit.Refused, "--execute", "--no-reset", "biling"), "no such consumer group as biling")
	requireText(t, m.run(0, "--execute", "--no-reset", "billing"), "billing: is not reset")
	requireText(t, m.run(0, "--execute"), "orders-0: at 4; may have skipped offsets 2–3")
	m.requirePosition("billing", fork+2)
	m.requirePosition("audit", fork)
}

func (m *mock) usePlan(fields string) {
	m.useFolder(clusterID, nil, nil)
	m.must(os.WriteFile(filepath.Join(m.dir, "plan.json"), []byte(`{"type":"repair-plan",`+fields+`}`), 0o644))
}

func TestEveryApplicationGetsALineAfterACrash(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.topic(changelog, "cleanup.policy=compact")
	m.topic("exact-counts-changelog", "cleanup.policy=compact")
	m.write("orders", "a=1", "b=1", "c=1")
	for i, group := range []string{"app", "exact", "billing"} {
		m.commit(group, fork+int64(i))
	}
	m.usePlan(`"promises":[{"partition":"orders-0","logEndOffset":5}],"afterCrash":{"partitions":1,"pipelines":[{"group":"exact","inputs":["orders"],"duplicates":10,"fromMs":86400000}]}`)
	out := m.run(0)
	requireText(t, out, "app (Kafka Streams): needs no reset. Keep its local state", "Check its output for duplicates of what it read during 1970-01-02 00:00:00", "Delete its local state")
	if strings.Contains(out, "billing") || strings.Contains(out, "orders-0") {
		t.Errorf("nothing has happened to billing, or in orders-0:\n%s", out)
	}
}

func TestTheFilesOfAFolderHaveOneResult(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1")
	m.commit("billing", fork+9)
	older := m.lose("orders", "a=1", "b=1")
	m.save(older, strings.Replace(readersLine(older, 0, "billing"), "safe", "skips", 1))
	m.export = filepath.Join(m.dir, "lost-2.jsonl")
	newer := m.lose("orders", "c=1")
	m.save(newer, readersLine(newer, 0, "billing"))
	m.useFolder(clusterID, nil, nil)
	for _, flags := range [][]string{nil, {"--execute"}} {
		out := m.run(0, flags...)
		requireText(t, out, "3 records w", "moved from 11 to 2")
		if strings.Count(out, "billing:") != 1 || strings.Count(out, "\n  orders ") != 1 {
			t.Error(out)
		}
	}
	m.requirePosition("billing", fork)
}

func TestACommitBeyondTheLogEndAfterACrashIsReset(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1")
	m.commit("billing", fork+9)
	m.commit("audit", fork+1)
	m.usePlan(fmt.Sprintf(`"afterCrash":{"partitions":1,"missing":[{"partition":"orders-0","from":%d}]}`, fork))
	requireText(t, m.run(0), "billing: needs to be reset", "orders-0: to be moved from 11 to 2")
	m.run(0, "--execute")
	m.requirePosition("billing", fork)
	m.requirePosition("audit", fork+1)
}

func TestGroupsGetTheirPositionsOnlyInAnAdoptedLog(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.commit("billing", 0)
	for _, c := range []struct {
		made     time.Duration // after the records
		position int64
	}{{-time.Hour, 0}, {time.Hour, fork}} {
		os.Remove(filepath.Join(m.dir, "plan.json.receipt"))
		m.usePlan(fmt.Sprintf(`"made":%q,"adopted":{"topics":[{"name":"orders","positions":[{"group":"billing","partition":0,"offset":2}]}]}`, time.Now().Add(c.made).Format(time.RFC3339)))
		m.run(0, "--execute")
		m.requirePosition("billing", c.position)
	}
	m.commit("billing", 1)
	m.run(0, "--execute")
	m.requirePosition("billing", 1)
}

func TestReadersOfADeletedTopicCanBeSpared(t *testing.T) {
	m := newMock(t)
	m.must(m.CreateTopic("orders", 1, nil))
	m.topic(changelog, "cleanup.policy=compact")
	reader := func(group string, transactional bool) string {
		return fmt.Sprintf(`{"group":%q,"kind":"consumer","topic":"orders","fork":9007199254740992,"epoch":-1,"position":4,"risk":"safe","readTo":4,"transactional":%v}`, group, transactional)
	}
	removed := strings.TrimSuffix(removedLine("orders", earlierTopicID, clusterID, true), "}") +
		`,"groups":[` + reader("app", false) + "," + reader("copier", true) + "," + reader("billing", false) + "]}"
	m.save(m.ofDeletedTopic("orders", "a=1", "b=1", "c=1"), removed, `{"type":"pipeline","group":"copier","inputs":["orders"],"outputs":["out"],"undecided":true}`)
	m.commit("app", 5) // a running client has committed its old position again
	requireText(t, m.run(0), "3 held back", "--spare app --spare copier", "billing: needs no reset. Keep it stopped for the restore.")
	for range 2 {
		m.run(0, "--execute", "--reset-groups", "--spare", "app", "--spare", "copier")
		m.requirePosition("app", 3)
		m.requirePosition("copier", 2)
	}
}

// The plan changes no replica of orders-0, so it has no promise for that log.
func TestAResetAfterACrashDoesNotDependOnTheOperatorsClock(t *testing.T) {
	for _, skew := range []time.Duration{-time.Hour, time.Hour} {
		t.Run(skew.String(), func(t *testing.T) {
			m := newMock(t)
			m.topic("orders")
			m.write("orders", "new=1")
			m.commit("billing", fork+5)
			m.usePlan(fmt.Sprintf(`"made":%q,"afterCrash":{"partitions":1,"ends":[{"partition":"orders-0","logEndOffset":2}]}`, time.Now().Add(skew).Format(time.RFC3339)))
			m.run(0, "--execute")
			m.requirePosition("billing", fork)
		})
	}
}

func TestAnAdoptionIsDatedByTheClustersClock(t *testing.T) {
	for _, c := range []struct {
		name           string
		made, evidence time.Duration // after the records
		position       int64
	}{
		{"the log has the old records", -time.Hour, time.Minute, fork},
		{"the plan was not applied", time.Hour, -time.Minute, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newMock(t)
			m.topic("orders")
			m.commit("billing", 0)
			m.usePlan(fmt.Sprintf(`"made":%q,"continuation":{"evidenceMs":%d},"adopted":{"topics":[{"name":"orders","positions":[{"group":"billing","partition":0,"offset":2}]}]}`,
				time.Now().Add(c.made).Format(time.RFC3339), time.Now().Add(c.evidence).UnixMilli()))
			m.run(0, "--execute")
			m.requirePosition("billing", c.position)
		})
	}
}
