package command

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/broker/groupreset"
	"kafsck/internal/exit"
)

// An export is cut after each of its records, with and without an overlap, and its parts get either order.
func TestASplitExportGivesTheSameResetsAndCounts(t *testing.T) {
	const count = 8
	clock := regexp.MustCompile(`\d{4}-\d\d-\d\d|\d\d:\d\d:\d\d`)
	restoreParts := func(t *testing.T, parts ...[2]int) (story string) {
		m := startMock(t)
		m.topic("orders")
		m.topic("mirror")
		m.topic("state", "cleanup.policy=compact")
		m.write("orders", "new=1", "new=2")
		m.commit("billing", fork+2)
		m.commit("copier", fork+2)
		orders := m.lose("orders", "a=1", "b=1", "a=1")
		mirror := m.lose("mirror", "a=1", "b=1")
		for _, r := range mirror {
			r.ProducerID = copierID
			r.ProducerEpoch = 0
		}
		all := slices.Concat(orders, mirror, m.lose("state", "k=1", "l=1", "k=2"))
		readers := strings.NewReplacer("safe", "skips", `"groups"`, `"ranges":[{"from":2,"to":5,"saved":"all"}],"groups"`).Replace(readersLine(orders, 4, "billing", "copier"))
		for i, part := range parts {
			m.export = filepath.Join(m.dir, fmt.Sprintf("lost-%d.jsonl", i+1))
			m.save(all[part[0]:part[1]], readers, m.copierLine(groupreset.Pipeline{Transactions: []groupreset.Transaction{copies(2, 3, 2), copies(3, 4, 3)}}))
		}
		m.useFolder(clusterID, nil, []string{`{"group":"billing","topic":"orders","partition":0,"offset":3}`})
		for _, flags := range [][]string{nil, {"--execute"}, {"--execute"}} {
			for line := range strings.Lines(m.run(0, flags...)) {
				if !strings.Contains(line, m.dir) {
					story += clock.ReplaceAllString(line, "NOW")
				}
			}
		}
		m.requirePosition("billing", fork)
		return story + strings.Join([]string{m.texts("orders"), m.texts("mirror"), m.texts("state")}, "|")
	}
	t.Parallel()
	want := restoreParts(t, [2]int{0, count})
	requireText(t, want, "billing: was reset. orders-0: moved from 4 to 2; restored records at offsets 4–6", "new=1 new=2 a=1 b=1 a=1||l=1 k=2")
	for cut := range count {
		for _, end := range []int{cut, count} {
			for _, parts := range [][][2]int{{{0, end}, {cut, count}}, {{cut, count}, {0, end}}} {
				t.Run(fmt.Sprint(parts), func(t *testing.T) {
					t.Parallel()
					if got := restoreParts(t, parts...); got != want {
						t.Errorf("got\n%s\nwant\n%s", got, want)
					}
				})
			}
		}
	}
}

func TestADeletedTopicAndItsSuccessorAreRestoredInOneRun(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.save(m.lose("orders", "a=new"))
	m.export = filepath.Join(m.dir, "deleted.jsonl")
	m.save(m.ofDeletedTopic("orders", "a=old"), removedLine("orders", earlierTopicID, clusterID, true))
	m.useFolder(clusterID, nil, nil)
	for range 2 {
		m.run(0, "--execute")
		if got := m.texts("orders"); got != "a=new a=old" {
			t.Error(got)
		}
	}
}

// The released program judged each file alone, and wrote no topic id for a plan.
func TestAResetInAReleasedReceiptIsNotRepeated(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1", "new=2")
	m.commit("billing", fork+1)
	m.save(m.lose("orders", "a=1"))
	m.useFolder(clusterID, nil, []string{`{"group":"billing","topic":"orders","partition":0,"offset":2}`})
	const released = `{"type":"kafsck-restore-receipt","version":1,"clusterId":"` + clusterID + `","openGroups":0}
{"type":"partition","topic":"orders","partition":0,"ranges":[],"resets":[{"group":"billing","kind":"consumer","topic":"orders","partition":0,"from":4,"to":2,"moved":true}]}
{"type":"summary","partitions":1}`
	m.must(os.WriteFile(filepath.Join(m.dir, "plan.json.receipt"), []byte(released), 0o644))
	for range 2 {
		requireText(t, m.run(0, "--execute"), "was reset by an earlier run. orders-0: moved from 4 to 2; restored records at offset 4")
		m.requirePosition("billing", fork+1)
	}
}

func TestADoubtIsStatedWithNothingToSend(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.commit("copier", fork)
	m.save(nil, m.copierLine(groupreset.Pipeline{Doubt: &groupreset.Doubt{FromMs: 86_400_000, Rerun: []groupreset.Offset{{Topic: "orders", Offset: 1}}}}))
	out := m.run(0, "--execute")
	requireText(t, out, "gaps or duplicates are possible for copier", "what it read during 1970-01-02 00:00:00", "Rerun nothing unless there are gaps")
	if doubts := m.receipt().Doubts; len(doubts) != 1 || doubts[0].Rerun[0].Offset != 1 {
		t.Errorf("%+v\n%s", doubts, out)
	}
}

