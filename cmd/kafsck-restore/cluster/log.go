package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Log is one partition of the live cluster. It is for one goroutine at a time.
type Log struct {
	client    *Client
	topic     *Topic
	number    int32
	state     Partition
	essential bool
}

// Log returns a partition of a topic.
func (c *Client) Log(t *Topic, number int32) *Log {
	return &Log{client: c, topic: t, number: number, state: t.Partitions[number]}
}

var errNoAnswer = errors.New("the broker's response lacks the partition")

// Bounds returns the log start offset and the high watermark. With unreplicated, it returns the
// leader's log end in place of the high watermark.
func (l *Log) Bounds(ctx context.Context, unreplicated bool) (start, end int64, err error) {
	const earliest, latest = -2, -1
	if start, err = l.listOffset(ctx, earliest, false); err == nil {
		end, err = l.listOffset(ctx, latest, unreplicated)
	}
	return start, end, err
}

// LeaderEpoch returns the epoch of the leader that has answered last, or -1 if it is not known.
func (l *Log) LeaderEpoch() int32 { return l.state.leaderEpoch }

// FirstSince returns the offset of the first record with a timestamp of at least ms, or the high watermark.
func (l *Log) FirstSince(ctx context.Context, ms int64) (int64, error) {
	start, end, err := l.Bounds(ctx, false)
	if err != nil || ms < 0 {
		return start, err
	}
	offset, err := l.listOffset(ctx, ms, false)
	if offset < 0 {
		offset = end
	}
	return offset, err
}

func (l *Log) listOffset(ctx context.Context, which int64, unreplicated bool) (offset int64, err error) {
	partition := kmsg.NewListOffsetsRequestTopicPartition()
	partition.Partition, partition.Timestamp = l.number, which
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: l.topic.Name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{partition}}}
	if unreplicated {
		request.ReplicaID = -2 // ListOffsetsRequest.DEBUGGING_REPLICA_ID
	}
	err = l.atLeader(ctx, func(leader *kgo.Broker) error {
		request.Topics[0].Partitions[0].CurrentLeaderEpoch = l.state.leaderEpoch
		response, err := request.RequestWith(ctx, leader)
		if err != nil {
			return err
		}
		if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
			return errNoAnswer
		}
		offset = response.Topics[0].Partitions[0].Offset
		return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
	})
	return offset, err
}

// EndOfEpoch returns the offset at which the first leader epoch after the given one begins, and the
// epoch that ends there. Both are -1 if the leader does not know.
func (l *Log) EndOfEpoch(ctx context.Context, epoch int32) (offset int64, ended int32, err error) {
	partition := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	partition.Partition, partition.LeaderEpoch = l.number, epoch
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	request.ReplicaID = -1
	request.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: l.topic.Name, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{partition}}}
	err = l.atLeader(ctx, func(leader *kgo.Broker) error {
		response, err := request.RequestWith(ctx, leader)
		if err != nil {
			return err
		}
		if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
			return errNoAnswer
		}
		p := &response.Topics[0].Partitions[0]
		offset, ended = p.EndOffset, p.LeaderEpoch
		return kerr.ErrorForCode(p.ErrorCode)
	})
	return offset, ended, err
}

// Producer is what the leader remembers of a producer.
type Producer struct {
	ID           int64
	Epoch        int16
	LastSequence int32
	// OpenSince is the first offset of its open transaction, or -1.
	OpenSince int64

	coordinatorEpoch int32
}

