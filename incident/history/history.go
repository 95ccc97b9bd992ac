package history

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
)

// History is the metadata history of one cluster.
type History struct {
	Cluster *model.Cluster
	// State is what the history was made from; nil if no input has it. It can reach further back than
	// Cluster.State, because it also uses files that Kafka has renamed for deletion.
	State *clusterstate.State
	// Log is the KRaft metadata log, joined from all copies; nil without one, as with ZooKeeper.
	Log    *kraft.Log
	Copies []MetadataCopy // newest first
	Reach  Reach
	// Partitions are those that Options.Match selects, sorted by topic, number and age. A topic that was deleted and
	// created again has an entry for each time.
	Partitions []*PartitionHistory
	Brokers    []*BrokerHistory // by id
	// Events are what happened to topics, configurations, brokers, features and the
	// controller, in metadata order.
	Events    []MetadataEvent
	Backwards Backwards
	Errors    []logdir.PathError // failed reads
	// FromMs and ToMs are the window that was asked for, half open.
	FromMs, ToMs int64
	// UncleanOutside counts the unclean elections of Partitions outside that window.
	UncleanOutside int
}

// HistoryOptions narrow a history.
type HistoryOptions struct {
	// FromMs and ToMs are a half-open window in milliseconds, by the controller's clock. A ToMs of 0 means no end.
	// Changes outside the window stay in Changes, but are neither counted nor in Shown.
	FromMs, ToMs int64
}

// MetadataCopy is one copy of the metadata log, compared with the others.
type MetadataCopy struct {
	Broker model.BrokerRef
	Dir    string
	Log    *kraft.Log // read from its live files only
	Line   kraft.Line
	// LagRecords and LagMs are how far it ends before the history does; LagMs is -1
	// where a time is not known.
	LagRecords, LagMs int64
	// OtherHistory is set if another quorum has written the copy. None of its records is used.
	OtherHistory bool
}

// Reach says which part of the past the metadata still hold.
type Reach struct {
	// From is the metadata offset from which every record is known. FromMs is the time of the state at that offset, or
	// -1. Snapshot names the file with that state, and is empty if the records go back to offset 0.
	From     int64
	FromMs   int64
	Snapshot string
	// To is the end, exclusive; ToMs the time of the last record.
	To, ToMs int64
	// Oldest is the end offset of the oldest known state. It is below From if older snapshots remain but the records
	// after them do not.
	Oldest, OldestMs int64
}

// Whole reports whether the history begins with the cluster.
func (r *Reach) Whole() bool { return r.From == 0 }

// Backwards counts the records whose time is before that of an earlier record. That happens if the controllers' clocks
// differ, or if one was set back.
type Backwards struct {
	Count int
	// At is the metadata offset of the largest step back and ByMs its size; Before and
	// After are the controllers that wrote around it, -1 unknown.
	At, ByMs      int64
	Before, After int32
}

// MetadataEvent is an event in the metadata that does not concern a single partition.
type MetadataEvent struct {
	Offset, TimeMs int64 // as in kraft.Change
	FromSnapshot   bool
	Kind           string
	Topic          string    // "" if there is none
	TopicID        wire.UUID // zero if there is none
	Broker         int32     // -1 if there is none
	Name           string    // of a configuration or feature
	Value          *string   // nil: deleted
	Resource       string    // of a configuration: "topic", "broker", "cluster"
	// To is the end of the missing offsets of a gap, exclusive; else 0.
	To        int64
	Numbering clusterstate.Numbering // formats Offset and To
}

// The kinds of MetadataEvent.
const (
	TopicCreated         = "topic-created"
	TopicDeleted         = "topic-deleted"
	ConfigSet            = "config"
	FeatureSet           = "feature"
	ControllerElected    = "controller-elected"
	BrokerRegistered     = "broker-registered"
	BrokerUnregistered   = "broker-unregistered"
	BrokerFenced         = "broker-fenced"
	BrokerUnfenced       = "broker-unfenced"
	BrokerShutdownBegins = "broker-controlled-shutdown"
	BrokerDirsChanged    = "broker-log-dirs"
	MetadataGap          = "metadata-gap"
)

var brokerKinds = map[kraft.EventKind]string{
	kraft.Registered: BrokerRegistered, kraft.Unregistered: BrokerUnregistered, kraft.Fenced: BrokerFenced, kraft.Unfenced: BrokerUnfenced,
	kraft.ControlledShutdown: BrokerShutdownBegins, kraft.Changed: BrokerDirsChanged,
}

