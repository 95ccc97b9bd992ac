package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrNoLeader is the failure of a request to a partition that has stayed without a leader.
var ErrNoLeader = errors.New("it has no leader; start the brokers that have its replicas")

// Essential makes the log's requests wait for a leader with the client's full patience, and returns the log. It is for
// partitions without which the run cannot continue. All others together get a tenth of that time.
func (l *Log) Essential() *Log {
	l.essential = true
	return l
}

func (l *Log) name() string { return fmt.Sprint(l.topic.Name, "-", l.number) }

// atLeader calls request with the partition's leader, and again while its error may pass.
func (l *Log) atLeader(ctx context.Context, request func(leader *kgo.Broker) error) error {
	attempt := func() error {
		if l.state.Leader < 0 {
			return ErrNoLeader
		}
		return request(l.client.Kafka.Broker(int(l.state.Leader)))
	}
	err := attempt()
	if err == nil || !mayPass(err) {
		return err
	}
	outages := l.client.Outages
	defer outages.await("the leader of " + l.name())()
	patienceEnd := time.Now().Add(l.client.Patience)
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		if err := l.findLeader(ctx); err != nil {
			return err
		}
		if err = attempt(); err == nil || !mayPass(err) {
			return err
		}
		deadline := patienceEnd
		if l.state.Leader < 0 && !l.essential {
			deadline = outages.electionDeadline(l.client.Patience / 10)
		}
		if time.Now().After(deadline) {
			break
		}
		if err := Pause(ctx, pause); err != nil {
			return err
		}
	}
	if l.state.Leader < 0 {
		outages.noteLeaderless(l.name())
	}
	return err
}

// findLeader asks who leads now. If no broker says, the last known leader stays.
func (l *Log) findLeader(ctx context.Context) error {
	metadata, err := l.client.metadata(ctx, l.topic.Name)
	if err != nil || len(metadata.Topics) != 1 {
		return ctx.Err()
	}
	t := &metadata.Topics[0]
	if t.ErrorCode == 0 && t.TopicID != l.topic.id {
		return errors.New("the topic was deleted and created again during the restore")
	}
	for _, p := range t.Partitions {
		if p.Partition == l.number {
			l.state = partitionOf(metadata, &p)
		}
	}
	return nil
}

func partitionOf(response *kmsg.MetadataResponse, p *kmsg.MetadataResponseTopicPartition) Partition {
	state := Partition{Leader: p.Leader, InSync: len(p.ISR), Replicas: len(p.Replicas), leaderEpoch: -1}
	// Older brokers can report an outdated epoch during a reassignment (MetadataResponse.hasReliableLeaderEpochs).
	if response.Version >= 9 {
		state.leaderEpoch = p.LeaderEpoch
	}
	return state
}
