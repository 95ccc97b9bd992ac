package command

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"kafsck/internal/exit"
	"kafsck/records/export"
	"kafsck/replica/visibility"
)

const earlierTopicID = "l1NJhu2tRWerdFUtfRitcQ"

func removedLine(topic, id, cluster string, topicGone bool) string {
	return fmt.Sprintf(`{"type":"removed-partition","partition":"%s-0","topicId":%q,"clusterId":%q,"topicGone":%v}`, topic, id, cluster, topicGone)
}

// ofDeletedTopic returns records of an earlier topic with the name of a mock topic.
func (m *mock) ofDeletedTopic(topic string, texts ...string) []*export.Record {
	records := m.lose(topic, texts...)
	for _, r := range records {
		r.TopicID = earlierTopicID
	}
	return records
}

func TestDeletedTopicGoesToItsSuccessor(t *testing.T) {
	m := newMock(t)
	records := m.ofDeletedTopic("orders", "a=1", "b=2", "c=3", "d=4", "a=1")
	records[1].State, records[3].State = visibility.Aborted, visibility.Open
	m.save(records, removedLine("orders", earlierTopicID, clusterID, true))
	if out := m.run(exit.Refused); !strings.Contains(out, "Create it first") {
		t.Error(out)
	}
	m.topic("orders")
	m.write("orders", "new=1") // at the offset of the first old record
	for range 2 {
		if out := m.run(0, "--execute"); strings.Contains(out, "--known") {
			t.Error(out)
		}
		if got := m.texts("orders"); got != "new=1 a=1 c=3 a=1" {
			t.Fatal(got)
		}
	}
}

func TestDeletedTopicGoesToAnotherClusterOnlyOnRequest(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.save(m.ofDeletedTopic("orders", "a=1"), removedLine("orders", earlierTopicID, "anotherCluster", true))
	m.run(exit.Refused, "--execute")
	m.run(0, "--execute", "--to-topic", "orders")
	if got := m.texts("orders"); got != "a=1" {
		t.Error(got)
	}
}

func TestRemovedRecordsAreRefusedIfRetentionWouldDeleteThemAgain(t *testing.T) {
	m := newMock(t)
	for topic, setting := range map[string]string{"young": "retention.ms=30000", "small": "retention.bytes=1", "enough": "retention.ms=3600000"} {
		m.topic(topic, setting)
		records := m.lose(topic, "a=1", "b=2") // a minute old
		m.save(records, removedLine(topic, records[0].TopicID, clusterID, false))
		if topic == "enough" {
			m.run(0)
			continue
		}
		name, _, _ := strings.Cut(setting, "=")
		if out := m.run(exit.Refused, "--execute"); !strings.Contains(out, "--add-config "+name+"=") || strings.Contains(out, "set it back") {
			t.Error(out)
		}
	}
}

func TestATopicThatWasCreatedAgainWithTheDefaults(t *testing.T) {
	m := newMock(t, kfake.NumBrokers(2))
	create := kmsg.NewPtrCreateTopicsRequest()
	create.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: "t", NumPartitions: 1, ReplicationFactor: 1}}
	_, err := create.RequestWith(context.Background(), m.client)
	m.must(err)
	for partition, want := range []string{"only one replica", "   $ kafka-topics.sh --bootstrap-server " + m.ListenAddrs()[0] + " --alter --topic t --partitions 2\n"} {
		lost := m.lose("gone", "a=1")
		lost[0].Partition = fmt.Sprint("t-", partition)
		m.save(lost, fmt.Sprintf(`{"type":"removed-partition","partition":"t-%d","topicGone":true}`, partition))
		if output := m.run(partition*exit.Refused, "--execute"); !strings.Contains(output, want) || strings.Contains(output, "Nothing else") {
			t.Error(output)
		}
	}
}