// historyConfigs are the configurations that decide what is kept, who may lead, and
// when a record counts as committed.
var historyConfigs = []string{"min.insync.replicas", "unclean.leader.election.enable", "cleanup.policy", "retention.ms", "retention.bytes", "remote.storage.enable"}

// historyFeatures are the features that decide how leaders are elected and what the
// metadata record of it.
var historyFeatures = []string{"metadata.version", "eligible.leader.replicas.version", "kraft.version"}

// Histories returns the history of each cluster among the inputs.
func Histories(inc *model.Inputs, opt HistoryOptions) (out []*History) {
	for _, cl := range inc.Clusters {
		h := &History{Cluster: cl, FromMs: opt.FromMs, ToMs: cmp.Or(opt.ToMs, math.MaxInt64)}
		h.merge(cl)
		if h.State != nil {
			h.reach()
			h.selectPartitions(inc.Options.Match)
			for _, p := range h.Partitions {
				p.Deletions = deletionsDuring(inc.ServerLines(cl, p.Topic.Name, p.Number, p.TopicID()), h.FromMs, h.ToMs)
			}
			h.logsAhead(cl)
			h.events()
			h.countAll(inc.Options.MinISR, inc.Options.MinISRSource)
			h.findCrashes(inc)
			h.backwards()
		}
		out = append(out, h)
	}
	return out
}

// Unreadable lists the nodes whose metadata log is among the inputs, if no copy of it yielded any record.
func (h *History) Unreadable() (out []model.BrokerRef) {
	if h.Log != nil || h.Cluster.UsesZooKeeper() {
		return nil
	}
	for _, b := range h.Cluster.Brokers {
		if b.HasMetadataLog() {
			out = append(out, h.Cluster.BrokerRefs[b])
		}
	}
	return out
}

// within reports whether a time lies in the window; an unknown one does.
func (h *History) within(ms int64) bool { return ms < 0 || h.FromMs <= ms && ms < h.ToMs }

// HasGap reports whether records of the metadata are missing. Those between an earlier copy of the cluster and this one have only
// expired.
func (h *History) HasGap() bool {
	return slices.ContainsFunc(h.State.Gaps, func(g kraft.Gap) bool {
		beginsBefore := func(c model.MetadataDir) bool { return c.Log.StartOffset < g.To }
		return len(h.Cluster.EarlierMetadata) == 0 || slices.ContainsFunc(h.Cluster.MetadataCopies, beginsBefore)
	})
}

// Windowed reports whether only a part of the time was asked for.
func (h *History) Windowed() bool { return h.FromMs > 0 || h.ToMs < math.MaxInt64 }

// merge uses the log that is joined from all copies.
func (h *History) merge(cl *model.Cluster) {
	j := cl.Joined()
	h.Log, h.State = j.Log, cl.State
	if sameSource := cl.State == nil || cl.Metadata != nil; sameSource {
		h.State = clusterstate.FromKRaft(j.Log, cl.MetadataFrom)
	}
	if !cl.JoinReported {
		h.Errors = append(h.Errors, j.Errors...)
	}
	for c := range lists.Pointers(j.Copies) {
		x := MetadataCopy{Broker: c.Broker, Dir: c.Dir.Dir, Log: c.Log, Line: c.Line, LagMs: -1}
		x.LagRecords = max(h.Log.EndOffset-c.Log.EndOffset, 0)
		if h.Log.EndTimeMs >= 0 && c.Log.EndTimeMs >= 0 {
			x.LagMs = max(h.Log.EndTimeMs-c.Log.EndTimeMs, 0)
		}
		h.Copies = append(h.Copies, x)
	}
	for _, c := range cl.OtherHistory {
		if l := c.Log; l.Batches > 0 && h.Log != nil {
			line := kraft.Line{From: l.StartOffset, To: l.EndOffset, ForkAt: l.StartOffset, RaftEpoch: l.RaftEpoch, Other: h.Log.RaftEpoch}
			h.Copies = append(h.Copies, MetadataCopy{Broker: c.Broker, Dir: c.Dir.Dir, Log: l, Line: line, LagMs: -1, OtherHistory: true})
		}
	}
}

