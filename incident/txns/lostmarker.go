package txns

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// lostMarkers finds out what became of the markers that the copies of a partition lack. It reads only on demand.
type lostMarkers struct {
	search *Search
	ctx    context.Context
	source *topics.Source
	p      *model.Partition
	copies []CopyTransactions
	ended  map[*model.Copy]byProducer // caches the results of endedIn
	errors []logdir.PathError
}

type byProducer = map[int64][]transactions.Transaction

// heldMarker is a transaction whose marker was found in another copy.
type heldMarker struct {
	transactions.Transaction
	in *model.Copy
	// isOwn means that the copy has all records of the open transaction, and that the marker proves their outcome.
	isOwn bool
}

// precedes reports whether the marker was written before a leader epoch began.
func (m *heldMarker) precedes(leaderEpoch int32) bool { return m.in.EpochAt(m.Marker) < leaderEpoch }

func (m *heldMarker) isBetterThan(other *heldMarker) bool {
	if m.isOwn != other.isOwn {
		return m.isOwn
	}
	return !isReplica(other.in)
}

// outcome returns how a transaction of c ended, or nil. held is its own marker, if another copy has that.
func (o *lostMarkers) outcome(c *model.Copy, x *transactions.Transaction) (found *Outcome, held *heldMarker) {
	held = o.marker(c, x)
	// A marker from after a crash may be that of a coordinator which had lost its decision.
	original := held != nil && held.isOwn && !Locate(o.p, held.in, held.Transaction).interrupted
	found, failed := o.search.outcome(o.ctx, o.source, Locate(o.p, c, *x), !original && mayHaveLostMarker(o.p, c, x))
	o.errors = append(o.errors, failed...)
	if held != nil {
		own := markerOutcome(held.in.Dir, &held.Transaction)
		own.byLaterMarker = !held.isOwn
		if found == nil || original && found.Committed != own.Committed {
			found = own
		}
	}
	return found, held
}

// settle sets the Decision of a transaction of c. Where nothing shows the outcome, it notes whether an election may
// have removed the marker.
func (o *lostMarkers) settle(c *model.Copy, x *OpenTransaction) {
	found, held := o.outcome(c, &x.Transaction)
	if found == nil {
		if x.Hanging {
			x.LostIn = cmp.Or(removingElection(o.p, c, &x.Transaction), words.When(x.Basis == ByFault, "a crash"))
		}
		return
	}
	x.Decision = words.If(found.Committed, "commit", "abort")
	x.ByLaterMarker = found.byLaterMarker
	decided := fmt.Sprintf("the coordinator decided to %s it at %s (%s), but this log lacks the marker", x.Decision, words.Time(found.TimeMs), found.Proof)
	x.Why = decided + words.If(x.Hanging, "", "; "+x.Why)
	if found.logged != nil && found.logged.StartMs >= 0 {
		x.SinceMs = found.logged.StartMs
		x.SinceCoordinator = true
	}
	if held != nil && found.Committed == (held.State == transactions.Committed) {
		x.MarkerTruncated = held.precedes(nextEpoch(c, &x.Transaction))
		x.MarkerOnReplica = isReplica(held.in) && !x.MarkerTruncated && !o.truncatedSince(held.in, &x.Transaction)
	}
}

// mayHaveLostMarker reports whether a crash or an election may have removed the marker of x from c.
func mayHaveLostMarker(p *model.Partition, c *model.Copy, x *transactions.Transaction) bool {
	mayHaveCrashed := len(p.Changes) == 0 && !closedCleanly(c.Log) // only the metadata could show a crash
	crashed := slices.ContainsFunc(p.Crashes, func(crash model.Crash) bool {
		return crash.End == nil || c.EpochAt(x.First) < crash.LeaderEpoch || x.First < *crash.End
	})
	return crashed || mayHaveCrashed || removingElection(p, c, x) != ""
}

func isReplica(c *model.Copy) bool { return c.State == replica.Live && !c.Extra }

// truncatedSince reports whether holder is an outdated copy, whose broker has since lost the marker of x.
func (o *lostMarkers) truncatedSince(holder *model.Copy, x *transactions.Transaction) bool {
	return slices.ContainsFunc(o.copies, func(other CopyTransactions) bool { return other.Copy.Broker == holder.Broker && other.lacksEnd(x) })
}

// lacksEnd reports whether x is open in this copy.
func (c *CopyTransactions) lacksEnd(x *transactions.Transaction) bool {
	return slices.ContainsFunc(c.OpenAt(x.First), func(t transactions.Transaction) bool { return t.ProducerID == x.ProducerID })
}

