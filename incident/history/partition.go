package history

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// PartitionHistory is the metadata history of one partition.
type PartitionHistory struct {
	Name   string // "t-0"
	Number int32
	Topic  *kraft.Topic
	// Again: the topic was deleted and created again under this name.
	Again     bool
	Changes   []kraft.Change         // in metadata order, never empty
	Numbering clusterstate.Numbering // formats the offsets in Changes and Topic
	Unclean   []UncleanElection
	// Deletions are the rises of the log start that the server logs report, joined by their cause.
	Deletions []model.Deletion
	// Crashes are the times when all of its in-sync replicas crashed.
	Crashes []model.Crash
	// RecoveringBefore is set if the oldest known state is RECOVERING. An unclean election then happened before it, at
	// an unknown time.
	RecoveringBefore bool
	Churn            Churn
	// Ahead is the newest leader epoch in the checkpoint of a live directory, if the metadata end before that epoch
	// began. Otherwise it is -1.
	Ahead int32
	// Here: a directory of this partition is among the inputs, and was judged.
	Here bool

	history *History // nil for a deleted topic
}

// Last is the state at the end of the history.
func (p *PartitionHistory) Last() *kraft.Change { return lists.LastOrNil(p.Changes) }

// UncleanElection is the election of a leader that may lack committed records.
type UncleanElection struct {
	Index int // in PartitionHistory.Changes
	// Before is the state before the election; nil if only the leader recovery state shows the election.
	Before *kraft.Change
	// SameLeader: the last leader before was the same broker.
	SameLeader bool
	// Enabled is unclean.leader.election.enable in force, "" not set in the metadata;
	// EnabledSource says where it was set.
	Enabled, EnabledSource string
	// MayBeIgnored: the setting was true, but the controller may have been too old to obey it.
	MayBeIgnored bool
	Lost         Lost
	Why          string // as text
	// Losses are the records that the election discarded, including uncommitted ones.
	Losses []model.Loss
	// AskFor are brokers that are not among the inputs and may hold what was discarded.
	AskFor []int32
}

// onlyTraces reports whether no copy holds anything of what was discarded.
func (u *UncleanElection) onlyTraces() bool {
	return !slices.ContainsFunc(u.Losses, func(l model.Loss) bool { return len(l.Copies) > 0 })
}

// Lost says whether an unclean election lost records.
type Lost string

// Values of Lost.
const (
	LostYes     Lost = "yes"     // committed ones, with proof
	LostMaybe   Lost = "maybe"   // records that may have been committed
	LostNothing Lost = "no"      //
	LostUnknown Lost = "unknown" // cannot be determined
)

// Churn counts what happened to a partition.
type Churn struct {
	Elections     int // changes that named a broker as the leader
	LeaderChanges int // elections of another broker than the previous leader
	Leaderless    int // times that nobody led
	Unclean       int
	Shrinks       int // changes by which a broker left the ISR
	Expands       int // changes by which one joined
	Reassigned    int // changes of the replicas
	LeaderlessMs  int64
	// UnderMinISRMs is the time spent with fewer in-sync replicas than min(min.insync.replicas, replicas). It is nil if
	// min.insync.replicas is unknown. Under counts how often that began.
	UnderMinISRMs *int64
	Under         int
	MinISR        int // the last one in force, 0 unknown
	MinISRSource  string
	// Gaps is set if metadata records are missing, so that all counts are lower bounds.
	Gaps bool
}

// BrokerHistory is the metadata history of one broker.
type BrokerHistory struct {
	ID                                int32
	Registered, Unregistered          int // Registered counts starts of its process
	Fenced, Unfenced, ControlledStops int
	// These count the changes of leader and ISR in the selected partitions, including those at their creation.
	LeaderGained, LeaderLost int
	UncleanlyElected         int
	LeftISR, JoinedISR       int
	Last                     kraft.BrokerEvent // its state at the end
	Known                    bool              // Last is valid, because the history has a registration
	FencedMs                 int64             // time fenced
}

// lifecycle counts the events of a registration.
func (b *BrokerHistory) lifecycle(h *History, x *kraft.Broker) {
	b.Known, b.Last = true, lists.Last(x.Events)
	for i := range x.Events {
		e := &x.Events[i]
		if e.Fenced && e.Kind != kraft.Unregistered {
			end := h.State.EndTimeMs
			if i+1 < len(x.Events) {
				end = x.Events[i+1].TimeMs
			}
			b.FencedMs += h.overlap(e.TimeMs, end)
		}
		if e.FromSnapshot || !h.within(e.TimeMs) {
			continue
		}
		switch e.Kind {
		case kraft.Registered:
			b.Registered++
		case kraft.Unregistered:
			b.Unregistered++
		case kraft.Fenced:
			b.Fenced++
		case kraft.Unfenced:
			b.Unfenced++
		case kraft.ControlledShutdown:
			b.ControlledStops++
		}
	}
}