// reach finds how far back the history goes without a gap.
func (h *History) reach() {
	l := h.Log
	if l == nil {
		s := h.State
		r := Reach{From: s.StartOffset, FromMs: cmp.Or(s.StartTimeMs, -1), To: s.EndOffset, ToMs: s.EndTimeMs}
		if r.From > 0 {
			r.Snapshot = s.Source.FileOf(r.From - 1)
		}
		r.Oldest, r.OldestMs = r.From, r.FromMs
		if last := clusterstate.LastGapFrom(s.Gaps, r.From); last != nil {
			r.From, r.FromMs, r.Snapshot = min(last.To, r.To), -1, ""
		}
		h.Reach = r
		return
	}
	r := Reach{From: max(l.SnapshotEnd, 0), FromMs: -1, Snapshot: l.SnapshotName, To: l.EndOffset, ToMs: l.EndTimeMs}
	if l.SnapshotEnd < 0 && l.StartOffset > 0 {
		r.From = l.StartOffset // the records are there, the state before them is not
	}
	r.Oldest, r.OldestMs = r.From, -1
	for _, s := range l.Snapshots {
		if s.Used && s.EndOffset == r.Oldest {
			r.OldestMs = s.TimeMs
		}
	}
	if last := clusterstate.LastGapFrom(l.Gaps, r.From); last != nil {
		r.From, r.Snapshot = last.To, ""
	}
	for _, s := range l.Snapshots {
		if s.Used && s.EndOffset == r.From {
			r.Snapshot, r.FromMs = s.Name, s.TimeMs
		}
	}
	h.Reach = r
}

// selectPartitions keeps the partitions that were asked for.
func (h *History) selectPartitions(match func(string, int32) bool) {
	l := h.State
	for id, p := range l.Partitions {
		t := l.Topics[id.Topic]
		if t == nil { // its TopicRecord lies in a gap
			t = &kraft.Topic{ID: id.Topic, Name: id.Topic.String(), CreatedAt: -1, CreatedMs: -1, RemovedAt: -1, RemovedMs: -1}
		}
		if match != nil && !match(t.Name, id.Partition) {
			continue
		}
		h.Partitions = append(h.Partitions, &PartitionHistory{
			Name: fmt.Sprintf("%s-%d", t.Name, id.Partition), Number: id.Partition, Topic: t, Changes: p.Changes, Numbering: l.Source.Numbering,
		})
	}
	slices.SortFunc(h.Partitions, func(a, b *PartitionHistory) int {
		return cmp.Or(strings.Compare(a.Topic.Name, b.Topic.Name), cmp.Compare(a.Number, b.Number),
			cmp.Compare(a.Topic.CreatedAt, b.Topic.CreatedAt), slices.Compare(a.Topic.ID[:], b.Topic.ID[:]))
	})
	for i, p := range h.Partitions {
		if i > 0 && h.Partitions[i-1].Name == p.Name {
			p.Again, h.Partitions[i-1].Again = true, true
		}
	}
}

