package txns

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/replica/transactions"
)

// hanging judges the open transactions of a partition.
type hanging struct {
	p           *model.Partition
	opt         TransactionOptions
	coordinator *topics.Coordinator
	lost        *lostMarkers
	// onlyHanging leaves out the outcomes of transactions that are merely open, which can take a search of all partitions.
	onlyHanging bool
}

// all judges the open transactions of every copy. The reference is the leader's log, or else the longest live replica,
// because a shorter replica may merely be lagging.
func (j *hanging) all(copies []CopyTransactions) {
	var ref *CopyTransactions
	for c := range lists.Pointers(copies) {
		if !isReplica(c.Copy) {
			continue
		}
		if r := &j.p.Ruling; !r.Guess && r.LeaderCopy == c.Copy {
			ref = c
			break
		}
		if ref == nil || c.Copy.Log.LogEndOffset > ref.Copy.Log.LogEndOffset {
			ref = c
		}
	}
	if ref != nil {
		j.copy(ref, nil)
	}
	for c := range lists.Pointers(copies) {
		if c != ref {
			j.copy(c, ref)
		}
	}
}

func (j *hanging) copy(c, ref *CopyTransactions) {
	if len(c.Tally.Open) == 0 {
		return
	}
	start := max(j.p.StartOf(c.Copy), j.p.DeletedIn(c.Copy))
	c.Open = slices.Grow(c.Open, len(c.Tally.Open))
	for _, t := range c.Tally.Open {
		x := OpenTransaction{Transaction: t, SinceMs: t.FirstMs, OpenMs: -1}
		x.TransactionalID = j.coordinator.TransactionalID(t.ProducerID)
		switch same := ref.holding(&t); {
		case same != nil && !j.mayIncludeAnother(c.Copy, ref.Copy, &t):
			x = *same
			x.Transaction = t
			x.Uncertain = j.uncertain(c.Copy, &x)
		case ref != nil && supersedes(ref.Copy, c.Copy, &t):
			x.Why = fmt.Sprintf("the transaction is not open on broker %s, whose log reaches offset %d, so this replica lags or lacks the marker", ref.Copy.Broker.Name, ref.Copy.Log.LogEndOffset-1)
			x.Uncertain = j.uncertain(c.Copy, &x)
			if !j.onlyHanging && c.Copy.Log.DivergesFrom(ref.Copy.Log) { // the reference may never have had these records
				j.lost.settle(c.Copy, &x)
			}
		case j.mayFetchMarker(c.Copy, &t):
			x.Why = "it was open at the end of this log, and an in-sync replica that was not read may have its marker"
		default:
			j.judge(c.Copy, &x)
			if x.Hanging || !j.onlyHanging && j.mayBeDecided(c.Copy, &t) {
				j.lost.settle(c.Copy, &x)
			}
		}
		x.ReadableFrom = max(t.First, start)
		c.Open = append(c.Open, x)
	}
}

// supersedes reports whether the reference shows that a transaction which is open in c has ended. For an earlier copy of a broker,
// that holds even after retention has removed the transaction, because no consumer reads that copy.
func supersedes(ref, c *model.Copy, t *transactions.Transaction) bool {
	return ref.Log.LogEndOffset >= c.Log.LogEndOffset && (c.IsEarlier || ref.Log.LogStartOffset <= t.First)
}

// mayFetchMarker reports whether the marker can have been in an end that this replica has lost or not fetched yet. A
// transaction that was overdue before the log ended hangs on the other replicas too.
func (j *hanging) mayFetchMarker(c *model.Copy, t *transactions.Transaction) bool {
	isShort := c.Log.EndsBelowHighWatermark()
	mayHaveLostEnd := !c.Log.Partition.LogDir.CleanShutdown && !c.Log.Partition.LogDir.InUse()
	lastMs := max(t.LastMs, t.BeforeMs) // a producer can give its records older times
	isRecent := lastMs >= c.Log.MaxTimestamp-j.opt.MaxTimeout.Milliseconds() && c.EpochAt(t.Last) == c.Log.Epochs().Latest()
	hasPeer := len(j.p.Live()) == 1 && model.HasUnreadPeer(j.p)
	mayHaveLostEnd = mayHaveLostEnd && j.p.Cluster.State != nil // otherwise the other replicas are a guess too
	isCut := j.lost.source.Inputs.PowerCutSign(j.p, c) != nil
	mayLackEnd := isShort || isCut || (mayHaveLostEnd && copiedMs(c)-lastMs <= j.p.Cluster.Timing.Unflushed().LongestMs)
	return hasPeer && isRecent && mayLackEnd
}