// Producers returns the leader's producer state, or nothing if it is older than Kafka 2.8.
func (l *Log) Producers(ctx context.Context) (list []Producer, err error) {
	request := kmsg.NewPtrDescribeProducersRequest()
	request.Topics = []kmsg.DescribeProducersRequestTopic{{Topic: l.topic.Name, Partitions: []int32{l.number}}}
	err = l.atLeader(ctx, func(leader *kgo.Broker) error {
		response, err := request.RequestWith(ctx, leader)
		if err != nil {
			if versionsOf(ctx, leader).lacks(kmsg.DescribeProducers) {
				return nil
			}
			return err
		}
		if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
			return errNoAnswer
		}
		for _, p := range response.Topics[0].Partitions[0].ActiveProducers {
			list = append(list, Producer{p.ProducerID, int16(p.ProducerEpoch), p.LastSequence, p.CurrentTxnStartOffset, p.CoordinatorEpoch})
		}
		return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
	})
	return list, err
}

// TransactionRuns reports whether a coordinator still has a transaction of a producer session open
// in this partition, or may have because one is away or the user may not see it. It is false before Kafka 3.0.
func (l *Log) TransactionRuns(ctx context.Context, producerID int64, epoch int16) bool {
	list := kmsg.NewPtrListTransactionsRequest()
	list.ProducerIDFilters, list.StateFilters = []int64{producerID}, []string{"Ongoing", "PrepareCommit"}
	var listed *kmsg.ListTransactionsResponse
	var tooOld bool
	err := l.client.patiently(ctx, transactionsTopic, func() (err error) {
		listed, err = list.RequestWith(ctx, l.client.Kafka)
		tooOld = err != nil && versionsOf(ctx, l.client.Kafka).lacks(kmsg.ListTransactions)
		switch {
		case tooOld, listed != nil && len(listed.TransactionStates) > 0:
			return nil
		case err != nil:
			return err
		}
		return cmp.Or(kerr.ErrorForCode(listed.ErrorCode), l.client.checkCoordinators(ctx, transactionsTopic))
	})
	if listed == nil || len(listed.TransactionStates) == 0 {
		return !tooOld && (err != nil || !l.client.seesAllTransactions(ctx))
	}
	describe := kmsg.NewPtrDescribeTransactionsRequest()
	describe.TransactionalIDs = []string{listed.TransactionStates[0].TransactionalID}
	described, err := describe.RequestWith(ctx, l.client.Kafka)
	if err != nil || len(described.TransactionStates) == 0 || described.TransactionStates[0].ErrorCode != 0 {
		return true
	}
	t := &described.TransactionStates[0]
	same := t.ProducerEpoch == epoch || t.ProducerEpoch == epoch+1 && t.State == "PrepareCommit"
	return same && slices.ContainsFunc(t.Topics, func(x kmsg.DescribeTransactionsResponseTransactionStateTopic) bool {
		return x.Topic == l.topic.Name && slices.Contains(x.Partitions, l.number)
	})
}

// fetchByName is a Fetch request in the last version that names its topics. Brokers offer later ones
// even if inter.broker.protocol.version leaves their topics without ids.
type fetchByName struct{ *kmsg.FetchRequest }

func (fetchByName) MaxVersion() int16 { return 12 }

// Fetched is a part of a log, including aborted and open transactions.
type Fetched struct {
	// Batches are as in a segment. The first may begin before the offset that was asked for, and
	// the last may be cut off.
	Batches []byte
	// From is that offset or, if retention has passed it, the log start offset.
	From          int64
	HighWatermark int64

	throttle time.Duration
}

// ErrTruncated means that the log no longer reaches an offset that it had.
var ErrTruncated = errors.New("the log was truncated during the restore, perhaps by another unclean election")

const fetchBytes = 1 << 20