func TestTheOwnerOfAGroupWithoutMembersGetsItsOffsets(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.commit("billing", fork)
	m.commitAsNoMember("flink", fork+1)
	lost := m.lose("orders", "a=1")
	m.save(lost, strings.NewReplacer("safe", "skips", `"groups"`, `"ranges":[{"from":3,"to":null,"saved":"no-copy"}],"groups"`).Replace(readersLine(lost, 0, "billing", "flink")))
	for range 2 {
		requireText(t, m.run(0, "--execute", "--reset-groups"), "possible for flink", "move it back if it is past offset 2 of orders-0")
	}
}

func TestOnlyTheOperatorGivesRecordsUp(t *testing.T) {
	for _, c := range []struct {
		topic, policy string
		held          bool
	}{
		{"orders-changelog", "delete", false},
		{"orders-eu-changelog", "delete", false},
		{"orders-us-changelog", "compact", false}, // the group reads it
		{"orders-eu-repartition", "delete", true},
		{"_confluent-ksql-default__command_topic", "delete", true},
		{"schemahistory.inventory", "delete", true},
		{"_schemas", "compact", true},
	} {
		t.Run(c.topic, func(t *testing.T) {
			m := newMock(t)
			m.topic(c.topic, "cleanup.policy="+c.policy)
			lost := m.lose(c.topic, "a=1")
			m.save(lost, readersLine(lost, fork+1, "orders"))
			if c.held {
				requireText(t, m.run(exit.Findings, "--execute"), "1 record was held back")
				if m.texts(c.topic) != "" || m.receipt().Partitions[0].Ranges[0].Complete {
					t.Error("the record was sent or given up")
				}
				m.run(exit.Usage, "--send", "typo")
				m.run(0, "--execute", "--send", c.topic)
			}
			out := m.run(0, "--execute")
			if m.texts(c.topic) != "a=1" || !c.held && strings.Contains(out, "Streams") {
				t.Error(out)
			}
		})
	}
}

func TestAnInheritedSettingIsNoChangeOfTheTopic(t *testing.T) {
	m := newMock(t)
	m.useFolder(clusterID, nil, nil)
	m.must(os.WriteFile(filepath.Join(m.dir, "incident.json"), []byte(`{"settings":[{"type":2,"name":"orders"}]}`), 0o644))
	m.ControlKey(kmsg.DescribeConfigs.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		response := r.ResponseKind().(*kmsg.DescribeConfigsResponse)
		response.Resources = []kmsg.DescribeConfigsResponseResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders",
			Configs: []kmsg.DescribeConfigsResponseResourceConfig{
				{Name: "min.cleanable.dirty.ratio", Value: new("0.1"), Source: kmsg.ConfigSourceDynamicBrokerConfig},
				{Name: "max.message.bytes", Value: new("5"), Source: kmsg.ConfigSourceDynamicTopicConfig}}}}
		return response, nil, true
	})
	requireText(t, m.run(0, "--execute"), "leaves them: max.message.bytes of orders (was not set, is 5).")
	m.export = filepath.Join(m.dir, "plan.json")
	if got := m.receipt().ChangedSettings; !slices.Equal(got, []string{"max.message.bytes"}) {
		t.Error(got)
	}
}

func TestOutputOfNoKnownTransactionIsSent(t *testing.T) {
	m := newMock(t)
	m.savePipeline(groupreset.Pipeline{Transactions: []groupreset.Transaction{copies(2, 4, 2)}}, "a=1", "b=1")
	m.commit("copier", fork)
	for range 2 {
		requireText(t, m.run(0, "--execute"), "Check its output for duplicates")
	}
	if got := m.texts("mirror"); got != "b=1" {
		t.Error(got)
	}
}

// The group had not reached the lost end of orders, so the export does not list it there.
func TestAGroupGetsTheRestoredOffsetsOfAllItsTopics(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.topic("ledger")
	m.commit("billing", 1)
	lost := m.lose("ledger", "a=1")
	m.save(append(lost, m.lose("orders", "a=1")...), readersLine(lost, 0, "billing"))
	requireText(t, m.run(0, "--execute"), "orders-0: at 1; restored records at offset 2")
}

// The shortest replica lacked two histories. The newer one is back in its place, and the group had read the older one.
func TestAGroupGoesBackToWhereTwoHistoriesPart(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1", "new=2")
	m.commit("legacy", fork+2)
	epoch := m.PartitionInfo("orders", 0).Epoch
	m.save(nil, fmt.Sprintf(`{"type":"lost-partition","partition":"orders-0","ranges":[{"from":1,"to":4,"epochs":[%d],"saved":"all"},{"from":2,"to":4,"epochs":[%d],"saved":"all"}],`+
		`"groups":[{"group":"legacy","kind":"consumer","fork":1,"epoch":-1,"position":4,"risk":"skips"}]}`, epoch-1, epoch))
	m.run(0, "--execute", "--reset-groups")
	m.requirePosition("legacy", fork)
}

func TestASpareWithoutEffectIsNamed(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.commit("billing", fork+1)
	lost := m.lose("orders", "a=1")
	m.save(lost, strings.Replace(readersLine(lost, 0, "billing"), "safe", "skips", 1))
	requireText(t, m.run(0, "--spare", "billing"), "--spare does nothing for it, because it has to go back")
}