// mayBeDecided reports whether a transaction that does not hang can have an outcome already.
func (j *hanging) mayBeDecided(c *model.Copy, t *transactions.Transaction) bool {
	_, decided := j.coordinator.Decided(t, j.p)
	return decided || mayHaveLostMarker(j.p, c, t)
}

// mayIncludeAnother reports whether t goes on in a fork of c that the reference lacks, after a marker may have been lost.
func (j *hanging) mayIncludeAnother(c, ref *model.Copy, t *transactions.Transaction) bool {
	return c.EpochAt(t.Last) != ref.EpochAt(t.Last) && mayBeCutBetween(j.p, c, t.First, t.Last)
}

// holding returns the open transaction of c that matches t, a transaction of another copy, or nil.
func (c *CopyTransactions) holding(t *transactions.Transaction) *OpenTransaction {
	if c == nil {
		return nil
	}
	for x := range lists.Pointers(c.judgedAt(t.First)) {
		// Another fork can have another transaction of the producer at the same offset.
		hasSameBatch := x.FromSnapshot || t.FromSnapshot || (x.FirstEpoch == t.FirstEpoch && x.FirstMs == t.FirstMs)
		if x.ProducerID == t.ProducerID && hasSameBatch {
			return x
		}
	}
	return nil
}

// copiedMs returns the latest time that a copy can reflect, or -1 if it is unknown. That is the end of the metadata log
// on the same disk, or else the time of the copy's newest marker or file.
func copiedMs(c *model.Copy) int64 {
	ms := c.Log.Txns.NewestMarkerMs
	if c.Disk == nil {
		return ms
	}
	if m := c.Disk.Metadata; m != nil && m.EndTimeMs > 0 {
		return max(ms, m.EndTimeMs)
	}
	if !c.Disk.Newest.IsZero() {
		return max(ms, c.Disk.Newest.UnixMilli())
	}
	if c.Disk.Window.Times.WhyNone != "" {
		return -1
	}
	return ms
}

