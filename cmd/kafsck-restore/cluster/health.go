package cluster

import (
	"context"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/format/restorecall"
)

// Health returns which brokers are up, and how many partitions lack a leader or a replica. It asks each broker, because
// the metadata list a crashed one as in sync until its session ends.
func (c *Client) Health(ctx context.Context) (h restorecall.Cluster, err error) {
	metadata, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, c.Kafka)
	if err != nil {
		return h, err
	}
	if metadata.ClusterID != nil {
		h.ID = *metadata.ClusterID
	}
	failures := make([]error, len(metadata.Brokers))
	var asking sync.WaitGroup
	for i, b := range metadata.Brokers {
		asking.Go(func() {
			request := kmsg.NewPtrMetadataRequest()
			request.Topics = []kmsg.MetadataRequestTopic{}
			_, failures[i] = c.Kafka.Broker(int(b.NodeID)).Request(ctx, request)
		})
	}
	asking.Wait()
	h.Unreachable = map[int32]string{}
	isUp := map[int32]bool{}
	for i, b := range metadata.Brokers {
		if failures[i] == nil {
			isUp[b.NodeID] = true
			h.Up = append(h.Up, b.NodeID)
		} else {
			h.Unreachable[b.NodeID] = fmt.Sprintf("%s, port %d (%v)", b.Host, b.Port, failures[i])
		}
	}
	for _, t := range metadata.Topics {
		for _, p := range t.Partitions {
			inSync := 0
			for _, id := range p.ISR {
				if isUp[id] {
					inSync++
				}
			}
			if !isUp[p.Leader] {
				h.Leaderless++
			}
			if inSync < len(p.Replicas) {
				h.UnderReplicated++
			}
		}
	}
	return h, nil
}
