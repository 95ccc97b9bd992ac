package cluster

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/format/restorecall"
	"kafsck/internal/lists"
)

// maxEpochs limits the entries that are read of a leader's epoch cache. Each takes one request to that broker.
const maxEpochs = 64

// The special values of ListOffsets. With anyReplica, a follower answers too, and with its log end offset.
const (
	latestOffset   = -1
	earliestOffset = -2
	asConsumer     = -1
	anyReplica     = -2
)

var errNoEpochs = errors.New("it reports no leader epochs")

// readLogs asks each leader about its logs, and each running broker about its replicas without a leader.
func (s *survey) readLogs(ctx context.Context) {
	var byLeader, byFollower lists.Groups[int32, *surveyed]
	for _, p := range s.list {
		switch {
		case s.IsUp(p.Leader):
			byLeader.Add(p.Leader, p)
		case p.Leader >= 0:
			p.Failure = "it does not answer"
		case p.HasNoLeader():
			p.Ends = map[int32]int64{}
			for _, id := range lists.Filter(p.Replicas, s.IsUp) {
				byFollower.Add(id, p)
			}
		}
	}
	var asking sync.WaitGroup
	for id, list := range byLeader.All {
		asking.Go(func() { s.readLeader(ctx, s.broker(id), list) })
	}
	for id, list := range byFollower.All {
		for p, x := range listOffsets(ctx, s.broker(id), anyReplica, list, func(*surveyed) int64 { return latestOffset }) {
			if x.err == nil {
				p.Ends[id] = x.offset
			}
		}
	}
	asking.Wait()
}

func (s *survey) readLeader(ctx context.Context, leader kmsg.Requestor, list []*surveyed) {
	for p, x := range listOffsets(ctx, leader, asConsumer, list, func(*surveyed) int64 { return earliestOffset }) {
		p.Log = &restorecall.Log{Start: x.offset}
		p.failIf(x.err)
	}
	hasLog := func(p *surveyed) bool { return p.Log != nil }
	readEpochs(ctx, leader, lists.Filter(list, hasLog))
	list = lists.Filter(list, hasLog)
	for p, x := range listOffsets(ctx, leader, asConsumer, list, func(*surveyed) int64 { return latestOffset }) {
		if x.err == nil {
			p.Log.HighWatermark = &x.offset
		}
	}
	readRetention(ctx, leader, lists.Filter(list, func(p *surveyed) bool { return s.question.Starts[p.name] > p.Log.Start }))
}

func (p *surveyed) failIf(err error) {
	if err != nil {
		p.Log = nil
		p.Failure = err.Error()
		p.mayPass = kerr.IsRetriable(err)
	}
}

func inTopics(list []*surveyed) *lists.Groups[string, *surveyed] {
	groups := new(lists.Groups[string, *surveyed])
	for _, p := range list {
		groups.Add(p.topic, p)
	}
	return groups
}

type partitionKey struct {
	topic  string
	number int32
}

// offsetAnswer is what a broker says about one partition.
type offsetAnswer struct {
	epoch  int32
	offset int64
	err    error
}

// matched returns an answer for each partition. failure is that of the entire request, or nil.
func matched(list []*surveyed, answers map[partitionKey]offsetAnswer, failure error) map[*surveyed]offsetAnswer {
	if failure == nil {
		failure = errNoAnswer
	}
	all := make(map[*surveyed]offsetAnswer, len(list))
	for _, p := range list {
		x, found := answers[partitionKey{p.topic, p.number}]
		if !found {
			x.err = failure
		}
		all[p] = x
	}
	return all
}

func listOffsets(ctx context.Context, broker kmsg.Requestor, replica int32, list []*surveyed, timestamp func(*surveyed) int64) map[*surveyed]offsetAnswer {
	if len(list) == 0 {
		return nil
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.ReplicaID = replica
	for topic, partitions := range inTopics(list).All {
		t := kmsg.ListOffsetsRequestTopic{Topic: topic}
		for _, p := range partitions {
			x := kmsg.NewListOffsetsRequestTopicPartition()
			x.Partition = p.number
			x.Timestamp = timestamp(p)
			if replica == asConsumer {
				x.CurrentLeaderEpoch = p.fence
			}
			t.Partitions = append(t.Partitions, x)
		}
		request.Topics = append(request.Topics, t)
	}
	response, err := ask[*kmsg.ListOffsetsResponse](ctx, broker, request)
	if err != nil {
		return matched(list, nil, err)
	}
	answers := map[partitionKey]offsetAnswer{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			answers[partitionKey{t.Topic, p.Partition}] = offsetAnswer{offset: p.Offset, err: kerr.ErrorForCode(p.ErrorCode)}
		}
	}
	return matched(list, answers, nil)
}

// readEpochs reads the epoch caches backwards. The end of the current epoch is the log end offset, and the end of the one before
// an entry is where that entry starts (LeaderEpochFileCache.endOffsetFor). So the answer does not depend on the files of the
// stopped broker, which may be wrong.
func readEpochs(ctx context.Context, leader kmsg.Requestor, list []*surveyed) {
	for round := 0; len(list) > 0; round++ {
		answers := endsOfEpochs(ctx, leader, list)
		list = lists.Filter(list, func(p *surveyed) bool { return p.addEpoch(answers[p], round == maxEpochs) })
	}
}

