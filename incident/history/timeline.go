package history

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/format/serverlog"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// TimelineOptions control how sources are joined.
type TimelineOptions struct {
	// Skew is how far each node's clock was ahead of the true time, by id. It is negative for a slow clock. It is
	// subtracted from that node's times: those of its files and server logs, of metadata records that it wrote as the
	// controller, and of batches that it stamped with LogAppendTime.
	Skew map[int32]time.Duration
	// FromMs and ToMs are a half-open window. A ToMs of 0 means no end. Events without a time are always kept.
	FromMs, ToMs int64
}

// Clock says whose clock gave a time.
type Clock string

// The clocks. None of them is exact.
const (
	ControllerClock Clock = "controller" // the active controller wrote it into a metadata record
	BrokerClock     Clock = "broker"     // a broker wrote it into its server log or, as LogAppendTime, into a batch
	ClientClock     Clock = "client"     // a producer wrote it into a batch (CreateTime): it may be anything
	FileClock       Clock = "file"       // modification time of a file; a copy may have changed it
	NoClock         Clock = ""           // no time
)

// TimelineEvent is one row.
type TimelineEvent struct {
	TimeMs int64 // with the skew taken off, -1 none
	RawMs  int64 // as its source has it, -1 none
	Clock  Clock
	// ClockOf is the node whose clock it is, -1 unknown.
	ClockOf int32
	// Backwards is set if the event follows one with a later time in its source.
	Backwards bool
	Kind      string

	Cluster   *model.Cluster
	Partition string // "" if there is none
	TopicID   string // "" unknown
	// Brokers are those on which the event was seen, or that it is about. It may be nil.
	Brokers        []model.BrokerRef
	MetadataOffset int64 // -1 if there is none
	From, To       int64 // offsets, half open; -1 none
	Epoch          int32 // leader epoch, -1 none
	Says           string
	Source         string
	// SaysIfOnly replaces Says where the first batch of an epoch is also its last.
	SaysIfOnly string
	// Joined is set for a line of a server log that a row of kind TimeDeletion sums up.
	Joined bool

	line int64 // in a server log

	key  int64 // the sort key; -1 comes last
	rank int   // orders events with the same time
}

// The kinds of TimelineEvent beside those of MetadataEvent.
const (
	TimeLeadership = "leadership"
	TimeUnclean    = "unclean-election"
	TimeFirstWrite = "first-write"
	TimeLastWrite  = "last-write"
	TimeSetAside   = "set-aside"
	TimeTrace      = "trace"
	TimeCheckpoint = "checkpoint"
	TimeFile       = "file"
	TimeGap        = "gap"
	TimeServerLog  = "server-log"
	TimeDeletion   = "deletion"
)

// Timeline merges all events that have a time.
type Timeline struct {
	// Notes explain how far the times can be trusted.
	Notes  []string
	opt    TimelineOptions
	inc    *model.Inputs
	events []TimelineEvent
	names  map[model.ClusterPartition]string // partitions that were added, with their topic id
	ids    map[*model.Cluster]*History
}

// NewTimeline starts a timeline with the events of the histories.
func NewTimeline(inc *model.Inputs, histories []*History, opt TimelineOptions) *Timeline {
	opt.ToMs = cmp.Or(opt.ToMs, math.MaxInt64)
	t := &Timeline{opt: opt, inc: inc, names: map[model.ClusterPartition]string{}, ids: map[*model.Cluster]*History{}}
	for _, h := range histories {
		t.ids[h.Cluster] = h
		if h.State != nil {
			t.metadata(h)
		}
	}
	t.logDirs()
	return t
}

// event returns a row that has only its place filled in.
func event(cl *model.Cluster, kind string) TimelineEvent {
	return TimelineEvent{TimeMs: -1, RawMs: -1, ClockOf: -1, Kind: kind, Cluster: cl, MetadataOffset: -1, From: -1, To: -1, Epoch: -1, key: -1}
}

