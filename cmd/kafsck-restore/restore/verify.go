package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// State is what the running cluster shows about the partitions of a restore.
type State struct {
	Hanging []Hanging
	// Beyond are the groups with a position after the end of a log.
	Beyond []*Group
	// Changes are the settings that differ from the first evidence, and Undone those that this run has set back.
	Changes, Undone []Change
	// Delayed means that DeleteDelay has the value from kafsck's steps, and that this run does not remove it.
	Delayed bool
	// Unknown names the permissions without which a part of this could not be seen.
	Unknown []string

	inSync bool // all replicas are
}

// Hanging is a transaction that the loss has left open. It blocks read_committed consumers, and no coordinator is going
// to end it.
type Hanging struct {
	cluster.Place
	cluster.Producer
}

// Verify looks at the running cluster. It changes nothing.
func (r *Restore) Verify(ctx context.Context) (*State, error) {
	var names []string
	for _, t := range r.Topics {
		if t.Name == offsetsTopic || !IsInternal(t.Name) {
			names = append(names, t.Name)
		}
	}
	_, topics, err := r.client.Describe(ctx, names)
	if err != nil {
		return nil, err
	}
	s := &State{}
	var places []cluster.Place
	listed := map[cluster.Place]bool{} // several files of an incident can have a partition
	var unread []string
	for p := range r.All() {
		t := topics[p.Lost.Topic]
		if t == nil || !p.isIn(t) {
			continue
		}
		at := cluster.Place{Topic: t, Number: p.Lost.Number}
		switch err := s.findHanging(ctx, p, at); {
		case cluster.IsDenied(err):
			unread = append(unread, t.Name)
		case errors.Is(err, cluster.ErrNoLeader): // the client's Outages name it
		case err != nil:
			return nil, p.failure(err)
		case !p.topic.Internal && !listed[at]:
			listed[at] = true
			places = append(places, at)
		}
	}
	s.lacks(len(unread) > 0, "Describe and Read on "+words.Some(slices.Compact(unread), 3))
	s.lacks(r.client.TransactionsHidden.Load(), "Describe on all transactional ids")
	if s.Beyond, unread, err = r.groupsBeyond(ctx, places, nil); err != nil {
		return nil, err
	}
	denied := len(unread) > 0 && r.client.Outages.OfGroups() == nil
	s.lacks(denied || !r.client.SeesAllGroups(ctx), "Describe on all groups")
	return s, nil
}

func (s *State) lacks(lacking bool, permission string) {
	if lacking {
		s.Unknown = append(s.Unknown, permission)
	}
}

// isIn reports whether a live topic may be the one that has lost the partition's records.
func (p *Partition) isIn(t *cluster.Topic) bool {
	another := p.Lost.TopicID != "" && t.ID() != "" && p.Lost.TopicID != t.ID()
	return !t.Missing() && !p.Lost.TopicGone() && !another
}

func (s *State) findHanging(ctx context.Context, p *Partition, at cluster.Place) error {
	if at.Topic.Partitions == nil {
		return at.Topic.Err
	}
	log := p.run.client.Log(at.Topic, at.Number)
	open, err := log.Producers(ctx)
	open = slices.DeleteFunc(open, func(x cluster.Producer) bool { return !p.wasCutOff(x) || log.TransactionRuns(ctx, x.ID, x.Epoch) })
	if len(open) == 0 || err != nil {
		return err
	}
	// A transaction that has ended between the two requests is not hanging.
	still, err := log.Producers(ctx)
	for _, x := range open {
		if slices.Contains(still, x) {
			s.Hanging = lists.AppendNew(s.Hanging, Hanging{at, x})
		}
	}
	return err
}

// wasCutOff reports whether a producer has an open transaction whose marker may be among the lost records.
func (p *Partition) wasCutOff(x cluster.Producer) bool {
	holdsRecords := p.records != nil && !p.redirected() && p.records.Holds(x.ID)
	beganBefore := x.OpenSince < max(p.fork, p.Lost.LostFrom()) || slices.Contains(p.Lost.Hanging, x.OpenSince)
	return x.OpenSince >= 0 && (beganBefore || holdsRecords)
}

// Abort ends hanging transactions. The committed records that this hides are missing for the next Plan.
func (r *Restore) Abort(ctx context.Context, list []Hanging) error {
	for _, h := range list {
		err := r.client.Log(h.Topic, h.Number).Abort(ctx, h.Producer)
		if cluster.IsDenied(err) {
			err = errors.New("this user lacks Alter on the cluster, or ClusterAction if the brokers are older than Kafka 3.8")
		}
		if err != nil {
			return fmt.Errorf("aborting the transaction in %s-%d: %w", h.Topic.Name, h.Number, err)
		}
	}
	return nil
}
