package topics

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"kafsck/format/internaltopic"
	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

// maxRemote bounds how many remote segments are kept.
const maxRemote = 500_000

// RemoteSegment is a segment in the remote tier, according to __remote_log_metadata.
type RemoteSegment struct {
	Cluster   *model.Cluster
	Topic     string
	TopicID   wire.UUID
	Partition int32
	ID        wire.UUID
	// Known is set if the record that describes the segment was found. Otherwise only updates were, and the fields From
	// to Epochs are not set.
	Known          bool
	From, To       int64 // offsets [From, To)
	MaxTimestampMs int64
	SizeBytes      int32
	Epochs         []internaltopic.EpochStart
	BrokerID       int32 // that copied it
	// State is that of the newest event. Finished is set if the copy was complete at some time.
	State    internaltopic.RemoteState
	Finished bool
	StateMs  int64 // of that event, broker's clock
	// PartitionDeleted is set if the deletion of the entire partition was requested later.
	PartitionDeleted bool
	At               RecordRef // the record that describes the segment, or else its first update
	FinishedAt       RecordRef // the record that says that the copy is complete
}

// Held reports whether the remote tier holds the segment: copied to the end, and no deletion
// begun.
func (s *RemoteSegment) Held() bool {
	return s.State == internaltopic.RemoteCopyFinished && s.Known && !s.PartitionDeleted
}

// RemoteSegments is all that __remote_log_metadata says.
type RemoteSegments struct {
	InternalTopic
	// Segments by topic, partition and first offset.
	Segments []RemoteSegment
	Dropped  int64 // segments beyond 500,000
}

// Of returns the segments of a partition, including those that the remote tier does not hold.
func (r *RemoteSegments) Of(p *model.Partition) []RemoteSegment {
	return lists.Filter(r.Segments, func(s RemoteSegment) bool {
		return s.Cluster == p.Cluster && s.Topic == p.Topic && s.Partition == p.Number && mayBeTopic(s.TopicID, p.TopicID)
	})
}

// ListOf returns the segments of a partition whose upload was completed.
func (r *RemoteSegments) ListOf(p *model.Partition) model.RemoteList {
	list := model.RemoteList{Searched: len(r.Partitions) > 0, MayLackOldest: r.Dropped > 0 || len(r.Errors)+len(r.Undecoded) > 0}
	for _, part := range r.Partitions {
		if c := part.From; c == nil || c.Skipped > 0 || c.LogStartOffset > 0 {
			list.MayLackOldest = true
		}
	}
	for _, s := range r.Of(p) {
		list.Listed = true
		at := s.FinishedAt
		listed := check.RemoteSegment{ID: s.ID.String(), From: s.From, To: s.To, Epochs: s.Epochs, Bytes: int64(s.SizeBytes), MaxTimestampMs: s.MaxTimestampMs,
			Source: fmt.Sprintf("%s, %s-%d offset %d", at.File, model.RemoteLogTopic, at.Partition, at.Offset)}
		if s.Held() {
			list.Held = append(list.Held, listed)
		} else if s.Known && s.Finished {
			list.Deleted = append(list.Deleted, listed)
		}
	}
	return list
}

// RemoteSegments reads __remote_log_metadata, once.
func (t *Source) RemoteSegments(ctx context.Context) *RemoteSegments {
	return readOnce(ctx, &t.Cache.mu, &t.Cache.remote, func() *RemoteSegments {
		b := remoteBuilder{r: &RemoteSegments{}}
		r := internalReader{Source: t, topic: internaltopic.RemoteLogMetadata, begin: b.begin}
		b.r.InternalTopic = r.read(ctx)
		b.finish()
		return b.r
	})
}

type remoteBuilder struct {
	mu sync.Mutex
	r  *RemoteSegments
}

func (b *remoteBuilder) begin(read copyToRead) collector {
	return &remoteCollector{b: b, copyToRead: read, of: map[wire.UUID]int{}}
}

// remoteCollector applies the events of one copy.
type remoteCollector struct {
	b *remoteBuilder
	copyToRead
	list []RemoteSegment
	of   map[wire.UUID]int // segment id to index
}

func (c *remoteCollector) record(r *internalRecord) {
	e, ok := r.RemoteEvent()
	if !ok {
		return
	}
	if e.PartitionDelete {
		for s := range lists.Pointers(c.list) {
			if s.TopicID == e.TopicID && s.Partition == e.Partition {
				s.PartitionDeleted = true
			}
		}
		return
	}
	at := r.ref(c.p, c.ic)
	i, known := c.of[e.SegmentID]
	if !known {
		if len(c.list) >= budget.Scale(maxRemote) {
			c.b.mu.Lock()
			c.b.r.Dropped++
			c.b.mu.Unlock()
			return
		}
		i = len(c.list)
		c.of[e.SegmentID] = i
		c.list = append(c.list, RemoteSegment{Cluster: c.p.Cluster, Topic: e.Topic, TopicID: e.TopicID, Partition: e.Partition, ID: e.SegmentID, From: -1, To: -1, MaxTimestampMs: -1, BrokerID: -1, At: at})
	}
	s := &c.list[i]
	if e.Segment {
		s.Known, s.From, s.To, s.MaxTimestampMs, s.SizeBytes, s.Epochs, s.BrokerID, s.At = true, e.From, e.To, e.MaxTimestampMs, e.SizeBytes, e.Epochs, e.BrokerID, at
	}
	s.State, s.StateMs = e.State, e.EventMs
	if e.State == internaltopic.RemoteCopyFinished {
		s.Finished, s.FinishedAt = true, at
	}
}

func (c *remoteCollector) end() {
	c.b.mu.Lock()
	defer c.b.mu.Unlock()
	have := map[wire.UUID]bool{}
	all := c.b.r
	if !c.from {
		// Other copies add only what the authoritative copy has never heard of.
		for known := range lists.Pointers(all.Segments) {
			if known.Cluster == c.p.Cluster {
				have[known.ID] = true
			}
		}
	}
	for _, s := range c.list {
		if !have[s.ID] {
			all.Segments = append(all.Segments, s)
		}
	}
}

func (b *remoteBuilder) finish() {
	slices.SortStableFunc(b.r.Segments, func(a, b RemoteSegment) int {
		return cmp.Or(strings.Compare(a.Cluster.ID, b.Cluster.ID), strings.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.From, b.From), strings.Compare(a.ID.String(), b.ID.String()))
	})
}