// A power cut after the deletion of a topic can undo the removal of the groups' positions (seed 298439 of the drill).
func TestPositionsFromTheDeletedTopicAreResetBeforeTheRestore(t *testing.T) {
	m := newMock(t)
	m.save(m.ofDeletedTopic("orders", "a=1", "b=2", "c=3"), removedLine("orders", earlierTopicID, clusterID, true))
	m.topic("orders")
	m.write("orders", "new=1")
	m.commit("outdated", 4) // the log ends at 3
	m.commit("current", 3)
	// Kafka leaves out such positions if the request names the topic by its id. The mock would not.
	m.ControlKey(kmsg.OffsetFetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		return r.ResponseKind(), nil, r.GetVersion() >= 10 && r.(*kmsg.OffsetFetchRequest).Groups[0].Topics != nil
	})

	for _, out := range []string{m.run(0), m.run(exit.Refused, "--execute")} {
		if !strings.Contains(out, "outdated") || strings.Contains(out, "current") || !strings.HasSuffix(lastLine(out), " --execute --reset-groups\n") {
			t.Error(out)
		}
	}
	member := m.connect(kgo.ConsumerGroup("outdated"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit(), kgo.MaxVersions(kversion.V3_9_0()))
	m.must(member.PollFetches(context.Background()).Err())
	m.run(exit.Refused, "--execute", "--reset-groups", "--timeout", "200ms")
	if got := m.texts("orders"); got != "new=1" {
		t.Fatal(got)
	}
	member.Close()

	m.run(0, "--execute", "--reset-groups")
	m.requirePosition("outdated", 0)
	m.requirePosition("current", 3)
	m.commit("outdated", 6) // it has read everything
	m.run(0, "--execute", "--reset-groups")
	m.requirePosition("outdated", 6)
	if got := m.texts("orders"); got != "new=1 a=1 b=2 c=3" {
		t.Error(got)
	}
}

// The producers have written more to the new topic than the group had read of the old one.
func TestAPositionFromTheDeletedTopicIsResetWithinTheNewLog(t *testing.T) {
	m := newMock(t)
	reader := func(group string) string {
		return fmt.Sprintf(`{"group":%q,"kind":"consumer","fork":9007199254740992,"epoch":-1,"position":3,"risk":"safe","readTo":3}`, group)
	}
	removed := strings.TrimSuffix(removedLine("orders", earlierTopicID, clusterID, true), "}")
	m.save(m.ofDeletedTopic("orders", "a=1"), removed+`,"groups":[`+reader("outdated")+","+reader("current")+"]}")
	m.topic("orders")
	m.write("orders", "new=1", "new=2")
	m.commit("outdated", 3)
	m.commit("current", 4)
	requireText(t, m.run(0), "to be moved from 3 to 0")
	m.run(0, "--execute", "--reset-groups")
	m.requirePosition("outdated", 0)
	m.requirePosition("current", 4)

	// It reaches the same offset again by reading the new log.
	m.commit("outdated", 3)
	m.run(0, "--execute", "--reset-groups")
	m.requirePosition("outdated", 3)
}

// A crash has undone the removal of the position, and the group has since resumed there.
func TestAGroupThatHasReadOnFromAPositionOfTheDeletedTopicIsNamed(t *testing.T) {
	for outlived, isNamed := range map[string]bool{`,"outlivedTopic":true`: true, "": false} {
		t.Run(strconv.FormatBool(isNamed), func(t *testing.T) {
			m := newMock(t)
			removed := strings.TrimSuffix(removedLine("orders", earlierTopicID, clusterID, true), "}")
			reader := `{"group":"g","kind":"consumer","fork":9007199254740992,"epoch":-1,"position":3,"risk":"safe","readTo":3` + outlived + "}"
			m.save(m.ofDeletedTopic("orders", "a=1"), removed+`,"groups":[`+reader+"]}")
			m.topic("orders")
			m.write("orders", "new=1", "new=2")
			m.commit("g", 4)
			if out := m.run(0, "--execute", "--reset-groups"); strings.Contains(strings.Join(strings.Fields(out), " "), "may have skipped offsets 0–2") != isNamed {
				t.Errorf("want the group named: %v, got:\n%s", isNamed, out)
			}
			m.requirePosition("g", 4)
		})
	}
}
