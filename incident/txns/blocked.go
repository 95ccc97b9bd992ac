package txns

import (
	"context"
	"fmt"
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica/transactions"
)

// stalledMs is far longer than a coordinator takes to write markers to partitions whose replicas are all in sync.
const stalledMs = 60_000

// forgottenMs is the default of producer.id.expiration.ms, after which a partition accepts any epoch of an idle producer.
const forgottenMs = 24 * 3600_000

// coordinated is a transactional id whose partition of __transaction_state may have lost its end.
type coordinated struct {
	*topics.LoggedTransaction
	home   *model.Partition
	rewind model.Period
	// proof says what shows that its markers are rejected. It is "" if nothing does.
	proof string
	// steady counts the partitions of its transaction that have been able to take a marker for stalledMs.
	steady int
	// hasCommitted is set if a transaction that began after the rewind has been committed in all its partitions.
	hasCommitted bool
}

func (c *coordinated) awaitsMarkers() bool {
	return c.Status == internaltopic.TransactionPrepareCommit || c.Status == internaltopic.TransactionPrepareAbort
}

// isRejectedBy reports whether a partition that has seen a producer epoch rejects the id's present or next markers. The
// next start of the producer raises the coordinator's epoch by one. A marker that has raised the epoch itself cannot end
// a transaction of that epoch (KIP-1228).
func (c *coordinated) isRejectedBy(p *model.Partition, epoch int16, isOpen bool) bool {
	ahead := int(epoch) - int(c.ProducerEpoch)
	if !c.awaitsMarkers() || !c.Has(p.Topic, p.Number) {
		return ahead > 1 && (isOpen || !c.hasCommitted)
	}
	hasRaised := c.FirstEpoch < c.ProducerEpoch
	return ahead > 0 || (ahead == 0 && isOpen && hasRaised)
}

// blocked returns the transactional ids whose markers the partitions reject. It searches once.
func (s *Search) blocked(ctx context.Context, source *topics.Source) []*coordinated {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.blockedIDs != nil {
		return s.blockedIDs
	}
	ids := rewoundIDs(source.TransactionLog(ctx))
	if len(ids) > 0 {
		for p := range s.Partitions(ctx) {
			compareEpochs(ctx, p, ids)
		}
	}
	found := []*coordinated{}
	for _, c := range ids {
		if c.proof == "" && c.hasStalled() {
			c.proof = "the coordinator has not completed its markers since " + words.Time(c.UpdateMs) + ", although all their partitions are in sync"
		}
		if c.proof != "" {
			found = append(found, c)
		}
	}
	lists.SortBy(found, func(c *coordinated) string { return c.TransactionalID })
	if ctx.Err() == nil {
		s.blockedIDs = found
	}
	return found
}

type producerOf struct {
	cluster *model.Cluster
	id      int64
}

// rewoundIDs returns the present state of each id whose coordinator may have lost later ones.
func rewoundIDs(log *topics.TransactionLog) map[producerOf]*coordinated {
	ids := map[producerOf]*coordinated{}
	for i := range log.Transactions {
		t := &log.Transactions[i]
		isReplaced := false
		for later := i + 1; !isReplaced && later < len(log.Transactions) && log.Transactions[later].TransactionalID == t.TransactionalID; later++ {
			isReplaced = log.Transactions[later].Rules && log.Transactions[later].Last.Cluster == t.Last.Cluster
		}
		if isReplaced || !t.Rules || t.Deleted {
			continue
		}
		home := homeOf(log, t)
		// Without the leader's log, the newest state is not known.
		if home == nil || !home.CurrentCopy().Readable() {
			continue
		}
		if rewind := home.LastRewind(); rewind.ToMs > 0 {
			ids[producerOf{t.Last.Cluster, t.ProducerID}] = &coordinated{LoggedTransaction: t, home: home, rewind: rewind}
		}
	}
	for t := range lists.Pointers(log.Transactions) {
		isCommitted := t.Rules && t.Status == internaltopic.TransactionCompleteCommit
		if c := ids[producerOf{t.Last.Cluster, t.ProducerID}]; c != nil && isCommitted && t.StartMs > c.rewind.ToMs {
			c.hasCommitted = true
		}
	}
	return ids
}

