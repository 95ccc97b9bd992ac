package cluster

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/broker/fetched"
	"kafsck/format/restorecall"
)

// Batches answers with parts of a leader's log, as a read_uncommitted consumer gets them. It never follows an election, because
// the caller has compared its log with that of one leader. The error is that of w.
func (c *Client) Batches(ctx context.Context, q *restorecall.BatchQuestion, w io.Writer) error {
	l, ending := c.surveyedLog(ctx, q)
	if ending != nil {
		return restorecall.WriteEnding(w, *ending)
	}
	return fetched.Answer(w, q, func(offset int64, maxBytes int32) ([]byte, *restorecall.Ending) {
		return l.fetchPatiently(ctx, q, offset, maxBytes)
	})
}

// These limit the requests for one offset.
const (
	// remoteWait is the waiting time of a request. Kafka 3.6 and 3.7 give a remote read only that, and later releases 500 ms.
	remoteWait = 2 * time.Second
	// A remote read that takes too long, or exceeds its quota, gives an empty response.
	localAttempts  = 2
	remoteAttempts = 20
	// A response that exceeds about ten seconds of a client's quota is withheld however often it is asked for.
	throttledAttempts = 3
)

// fetchPatiently asks again after a response that a quota has withheld, and after an empty one below the high watermark.
func (l *Log) fetchPatiently(ctx context.Context, q *restorecall.BatchQuestion, offset int64, maxBytes int32) ([]byte, *restorecall.Ending) {
	attempts := localAttempts
	if q.IsTiered {
		attempts = remoteAttempts
	}
	for empty, throttled := 0, 0; ; {
		got, err := l.fetchOnce(ctx, timely{l.client.Kafka.Broker(int(q.Leader))}, offset, maxBytes, remoteWait)
		switch {
		case errors.Is(err, kerr.ThrottlingQuotaExceeded):
			if throttled++; throttled == throttledAttempts {
				return nil, &restorecall.Ending{Outcome: restorecall.Throttled, Offset: offset}
			}
			maxBytes = 1 // Kafka then sends only the first batch
		case err != nil:
			return nil, endingOf(ctx, err, offset)
		case len(got.Batches) > 0, offset >= got.HighWatermark:
			return got.Batches, nil
		default:
			if empty++; empty == attempts {
				return nil, nil
			}
		}
		if err := Pause(ctx, min(max(got.throttle, surveyPause), restorecall.AnswerTime)); err != nil {
			return nil, endingOf(ctx, err, offset)
		}
	}
}

// timely is a broker that gets the time for one answer.
type timely struct{ kmsg.Requestor }

func (t timely) Request(ctx context.Context, request kmsg.Request) (kmsg.Response, error) {
	return ask[kmsg.Response](ctx, t.Requestor, request)
}

// surveyedLog returns the partition of a question, if the cluster still shows it as the survey did.
func (c *Client) surveyedLog(ctx context.Context, q *restorecall.BatchQuestion) (*Log, *restorecall.Ending) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &q.Topic}}
	metadata, err := ask[*kmsg.MetadataResponse](ctx, c.Kafka, request)
	if err == nil && len(metadata.Topics) != 1 {
		err = errNoAnswer
	}
	if err == nil {
		err = kerr.ErrorForCode(metadata.Topics[0].ErrorCode)
	}
	if err != nil {
		return nil, endingOf(ctx, err, 0)
	}
	t := &Topic{Name: q.Topic, id: metadata.Topics[0].TopicID}
	for _, p := range metadata.Topics[0].Partitions {
		isSameLeader := p.Leader == q.Leader && p.LeaderEpoch == q.LeaderEpoch
		if p.Partition == q.Partition && isSameLeader && t.ID() == q.TopicID {
			return &Log{client: c, topic: t, number: q.Partition, state: partitionOf(metadata, &p)}, nil
		}
	}
	return nil, &restorecall.Ending{Outcome: restorecall.LeaderChanged}
}

// endingOf says what the failure of a request means.
func endingOf(ctx context.Context, err error, offset int64) *restorecall.Ending {
	e := &restorecall.Ending{Outcome: restorecall.Failed, Offset: offset, Failure: err.Error()}
	switch {
	case ctx.Err() != nil:
		e.Failure = "no complete answer within " + restorecall.FetchTime.String()
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		e.Outcome = restorecall.Denied
	case errors.Is(err, kerr.CorruptMessage):
		e.Outcome = restorecall.Corrupt
	case errors.Is(err, kerr.OffsetOutOfRange):
		e.Outcome = restorecall.NotServed
	case mayPass(err):
		e.Outcome = restorecall.LeaderChanged
	}
	return e
}