// at sets the time of a row.
func (t *Timeline) at(e *TimelineEvent, ms int64, clock Clock, of int32) {
	if ms < 0 {
		return
	}
	e.RawMs, e.TimeMs, e.Clock, e.ClockOf = ms, ms, clock, of
	if of >= 0 {
		e.TimeMs -= t.opt.Skew[of].Milliseconds()
	}
	e.key = e.TimeMs
}

// add keeps a row that lies within the window.
func (t *Timeline) add(e TimelineEvent) {
	if e.TimeMs < 0 || t.opt.FromMs <= e.TimeMs && e.TimeMs < t.opt.ToMs {
		t.events = append(t.events, e)
	}
}

// inOrder keeps rows in their given order even where their clock ran backwards.
func inOrder(list []TimelineEvent) {
	latest := int64(-1)
	for e := range lists.Pointers(list) {
		if e.key >= 0 && e.key < latest {
			e.Backwards = true
		}
		latest = max(latest, e.key)
		e.key = latest
	}
}

// metadata adds the events of a history, in metadata order.
func (t *Timeline) metadata(h *History) {
	var list []TimelineEvent
	for x := range lists.Pointers(h.Events) {
		e := event(h.Cluster, x.Kind)
		e.MetadataOffset, e.Says = x.Offset, x.Says()
		if x.Broker >= 0 {
			e.Brokers = []model.BrokerRef{model.NodeRef(x.Broker)}
		}
		if !x.TopicID.IsZero() {
			e.TopicID = clusterstate.IDText(x.TopicID)
		}
		t.at(&e, x.TimeMs, ControllerClock, h.Controller(x.Offset))
		list = append(list, e)
	}
	for _, p := range h.Partitions {
		t.names[model.ClusterPartition{Cluster: h.Cluster, Name: p.Name}] = p.TopicID()
		for i := range p.Changes {
			c := &p.Changes[i]
			e := event(h.Cluster, TimeLeadership)
			e.Partition, e.TopicID, e.MetadataOffset, e.Epoch = p.Name, p.TopicID(), c.Offset, c.LeaderEpoch
			if c.Leader >= 0 {
				e.Brokers = []model.BrokerRef{model.NodeRef(c.Leader)}
			}
			if p.UncleanAt(i) != nil {
				e.Kind = TimeUnclean
			}
			e.Says = fmt.Sprintf("%s (epoch %d, ISR %v)", h.Happened(p, i), c.LeaderEpoch, c.ISR)
			t.at(&e, c.TimeMs, ControllerClock, h.Controller(c.Offset))
			list = append(list, e)
		}
	}
	lists.SortStableBy(list, func(a TimelineEvent) int64 { return a.MetadataOffset })
	inOrder(list)
	source := "cluster metadata"
	for i := range list {
		list[i].Source = source
		t.add(list[i])
	}
}

// Events are all rows in order of their time; those without one come last.
func (t *Timeline) Events() []TimelineEvent {
	slices.SortStableFunc(t.events, func(a, b TimelineEvent) int {
		switch {
		case a.key < 0 && b.key < 0:
			return cmp.Or(strings.Compare(a.Partition, b.Partition), cmp.Compare(a.rank, b.rank))
		case a.key < 0:
			return 1
		case b.key < 0:
			return -1
		}
		return cmp.Or(cmp.Compare(a.key, b.key), cmp.Compare(a.rank, b.rank))
	})
	return t.events
}

// Rows at one time: metadata (0), server logs, batches, files.
const (
	rankServerLog = 1
	rankBatch     = 2
	rankFile      = 3
)