// compareEpochs holds the ids against the leader of a partition. Only what was written before the coordinator's election
// counts, because a running cluster is not copied at one moment.
func compareEpochs(ctx context.Context, p *model.Partition, ids map[producerOf]*coordinated) {
	leader := p.CurrentCopy()
	if !leader.Readable() || !leader.Log.HasTransactions() || p.Ruling.Removed {
		return
	}
	defer leader.Log.Release()
	var since model.Period
	for _, c := range ids {
		since = since.With(c.rewind)
		if c.home.Cluster == p.Cluster && c.Has(p.Topic, p.Number) && isSteady(p) {
			c.steady++
		}
	}
	ahead := map[*coordinated]int16{} // the epochs with which the partition rejects markers
	for t, err := range leader.Log.TransactionsSince(ctx, leader.Log.TransactionsBefore(since.FromMs-p.Cluster.Timing.Unflushed().LongestMs)) {
		if err != nil {
			break // the partition's own verdict reports the failed read
		}
		c := ids[producerOf{p.Cluster, t.ProducerID}]
		isOpen := t.State == transactions.Open
		epoch, ms := t.MarkerEpoch, t.MarkerMs
		if isOpen {
			epoch, ms = t.ProducerEpoch, t.LastMs
		}
		isEarlier := c != nil && 0 < ms && ms <= c.rewind.ToMs
		isForgotten := !isOpen && ms+forgottenMs < leader.Log.MaxTimestamp
		if isEarlier && !isForgotten && c.isRejectedBy(p, epoch, isOpen) {
			ahead[c] = epoch
		} else if !isEarlier && !isOpen && epoch < ahead[c] {
			delete(ahead, c) // it has accepted a lower epoch since, so it had forgotten the producer
		}
	}
	for c, epoch := range ahead {
		c.proof = fmt.Sprintf("%s has producer epoch %d, but the coordinator has gone back to epoch %d", p.Name, epoch, c.ProducerEpoch)
	}
}

// isSteady reports whether all replicas of a partition have been in sync for the last stalledMs.
func isSteady(p *model.Partition) bool {
	last := lists.LastOrNil(p.Changes)
	if last == nil || p.Stale || last.Leader < 0 {
		return false
	}
	return len(last.ISR) == len(last.Replicas) && last.TimeMs+stalledMs < copiedMs(p.Ruling.LeaderCopy)
}

// hasStalled finds what the epochs do not show, because a bundle lists only the newest markers of a busy partition.
func (c *coordinated) hasStalled() bool {
	partitions := 0
	for _, x := range c.Partitions {
		partitions += len(x.Partitions)
	}
	leader := c.home.CurrentCopy()
	if !c.awaitsMarkers() || partitions == 0 || c.steady < partitions {
		return false
	}
	// The metadata of a running broker are copied after its logs.
	copied := c.home.Cluster.State.EndTimeMs
	if settled, isHot := model.SettledBeforeMs(c.home.Cluster); isHot {
		copied = min(copied, settled)
	}
	return leader.Log.Txns != nil && isSteady(c.home) && c.UpdateMs+stalledMs < copied
}

// BlockedProducer is a producer that cannot commit.
type BlockedProducer struct {
	TransactionalID string
	ProducerID      int64
	Finding         finding.Finding
	home            *model.Partition
}

// Blocked returns the blocked producers, whichever partitions are selected.
func (j *TransactionJudge) Blocked(ctx context.Context) (out []BlockedProducer) {
	opt := j.source.Inputs.Options
	for _, c := range j.search.blocked(ctx, j.source) {
		if c.rewind.ToMs <= opt.Known.PastUntilMs() || slices.Contains(opt.RetiredIDs, c.TransactionalID) {
			continue
		}
		p := c.home
		f := finding.Finding{Code: finding.ProducerBlocked, Severity: finding.Damage, Count: 1,
			At:      finding.Location{Partition: p.Name, TopicID: p.TopicID, Position: -1, Length: -1, From: -1, To: -1, Epoch: -1},
			Summary: "the producer with the transactional id " + c.TransactionalID + " cannot commit, because the partitions reject its markers",
			Next:    "Give that producer a new transactional.id, or stop the brokers of this partition and let a plan expire the id."}
		f.AddClaim("%s (%s)", c.proof, c.Status)
		out = append(out, BlockedProducer{c.TransactionalID, c.ProducerID, f, p})
	}
	return out
}

// BlockedFindings sets p.Blocked, and returns a finding for each of those ids.
func (j *TransactionJudge) BlockedFindings(ctx context.Context, p *model.Partition) (out []finding.Finding) {
	if p.Topic != internaltopic.TransactionState.String() || p.LastRewind().ToMs <= j.source.Inputs.Options.Known.PastUntilMs() {
		return nil
	}
	for _, b := range j.Blocked(ctx) {
		if b.home.Cluster == p.Cluster && b.home.Number == p.Number {
			p.Blocked = append(p.Blocked, b.TransactionalID)
			out = append(out, b.Finding)
		}
	}
	return out
}

// byBlockedID judges an open transaction whose coordinator can no longer end it, and reports whether it is one.
func (j *hanging) byBlockedID(x *OpenTransaction) bool {
	if j.coordinator.RewoundMs == 0 {
		return false
	}
	c, found := lists.Find(j.lost.search.blocked(j.lost.ctx, j.lost.source), func(c *coordinated) bool {
		return c.home.Cluster == j.p.Cluster && c.ProducerID == x.ProducerID
	})
	if !found || (!c.awaitsMarkers() && x.ProducerEpoch <= c.ProducerEpoch) {
		return false
	}
	x.Hanging = true
	x.Basis = ByCoordinator
	x.Why = "the partitions reject the markers of its transactional id: " + c.proof
	return true
}