// TopicID returns Kafka's text form of the topic's id, or "" if the topic has none.
func (p *PartitionHistory) TopicID() string { return clusterstate.IDText(p.Topic.ID) }

// logsAhead looks for directories that know a newer leader epoch than the metadata. Only
// the small files are read.
func (h *History) logsAhead(cl *model.Cluster) {
	byID, byName := map[kraft.PartitionID]*PartitionHistory{}, map[string]*PartitionHistory{}
	for _, p := range h.Partitions {
		p.Ahead = -1
		byID[kraft.PartitionID{Topic: p.Topic.ID, Partition: p.Number}] = p
		if p.Topic.RemovedAt < 0 {
			byName[p.Name] = p
		}
	}
	for dir := range cl.ListedPartitions() {
		if dir.State != logdir.Live || dir.Epochs == nil || dir.Epochs.Malformed != nil {
			continue
		}
		p := byName[dir.Name()]
		if dir.HasTopicID && (p == nil || p.TopicID() != "") {
			p = byID[kraft.PartitionID{Topic: dir.TopicID, Partition: dir.Partition}]
		}
		if p == nil {
			continue
		}
		for _, e := range dir.Epochs.Entries {
			if e.Epoch > p.Last().LeaderEpoch {
				p.Ahead = max(p.Ahead, e.Epoch)
			}
		}
	}
}

// overlap is how long [from, to) lies within the window, in ms.
func (h *History) overlap(from, to int64) int64 {
	if from < 0 || to < 0 {
		return 0
	}
	return max(min(to, h.ToMs)-max(from, h.FromMs), 0)
}

// findUnclean collects the unclean elections. The record itself proves one: its leader was in neither the previous ISR
// nor the ELR. If that previous state is uncertain, a leader recovery state of RECOVERING proves it.
func (p *PartitionHistory) findUnclean(h *History) {
	first := &p.Changes[0]
	p.RecoveringBefore = first.FromSnapshot && first.Recovering
	for i := range p.Changes {
		c := &p.Changes[i]
		var prev *kraft.Change
		if i > 0 {
			prev = &p.Changes[i-1]
		}
		marked := c.LeaderWritten && c.Leader >= 0 && c.Recovering && !c.FromSnapshot && (prev == nil || !prev.Recovering)
		if !c.Unclean && !marked {
			continue
		}
		if !h.within(c.TimeMs) {
			h.UncleanOutside++
			continue
		}
		u := UncleanElection{Index: i, SameLeader: c.PrevLeader == c.Leader, Lost: LostUnknown}
		if c.Unclean {
			u.Before = prev
		}
		if s := h.TopicConfig(p.Topic.Name, c.Offset).OnController().Get(clusterstate.UncleanElection); s.Dynamic() {
			u.Enabled, u.EnabledSource = s.Value, s.From()
			u.MayBeIgnored = s.Bool() && model.MayIgnoreUnclean(h.Cluster)
		}
		u.Why = "no copy of the partition is among the inputs"
		if d := h.DiskLoss(p); d != nil && d.NextEpoch == c.LeaderEpoch {
			u.Why = "every replica had come back with a new directory id, and no log shows what was kept"
		} else if u.SameLeader {
			u.Lost, u.Why = LostNothing, fmt.Sprintf("broker %d was also the previous leader and kept its log; if its machine crashed, unflushed records may be lost without any evidence", c.Leader)
		} else if p.Topic.RemovedAt >= 0 {
			u.Why = "the topic was deleted later"
		}
		p.Unclean = append(p.Unclean, u)
	}
}

// Join attaches the losses of a judged partition to its unclean elections.
func (p *PartitionHistory) Join(x *model.Partition) {
	p.Here = true
	discarded := map[int][]model.Loss{} // by the index of the election
	for l := range lists.Pointers(x.Losses) {
		if l.Cause == model.CauseUnclean {
			lists.AppendAt(discarded, p.lostBy(l), *l)
		}
	}
	for u := range lists.Pointers(p.Unclean) {
		if !u.SameLeader && p.Topic.RemovedAt < 0 {
			p.joinOne(u, x, discarded[u.Index])
		}
	}
	p.joinCrashes(x)
	p.joinLostDisks(x)
	p.joinKnown(x)
}

// DiskLoss returns nil unless every replica of a partition lost its disk.
func (h *History) DiskLoss(p *PartitionHistory) *model.DiskLoss {
	return h.Cluster.DiskLosses[kraft.PartitionID{Topic: p.Topic.ID, Partition: p.Number}]
}