// addEpoch adds one answer, and reports whether the cache may have older entries. The start of the oldest entry is the log
// start offset until the next answer corrects it.
func (p *surveyed) addEpoch(x offsetAnswer, isLast bool) (hasMore bool) {
	if x.err == nil && x.epoch < 0 {
		x.err = errNoEpochs
	}
	if p.failIf(x.err); x.err != nil {
		return false
	}
	l := p.Log
	switch n := len(l.Epochs); {
	case n == 0:
		l.End = x.offset
	case n > 1 && x.offset >= l.Epochs[1].Start: // for an epoch before its first entry, Kafka repeats the one that was asked for
		l.Epochs = l.Epochs[1:]
		return false
	default:
		l.Epochs[0].Start = x.offset
		l.LacksOldest = isLast && x.offset > l.Start
		if isLast || x.offset <= l.Start {
			return false
		}
	}
	l.Epochs = slices.Insert(l.Epochs, 0, restorecall.Epoch{Epoch: x.epoch, Start: l.Start})
	return x.epoch > 0
}

// endsOfEpochs asks for the epoch before the oldest one that is known.
func endsOfEpochs(ctx context.Context, leader kmsg.Requestor, list []*surveyed) map[*surveyed]offsetAnswer {
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	request.ReplicaID = asConsumer
	for topic, partitions := range inTopics(list).All {
		t := kmsg.OffsetForLeaderEpochRequestTopic{Topic: topic}
		for _, p := range partitions {
			x := kmsg.OffsetForLeaderEpochRequestTopicPartition{Partition: p.number, CurrentLeaderEpoch: p.fence, LeaderEpoch: p.LeaderEpoch}
			if len(p.Log.Epochs) > 0 {
				x.LeaderEpoch = p.Log.Epochs[0].Epoch - 1
			}
			t.Partitions = append(t.Partitions, x)
		}
		request.Topics = append(request.Topics, t)
	}
	response, err := ask[*kmsg.OffsetForLeaderEpochResponse](ctx, leader, request)
	if err != nil {
		return matched(list, nil, err)
	}
	answers := map[partitionKey]offsetAnswer{}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			answers[partitionKey{t.Topic, p.Partition}] = offsetAnswer{p.LeaderEpoch, p.EndOffset, kerr.ErrorForCode(p.ErrorCode)}
		}
	}
	return matched(list, answers, nil)
}

// readRetention is only for the logs that need it, because a search by time makes the leader read an old segment.
func readRetention(ctx context.Context, leader kmsg.Requestor, list []*surveyed) {
	list = lists.Filter(list, func(p *surveyed) bool { return p.Settings != nil && !p.Settings.IsTiered })
	for _, p := range list {
		if !p.Settings.Deletes() {
			p.Log.Retention = &restorecall.Retention{Unexpired: p.Log.Start, Bytes: -1}
		}
	}
	list = lists.Filter(list, func(p *surveyed) bool { return p.Settings.Deletes() })
	now := time.Now().UnixMilli()
	expiry := func(p *surveyed) int64 {
		if ms := p.configs.Number("retention.ms", math.MaxInt64); 0 <= ms && ms < now {
			return now - ms
		}
		return earliestOffset
	}
	for p, x := range listOffsets(ctx, leader, asConsumer, list, expiry) {
		if x.offset < 0 {
			x.offset = p.Log.End
		}
		if x.err == nil {
			p.Log.Retention = &restorecall.Retention{Unexpired: x.offset, Bytes: p.configs.Number("retention.bytes", -1)}
		}
	}
}

// watchProgress notes where the replicas of a running broker end, and looks at those that are behind until one of them grows.
// A member of the ISR can be behind too, because a leader that cannot read a batch takes the follower there for caught up.
func (s *survey) watchProgress(ctx context.Context) {
	if !s.IsUp(s.Broker) {
		return
	}
	behind := lists.Filter(s.list, func(p *surveyed) bool { return p.Log != nil && slices.Contains(p.Replicas, s.Broker) })
	look := func() map[*surveyed]offsetAnswer {
		return listOffsets(ctx, s.broker(s.Broker), anyReplica, behind, func(*surveyed) int64 { return latestOffset })
	}
	first := look()
	behind = lists.Filter(behind, func(p *surveyed) bool {
		if first[p].err != nil {
			return false
		}
		p.OwnEnd = first[p].offset
		if slices.Contains(p.ISR, s.Broker) {
			return p.Log.Serves(p.OwnEnd)
		}
		return p.OwnEnd < p.Log.End
	})
	for end := time.Now().Add(restorecall.ProgressTime); len(behind) > 0 && time.Now().Before(end); {
		if Pause(ctx, surveyPause) != nil {
			return
		}
		for p, x := range look() {
			if x.err != nil || x.offset != first[p].offset {
				return
			}
		}
	}
	for _, p := range behind {
		p.StuckAt = new(first[p].offset)
	}
}
