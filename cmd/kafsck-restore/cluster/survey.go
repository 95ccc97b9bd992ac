package cluster

import (
	"context"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/format/restorecall"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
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
	// isShown has the topics that the user may see.
	isShown map[string]bool
}

// surveyed is a partition of a survey. Only the goroutine of its leader changes it.
type surveyed struct {
	*restorecall.Partition
	name, topic string
	number      int32
	// configs is nil if the settings of its topic could not be read.
	configs *Topic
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
			s.readSettings(ctx)
			s.readLogs(ctx)
			if surveys == maxSurveys || !slices.ContainsFunc(s.list, func(p *surveyed) bool { return p.mayPass }) {
				s.readRest(ctx)
				return s.Survey, ctx.Err()
			}
			surveys++
		}
		if err := Pause(ctx, surveyPause); err != nil {
			return nil, err
		}
	}
}

// readRest adds what no election changes, and what any broker knows.
func (s *survey) readRest(ctx context.Context) {
	s.readLogDirs(ctx)
	s.watchProgress(ctx)
	for _, p := range s.list {
		p.IsELRUnknown = len(p.ISR) < len(p.Replicas)
	}
	up, found := lists.Find(s.Brokers, s.IsUp)
	if !found {
		return
	}
	v := versionsOf(ctx, s.broker(up))
	s.UsesZooKeeper = v.lacks(kmsg.DescribeQuorum) && v.lacks(kmsg.DescribeTopicPartitions)
	s.readELR(ctx, s.broker(up), v)
	if !v.lacks(kmsg.DescribeQuorum) {
		s.readQuorum(ctx, s.broker(up), v)
	}
}