// joinLostDisks gives the losses of the old disks to the election of the first new one.
func (p *PartitionHistory) joinLostDisks(x *model.Partition) {
	losses := lists.Filter(x.Losses, func(l model.Loss) bool { return l.Cause == model.CauseLostDisks })
	d := x.DiskLoss()
	if d == nil || len(losses) == 0 {
		return
	}
	for u := range lists.Pointers(p.Unclean) {
		if p.Changes[u.Index].LeaderEpoch != d.NextEpoch {
			continue
		}
		u.Losses = losses
		u.Why = words.If(losses[0].IsOfAllDisks(), "every replica had lost its disk", "the replicas with the newest records had lost their disks")
		u.Lost = LostMaybe
		if u.hasLoss(commitment.Yes) {
			u.Lost = LostYes
		}
	}
}

func (p *PartitionHistory) joinOne(u *UncleanElection, x *model.Partition, discarded []model.Loss) {
	c := &p.Changes[u.Index]
	tell := func(lost Lost, format string, args ...any) { u.Lost, u.Why = lost, fmt.Sprintf(format, args...) }
	switch {
	case len(x.Errors) > 0:
		tell(LostUnknown, "a copy could not be read: %s", x.Errors[0].Path)
		return
	case !x.Ruling.Judged:
		tell(LostUnknown, "%s", x.Ruling.Reason)
		return
	case x.Ruling.Leader == nil:
		tell(LostUnknown, "the partition has no leader now, so the loss depends on which replica is elected")
		return
	case x.Stale && p.Last().Uncertain:
		tell(LostUnknown, "part of the metadata log is missing or damaged before the last change to this partition")
		return
	case x.Stale:
		tell(LostUnknown, "the metadata is older than the logs")
		return
	}
	u.Losses = append(u.Losses, discarded...)
	absent := model.AbsentHolders(x, c)
	switch {
	case u.hasLoss(commitment.Yes):
		tell(LostYes, "committed records are missing from the leader's log")
	case u.hasLoss(commitment.Unknown) && u.onlyTraces() && len(absent) > 0:
		tell(LostUnknown, "no copy among the inputs shows a loss, but %s (a former leader or ISR member) may have records that the election discarded; copy that disk too", model.BrokerList(absent))
		u.AskFor = absent
	case u.hasLoss(commitment.Unknown):
		tell(LostMaybe, "it is unknown whether the lost records were committed")
	case u.hasLoss(commitment.No):
		tell(LostNothing, "the discarded records were never committed")
	case c.PrevLeader < 0:
		tell(LostUnknown, "the metadata do not go back far enough to show the previous leader")
	case c.Uncertain:
		tell(LostUnknown, "part of the metadata log is missing or damaged before this election")
	case len(absent) > 0:
		tell(LostUnknown, "no copy among the inputs has records that this election lost, but %s (a former leader or ISR member) is not among the inputs; copy that disk too", model.BrokerList(absent))
		u.AskFor = absent
	default:
		tell(LostNothing, "nothing shows that this election lost records")
	}
}

// Untold returns the losses that belong to no unclean election of this history.
func (p *PartitionHistory) Untold(losses []model.Loss) []model.Loss {
	told := map[lossKey]bool{}
	for u := range lists.Pointers(p.Unclean) {
		for l := range lists.Pointers(u.Losses) {
			told[keyOf(l)] = true
		}
	}
	return lists.Filter(losses, func(l model.Loss) bool { return !told[keyOf(&l)] })
}

// lossKey is equal for the copies of a loss. An unknown offset is -1.
type lossKey struct {
	from, to      int64
	cause, epochs string
}

func keyOf(l *model.Loss) lossKey {
	unknown := new(int64(-1))
	return lossKey{*cmp.Or(l.From, unknown), *cmp.Or(l.To, unknown), l.Cause, fmt.Sprint(l.Epochs)}
}

// lostBy returns the election that discarded a loss, or -1. That is the first unclean election of another broker after
// the newest epoch of the lost records.
func (p *PartitionHistory) lostBy(l *model.Loss) int {
	if l.Election != nil {
		i := sort.Search(len(p.Unclean), func(i int) bool { return p.Changes[p.Unclean[i].Index].Offset >= l.Election.Offset })
		if i < len(p.Unclean) && p.Changes[p.Unclean[i].Index].Offset == l.Election.Offset {
			return p.Unclean[i].Index
		}
	}
	if len(l.Epochs) == 0 || l.Election != nil {
		return -1
	}
	epochOf := func(u *UncleanElection) int64 { return int64(p.Changes[u.Index].LeaderEpoch) }
	for u := range lists.Pointers(lists.From(p.Unclean, int64(slices.Max(l.Epochs))+1, epochOf)) {
		if !u.SameLeader {
			return u.Index
		}
	}
	return -1
}

