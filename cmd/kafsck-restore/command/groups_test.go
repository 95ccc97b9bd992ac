package command

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/internal/exit"
)

// commit sets the position in orders-0 of a group whose members have stopped.
func (m *mock) commit(group string, offset int64) {
	m.t.Helper()
	m.commitAsNoMember(group, offset)
	// The first request of a member gives the group its protocol type. It is answered with an id to join with.
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group = group
	join.SessionTimeoutMillis = 60_000
	join.ProtocolType = "consumer"
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: "range"}}
	joined, err := join.RequestWith(context.Background(), m.client)
	m.must(err)
	leave := kmsg.NewPtrLeaveGroupRequest()
	leave.Group = group
	leave.Members = []kmsg.LeaveGroupRequestMember{{MemberID: joined.MemberID}}
	_, err = leave.RequestWith(context.Background(), m.client)
	m.must(err)
}

func (m *mock) commitAsNoMember(group string, offset int64) {
	m.t.Helper()
	request, p := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewOffsetCommitRequestTopicPartition()
	p.Offset, request.Group = offset, group
	request.Topics = []kmsg.OffsetCommitRequestTopic{{Topic: "orders", TopicID: m.TopicInfo("orders").TopicID, Partitions: []kmsg.OffsetCommitRequestTopicPartition{p}}}
	response, err := request.RequestWith(context.Background(), m.client)
	m.must(err)
	m.must(kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode))
}

func (m *mock) requirePosition(group string, want int64) {
	m.t.Helper()
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Group = group
	response, err := request.RequestWith(context.Background(), m.client)
	m.must(err)
	if got := response.Topics[0].Partitions[0].Offset; got != want {
		m.t.Errorf("group %s is at %d, want %d", group, got, want)
	}
}

func TestGroupsAreMovedBackOnce(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.write("orders", "new=1", "new=2")
	var listed []string
	for group, at := range map[string]int64{"ahead": 4, "running": 4, "behind": 1} {
		m.commit(group, at)
		listed = append(listed, `{"group":"`+group+`","kind":"consumer","topic":"orders","partition":0,"fork":2,"epoch":1,"position":1,"risk":"open"}`)
	}
	lost := m.lose("orders", "a=1")
	m.save(lost, `{"type":"lost-partition","partition":"orders-0","topicId":"`+lost[0].TopicID+`","records":1,"groups":[`+strings.Join(listed, ",")+`]}`)

	if next := lastLine(m.run(0)); !strings.HasSuffix(next, " --execute --reset-groups\n") {
		t.Error(next)
	}
	m.run(0, "--execute")
	m.requirePosition("ahead", 4)

	member := m.connect(kgo.ConsumerGroup("running"), kgo.ConsumeTopics("orders"), kgo.DisableAutoCommit())
	m.must(member.PollFetches(context.Background()).Err())
	if out := m.run(exit.Findings, "--execute", "--reset-groups", "--timeout", "200ms"); !strings.Contains(out, "running: needs to be reset") || !strings.Contains(lastLine(out), "--reset-groups") {
		t.Error(out)
	}
	m.requirePosition("ahead", fork)
	m.requirePosition("behind", 1)
	m.requirePosition("running", 4)

	// The two stopped groups read on past the fork before the command is repeated.
	member.Close()
	m.commit("ahead", 5)
	m.commit("behind", 5)
	m.run(0, "--execute", "--reset-groups")
	m.requirePosition("ahead", 5)
	m.requirePosition("behind", 5)
	m.requirePosition("running", fork)
}

func TestALaterExportOfTheSameForkMovesNoGroupAgain(t *testing.T) {
	t.Parallel()
	for laterEpoch, want := range map[string]int64{"1": 5, "2": fork} {
		m := startMock(t)
		m.topic("orders")
		m.write("orders", "new=1", "new=2")
		m.commit("billing", 4)
		lost := m.lose("orders", "a=1")
		readers := func(epoch string) string {
			return `{"type":"lost-partition","partition":"orders-0","topicId":"` + lost[0].TopicID + `","records":1,"groups":[` +
				`{"group":"billing","kind":"consumer","topic":"orders","partition":0,"fork":2,"epoch":` + epoch + `,"position":4,"risk":"stranded"}]}`
		}
		m.save(lost, readers("1"))
		m.useFolder(clusterID, nil, nil)
		m.run(0, "--execute")
		m.requirePosition("billing", fork)

		m.commit("billing", 5)
		m.export = filepath.Join(m.dir, "lost-2.jsonl")
		m.save(lost, readers(laterEpoch))
		m.useFolder(clusterID, nil, nil)
		m.run(0, "--execute")
		m.requirePosition("billing", want)
	}
}
