package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"kafsck/internal/words"
)

// The leader of each partition of these topics is a coordinator.
const (
	offsetsTopic      = "__consumer_offsets"
	transactionsTopic = "__transaction_state"
)

// patiently repeats a request to the coordinators of a topic, which may be loading or moving after the incident. If they
// do not answer in time, it records that in c.Outages, and does not wait for them again.
func (c *Client) patiently(ctx context.Context, topic string, request func() error) error {
	deadline := time.Now().Add(c.Patience)
	err := request()
	if err == nil || !mayPass(err) || c.Outages.ofCoordinators(topic) != nil {
		return err
	}
	defer c.Outages.await(fmt.Sprintf("a coordinator (%v)", err))()
	for time.Now().Before(deadline) && Pause(ctx, min(c.Patience/10, 250*time.Millisecond)) == nil {
		if err = request(); err == nil || !mayPass(err) {
			return err
		}
	}
	c.Outages.noteCoordinators(topic, err)
	return err
}

// atCoordinator is patiently for a request about one group.
func (c *Client) atCoordinator(ctx context.Context, group string, request func() error) error {
	// The library would spend seconds on each group of a coordinator that is offline.
	if c.Outages.OfGroups() != nil && c.hasNoCoordinator(ctx, group) {
		return kerr.CoordinatorNotAvailable
	}
	return c.patiently(ctx, offsetsTopic, request)
}

func (c *Client) hasNoCoordinator(ctx context.Context, group string) bool {
	request := kmsg.NewPtrFindCoordinatorRequest()
	request.CoordinatorKey = group // before version 4
	request.CoordinatorKeys = []string{group}
	response, err := request.RequestWith(ctx, c.anyBroker())
	if err != nil {
		return false
	}
	code := response.ErrorCode
	if len(response.Coordinators) == 1 {
		code = response.Coordinators[0].ErrorCode
	}
	return code == kerr.CoordinatorNotAvailable.Code
}

// checkCoordinators fails if a coordinator is offline. The brokers' lists then lack its groups or transactions, without
// an error.
func (c *Client) checkCoordinators(ctx context.Context, topic string) error {
	metadata, err := c.metadata(ctx, topic)
	if err != nil {
		return err
	}
	var names []string
	for _, t := range metadata.Topics {
		for _, p := range t.Partitions {
			if p.Leader < 0 {
				names = append(names, fmt.Sprint(topic, "-", p.Partition))
			}
		}
	}
	if len(names) == 0 {
		return nil
	}
	slices.Sort(names)
	return fmt.Errorf("%s %s no leader", words.Some(names, 3), words.Plural(len(names), "has", "have"))
}