// count counts the changes within the window.
func (p *PartitionHistory) count(h *History, of func(int32) *BrokerHistory) {
	n := &p.Churn
	n.Gaps = len(h.State.Gaps) > 0
	n.Unclean = len(p.Unclean)
	for _, u := range p.Unclean {
		of(p.Changes[u.Index].Leader).UncleanlyElected++
	}
	for i := range p.Changes {
		c := &p.Changes[i]
		if c.Leader < 0 {
			n.LeaderlessMs += h.overlap(c.TimeMs, p.until(h, i))
		}
		if c.FromSnapshot || !h.within(c.TimeMs) {
			continue
		}
		if c.LeaderWritten && c.Leader >= 0 {
			n.Elections++
		}
		if i == 0 {
			if c.Uncertain {
				continue // what was before is not known
			}
			if c.Leader >= 0 {
				of(c.Leader).LeaderGained++
			}
			for _, id := range c.ISR {
				of(id).JoinedISR++
			}
			continue
		}
		prev := &p.Changes[i-1]
		if c.Leader != prev.Leader {
			if c.Leader >= 0 {
				of(c.Leader).LeaderGained++
				if c.PrevLeader >= 0 && c.PrevLeader != c.Leader {
					n.LeaderChanges++
				}
			} else {
				n.Leaderless++
			}
			if prev.Leader >= 0 {
				of(prev.Leader).LeaderLost++
			}
		}
		left, joined := difference(prev.ISR, c.ISR)
		if len(left) > 0 {
			n.Shrinks++
		}
		if len(joined) > 0 {
			n.Expands++
		}
		for _, id := range left {
			of(id).LeftISR++
		}
		for _, id := range joined {
			of(id).JoinedISR++
		}
		if !slices.Equal(prev.Replicas, c.Replicas) {
			n.Reassigned++
		}
	}
}

// until is when the state from change i on ended: at the next change, the topic's
// removal, or the end of the metadata.
func (p *PartitionHistory) until(h *History, i int) int64 {
	if i+1 < len(p.Changes) {
		return p.Changes[i+1].TimeMs
	}
	if p.Topic.RemovedAt >= 0 {
		return p.Topic.RemovedMs
	}
	return h.State.EndTimeMs
}

// difference returns what left a list and what joined it.
func difference(before, after []int32) (left, joined []int32) {
	left = lists.Filter(before, func(id int32) bool { return !slices.Contains(after, id) })
	joined = lists.Filter(after, func(id int32) bool { return !slices.Contains(before, id) })
	return left, joined
}

// cut is a change of min.insync.replicas.
type cut struct{ offset, ms int64 }

// minISRCuts are the changes of min.insync.replicas that can apply to a topic, in metadata order.
func (h *History) minISRCuts(topic string) (out []cut) {
	for c := range lists.Pointers(h.State.ConfigsFor(topic)) {
		if c.Name == "min.insync.replicas" {
			out = append(out, cut{c.Offset, c.TimeMs})
		}
	}
	return out
}

// underMinISR adds up the time with too few in-sync replicas. A state during which the setting changed is counted in
// two parts.
func (p *PartitionHistory) underMinISR(h *History, static int, staticSource string) {
	cuts := h.minISRCuts(p.Topic.Name)
	n := &p.Churn
	known, total, under := true, int64(0), false
	for i := range p.Changes {
		c := &p.Changes[i]
		end := int64(1<<63 - 1)
		if i+1 < len(p.Changes) {
			end = p.Changes[i+1].Offset
		} else if p.Topic.RemovedAt >= 0 {
			end = p.Topic.RemovedAt
		}
		from := cut{c.Offset, c.TimeMs}
		k, _ := slices.BinarySearchFunc(cuts, c.Offset+1, func(x cut, at int64) int { return cmp.Compare(x.offset, at) })
		for more := true; more; k++ {
			to := cut{end, p.until(h, i)}
			if more = k < len(cuts) && cuts[k].offset < end; more {
				to = cuts[k]
			}
			limit, source := model.MinISR(h.TopicConfig(p.Topic.Name, from.offset).OnBroker(c.Leader), static, staticSource)
			known = known && limit > 0
			n.MinISR, n.MinISRSource = limit, source
			if now := len(c.ISR) < min(limit, len(c.Replicas)); now {
				total += h.overlap(from.ms, to.ms)
				if !under && h.within(from.ms) {
					n.Under++
				}
				under = true
			} else {
				under = false
			}
			from = to
		}
	}
	if known {
		n.UnderMinISRMs = &total
	}
}

// UncleanAt is the unclean election that change i is, nil if it is none.
func (p *PartitionHistory) UncleanAt(i int) *UncleanElection {
	return lists.LastOrNil(lists.Between(p.Unclean, i, i, func(u *UncleanElection) int { return u.Index }))
}

// hasLoss reports whether one of the election's losses has the grade.
func (u *UncleanElection) hasLoss(g commitment.Grade) bool {
	return slices.ContainsFunc(u.Losses, func(l model.Loss) bool { return l.Committed == g })
}
