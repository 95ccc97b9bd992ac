package cluster

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/broker/groupreset"
)

// Place is a partition of a live topic.
type Place struct {
	Topic  *Topic
	Number int32
}

// Missing reports whether the cluster has no such topic.
func (t *Topic) Missing() bool { return errors.Is(t.Err, kerr.UnknownTopicOrPartition) }

// Group is a consumer group or a share group.
type Group struct {
	ID   string
	Kind groupreset.Kind
}

// ErrActive is the coordinator's refusal to move a group that has members.
var ErrActive = errors.New("it has members. Stop its consumers; one that was killed remains a member until its session times out")

// IsGroupDenied reports whether an error is the lack of a permission on a group.
func IsGroupDenied(err error) bool { return errors.Is(err, kerr.GroupAuthorizationFailed) }

// Membership says whether a group has members, and whether it has never had any.
type Membership struct {
	Active, Memberless bool
	Kind               groupreset.Kind
}

// Groups returns all groups by their ids. Groups that the user may not list are missing, and so are those whose
// coordinator does not answer in time; see Outages.OfGroups.
func (c *Client) Groups(ctx context.Context) map[string]Membership {
	groups := map[string]Membership{}
	err := c.patiently(ctx, offsetsTopic, func() error {
		response, err := kmsg.NewPtrListGroupsRequest().RequestWith(ctx, c.Kafka)
		if response == nil {
			return err
		}
		clear(groups)
		for _, g := range response.Groups {
			isActive := g.GroupState != "" && g.GroupState != "Empty" && g.GroupState != "Dead"
			// A group gets its protocol type from its first member.
			m := Membership{Active: isActive, Memberless: g.ProtocolType == "", Kind: groupreset.Consumer}
			if g.ProtocolType == string(groupreset.Share) {
				m.Kind = groupreset.Share
			}
			groups[g.Group] = m
		}
		return cmp.Or(c.checkCoordinators(ctx, offsetsTopic), err, kerr.ErrorForCode(response.ErrorCode))
	})
	if err != nil {
		c.Outages.noteCoordinators(offsetsTopic, err)
	}
	return groups
}

// byTopic lists the partition numbers of each topic.
func byTopic(places []Place) map[*Topic][]int32 {
	out := map[*Topic][]int32{}
	for _, p := range places {
		out[p.Topic] = append(out[p.Topic], p.Number)
	}
	return out
}

// Positions returns where a group stands in some partitions. The offset is -1 where it has no position.
func (c *Client) Positions(ctx context.Context, g Group, places []Place) (map[Place]groupreset.Position, error) {
	topics, found := byTopic(places), map[Place]groupreset.Position{}
	// A response names a topic either by name or by id, depending on its version.
	note := func(name string, id [16]byte, number int32, code int16, at groupreset.Position) error {
		for t := range topics {
			if t.Name == name || name == "" && t.id == id {
				found[Place{t, number}] = at
			}
		}
		return kerr.ErrorForCode(code)
	}
	fetch := c.committedOffsets
	if g.Kind == groupreset.Share {
		fetch = c.startOffsets
	}
	err := c.atCoordinator(ctx, g.ID, func() error { return fetch(ctx, g.ID, topics, note) })
	if errors.Is(err, kerr.GroupIDNotFound) {
		err = nil
	}
	for _, p := range places {
		if _, ok := found[p]; !ok {
			found[p] = groupreset.Position{Offset: -1, Epoch: -1}
		}
	}
	return found, err
}

// TopicsOf returns the names of the topics in which a consumer group has a position, each once for every partition.
func (c *Client) TopicsOf(ctx context.Context, group string) (names []string, err error) {
	err = c.atCoordinator(ctx, group, func() error {
		names = nil
		return c.committedOffsets(ctx, group, nil, func(topic string, _ [16]byte, _ int32, _ int16, _ groupreset.Position) error {
			names = append(names, topic)
			return nil
		})
	})
	return names, err
}

type notePosition func(topic string, topicID [16]byte, number int32, errorCode int16, at groupreset.Position) error

