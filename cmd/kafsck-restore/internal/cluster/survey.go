package cluster

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/internal/base/lists"
	"kafsck/internal/formats/restorecall"
)

// A survey only reads. Each of its requests names all partitions that one broker is asked about.

// surveyPause is the time between two looks at a cluster that is changing. maxSurveys limits how often the leaders are asked.
const (
	surveyPause = 500 * time.Millisecond
	maxSurveys  = 6
)

// survey is one look at the cluster.
type survey struct {
	*restorecall.Survey
	client   *Client
	question *restorecall.Question
	list     []*surveyed
}

// surveyed is a partition of a survey. Only the goroutine of its leader changes it.
type surveyed struct {
	*restorecall.Partition
	name, topic string
	number      int32
	// fence is the leader epoch that goes with each request, or -1.
	fence int32
	// mayPass is set if its leader has refused a request because of an election.
	mayPass bool
}

// Survey says what the cluster knows about one broker. The error is that of the first request.
func (c *Client) Survey(ctx context.Context, q *restorecall.Question) (*restorecall.Survey, error) {
	sessionEnd := time.Now().Add(restorecall.SessionTime)
	for surveys := 1; ; {
		s := &survey{client: c, question: q}
		if err := s.readMetadata(ctx); err != nil || s.isOfOtherCluster() {
			return s.Survey, err
		}
		if !s.awaitsSession() || time.Now().After(sessionEnd) {
			s.readLogs(ctx)
			if surveys == maxSurveys || !slices.ContainsFunc(s.list, func(p *surveyed) bool { return p.mayPass }) {
				s.readELR(ctx)
				s.readQuorum(ctx)
				return s.Survey, ctx.Err()
			}
			surveys++
		}
		if err := Pause(ctx, surveyPause); err != nil {
			return nil, err
		}
	}
}

// ask sends a request within the time for one answer.
func ask[R kmsg.Response](ctx context.Context, broker kmsg.Requestor, request kmsg.Request) (response R, err error) {
	ctx, cancel := context.WithTimeout(ctx, restorecall.AnswerTime)
	defer cancel()
	answer, err := broker.Request(ctx, request)
	if err != nil && ctx.Err() != nil {
		return response, fmt.Errorf("no answer within %v", restorecall.AnswerTime)
	}
	if err != nil {
		return response, err
	}
	return answer.(R), nil
}

func (s *survey) broker(id int32) kmsg.Requestor { return s.client.Kafka.Broker(int(id)) }

func (s *survey) isOfOtherCluster() bool {
	return s.question.ClusterID != "" && s.ClusterID != s.question.ClusterID
}

// awaitsSession reports whether the cluster has yet to notice that the broker is down. With ZooKeeper, the partitions change
// a moment after the list of brokers.
func (s *survey) awaitsSession() bool {
	if !s.question.AwaitsSession || s.IsUp(s.Broker) {
		return false
	}
	return slices.Contains(s.Brokers, s.Broker) || slices.ContainsFunc(s.list, func(p *surveyed) bool {
		return len(p.ISR) > 1 && slices.Contains(p.ISR, s.Broker)
	})
}

func (s *survey) readMetadata(ctx context.Context) error {
	metadata, err := ask[*kmsg.MetadataResponse](ctx, s.client.Kafka, kmsg.NewPtrMetadataRequest())
	if err != nil {
		return err
	}
	s.Survey = &restorecall.Survey{Broker: s.question.Broker, Partitions: map[string]*restorecall.Partition{}}
	if metadata.ClusterID != nil {
		s.ClusterID = *metadata.ClusterID
	}
	if s.isOfOtherCluster() {
		return nil
	}
	for _, b := range metadata.Brokers {
		s.Brokers = append(s.Brokers, b.NodeID)
	}
	slices.Sort(s.Brokers)
	s.findSilent(ctx)
	for t := range lists.Pointers(metadata.Topics) {
		for p := range lists.Pointers(t.Partitions) {
			s.add(metadata, t, p)
		}
	}
	slices.Sort(s.Leaderless)
	return nil
}