// judge decides whether an open transaction hangs. It uses the coordinator's state first, then the log,
// then brokers' clocks, then producers' clocks.
func (j *hanging) judge(c *model.Copy, x *OpenTransaction) {
	x.Uncertain = j.uncertain(c, x)
	if j.p.IsCleanedBelowStart(c, &x.Transaction) {
		x.Why = "it lies below the log start, and the log cleaner has passed it, so it has ended"
		return
	}
	limit := (j.opt.MaxTimeout + abortGrace).Milliseconds()
	truncated := j.lost.truncated(c, &x.Transaction)
	if !truncated && j.byBlockedID(x) {
		return
	}
	settled, hot := model.SettledBeforeMs(j.p.Cluster)
	isBack := j.p.Asked.IsSynced()
	isForgotten := j.coordinator.HasExpired(x.ProducerID) || (isBack && j.coordinator.HasLost(x.ProducerID))
	mayGetMarker := !truncated && !j.precedesLostEnd(c, x, settled) && !isForgotten
	isRecent := hot && x.LastMs >= settled-limit
	if mayGetMarker && isRecent && !j.unchangedSince(c, x, settled) {
		x.Why = "it was open while running brokers were copied, so its marker may have come later"
	} else if mayGetMarker && c.Disk != nil && c.Disk.Window.MayBeLater(x.LastMs) {
		x.Why = "it began just before the directory was copied, and the broker may have been running, so its marker may have come later"
	} else if j.byCoordinator(c, x) {
		return
	}
	if truncated {
		x.Hanging, x.Basis = true, ByLostMarker // settle fills in x.Why
		return
	}
	if x.SpansEpochs() {
		x.Hanging, x.Basis = true, ByEpoch
		x.Why = fmt.Sprintf("the producer began the transaction in producer epoch %d and continued in epoch %d without a marker, so these records commit or abort with the producer's next transaction", x.FirstEpoch, x.ProducerEpoch)
		return
	}
	// Producers set the timestamps of their batches: only markers, and batches with
	// LogAppendTime, carry a broker's clock.
	newest, since := c.Log.Txns.NewestMarkerMs, x.AfterMs
	how := "it was already open when another transaction ended at"
	if x.AppendTime {
		newest, since, how = max(newest, c.Log.Txns.EndMs), x.LastMs, "its last batch was appended at"
	}
	if since >= 0 && newest >= since {
		if x.OpenMs = newest - since; x.OpenMs > limit {
			x.Hanging, x.Basis = true, ByClocks
			x.Why = fmt.Sprintf("%s %s, and the last write was at %s. That is %s without a marker, and the coordinator aborts a transaction after at most %s (transaction.max.timeout.ms)",
				how, words.Time(since), words.Time(newest), durationText(x.OpenMs), durationText(j.opt.MaxTimeout.Milliseconds()))
			if j.opt.assumed {
				x.Why += ". This limit is an assumption (set it with --max-transaction-timeout). " +
					"With a higher limit the transaction may still be active, so run kafka-transactions.sh find-hanging before you abort it"
			}
			return
		}
	}
	if c.Disk != nil && !c.Disk.Newest.IsZero() && j.coordinator.Why() != "" {
		// If a broker was killed and its files were copied hours later without their modification times, it seems to
		// have kept running. So only a gap of more than a week counts as evidence.
		if ms := c.Disk.Newest.UnixMilli(); x.LastMs >= 0 && ms-x.LastMs > max(fileTimes.Milliseconds(), limit) {
			x.Hanging, x.Basis, x.OpenMs = true, ByFileTimes, ms-x.LastMs
			x.Why = fmt.Sprintf("its last batch was written at %s, and the broker's files were written until %s (or copied then, if file times were not preserved). "+
				"That is %s without a marker, and the coordinator aborts a transaction after at most %s (transaction.max.timeout.ms)",
				words.Time(x.LastMs), words.Time(ms), durationText(x.OpenMs), durationText(j.opt.MaxTimeout.Milliseconds()))
			return
		}
	}
	if _, known := j.coordinator.Latest(x.ProducerID); !known {
		if fault := j.laterFault(c, x); fault != "" {
			x.Hanging = true
			x.Basis = ByFault
			x.Why = "it has been open since before " + fault + ", which may have removed its marker or its coordinator's state; " +
				cmp.Or(j.coordinator.Why(), "__transaction_state does not have its producer")
			return
		}
	}
	if x.Why == "" {
		x.Why = "nothing shows that it hangs"
		if j.coordinator.Why() != "" {
			x.Why += ", but the coordinator's state is unknown: " + j.coordinator.Why()
		}
	}
}

// precedesLostEnd reports whether x was decided before the time ms, and kafsck prestart has seen its log lack committed
// offsets after it. A single node has no election that would show this.
func (j *hanging) precedesLostEnd(c *model.Copy, x *OpenTransaction, ms int64) bool {
	if d, decided := j.coordinator.Decided(&x.Transaction, j.p); !decided || d.UpdateMs >= ms {
		return false
	}
	last := max(x.Last, x.First)
	for _, end := range c.Log.Partition.Prestart {
		if kept := end.Origin; kept.EndsBelowWatermark() && last < kept.Last.End && c.EpochAt(last) <= kept.Last.Epoch {
			return c == j.p.Ruling.LeaderCopy // a follower fetches the marker again
		}
	}
	return false
}

// laterFault names a fault that followed the last record of x, and after which the log has gone on, or returns "". Before the
// start after a crash, the plan and the closing check deal with the open transactions.
func (j *hanging) laterFault(c *model.Copy, x *OpenTransaction) string {
	written := c.EpochAt(max(x.Last, x.First))              // -1 if retention has passed it
	isCleaned := x.isEmptied() && (x.Gap || x.Emptied >= 0) // otherwise the cleaner has not removed the marker
	if !isCleaned && j.hasCrashedWithCoordinator(c) {
		return "a crash"
	}
	precedesRewind := 0 <= x.LastMs && x.LastMs < j.coordinator.RewoundMs
	if !isCleaned && precedesRewind && j.p.Asked.IsSynced() { // no closing check follows
		return "a crash or an unclean election in __transaction_state"
	}
	latest := c.Log.LatestEpoch()
	if j.p.Asked.IsSynced() { // a follower gets an epoch only with its first batch
		latest = max(latest, j.p.Asked.State.LeaderEpoch)
	}
	if latest <= written || isCleaned {
		return ""
	}
	isEndedOutage := func(e kraft.Change) bool {
		return e.Leader < 0 && written < e.LeaderEpoch && e.LeaderEpoch < latest
	}
	hasCrashed := slices.ContainsFunc(j.p.Crashes, func(crash model.Crash) bool { return crash.LeaderEpoch > written })
	switch {
	case hasCrashed || uncleanElection(j.p, written) != nil || j.coordinator.RewoundMs > 0:
		return "a crash or an unclean election"
	case j.p.LacksElectionAfter(max(written, 0)):
		return "an election that the cluster metadata no longer describe"
	case slices.ContainsFunc(j.p.Changes, isEndedOutage):
		return "a restart of the last in-sync replica" // the metadata do not show a power cut during its shutdown
	}
	return ""
}

