package cluster

import (
	"context"
	"errors"
	"io"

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
		for {
			got, err := l.fetchOnce(ctx, timely{c.Kafka.Broker(int(q.Leader))}, offset, maxBytes)
			if errors.Is(err, kerr.ThrottlingQuotaExceeded) && Pause(ctx, max(got.throttle, surveyPause)) == nil {
				continue
			}
			if err != nil {
				return nil, endingOf(ctx, err, offset)
			}
			return got.Batches, nil
		}
	})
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
