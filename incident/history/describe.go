package history

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker/zkstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/words"
)

// describeChange describes a change of a partition. prev is the state before it, nil for the first. u is its
// entry among the unclean elections, or nil.
func describeChange(prev, c *kraft.Change, u *UncleanElection, zooKeeper bool) string {
	var phrases words.Phrases
	say := func(format string, args ...any) { phrases.Addf(format, args...) }
	switch {
	case c.FromSnapshot && prev == nil:
		say("the oldest known state, from a snapshot")
	case c.FromSnapshot:
		say("state from a snapshot, after a gap in the metadata log")
	case prev == nil && c.Uncertain:
		say("the first record after a gap in the metadata log")
	case prev == nil:
		say("created")
	}
	if c.Uncertain && prev != nil {
		say("follows a gap in the metadata log, so the epoch may be wrong")
	}
	if said := describeLeadership(prev, c, u, zooKeeper); said != "" && !c.FromSnapshot {
		phrases.Add(said)
	}
	if prev == nil {
		return strings.Join(phrases, "; ")
	}
	left, joined := difference(prev.ISR, c.ISR)
	if len(left) > 0 && !c.FromSnapshot {
		say("%s left the ISR", model.BrokerList(left))
	}
	if len(joined) > 0 && !c.FromSnapshot {
		say("%s joined the ISR", model.BrokerList(joined))
	}
	if said := describeReassignment(prev, c); said != "" {
		phrases.Add(said)
	}
	if prev.Recovering && !c.Recovering {
		say("the leader has recovered from the unclean election")
	}
	if len(phrases) == 0 {
		switch {
		case !slices.Equal(prev.ELR, c.ELR) || !slices.Equal(prev.LastKnownELR, c.LastKnownELR):
			phrases.Add(describeELR(prev, c))
		case !slices.Equal(prev.Directories, c.Directories):
			say("log directories assigned")
		default:
			say("only the partition epoch changed")
		}
	}
	return strings.Join(phrases, "; ")
}

// describeLeadership describes a change of leader.
func describeLeadership(prev, c *kraft.Change, u *UncleanElection, zooKeeper bool) string {
	switch {
	case !c.LeaderWritten && u == nil:
		return ""
	case c.Leader < 0 && prev != nil && prev.Leader >= 0:
		return fmt.Sprintf("no leader: broker %d is gone", prev.Leader)
	case c.Leader < 0:
		return "no leader"
	case u != nil && u.Before == nil:
		return fmt.Sprintf("broker %d elected UNCLEANLY (its leader recovery state shows this)", c.Leader)
	case u != nil:
		last := ""
		if u.SameLeader {
			last = " (also the previous leader)"
		}
		sets := "ISR and ELR"
		if zooKeeper {
			sets = "ISR"
		}
		return fmt.Sprintf("broker %d%s elected UNCLEANLY, from outside the %s", c.Leader, last, sets)
	case prev == nil:
		return fmt.Sprintf("broker %d leads", c.Leader)
	case prev.Leader == c.Leader:
		return fmt.Sprintf("broker %d stays leader in a new epoch", c.Leader)
	case !slices.Contains(prev.ISR, c.Leader) && slices.Contains(prev.ELR, c.Leader):
		return fmt.Sprintf("broker %d elected, from the ELR", c.Leader)
	}
	return fmt.Sprintf("broker %d elected", c.Leader)
}

// describeELR describes a change of the eligible leader replicas.
func describeELR(prev, c *kraft.Change) string {
	left, joined := difference(prev.ELR, c.ELR)
	switch {
	case len(c.ELR) == 0 && len(left) == 1:
		return "ELR emptied: " + model.BrokerList(left) + " is no longer eligible to lead"
	case len(c.ELR) == 0 && len(left) > 1:
		return "ELR emptied: " + model.BrokerList(left) + " are no longer eligible to lead"
	case len(left)+len(joined) == 0:
		return "last known ELR is now " + model.IdList(c.LastKnownELR)
	}
	var phrases words.Phrases
	if len(left) > 0 {
		phrases.Addf("%s left the ELR", model.BrokerList(left))
	}
	if len(joined) > 0 {
		phrases.Addf("%s joined the ELR", model.BrokerList(joined))
	}
	return strings.Join(phrases, "; ")
}

