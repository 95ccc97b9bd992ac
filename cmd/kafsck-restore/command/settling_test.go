package command

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/batch"
	"kafsck/internal/exit"
)

// removeLeader makes the metadata show a topic without a leader, for as long as absent says so.
func (m *mock) removeLeader(topic string, absent func() bool) {
	ask := kmsg.NewPtrMetadataRequest()
	ask.IncludeTopicAuthorizedOperations = true
	all, err := ask.RequestWith(context.Background(), m.client)
	m.must(err)
	m.ControlKey(kmsg.Metadata.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		asks := func(name string) bool {
			return slices.ContainsFunc(r.(*kmsg.MetadataRequest).Topics, func(t kmsg.MetadataRequestTopic) bool { return t.Topic != nil && *t.Topic == name })
		}
		if !asks(topic) || !absent() {
			return nil, nil, false
		}
		response := *all
		response.Topics = nil
		for _, t := range all.Topics {
			if *t.Topic == topic {
				t.Partitions = []kmsg.MetadataResponseTopicPartition{{Leader: -1, Replicas: []int32{0}}}
			}
			if asks(*t.Topic) {
				response.Topics = append(response.Topics, t)
			}
		}
		return &response, nil, true
	})
}

func always() bool { return true }

func TestALeaderMayChangeLongAfterTheSendingBegan(t *testing.T) {
	withFakeClock(t, changeLeaderLate, kfake.Ports(1, 2))
}

func changeLeaderLate(t *testing.T, m *mock) {
	const timeout = 5 * time.Second
	m.topic("t", tinyBatches)
	m.save(m.lose("t", "a=1", "b=1", "c=1"))
	var moved atomic.Bool
	m.onProduce("t", func(_ *kmsg.ProduceRequest, b *batch.Header) (kmsg.Response, error, bool) {
		if b.BaseSequence == 0 {
			time.Sleep(timeout)
		} else if !moved.Swap(true) {
			m.SleepControl(func() { m.must(m.MoveTopicPartition("t", 0, 1)) })
		}
		return nil, nil, false
	})
	m.run(0, "--execute", "--timeout", timeout.String())
	if got := m.texts("t"); got != "a=1 b=1 c=1" {
		t.Error(got)
	}
}

// The old leader had records that it never replicated.
func TestALogEndMayGoBackWithItsLeader(t *testing.T) {
	m := newMock(t)
	m.topic("t")
	m.save(m.lose("t", "a=1"))
	m.ControlKey(kmsg.ListOffsets.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		response := r.ResponseKind().(*kmsg.ListOffsetsResponse)
		response.Topics = []kmsg.ListOffsetsResponseTopic{{Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Offset: fork + 5}}}}
		return response, nil, r.(*kmsg.ListOffsetsRequest).ReplicaID == -2
	})
	m.run(0, "--execute")
	if got := m.texts("t"); got != "a=1" {
		t.Error(got)
	}
}

func TestAPartitionWithoutALeaderIsNamed(t *testing.T) {
	for name, c := range map[string]struct {
		topic string
		code  int
		texts []string
	}{
		"only a group reads it": {"orders", 0, []string{"RESTORED", "orders-0 had no leader"}},
		"the plan concerns it":  {"planned", exit.Findings, []string{"UNVERIFIED", "planned-0 had no leader"}},
		"it is a coordinator's": {"__consumer_offsets", exit.Findings, []string{"UNVERIFIED", "__consumer_offsets-0 has no leader"}},
		"it is to get a record": {"t", exit.Incomplete, []string{"t-0: it has no leader"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMock(t)
			for _, topic := range []string{"orders", "planned", "t", "__consumer_offsets"} {
				m.topic(topic)
			}
			m.commit("reader", 1)
			m.save(m.lose("t", "a=1"))
			m.usePlan(`"afterCrash":{"partitions":1,"transactions":[` + hangs("planned", "unknown") + "]}")
			m.removeLeader(c.topic, always)
			requireText(t, m.run(c.code, "--execute", "--timeout", "200ms"), c.texts...)
		})
	}
}

func TestALateElectionAndALoadingCoordinatorAreAwaited(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.commit("ahead", fork+5)
	m.save(m.lose("orders", "a=1"))
	var asked atomic.Int32
	m.removeLeader("orders", func() bool { return asked.Add(1) < 4 })
	m.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListGroups}, TopLevel: true, Err: kerr.CoordinatorLoadInProgress})
	requireText(t, m.run(exit.Findings, "--execute"), "1 record was sent", "ahead would skip records")

	m.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListGroups}, TopLevel: true, Err: kerr.CoordinatorLoadInProgress, Count: -1})
	requireText(t, m.run(exit.Findings, "--execute", "--timeout", "100ms"), "UNVERIFIED", "COORDINATOR_LOAD_IN_PROGRESS")
}

// readerToReset saves an export after which the group "reader" needs a reset, and returns its member.
func (m *mock) readerToReset() *kgo.Client {
	m.topic("orders")
	m.write("orders", "new=1", "new=2")
	m.commit("reader", fork+1)
	lost := m.lose("orders", "a=1")
	m.save(lost, strings.Replace(readersLine(lost, 0, "reader"), "safe", "skips", 1))
	member := m.connect(kgo.ConsumerGroup("reader"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	m.must(member.PollFetches(context.Background()).Err())
	return member
}

// whileAwaited calls f whenever the restore looks at all positions of a group, as it does while it waits for it.
func (m *mock) whileAwaited(f func()) {
	m.ControlKey(kmsg.OffsetFetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		m.KeepControl()
		if r.(*kmsg.OffsetFetchRequest).Groups[0].Topics == nil {
			m.SleepControl(f)
		}
		return nil, nil, false
	})
}

func TestAGroupThatLosesItsMembersIsResetInTheSameRun(t *testing.T) {
	m := newMock(t)
	m.whileAwaited(m.readerToReset().LeaveGroup)
	m.run(0, "--execute", "--reset-groups", "--timeout", "3s")
	m.requirePosition("reader", fork)
}

func TestAGroupThatKeepsCommittingIsNotAwaited(t *testing.T) {
	m := newMock(t)
	member := m.readerToReset()
	var commits atomic.Int64
	m.whileAwaited(func() {
		m.must(member.CommitRecords(context.Background(), &kgo.Record{Topic: "orders", Offset: fork + commits.Add(1)%2, LeaderEpoch: -1}))
	})
	m.run(exit.Findings, "--execute", "--reset-groups", "--timeout", "3s")
	if n := commits.Load(); n > 5 {
		t.Errorf("the restore waited through %d commits", n)
	}
}
