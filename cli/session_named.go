package cli

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"kafsck/cli/input"
	"kafsck/cli/statement"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// This file checks the brokers and partitions that flags name against the inputs.

// checkLeaders refuses a --leader that names an unknown broker, which would silently displace the known
// leader.
func (s *session) checkLeaders(leaders map[string]int32) error {
	for _, name := range slices.Sorted(maps.Keys(leaders)) {
		if id := leaders[name]; !s.hasBroker(id) {
			return exit.Usagef("--leader %s=%d: broker %d is not among the inputs (%s) or in the metadata", name, id, id, strings.Join(brokerNames(s.c.Brokers), ", ")).Hint("a directory without meta.properties gets its id with --broker ID=PATH")
		}
	}
	return nil
}

// checkDead refuses a --dead that is mistyped, since its steps format the broker's disks.
func (s *session) checkDead(ids []int32) error {
	for _, id := range ids {
		isVoter := slices.ContainsFunc(s.inc.Clusters, func(cl *model.Cluster) bool { return cl.WasVoter(id) })
		isReplaced := slices.ContainsFunc(s.inc.Clusters, func(cl *model.Cluster) bool {
			isOnlyFormatted := cl.IsBroker(id) && cl.Broker(id) != nil && !cl.Broker(id).HasPartitions()
			return isOnlyFormatted || cl.HasNewVoterDisk(id)
		})
		if s.hasDisksOf(id) && !isReplaced {
			return exit.Usagef("--dead %d: the directories of node %[1]d are among the inputs, and are not those of a new disk", id).Hint("%s", s.howToLeaveOut())
		}
		if !s.hasBroker(id) && !isVoter {
			return exit.Usagef("--dead %d: the cluster metadata among these inputs know no such broker or controller", id).Hint("check the id, or add a controller's __cluster_metadata-0 or ZooKeeper's version-2 directory")
		}
	}
	return nil
}

func (s *session) howToLeaveOut() string {
	if s.run == nil {
		return "check the id, or leave that node out of the inputs"
	}
	return "check the id, or first put bundles or copies of only the other nodes into " + s.run.NextRound()
}

// checkGone refuses a --gone that names no partition. Earlier flags are repeated after a start has made new directories,
// so one that has a directory is no mistake.
func (s *session) checkGone(values []string) error {
	if len(values) == 0 {
		return nil
	}
	var names []string
	for _, p := range input.MetadataPartitions(s.inc) {
		names = append(names, fmt.Sprintf("%s-%d", p.Topic, p.Number))
	}
	for _, pattern := range parse.List(strings.Join(values, ",")) {
		isStored := s.run != nil && slices.ContainsFunc(s.run.Supplied, func(x statement.Statement) bool { return slices.Contains(parse.List(x.Value), pattern) })
		if !isStored && !slices.ContainsFunc(names, input.Patterns{pattern}.Match) {
			return exit.Usagef("--gone %s: the cluster metadata among these inputs know no such partition", pattern).Hint("name a partition, such as orders-0, or all of a topic, such as 'orders-*'")
		}
	}
	return nil
}

// checkGiven refuses a --down or --running that is mistyped, since the steps would misjudge the intended broker.
func (s *session) checkGiven(flag string, ids []int32) error {
	for _, id := range ids {
		if !s.hasDisksOf(id) {
			return exit.Usagef("%s %d: no directory of broker %[2]d is among the inputs", flag, id).Hint("check the id, or add the broker's log directories")
		}
	}
	return nil
}

func (s *session) hasDisksOf(id int32) bool {
	return slices.ContainsFunc(s.c.Brokers, func(b *logdir.Broker) bool { return b.IDKnown && b.ID == id })
}

func (s *session) hasBroker(id int32) bool {
	return s.hasDisksOf(id) || slices.ContainsFunc(s.inc.Clusters, func(cl *model.Cluster) bool {
		return cl.State != nil && cl.State.Brokers[id] != nil
	})
}

// brokerNames lists the brokers among the inputs: the id, else the folder.
func brokerNames(brokers []*logdir.Broker) (names []string) {
	for _, b := range brokers {
		if x := b.String(); !slices.Contains(names, x) {
			names = append(names, x)
		}
	}
	return words.First(names, maxBrokerNames)
}

// maxBrokerNames bounds the names in a message.
const maxBrokerNames = 12

// brokerOf finds the copies of the broker that a flag names by id or folder, or nil for an empty name. It is
// bad usage if there is none, or it has no selected partition.
func (s *session) brokerOf(flag, name string) ([]*logdir.Broker, error) {
	if name == "" {
		return nil, nil
	}
	of := func(is func(b *logdir.Broker) bool) (out []*logdir.Broker) {
		for _, b := range s.c.Brokers {
			if is(b) {
				out = append(out, b)
			}
		}
		return out
	}
	named := of(func(b *logdir.Broker) bool { return b.IDKnown && strconv.Itoa(int(b.ID)) == name })
	if len(named) == 0 {
		named = of(func(b *logdir.Broker) bool { return b.Name == name })
	}
	list := brokerNames(named)
	switch {
	case len(named) == 0:
		return nil, exit.Usagef("%s %s: no broker among the inputs has this id or folder; they are %s", flag, name, strings.Join(brokerNames(s.c.Brokers), ", "))
	case len(list) > 1:
		return nil, exit.Usagef("%s %s: that folder has brokers %s; give a broker id", flag, name, strings.Join(list, ", "))
	}
	for p := range s.c.AllPartitions() {
		if s.in.Selects(p.Topic, p.Partition) && slices.Contains(named, p.LogDir.Broker) {
			return named, nil
		}
	}
	return nil, exit.Usagef("%s %s: broker %s has no copy of a selected partition", flag, name, list[0])
}
