package topics

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// StopCause says what keeps a consumer from reading on.
type StopCause string

const (
	// StopDamage: a batch cannot be read, so the consumer fails there until it is moved past it.
	StopDamage StopCause = "damaged-batch"
	// StopIndex: the position is looked up through a damaged .index entry, so the consumer fails or skips the rest of the segment.
	StopIndex StopCause = "damaged-index"
	// StopTransaction: a transaction hangs, so a read_committed consumer waits at its first record.
	StopTransaction StopCause = "hanging-transaction"
	// StopMinISR means that the ISR is too small for the high watermark to advance.
	StopMinISR StopCause = "under-min-isr"
	// StopCoordinator: the group's partition of __consumer_offsets may fail to load. The offsets are of that partition.
	StopCoordinator StopCause = "coordinator-load"
	// StopPendingCommit means that the group's latest commit belongs to a hanging transaction, so the coordinator
	// returns no position. The offsets refer to the group's partition of __consumer_offsets.
	StopPendingCommit StopCause = "pending-commit"
)

// Stop is an obstacle at or after a group's position. The zero value is none.
type Stop struct {
	Cause    StopCause
	From, To int64 // offsets [From, To)
	// IntactOn is a broker whose replica has the damaged records intact; zero if there is none.
	IntactOn model.BrokerRef
	// MoreReplicas: the partition has replicas that are not among the inputs, and may have them intact.
	MoreReplicas bool
}

// markerWindow is how many offsets before an end are searched for transaction markers.
const markerWindow = 64

// obstacles are what stops consumers in the leader's log.
type obstacles struct {
	leader  *model.Copy
	damage  []Stop // by offset
	entries []badEntry
	hanging Stop
	stall   *model.Stall
	// markersBefore remembers, for an offset, where the run of markers that ends there begins.
	markersBefore map[int64]int64
}

func obstaclesIn(p *model.Partition) *obstacles {
	o := &obstacles{leader: SurvivingLog(p), entries: badEntriesIn(p), stall: p.Stall, markersBefore: map[int64]int64{}}
	last := p.Metadata.Last()
	hasOneReplica := last != nil && len(last.Replicas) == 1
	if live := p.ReadableLive(); o.leader == nil && len(live) == 1 && hasOneReplica {
		o.leader = live[0] // the only replica leads once it has started
	}
	leader := o.leader
	if leader == nil || !p.Ruling.Judged {
		return o
	}
	more := last != nil && len(last.Replicas) > len(p.ReadableLive())
	for _, a := range leader.Log.Anomalies.Kept {
		if slices.Contains(model.UnreadableKinds, a.Kind) && a.From >= 0 && a.From < a.To && a.From < leader.Log.LogEndOffset {
			o.addDamage(Stop{Cause: StopDamage, From: a.From, To: a.To, IntactOn: intactOn(p, a.From), MoreReplicas: more})
		}
	}
	for f := range lists.Pointers(p.Findings) {
		if hangsIn(f, leader) && (o.hanging.Cause == "" || f.At.From < o.hanging.From) {
			o.hanging = Stop{Cause: StopTransaction, From: f.At.From, To: f.At.To}
		}
	}
	return o
}

// hangsIn reports whether a finding is about a transaction that hangs in a copy. A note is no proof of that.
func hangsIn(f *finding.Finding, c *model.Copy) bool {
	return f.Code == finding.HangingTransaction && f.Severity >= finding.Warning && f.At.Broker == c.Broker.Name
}

// addDamage joins adjacent damaged batches, so that one reset gets past all of them.
func (o *obstacles) addDamage(s Stop) {
	if last := lists.LastOrNil(o.damage); last != nil && last.To >= s.From && last.IntactOn == s.IntactOn {
		last.To = max(last.To, s.To)
		return
	}
	o.damage = append(o.damage, s)
}

// intactOn is a broker that holds an offset which the leader has lost to damage.
func intactOn(p *model.Partition, offset int64) model.BrokerRef {
	for l := range model.Pieces(p.Losses) {
		holders := slices.Concat(l.MendedBy, l.HeldBy)
		if l.Cause == model.CauseDamage && l.From != nil && l.To != nil && *l.From <= offset && offset < *l.To && len(holders) > 0 {
			return holders[0]
		}
	}
	return model.BrokerRef{}
}

// add notes the first obstacle that a consumer at c runs into, and whether only markers are left to read.
func (o *obstacles) add(m *Meeting, c *Commit) {
	if m.Kind != InLog || m.Lag <= 0 {
		return
	}
	entry, isMisled := o.entryFor(c.Offset)
	if isMisled {
		m.Stop = Stop{Cause: StopIndex, From: c.Offset, To: entry.segmentEnd}
	}
	if o.leader == nil {
		return
	}
	// A share consumer reports a damaged batch, and continues after it.
	if i := slices.IndexFunc(o.damage, func(s Stop) bool { return s.To > c.Offset }); i >= 0 && !c.Share && !isMisled {
		m.Stop = o.damage[i]
	}
	// The commit does not name the isolation level, so only a group that waits there is known to be stopped.
	if o.hanging.Cause != "" && o.onlyMarkers(c.Offset, o.hanging.From) {
		m.Stop = o.hanging
	}
	if s := o.stall; s != nil && m.Stop.Cause == "" {
		m.Stop = Stop{Cause: StopMinISR, From: max(s.HighWatermark, c.Offset), To: s.LogEnd}
	}
	// Nothing proves that this transaction hangs. In a copy of a running broker, it is probably just in progress.
	if stable := o.leader.Log.FirstUnstableOffset(); m.Stop.Cause == "" && stable < m.LogEnd && !o.leader.Hot() {
		m.AtOpenTransaction = o.onlyMarkers(c.Offset, stable)
	}
	m.OnlyMarkers = m.Stop.Cause == "" && o.onlyMarkers(c.Offset, m.LogEnd)
}

// onlyMarkers reports whether the offsets [from, to) hold nothing that a consumer is given.
func (o *obstacles) onlyMarkers(from, to int64) bool {
	if from >= to || to-from > markerWindow {
		return from == to
	}
	start, known := o.markersBefore[to]
	if !known {
		defer o.leader.Log.Release()
		start = to - markerWindow
		for b, err := range o.leader.Log.Blocks(max(start, 0), to) {
			if err != nil {
				start = to // the first pass has already reported the failed read, so only this remark is lost
			} else if !b.Control() || !b.Whole() {
				start = b.Next()
			}
		}
		o.markersBefore[to] = start
	}
	return from >= start
}