// fetchOnce sends one request, which does not wait for new records. wait is the time for a read from remote storage.
func (l *Log) fetchOnce(ctx context.Context, leader kmsg.Requestor, offset int64, maxBytes int32, wait time.Duration) (Fetched, error) {
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.Partition = l.number
	partition.FetchOffset = offset
	partition.PartitionMaxBytes = maxBytes
	partition.CurrentLeaderEpoch = l.state.leaderEpoch
	request := kmsg.NewPtrFetchRequest()
	request.MaxBytes = maxBytes
	request.MaxWaitMillis = int32(wait.Milliseconds())
	request.Topics = []kmsg.FetchRequestTopic{{Topic: l.topic.Name, TopicID: l.topic.id, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	var versioned kmsg.Request = request
	if l.topic.ID() == "" {
		versioned = fetchByName{request}
	}
	got := Fetched{From: offset}
	answer, err := leader.Request(ctx, versioned)
	if err != nil {
		return got, err
	}
	response := answer.(*kmsg.FetchResponse)
	if err := kerr.ErrorForCode(response.ErrorCode); err != nil {
		return got, err
	}
	if len(response.Topics) == 0 && response.ThrottleMillis > 0 {
		got.throttle = time.Duration(response.ThrottleMillis) * time.Millisecond
		return got, kerr.ThrottlingQuotaExceeded // a broker answers with nothing while a quota is used up
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return got, errNoAnswer
	}
	p := &response.Topics[0].Partitions[0]
	got.Batches = p.RecordBatches
	got.HighWatermark = p.HighWatermark
	return got, kerr.ErrorForCode(p.ErrorCode)
}

// Fetch reads from an offset on, without waiting for new records.
func (l *Log) Fetch(ctx context.Context, offset int64) (Fetched, error) {
	got := Fetched{From: offset}
	err := l.atLeader(ctx, func(leader *kgo.Broker) (err error) {
		got, err = l.fetchOnce(ctx, leader, offset, fetchBytes, 0)
		return err
	})
	if !errors.Is(err, kerr.OffsetOutOfRange) {
		return got, err
	}
	start, _, err := l.Bounds(ctx, false)
	if err != nil {
		return got, err
	}
	if start <= offset {
		return got, ErrTruncated
	}
	return l.Fetch(ctx, start)
}

// ErrOutOfSequence means that the log has records of the producer that the caller has not seen.
var ErrOutOfSequence = errors.New("another run of kafsck-restore has written to the partition")

// UncertainError is the failure of an append that the broker may have carried out all the same.
type UncertainError struct{ Err error }

func (e *UncertainError) Error() string { return e.Err.Error() }
func (e *UncertainError) Unwrap() error { return e.Err }

// MayPass reports whether the cause can go away by itself.
func (e *UncertainError) MayPass() bool { return mayPass(e.Err) }

// Append writes one batch and returns its first offset, once all in-sync replicas have it. It repeats
// the request only after a refusal which shows that nothing was written. A request that is under way
// is not abandoned when ctx ends, so that its result is known.
func (l *Log) Append(ctx context.Context, batch []byte) (offset int64, err error) {
	request := kmsg.NewPtrProduceRequest()
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: l.topic.Name, TopicID: l.topic.id,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: l.number, Records: batch}}}}
	var uncertain error
	err = l.atLeader(ctx, func(leader *kgo.Broker) error {
		response, err := request.RequestWith(context.WithoutCancel(ctx), leader)
		if err == nil && (len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1) {
			err = errNoAnswer
		}
		if err != nil {
			uncertain = err
			return nil
		}
		p := &response.Topics[0].Partitions[0]
		offset, err = p.BaseOffset, kerr.ErrorForCode(p.ErrorCode)
		switch err {
		case kerr.OutOfOrderSequenceNumber, kerr.DuplicateSequenceNumber:
			return ErrOutOfSequence
		case kerr.RequestTimedOut, kerr.NotEnoughReplicasAfterAppend, kerr.NotLeaderForPartition, kerr.KafkaStorageError, kerr.UnknownServerError:
			uncertain = err
			return nil
		case kerr.ClusterAuthorizationFailed:
			return fmt.Errorf("%w Brokers before Kafka 2.8 ask for IdempotentWrite on the cluster", err)
		}
		if err != nil && p.ErrorMessage != nil && *p.ErrorMessage != "" {
			return fmt.Errorf("%w (%s)", err, *p.ErrorMessage)
		}
		return err
	})
	if uncertain != nil {
		err = &UncertainError{uncertain}
	}
	return offset, err
}