func (c *Client) committedOffsets(ctx context.Context, id string, topics map[*Topic][]int32, note notePosition) error {
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group = id
	for t, numbers := range topics {
		group.Topics = append(group.Topics, kmsg.OffsetFetchRequestGroupTopic{Topic: t.Name, TopicID: t.id, Partitions: numbers})
	}
	request := kmsg.NewPtrOffsetFetchRequest()
	request.Groups = append(request.Groups, group)
	response, err := request.RequestWith(ctx, c.Kafka)
	if err != nil {
		return err
	}
	for _, g := range response.Groups {
		err = cmp.Or(err, kerr.ErrorForCode(g.ErrorCode))
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				err = cmp.Or(err, note(t.Topic, t.TopicID, p.Partition, p.ErrorCode, groupreset.Position{Offset: p.Offset, Epoch: p.LeaderEpoch}))
			}
		}
	}
	return err
}

func (c *Client) startOffsets(ctx context.Context, id string, topics map[*Topic][]int32, note notePosition) error {
	group := kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: id}
	for t, numbers := range topics {
		group.Topics = append(group.Topics, kmsg.DescribeShareGroupOffsetsRequestGroupTopic{Topic: t.Name, Partitions: numbers})
	}
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	request.Groups = append(request.Groups, group)
	response, err := request.RequestWith(ctx, c.Kafka)
	if err != nil {
		return err
	}
	for _, g := range response.Groups {
		err = cmp.Or(err, kerr.ErrorForCode(g.ErrorCode))
		for _, t := range g.Topics {
			for _, p := range t.Partitions {
				err = cmp.Or(err, note(t.Topic, t.TopicID, p.Partition, p.ErrorCode, groupreset.Position{Offset: p.StartOffset, Epoch: -1}))
			}
		}
	}
	return err
}

// Move sets positions of a group without members. The error is ErrActive if it has some.
func (c *Client) Move(ctx context.Context, g Group, to map[Place]int64) error {
	alter := c.commitOffsets
	if g.Kind == groupreset.Share {
		alter = c.alterStartOffsets
	}
	topics := byTopic(slices.Collect(maps.Keys(to)))
	err := c.atCoordinator(ctx, g.ID, func() error { return alter(ctx, g.ID, topics, to) })
	for _, active := range []error{kerr.NonEmptyGroup, kerr.UnknownMemberID, kerr.RebalanceInProgress, kerr.IllegalGeneration} {
		if errors.Is(err, active) {
			return ErrActive
		}
	}
	return err
}

// commitOffsets commits as no member and without a leader epoch, as Kafka's own tool does.
func (c *Client) commitOffsets(ctx context.Context, id string, topics map[*Topic][]int32, to map[Place]int64) error {
	request := kmsg.NewPtrOffsetCommitRequest()
	request.Group = id
	for t, numbers := range topics {
		topic := kmsg.OffsetCommitRequestTopic{Topic: t.Name, TopicID: t.id}
		for _, number := range numbers {
			p := kmsg.NewOffsetCommitRequestTopicPartition()
			p.Partition = number
			p.Offset = to[Place{t, number}]
			topic.Partitions = append(topic.Partitions, p)
		}
		request.Topics = append(request.Topics, topic)
	}
	response, err := request.RequestWith(ctx, c.Kafka)
	if err != nil {
		return err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return err
}

func (c *Client) alterStartOffsets(ctx context.Context, id string, topics map[*Topic][]int32, to map[Place]int64) error {
	request := kmsg.NewPtrAlterShareGroupOffsetsRequest()
	request.GroupID = id
	for t, numbers := range topics {
		topic := kmsg.AlterShareGroupOffsetsRequestTopic{Topic: t.Name}
		for _, number := range numbers {
			topic.Partitions = append(topic.Partitions, kmsg.AlterShareGroupOffsetsRequestTopicPartition{Partition: number, StartOffset: to[Place{t, number}]})
		}
		request.Topics = append(request.Topics, topic)
	}
	response, err := request.RequestWith(ctx, c.Kafka)
	if err != nil {
		return err
	}
	err = kerr.ErrorForCode(response.ErrorCode)
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			err = cmp.Or(err, kerr.ErrorForCode(p.ErrorCode))
		}
	}
	return err
}