// events collects the events that do not concern a single partition.
func (h *History) events() {
	l := h.State
	source := map[string]bool{}
	for _, p := range h.Partitions {
		source[p.Topic.Name] = true
	}
	add := func(e MetadataEvent) {
		if h.within(e.TimeMs) {
			h.Events = append(h.Events, e)
		}
	}
	at := func(kind string, offset, ms int64, fromSnapshot bool) MetadataEvent {
		return MetadataEvent{Kind: kind, Offset: offset, TimeMs: ms, FromSnapshot: fromSnapshot, Broker: -1, Numbering: l.Source.Numbering}
	}
	for _, t := range l.Topics {
		if !source[t.Name] {
			continue
		}
		e := at(TopicCreated, t.CreatedAt, t.CreatedMs, t.FromSnapshot)
		e.Topic, e.TopicID = t.Name, t.ID
		add(e)
		if t.RemovedAt >= 0 {
			e := at(TopicDeleted, t.RemovedAt, t.RemovedMs, false)
			e.Topic, e.TopicID = t.Name, t.ID
			add(e)
		}
	}
	for c := range lists.Pointers(l.Configs) {
		if !slices.Contains(historyConfigs, c.Name) || c.ResourceType == kraft.ResourceTopic && !source[c.ResourceName] {
			continue
		}
		e := at(ConfigSet, c.Offset, c.TimeMs, c.FromSnapshot)
		e.Name, e.Value = c.Name, c.Value
		switch {
		case c.ResourceType == kraft.ResourceTopic:
			e.Resource, e.Topic = "topic", c.ResourceName
		case c.ResourceType == kraft.ResourceBroker && c.ResourceName == "":
			e.Resource = "cluster"
		case c.ResourceType == kraft.ResourceBroker:
			e.Resource = "broker"
			if _, err := fmt.Sscan(c.ResourceName, &e.Broker); err != nil {
				e.Broker = -1
			}
		default:
			continue
		}
		add(e)
	}
	for id, b := range l.Brokers {
		for _, x := range b.Events {
			e := at(brokerKinds[x.Kind], x.Offset, x.TimeMs, x.FromSnapshot)
			e.Broker = id
			add(e)
		}
	}
	for _, name := range historyFeatures {
		changes := l.Features[name]
		for _, c := range changes {
			e := at(FeatureSet, c.Offset, c.TimeMs, c.FromSnapshot)
			level := fmt.Sprint(c.Level)
			e.Name, e.Value = name, &level
			add(e)
		}
	}
	for _, x := range l.Controllers {
		e := at(ControllerElected, x.Offset, x.TimeMs, false)
		e.Broker = x.ID
		add(e)
	}
	for _, g := range l.Gaps {
		e := at(MetadataGap, g.From, -1, false)
		e.To = g.To
		add(e)
	}
	slices.SortStableFunc(h.Events, func(a, b MetadataEvent) int {
		return cmp.Or(cmp.Compare(a.Offset, b.Offset), strings.Compare(a.Kind, b.Kind), cmp.Compare(a.Broker, b.Broker),
			strings.Compare(a.Topic, b.Topic), strings.Compare(a.Name, b.Name), slices.Compare(a.TopicID[:], b.TopicID[:]))
	})
}

// Controller is the active controller that wrote the record at a metadata offset, -1
// unknown.
func (h *History) Controller(offset int64) int32 {
	return h.State.ControllerAt(offset)
}

// TopicConfig resolves the settings that a topic had at an offset of the history.
func (h *History) TopicConfig(topic string, offset int64) clusterstate.TopicConfig {
	return clusterstate.NewTopicConfig(h.State, h.Cluster.Properties, topic).At(offset)
}

// backwards looks for times that go back. Only records that the history keeps are
// looked at: the no-ops between them are not.
func (h *History) backwards() {
	type stamp struct{ offset, ms int64 }
	var all []stamp
	for _, e := range h.Events {
		if !e.FromSnapshot && e.TimeMs >= 0 {
			all = append(all, stamp{e.Offset, e.TimeMs})
		}
	}
	for _, p := range h.Partitions {
		for c := range lists.Pointers(p.Changes) {
			if !c.FromSnapshot && c.TimeMs >= 0 && h.within(c.TimeMs) {
				all = append(all, stamp{c.Offset, c.TimeMs})
			}
		}
	}
	slices.SortFunc(all, func(a, b stamp) int { return cmp.Or(cmp.Compare(a.offset, b.offset), cmp.Compare(a.ms, b.ms)) })
	h.Backwards = Backwards{At: -1, Before: -1, After: -1}
	var top stamp
	last := int64(-1)
	for _, s := range all {
		if s.ms < top.ms && s.offset != last {
			backwards := &h.Backwards
			backwards.Count++
			if by := top.ms - s.ms; by > backwards.ByMs {
				backwards.At, backwards.ByMs = s.offset, by
				backwards.Before, backwards.After = h.Controller(top.offset), h.Controller(s.offset)
			}
		}
		if s.ms >= top.ms {
			top = s
		}
		last = s.offset
	}
}

// countAll finds unclean elections and counts what happened to each partition and
// through each broker.
func (h *History) countAll(minISR int, source string) {
	brokers := map[int32]*BrokerHistory{}
	of := func(id int32) *BrokerHistory {
		b := brokers[id]
		if b == nil {
			b = &BrokerHistory{ID: id}
			brokers[id] = b
		}
		return b
	}
	for id, b := range h.State.Brokers {
		of(id).lifecycle(h, b)
	}
	for _, p := range h.Partitions {
		p.findUnclean(h)
		p.count(h, of)
		p.underMinISR(h, minISR, source)
	}
	for _, id := range lists.SortedKeys(brokers) {
		h.Brokers = append(h.Brokers, brokers[id])
	}
}