// ask sends a request within the time for one answer.
func ask[R kmsg.Response](ctx context.Context, broker kmsg.Requestor, request kmsg.Request) (response R, err error) {
	ctx, cancel := context.WithTimeout(ctx, restorecall.AnswerTime)
	defer cancel()
	answer, err := broker.Request(ctx, request)
	deadline, _ := ctx.Deadline()
	isOver := ctx.Err() != nil || !time.Now().Before(deadline) // the client's own timeout can end at the same moment
	if err != nil && isOver {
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
	return slices.ContainsFunc(s.Brokers, s.isAskedAbout) || slices.ContainsFunc(s.list, func(p *surveyed) bool {
		return len(p.ISR) > 1 && slices.ContainsFunc(p.ISR, s.isAskedAbout)
	})
}

func (s *survey) isAskedAbout(id int32) bool {
	return id == s.Broker || (s.Broker == restorecall.AnyStopped && !s.IsUp(id))
}

func (s *survey) readMetadata(ctx context.Context) error {
	metadata, err := ask[*kmsg.MetadataResponse](ctx, s.client.Kafka, kmsg.NewPtrMetadataRequest())
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(metadata.ErrorCode); err != nil {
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
	s.Addresses = map[int32]string{}
	for _, b := range metadata.Brokers {
		if !s.IsUp(b.NodeID) {
			host := words.If(strings.Contains(b.Host, ":"), "["+b.Host+"]", b.Host)
			s.Addresses[b.NodeID] = fmt.Sprintf("%s:%d", host, b.Port)
		}
	}
	s.isShown = map[string]bool{}
	for t := range lists.Pointers(metadata.Topics) {
		if t.Topic == nil || t.ErrorCode != 0 {
			s.MayHideTopics = true
			continue
		}
		s.isShown[*t.Topic] = true
		for p := range lists.Pointers(t.Partitions) {
			s.add(metadata, t, p)
		}
	}
	slices.Sort(s.Leaderless)
	return nil
}

func (s *survey) add(metadata *kmsg.MetadataResponse, t *kmsg.MetadataResponseTopic, p *kmsg.MetadataResponseTopicPartition) {
	name := fmt.Sprint(*t.Topic, "-", p.Partition)
	if _, isOnDisk := s.question.Starts[name]; !isOnDisk && !slices.ContainsFunc(p.Replicas, s.isAskedAbout) {
		if !s.IsUp(p.Leader) {
			s.Leaderless = append(s.Leaderless, name)
		}
		return
	}
	x := &restorecall.Partition{Leader: p.Leader, LeaderEpoch: p.LeaderEpoch, Replicas: p.Replicas, ISR: p.ISR, Offline: p.OfflineReplicas}
	if err := failureOf(p.ErrorCode); err != nil {
		x.Leader = -1
		x.Failure = err.Error()
	}
	if t.TopicID != [16]byte{} {
		x.TopicID = base64.RawURLEncoding.EncodeToString(t.TopicID[:])
	}
	s.Partitions[name] = x
	s.list = append(s.list, &surveyed{Partition: x, name: name, topic: *t.Topic, number: p.Partition, fence: partitionOf(metadata, p).leaderEpoch})
}

// failureOf returns the error in the description of a partition. Two codes only repeat what its fields say.
func failureOf(code int16) error {
	if code == kerr.LeaderNotAvailable.Code || code == kerr.ReplicaNotAvailable.Code {
		return nil
	}
	return kerr.ErrorForCode(code)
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
func (s *survey) readELR(ctx context.Context, broker kmsg.Requestor, v versions) {
	hasNone := v.lacks(kmsg.DescribeTopicPartitions)
	var topics []string
	for _, p := range s.list {
		p.IsELRUnknown = p.IsELRUnknown && !hasNone
		if p.IsELRUnknown {
			topics = append(topics, p.topic)
		}
	}
	request := kmsg.NewPtrDescribeTopicPartitionsRequest()
	for hasMore := len(topics) > 0; hasMore; {
		request.Topics = nil
		for _, topic := range lists.Distinct(topics) {
			if request.Cursor == nil || topic >= request.Cursor.Topic {
				request.Topics = append(request.Topics, kmsg.DescribeTopicPartitionsRequestTopic{Topic: topic})
			}
		}
		response, err := ask[*kmsg.DescribeTopicPartitionsResponse](ctx, broker, request)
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
		if x := s.Partitions[fmt.Sprint(*t.Topic, "-", p.Partition)]; x != nil && failureOf(p.ErrorCode) == nil {
			x.ELR = p.EligibleLeaderReplicas
			x.IsELRUnknown = false
			if x.Leader < 0 && len(p.LastKnownELR) == 1 { // PartitionChangeBuilder.maybeUpdateLastKnownLeader
				x.LastLeader = &p.LastKnownELR[0]
			}
		}
	}
}

// recentFetchMs is how long ago a voter that follows has caught up at most. It fetches twice a second.
const recentFetchMs = 3000

func (s *survey) readQuorum(ctx context.Context, broker kmsg.Requestor, v versions) {
	hasNoticed := !slices.ContainsFunc(s.Silent, s.isAskedAbout) // otherwise the request would wait for a quorum
	if !hasNoticed {
		return
	}
	request := kmsg.NewPtrDescribeQuorumRequest()
	request.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: logdir.MetadataTopic, Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
	response, err := ask[*kmsg.DescribeQuorumResponse](ctx, broker, request)
	if err != nil || response.ErrorCode != 0 {
		return
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return
	}
	p := &response.Topics[0].Partitions[0]
	leader, found := lists.Find(p.CurrentVoters, func(v kmsg.DescribeQuorumResponseTopicPartitionReplicaState) bool { return v.ReplicaID == p.LeaderID })
	if p.ErrorCode != 0 || !found || leader.LastCaughtUpTimestamp <= 0 {
		return
	}
	s.Quorum = &restorecall.Quorum{IsDynamic: v.hasFeature("kraft.version")}
	for _, v := range p.CurrentVoters {
		s.Quorum.Voters = append(s.Quorum.Voters, v.ReplicaID)
		if leader.LastCaughtUpTimestamp-v.LastCaughtUpTimestamp <= recentFetchMs { // the leader's is the present by its clock
			s.Quorum.Following = append(s.Quorum.Following, v.ReplicaID)
		}
	}
}