// Happened describes change i of a partition, with its reason if another record gives one.
func (h *History) Happened(p *PartitionHistory, i int) string {
	var prev *kraft.Change
	if i > 0 {
		prev = &p.Changes[i-1]
	}
	c := &p.Changes[i]
	if at := p.Topic.RemovedAt; at >= 0 && c.Offset > at && c.Leader < 0 { // with ZooKeeper, the controller first takes the replicas offline
		return "no leader, as part of the deletion"
	}
	said := describeChange(prev, c, p.UncleanAt(i), p.Numbering == zkstate.Numbering)
	if prev != nil && len(prev.ELR) > 0 && len(c.ELR) == 0 && h.minISRSet(p.Topic.Name, prev.Offset, c) {
		said += " (min.insync.replicas was changed)"
	}
	return said
}

// minISRSet reports whether min.insync.replicas was set in the same batch as a change, after the metadata offset from.
// The setting may be that of the topic, a broker or the cluster. The controller clears the ELR when it changes
// (KIP-966).
func (h *History) minISRSet(topic string, from int64, at *kraft.Change) bool {
	return slices.ContainsFunc(kraft.ConfigsBetween(h.State.Configs, from, at.Offset), func(c kraft.ConfigChange) bool {
		applies := c.Name == "min.insync.replicas" && (c.ResourceType != kraft.ResourceTopic || c.ResourceName == topic)
		return applies && !c.FromSnapshot && c.TimeMs == at.TimeMs
	})
}

// describeReassignment describes a change of the replica set.
func describeReassignment(prev, c *kraft.Change) string {
	moved := !slices.Equal(prev.Replicas, c.Replicas)
	busy, was := len(c.Adding)+len(c.Removing) > 0, len(prev.Adding)+len(prev.Removing) > 0
	switch {
	case busy && !was:
		return fmt.Sprintf("reassignment begins: replicas %v, adding %v, removing %v", c.Replicas, c.Adding, c.Removing)
	case was && !busy:
		return fmt.Sprintf("reassignment finished: replicas %v", c.Replicas)
	case moved:
		return fmt.Sprintf("replicas are now %v", c.Replicas)
	}
	return ""
}

// Says describes the event.
func (e *MetadataEvent) Says() string {
	value := func() string {
		if e.Value == nil {
			return "deleted"
		}
		return "= " + *e.Value
	}
	phrases := ""
	switch e.Kind {
	case TopicCreated:
		phrases = "topic " + e.Topic + " created"
		if e.FromSnapshot {
			phrases = "topic " + e.Topic + " exists"
		}
	case TopicDeleted:
		phrases = "topic " + e.Topic + " deleted"
	case ConfigSet:
		of := "cluster default"
		switch e.Resource {
		case "topic":
			of = "topic " + e.Topic
		case "broker":
			of = fmt.Sprintf("broker %d", e.Broker)
		}
		phrases = of + ": " + e.Name + " " + value()
	case FeatureSet:
		phrases = "feature " + e.Name + " " + value()
	case ControllerElected:
		phrases = fmt.Sprintf("controller %d becomes the active controller", e.Broker)
	case BrokerRegistered:
		phrases = fmt.Sprintf("broker %d registered: its process started", e.Broker)
		if e.FromSnapshot {
			phrases = fmt.Sprintf("broker %d is registered", e.Broker)
		}
	case BrokerUnregistered:
		phrases = fmt.Sprintf("broker %d unregistered", e.Broker)
	case BrokerFenced:
		phrases = fmt.Sprintf("broker %d fenced: its heartbeats stopped, or it shut down", e.Broker)
		if e.Numbering == zkstate.Numbering {
			phrases = fmt.Sprintf("broker %d is offline: its ZooKeeper session ended", e.Broker)
		}
	case BrokerUnfenced:
		phrases = fmt.Sprintf("broker %d unfenced: it serves again", e.Broker)
		if e.Numbering == zkstate.Numbering {
			phrases = fmt.Sprintf("broker %d is back with a new ZooKeeper session, without a restart", e.Broker)
		}
	case BrokerShutdownBegins:
		phrases = fmt.Sprintf("broker %d begins a controlled shutdown", e.Broker)
		if e.Numbering == zkstate.Numbering {
			phrases = fmt.Sprintf("broker %d shuts down and closes its ZooKeeper session", e.Broker)
		}
	case BrokerDirsChanged:
		phrases = fmt.Sprintf("broker %d reports a change of log directories", e.Broker)
	case MetadataGap:
		phrases = "no copy has " + e.Numbering.Positions(e.Offset, e.To)
	}
	if e.FromSnapshot {
		phrases += " (from a snapshot, so it happened at or before this time)"
	}
	return phrases
}