// ServerLogs adds the lines of --server-log that are about the added partitions or about an entire broker. Call it
// once, after all partitions.
func (t *Timeline) ServerLogs(ctx context.Context) {
	byFile := map[string][]TimelineEvent{}
	take := func(cl *model.Cluster, partition, topicID string, lines []model.LogLine) {
		hasDeletions := t.deletions(cl, partition, topicID, lines)
		for l := range lists.Pointers(lines) {
			e := event(cl, TimeServerLog)
			e.Partition, e.TopicID, e.Epoch, e.Source, e.rank = partition, topicID, l.Epoch, l.Source(), rankServerLog
			e.line = l.Line
			e.Joined = hasDeletions && l.IsAboutLogStart()
			if l.Offset >= 0 {
				e.From = l.Offset
			}
			if l.Broker >= 0 {
				e.Brokers = []model.BrokerRef{model.NodeRef(l.Broker)}
			}
			e.Says = string(l.Kind) + ": " + l.Text
			if at := t.replayed(cl, partition, topicID, l); at >= 0 {
				e.MetadataOffset, e.Says = at, fmt.Sprintf("controller %d replays the election at %s (not a new election): %s", l.Broker, cl.Numbering().Position(at), l.Text)
			}
			t.at(&e, l.TimeMs, BrokerClock, l.Broker)
			lists.AppendAt(byFile, l.File, e)
		}
	}
	for k, lines := range t.inc.Lines.ByPartition {
		if id, here := t.names[k]; here && ctx.Err() == nil {
			take(k.Cluster, k.Name, id, lines)
		}
	}
	for cl, lines := range t.inc.Lines.Others {
		take(cl, "", "", lists.Without(lines, func(l model.LogLine) bool { return !aboutBroker(l.Kind) }))
	}
	for _, name := range lists.SortedKeys(byFile) {
		list := byFile[name]
		lists.SortStableBy(list, func(a TimelineEvent) int64 { return a.line })
		inOrder(list)
		for _, e := range list {
			t.add(e)
		}
	}
}

// deletions adds a row for each run of deletions with the same cause, and reports whether there is one.
func (t *Timeline) deletions(cl *model.Cluster, partition, topicID string, lines []model.LogLine) bool {
	list := deletionsDuring(lines, t.opt.FromMs, t.opt.ToMs)
	for _, d := range list {
		e := event(cl, TimeDeletion)
		e.Partition = partition
		e.TopicID = topicID
		e.From = d.From
		e.To = d.To
		e.Source = d.Line.Source()
		e.rank = rankServerLog
		e.Says = d.Says() + words.When(d.FirstMs < d.LastMs, ", in steps since "+words.Time(d.FirstMs))
		if d.Line.Broker >= 0 {
			e.Brokers = []model.BrokerRef{model.NodeRef(d.Line.Broker)}
		}
		t.at(&e, d.LastMs, BrokerClock, d.Line.Broker)
		t.add(e)
	}
	return len(list) > 0
}

// deletionsDuring joins the deletions within a period, and those without a time.
func deletionsDuring(lines []model.LogLine, fromMs, toMs int64) []model.Deletion {
	return model.JoinDeletions(lists.Filter(model.Deletions(lines), func(d model.Deletion) bool {
		return d.LastMs < 0 || (fromMs <= d.LastMs && d.LastMs < toMs)
	}))
}

// replayed returns the metadata offset of the unclean election in a controller's log line, or -1. Every
// controller logs it whenever it applies the record, also after a restart
// (ReplicationControlManager.replay).
func (t *Timeline) replayed(cl *model.Cluster, partition, topicID string, l *model.LogLine) int64 {
	h := t.ids[cl]
	if l.Kind != serverlog.UncleanElection || h == nil {
		return -1
	}
	at := int64(-1)
	for _, p := range h.Partitions {
		if p.Name != partition || topicID != "" && p.TopicID() != topicID {
			continue
		}
		for i := range p.Unclean {
			if c := &p.Changes[p.Unclean[i].Index]; c.Leader == l.Leader && (l.Epoch < 0 || c.LeaderEpoch == l.Epoch) {
				at = c.Offset
			}
		}
	}
	return at
}

func aboutBroker(k serverlog.Kind) bool {
	switch k {
	case serverlog.Started, serverlog.Stopping, serverlog.Stopped, serverlog.CleanStart, serverlog.UncleanStart, serverlog.DirRenamed:
		return true
	}
	return false
}