// hasCrashedWithCoordinator reports whether the only replica is down after a crash, and all of the coordinator's state is at hand.
// The coordinator stores a transaction before its first batch is written, so it has lost one that it does not know.
func (j *hanging) hasCrashedWithCoordinator(c *model.Copy) bool {
	dir := c.Log.Partition.LogDir
	_, isHot := model.SettledBeforeMs(j.p.Cluster)
	isDown := !dir.CleanShutdown && !dir.InUse() && !isHot
	return isDown && j.coordinator.Whole && model.StandingOf(j.p.Changes, c.Broker) == model.OnlyReplica
}

// unchangedSince reports whether neither x nor the coordinator's state of its producer was written from the time ms on.
// Only an election can date x, because its producer chooses the timestamps.
func (j *hanging) unchangedSince(c *model.Copy, x *OpenTransaction, ms int64) bool {
	s, known := j.coordinator.Latest(x.ProducerID)
	written := c.EpochAt(max(x.Last, x.First))
	return known && s.UpdateMs < ms && written >= 0 &&
		slices.ContainsFunc(j.p.Changes, func(e kraft.Change) bool { return e.LeaderEpoch > written && 0 < e.TimeMs && e.TimeMs < ms })
}

// uncertain returns a reason to doubt that a transaction without a marker is really open, or "".
func (j *hanging) uncertain(c *model.Copy, x *OpenTransaction) string {
	switch {
	case x.Damaged:
		return "part of the log after the transaction's first offset is damaged, and its marker may have been there"
	case x.isEmptied() && x.Emptied >= 0:
		return fmt.Sprintf("the transaction has ended, because the log cleaner removed its records and emptied its marker at offset %d. Kafka treats it as open only if it has to read the log again", x.Emptied)
	case x.isEmptied():
		return "the transaction has ended, because the log cleaner removed its records. Kafka treats it as open only if it has to read the log again"
	case x.Mixed:
		return "its producer wrote non-transactional records while the transaction was open, which a broker rejects (InvalidTxnStateException)"
	case x.Gap && !j.p.Compacted() && !c.Log.Sparse:
		return "offsets after its first offset are missing, and its marker may have been among them"
	}
	return ""
}

// inSyncSince reports whether a replica was in sync at some moment from ms to the end of its copy. Only such a
// replica must have a marker that was written before ms, because the coordinator waits for the ISR alone. A
// replica counts as in sync if the cluster state does not say otherwise.
func (j *hanging) inSyncSince(c *model.Copy, ms int64) bool {
	changes, copied := j.p.Changes, copiedMs(c)
	if len(changes) == 0 || !c.Broker.Known || j.p.Stale {
		return true
	}
	for _, change := range slices.Backward(changes) {
		later := copied >= 0 && change.TimeMs > copied+model.CopySlack.Milliseconds()
		if change.Uncertain || !later && (slices.Contains(change.ISR, c.Broker.ID) || slices.Contains(change.ELR, c.Broker.ID)) {
			return true
		}
		if change.TimeMs <= ms {
			return false
		}
	}
	return true
}

