package keptend

import (
	"slices"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/broker/processes"
	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// settlingTime is how long a follower that has kept its place in the ISR may need for its first fetch. A leader that is
// down has been replaced by then.
const settlingTime = time.Minute

// History is what the KRaft metadata show about the logs of one node. The zero value shows nothing.
type History struct {
	// MinISR is the min.insync.replicas in the node's server.properties, or 0.
	MinISR int
	// Properties are the node's server.properties, if they were given.
	Properties []clusterstate.Properties

	log      *kraft.Log
	state    *clusterstate.State
	timeline processes.Timeline
	node     int32
	topics   map[string]*kraft.Topic // by id
}

// NewHistory returns the history of a node. metadata may be nil.
func NewHistory(metadata *kraft.Log, node int32) History {
	if metadata == nil || len(metadata.Damaged)+len(metadata.Gaps) > 0 {
		return History{}
	}
	h := History{log: metadata, node: node, topics: map[string]*kraft.Topic{}}
	h.state = clusterstate.FromKRaft(metadata, "")
	h.timeline = processes.Read(h.state, metadata)
	for id, t := range metadata.Topics {
		h.topics[id.String()] = t
	}
	return h
}

// partitionHistory is the History of one kept end. It has no changes if the metadata cannot tell.
type partitionHistory struct {
	History
	file    *bundle.Ends
	last    bundle.LastBatch
	changes []kraft.Change
	deleted bool
	// isSetAside is set if the node had already left the history of these batches when they were kept.
	isSetAside bool
}

func (h History) of(file *bundle.Ends, l *bundle.LogEnd) partitionHistory {
	p := partitionHistory{History: h, file: file, last: l.Last, isSetAside: l.SetAside}
	t := h.topics[l.TopicID]
	if t == nil || file.MetadataOffset < 0 || file.MetadataOffset > h.log.EndOffset {
		return p
	}
	name, err := logdir.ParseDirName(l.Partition)
	if found := h.log.Partitions[kraft.PartitionID{Topic: t.ID, Partition: name.Partition}]; found != nil && err == nil {
		p.changes = found.Changes
		p.deleted = t.RemovedAt >= 0
	}
	return p
}

func (h History) events(broker int32) []kraft.BrokerEvent {
	if b := h.log.Brokers[broker]; b != nil {
		return b.Events
	}
	return nil
}

// HasFollowed reports whether the node has led a partition, or has been in sync with its leader, since an end was kept.
// Only its latest process counts, because each start relies on the file for as long as the log is unchanged.
func (h History) HasFollowed(file *bundle.Ends, l *bundle.LogEnd) bool {
	changes := h.of(file, l).changes
	if len(changes) == 0 {
		return false
	}
	events := h.events(h.node)
	served, found := lists.Find(events, func(e kraft.BrokerEvent) bool { return !e.Fenced && e.BrokerEpoch == lists.Last(events).BrokerEpoch })
	if !found || served.BrokerEpoch < file.MetadataOffset { // a broker's epoch is the offset of its registration
		return false
	}
	untilMs := h.log.EndTimeMs
	for i, c := range slices.Backward(changes) {
		hasJoined := i > 0 && c.Offset > served.BrokerEpoch && !slices.Contains(changes[i-1].ISR, h.node)
		hasSettled := untilMs-max(c.TimeMs, served.TimeMs) >= settlingTime.Milliseconds()
		hasTruncated := c.Leader == h.node || hasJoined || hasSettled
		if hasTruncated && c.Leader >= 0 && slices.Contains(c.ISR, h.node) {
			return true
		}
		if c.Offset <= served.Offset {
			break
		}
		untilMs = c.TimeMs
	}
	return false
}

// hasLeft reports whether the node is meant to have no such log any more.
func (p partitionHistory) hasLeft() bool {
	return len(p.changes) > 0 && (p.deleted || !slices.Contains(lists.Last(p.changes).Replicas, p.node))
}

// takeover is a moment from which on a broker led that may have lacked committed records.
type takeover struct {
	offset        int64
	leader, epoch int32
	// sameEpoch is set if it had led in this epoch before it stopped.
	sameEpoch bool
	// afterShutdown is set if it had begun a controlled shutdown. That is no sign of a loss, but no proof against one
	// either: a broker flushes its logs much later, and the power may fail in between.
	afterShutdown bool
}

// takeovers lists the unclean elections, and the leaders that had not caught up since a stop that is not proved clean.
func (p partitionHistory) takeovers() (list []takeover) {
	replicas := processes.Replicas{Timeline: p.timeline, State: p.state, Changes: p.changes}
	stops := map[int32]processes.Ending{}
	for i, c := range p.changes {
		for _, id := range c.ISR {
			if i > 0 && c.HasCaughtUp(id, &p.changes[i-1]) {
				delete(stops, id)
			}
		}
		isUnclean := c.Unclean || (c.Recovering && c.LeaderWritten)
		t := takeover{offset: c.Offset, leader: c.Leader, epoch: c.LeaderEpoch}
		switch {
		case isUnclean:
			list = append(list, t)
		case stops[c.Leader] > processes.Flushed:
			t.afterShutdown = stops[c.Leader] == processes.BeganShutdown
			list = append(list, t)
		}
		delete(stops, c.Leader)
		until := p.log.EndOffset
		if i+1 < len(p.changes) {
			until = p.changes[i+1].Offset
		}
		for _, id := range c.Replicas {
			how := replicas.Worst(id, c.Offset, until)
			if how > processes.Flushed && id == c.Leader {
				offset := p.timeline.At(id, until-1).Registered.Offset
				list = append(list, takeover{offset: offset, leader: id, epoch: c.LeaderEpoch, sameEpoch: true, afterShutdown: how == processes.BeganShutdown})
			} else {
				stops[id] = max(stops[id], how)
			}
		}
	}
	return list
}

// takeoversSince returns the takeovers that the kept end may not reflect. complete is false if the metadata do not go
// back to a time at which that end agreed with its leader's log.
func (p partitionHistory) takeoversSince() (list []takeover, complete bool) {
	agreed := p.lastAgreement()
	if agreed < 0 {
		return p.takeovers(), false
	}
	hasGap := slices.ContainsFunc(p.changes[agreed+1:], func(c kraft.Change) bool { return c.Uncertain || c.FromSnapshot })
	return lists.Filter(p.takeovers(), func(t takeover) bool { return t.offset > p.changes[agreed].Offset }), !hasGap
}

// lastAgreement returns the last change at which the kept end is known to have agreed with its leader's log, or -1.
func (p partitionHistory) lastAgreement() int {
	agreed := -1
	for i, c := range p.changes {
		// Metadata that were rebuilt use the same offsets again, but at a later time.
		if c.Offset >= p.file.MetadataOffset || (p.file.MetadataMs > 0 && c.TimeMs > p.file.MetadataMs) {
			break
		}
		if p.isSetAside && c.LeaderEpoch > p.last.Epoch {
			break
		}
		hasJoined := slices.Contains(c.ISR, p.node) && (i == 0 || !slices.Contains(p.changes[i-1].ISR, p.node))
		beginsLastEpoch := c.LeaderEpoch == p.last.Epoch && c.LeaderWritten
		if c.Leader == p.node || hasJoined || beginsLastEpoch {
			agreed = i
		}
	}
	return agreed
}

// mayHaveNewLeader reports whether a third broker has led since then, which may have lacked the uncommitted batches.
func (p partitionHistory) mayHaveNewLeader() bool {
	agreed := p.lastAgreement()
	return agreed < 0 || slices.ContainsFunc(p.changes[agreed:], func(c kraft.Change) bool {
		return c.Leader >= 0 && c.Leader != p.node && c.Leader != p.changes[agreed].Leader
	})
}
