package cluster

import (
	"context"
	"crypto/rand"
	"errors"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Brokers leave out of their lists, without an error, what the user may not describe. They check the permission before
// they look a name up, so a name that nobody uses shows whether the user may describe all names.

// SeesAllGroups reports whether the list of groups is complete for this user.
func (c *Client) SeesAllGroups(ctx context.Context) bool {
	request := kmsg.NewPtrDescribeGroupsRequest()
	request.Groups = []string{rand.Text()}
	response, err := request.RequestWith(ctx, c.anyBroker())
	return err == nil && len(response.Groups) == 1 && response.Groups[0].ErrorCode != kerr.GroupAuthorizationFailed.Code
}

// seesAllTransactions reports whether the list of transactions is complete for this user.
func (c *Client) seesAllTransactions(ctx context.Context) bool {
	request := kmsg.NewPtrDescribeTransactionsRequest()
	request.TransactionalIDs = []string{rand.Text()}
	response, err := request.RequestWith(ctx, c.anyBroker())
	if err != nil || len(response.TransactionStates) != 1 {
		return false
	}
	denied := response.TransactionStates[0].ErrorCode == kerr.TransactionalIDAuthorizationFailed.Code
	c.TransactionsHidden.Store(denied)
	return !denied
}

// anyBroker returns a broker that was up when topics were last described. Asking it directly avoids the search for a
// coordinator, which would create the coordinator's topic.
func (c *Client) anyBroker() *kgo.Broker { return c.Kafka.Broker(int(c.liveBroker.Load())) }

// Abort ends a producer's open transaction in this partition, as kafka-transactions.sh abort does.
func (l *Log) Abort(ctx context.Context, p Producer) error {
	request := kmsg.NewPtrWriteTxnMarkersRequest()
	request.Markers = []kmsg.WriteTxnMarkersRequestMarker{{ProducerID: p.ID, ProducerEpoch: p.Epoch, CoordinatorEpoch: max(p.coordinatorEpoch, 0),
		Topics: []kmsg.WriteTxnMarkersRequestMarkerTopic{{Topic: l.topic.Name, Partitions: []int32{l.number}}}}}
	return l.atLeader(ctx, func(leader *kgo.Broker) error {
		response, err := request.RequestWith(ctx, leader)
		if err != nil {
			return err
		}
		for _, m := range response.Markers {
			for _, t := range m.Topics {
				for _, p := range t.Partitions {
					return kerr.ErrorForCode(p.ErrorCode)
				}
			}
		}
		return errNoAnswer
	})
}

// IsDenied reports whether an error is the lack of a permission on a topic or on the cluster.
func IsDenied(err error) bool {
	return errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.ClusterAuthorizationFailed)
}