// byCoordinator judges x using __transaction_state, and reports whether the result is conclusive.
func (j *hanging) byCoordinator(c *model.Copy, x *OpenTransaction) bool {
	w := j.coordinator
	s, known := w.Latest(x.ProducerID)
	if !known {
		if w.Whole && x.AfterMs >= 0 && w.NewestMs >= x.AfterMs { // __transaction_state is recent enough to include the transaction
			x.Hanging, x.Basis = true, ByCoordinator
			x.Why = fmt.Sprintf("producer id %d is not in __transaction_state, so the coordinator has forgotten the transaction and will not end it", x.ProducerID)
			return true
		}
		return false
	}
	if copied := copiedMs(c); copied >= 0 && s.UpdateMs > copied+model.CopySlack.Milliseconds() {
		x.Why = "this copy ends at " + words.Time(copied) + ", and the transaction's state changed after that, at " + words.Time(s.UpdateMs)
		return true
	}
	if !j.inSyncSince(c, s.UpdateMs) {
		x.Why = "this replica was out of sync when the transaction's state last changed, so it may not have fetched the marker yet"
		return false
	}
	hangs := func(format string, args ...any) bool {
		x.Hanging, x.Basis, x.Why = true, ByCoordinator, "__transaction_state: "+fmt.Sprintf(format, args...)
		return true
	}
	state := fmt.Sprintf("%s, epoch %d, at %s", s.Status, s.ProducerEpoch, words.Time(s.UpdateMs))
	// The log may lack many transactions, so this decision need not be the one about x.
	d, decided := w.Decided(&x.Transaction, j.p)
	switch {
	case w.HasExpired(x.ProducerID):
		return hangs("its transactional id has expired, so nothing will write a marker (its last state was %s)", state)
	case decided && s.UpdateMs <= d.UpdateMs && s.Status == d.Status:
		if j.byLostState(c, x, state) {
			return true
		}
		x.Why = "according to __transaction_state, the coordinator was still writing markers (" + state + "); the coordinator will write this marker when it runs again"
		return true
	case decided:
		return hangs("the coordinator has finished it (%s), but this log lacks the marker", state)
	case s.ProducerID != x.ProducerID:
		return hangs("its transactional id now uses producer id %d (%s), so nothing will end the transaction of producer id %d", s.ProducerID, state, x.ProducerID)
	case s.ProducerEpoch < x.ProducerEpoch:
		x.Why = "the copy of __transaction_state is older than this transaction (" + state + ")"
		return false
	case s.Status == internaltopic.TransactionOngoing && s.ProducerEpoch == x.ProducerEpoch && topics.IncludesPartition(&s, j.p):
		newest := max(c.Log.Txns.NewestMarkerMs, w.NewestMs)
		if s.StartMs >= 0 {
			x.SinceMs, x.SinceCoordinator = s.StartMs, true
		}
		x.OpenMs = max(newest-s.StartMs, 0)
		if over := newest - s.StartMs - int64(s.TimeoutMs); s.StartMs >= 0 && over > abortGrace.Milliseconds() {
			return hangs("it has been open since %s, and the coordinator has not aborted it, although its timeout of %s expired %s before the latest transaction activity", words.Time(s.StartMs), durationText(int64(s.TimeoutMs)), durationText(over))
		}
		if j.byLostState(c, x, state) {
			return true
		}
		x.Why = "according to __transaction_state, it has been open since " + words.Time(s.StartMs) + "; unless the producer ends it, the coordinator aborts it after its timeout of " + durationText(int64(s.TimeoutMs))
		return true
	case s.Status == internaltopic.TransactionOngoing && s.ProducerEpoch == x.ProducerEpoch:
		return hangs("its producer has an open transaction (%s) that does not include %s, so no marker will be written to this partition", state, j.p.Name)
	case s.ProducerEpoch > x.ProducerEpoch && s.Status != internaltopic.TransactionPrepareAbort && s.Status != internaltopic.TransactionPrepareCommit:
		return hangs("the producer has a newer epoch (%s), so nothing will end its transaction of epoch %d", state, x.ProducerEpoch)
	}
	return hangs("the coordinator knows of no ongoing transaction (%s)", state)
}

// byLostState marks x as hanging if the coordinator has lost the state from which it would end x, and reports whether it did so.
func (j *hanging) byLostState(c *model.Copy, x *OpenTransaction, state string) bool {
	mayLead := j.p.Ruling.LeaderCopy == nil || j.p.Ruling.LeaderCopy == c // a follower truncates what its leader lacks
	if !mayLead || !j.coordinator.HasLost(x.ProducerID) {
		return false
	}
	x.Hanging = true
	x.Basis = ByFault
	x.Why = "the leader of __transaction_state has lost its newest state (" + state + "), so the coordinator may never end it"
	return true
}