func (s *survey) add(metadata *kmsg.MetadataResponse, t *kmsg.MetadataResponseTopic, p *kmsg.MetadataResponseTopicPartition) {
	if t.Topic == nil {
		return
	}
	name := fmt.Sprint(*t.Topic, "-", p.Partition)
	if _, isOnDisk := s.question.Starts[name]; !isOnDisk && !slices.Contains(p.Replicas, s.Broker) {
		if !s.IsUp(p.Leader) {
			s.Leaderless = append(s.Leaderless, name)
		}
		return
	}
	x := &restorecall.Partition{Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Replicas: p.Replicas, ISR: p.ISR}
	if t.TopicID != [16]byte{} {
		x.TopicID = base64.RawURLEncoding.EncodeToString(t.TopicID[:])
	}
	s.Partitions[name] = x
	s.list = append(s.list, &surveyed{Partition: x, name: name, topic: *t.Topic, number: p.Partition, fence: partitionOf(metadata, p).leaderEpoch})
}

// findSilent asks each broker, because the metadata list a crashed one until its session ends.
func (s *survey) findSilent(ctx context.Context) {
	failures := make([]error, len(s.Brokers))
	var asking sync.WaitGroup
	for i, id := range s.Brokers {
		asking.Go(func() {
			request := kmsg.NewPtrMetadataRequest()
			request.Topics = []kmsg.MetadataRequestTopic{}
			_, failures[i] = ask[*kmsg.MetadataResponse](ctx, s.broker(id), request)
		})
	}
	asking.Wait()
	for i, id := range s.Brokers {
		if failures[i] != nil {
			s.Silent = append(s.Silent, id)
		}
	}
}

// readELR adds the eligible leader replicas. A cluster without DescribeTopicPartitions has none.
func (s *survey) readELR(ctx context.Context) {
	up, found := lists.Find(s.Brokers, s.IsUp)
	if found && lacks(ctx, s.broker(up), kmsg.DescribeTopicPartitions) {
		return
	}
	var topics []string
	for _, p := range s.list {
		if p.IsELRUnknown = len(p.ISR) < len(p.Replicas); p.IsELRUnknown {
			topics = append(topics, p.topic)
		}
	}
	request := kmsg.NewPtrDescribeTopicPartitionsRequest()
	for hasMore := found && len(topics) > 0; hasMore; {
		request.Topics = nil
		for _, topic := range lists.Distinct(topics) {
			if request.Cursor == nil || topic >= request.Cursor.Topic {
				request.Topics = append(request.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: topic})
			}
		}
		response, err := ask[*kmsg.DescribeTopicPartitionsResponse](ctx, s.broker(up), request)
		if err != nil {
			return
		}
		for t := range lists.Pointers(response.Topics) {
			s.addELR(t)
		}
		if hasMore = response.NextCursor != nil; hasMore {
			request.Cursor = &kmsg.DescribeTopicPartitionsRequestCursor{Topic: response.NextCursor.Topic, Partition: response.NextCursor.Partition}
		}
	}
}

func (s *survey) addELR(t *kmsg.DescribeTopicPartitionsResponseTopic) {
	if t.Topic == nil || t.ErrorCode != 0 {
		return
	}
	for _, p := range t.Partitions {
		if x := s.Partitions[fmt.Sprint(*t.Topic, "-", p.Partition)]; x != nil {
			x.ELR = p.EligibleLeaderReplicas
			x.IsELRUnknown = false
		}
	}
}

// recentFetchMs is how long ago a voter that follows has caught up at most. It fetches twice a second.
const recentFetchMs = 3000

func (s *survey) readQuorum(ctx context.Context) {
	up, found := lists.Find(s.Brokers, s.IsUp)
	hasNoticed := s.IsUp(s.Broker) || !slices.Contains(s.Brokers, s.Broker) // otherwise the request would wait for a quorum
	if !found || !hasNoticed {
		return
	}
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	response, err := ask[*kmsg.DescribeQuorumResponse](ctx, s.broker(up), request)
	if err != nil || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return
	}
	p := &response.Topics[0].Partitions[0]
	leader, found := lists.Find(p.CurrentVoters, func(v kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool { return v.ReplicaID == p.LeaderID })
	if p.ErrorCode != 0 || !found || leader.LastCaughtUpTimestamp <= 0 {
		return
	}
	s.Quorum = new(restorecall.Quorum)
	for _, v := range p.CurrentVoters {
		s.Quorum.Voters = append(s.Quorum.Voters, v.ReplicaID)
		if leader.LastCaughtUpTimestamp-v.LastCaughtUpTimestamp <= recentFetchMs { // the leader's is the present by its clock
			s.Quorum.Following = append(s.Quorum.Following, v.ReplicaID)
		}
	}
}