// nextEpoch returns the first leader epoch of c that began after the last record of x, or -1.
func nextEpoch(c *model.Copy, x *transactions.Transaction) int32 {
	last := max(x.Last, x.First)
	if start, ok := model.StartAtOrAfter(c, c.EpochAt(last)+1); ok && start > last {
		return max(c.EpochAt(start), c.Log.Credible().EpochFor(start))
	}
	return -1
}

// uncleanElection returns the first election after a leader epoch that may have removed markers, or nil. A clean
// election keeps every marker that the coordinator saw acknowledged, and so does one that confirms the last leader.
func uncleanElection(p *model.Partition, after int32) *kraft.Change {
	last := int32(-1)
	later := kraft.ChangesAfter(p.Changes, after)
	for i := len(p.Changes) - len(later) - 1; i >= 0 && last < 0; i-- {
		last = max(last, p.Changes[i].Leader)
	}
	for change := range lists.Pointers(later) {
		if change.Unclean && change.Leader != last {
			return change
		}
		if change.Leader >= 0 {
			last = change.Leader
		}
	}
	return nil
}

// removingElection names an election that may have removed the marker of x from c, or returns "".
func removingElection(p *model.Partition, c *model.Copy, x *transactions.Transaction) string {
	written := c.EpochAt(max(x.Last, x.First))
	if change := uncleanElection(p, written); change != nil {
		return fmt.Sprintf("the unclean election of broker %d (leader epoch %d)", change.Leader, change.LeaderEpoch)
	}
	recorded := hasElectionsAfter(p, written)
	if next := nextEpoch(c, x); next >= 0 && !recorded {
		return fmt.Sprintf("the election of leader epoch %d, if that was unclean", next)
	}
	return ""
}

// truncated reports whether c has lost the marker of x in an election, as opposed to not having it yet.
func (o *lostMarkers) truncated(c *model.Copy, x *transactions.Transaction) bool {
	next := nextEpoch(c, x)
	if next < 0 || removingElection(o.p, c, x) == "" {
		return false
	}
	m := o.marker(c, x)
	return m != nil && m.precedes(next)
}

// marker finds the marker of x in the other copies, preferring its own, and then a live replica. It returns nil if
// none has it.
func (o *lostMarkers) marker(c *model.Copy, x *transactions.Transaction) (found *heldMarker) {
	for other := range lists.Pointers(o.copies) {
		if other.lacksEnd(x) {
			continue
		}
		for _, t := range o.endedIn(other.Copy)[x.ProducerID] {
			// If the transaction has more records in the other copy, that copy may have lost the marker too, and the
			// marker found may belong to the producer's next transaction. That is impossible if the other copy did not
			// follow the same election as c.
			next := nextEpoch(c, x)
			own := t.Last == x.Last || next < 0 || other.Copy.EpochAt(t.Marker) < next
			if !own || t.Doubtful() || !(&lack{Transaction: t}).sameAs(x) {
				continue
			}
			hasAll := other.Copy.EpochAt(x.Last) == c.EpochAt(x.Last)
			m := &heldMarker{t, other.Copy, hasAll && IsOwnMarker(o.p, other.Copy, &t, x.First, x.ProducerEpoch)}
			if found == nil || m.isBetterThan(found) {
				found = m
			}
		}
	}
	return found
}

// endedIn returns the transactions that have ended in c, but are open in another copy.
func (o *lostMarkers) endedIn(c *model.Copy) byProducer {
	if list, read := o.ended[c]; read {
		return list
	}
	open, from := byProducer{}, c.Log.LogEndOffset
	for _, other := range o.copies {
		for _, t := range other.Tally.Open {
			open[t.ProducerID], from = append(open[t.ProducerID], t), min(from, t.First)
		}
	}
	list := byProducer{}
	for t, err := range c.Log.TransactionsSince(o.ctx, from) {
		if err != nil {
			if o.ctx.Err() == nil {
				o.errors = append(o.errors, model.FailedRead(c.Dir, err))
			}
			break
		}
		ended := t.State == transactions.Committed || t.State == transactions.Aborted
		if ended && slices.ContainsFunc(open[t.ProducerID], func(x transactions.Transaction) bool { return t.First >= 0 && t.First <= x.Last && x.First <= t.Last }) {
			lists.AppendAt(list, t.ProducerID, t)
		}
	}
	if o.ended == nil {
		o.ended = map[*model.Copy]byProducer{}
	}
	o.ended[c] = list
	return list
}

// hasElectionsAfter reports whether the metadata describe every election that followed a leader epoch.
func hasElectionsAfter(p *model.Partition, leaderEpoch int32) bool {
	return len(p.Changes) > 0 && p.Changes[0].LeaderEpoch <= leaderEpoch && !p.LacksElectionAfter(leaderEpoch)
}
