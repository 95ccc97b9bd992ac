package closing

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/format/bundle"
	"kafsck/format/kraft"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/records/receipt"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/transactions"
	"kafsck/verdict/keep"
)

// A fault can take the commit of a transaction from every disk. Its records then look like those of one that never
// committed, so no restore may send them. They must be in an export, where their application can decide.

// transactional is the attribute of a batch in a transaction.
const transactional batch.Attributes = 0x10

// undecided is what the verdict on one evidence says about a partition's records whose fate is not proved.
type undecided struct {
	// cuts are the offsets at which the log may have lost markers. A crash whose log end is unknown has the highest one.
	cuts []int64
	// hanging are the open transactions that may hang, and aborted those whose abort another file proves.
	hanging, aborted []beginning
	hasOpen          bool
	// disputed are the values that only some replicas have.
	disputed []disputedValues
}

// Uncollected is a range whose records a broker's bundle lacks.
type Uncollected struct {
	Broker model.BrokerRef
	bundle.Missing
}

// beginning identifies a transaction.
type beginning struct{ producer, first int64 }

type disputedValues struct {
	dir    string
	values []replica.Span
}

func undecidedIn(p *model.Partition, tx *txns.Transactions) (u undecided) {
	for _, c := range p.Crashes {
		switch {
		case c.Past:
		case c.End == nil || c.Pending:
			u.cuts = append(u.cuts, math.MaxInt64)
		default:
			u.cuts = append(u.cuts, *c.End)
		}
	}
	for _, l := range p.Losses {
		if l.From != nil && l.Counts() {
			u.cuts = append(u.cuts, *l.From)
		}
	}
	for _, c := range tx.Copies {
		if runs := c.Copy.Log.Lineage; len(p.Changes) == 0 && len(runs) > 1 { // without the metadata, any election may have followed a crash
			for _, run := range runs[1:] {
				u.cuts = append(u.cuts, run.From)
			}
		}
		for _, t := range c.Open {
			u.hasOpen = true
			if t.HasProvedOutcome() && !t.IsProvedCommitted() {
				u.aborted = append(u.aborted, beginning{t.ProducerID, t.First})
			} else if t.Hanging {
				u.hanging = append(u.hanging, beginning{t.ProducerID, t.First})
			}
		}
	}
	for _, m := range p.Missed {
		if model.IsDisputed(m) {
			u.disputed = append(u.disputed, disputedValues{p.HolderOf(m).Dir, m.Values})
		}
	}
	return u
}

// mayHaveLostMarker reports whether a transaction hangs, or has records before a cut and no marker.
func (u *undecided) mayHaveLostMarker(producer int64, t transaction) bool {
	return slices.Contains(u.hanging, beginning{producer, t.First}) || slices.ContainsFunc(u.cuts, func(cut int64) bool {
		return t.First < cut && (t.State == transactions.Open || cut <= t.Marker)
	})
}

// findUnproved finds the records that consumers do not get, although no file proves that they were aborted or deleted. The
// export of a deleted topic has those too.
func (a *account) findUnproved(sources []*model.Copy, lacks []*lack) {
	u := a.undecided[a.key]
	mayHaveSome := u.hasOpen || len(lacks)+len(u.cuts)+len(u.disputed) > 0
	if a.recreated() || !mayHaveSome {
		return
	}
	if a.unproved[a.key] == nil {
		a.unproved[a.key] = keep.Holding{}
		a.asked[a.key] = keep.Holding{}
	}
	lacked := keep.Holding{}
	for _, x := range lacks {
		if x.gap.Producer == nil {
			lacked.Add(x.Epoch, max(x.From, x.expiredBelow), x.To)
		}
	}
	lacked = lacked.Without(a.grades[gradeKey{a.key, commitment.No}]) // a producer commits only what was acknowledged
	for _, c := range sources {
		a.addDisputed(c, u.disputed)
		if !c.Log.HasTransactions() {
			continue
		}
		byProducer := a.transactionsOf(c.Log, slices.Min(append([]int64{a.from, c.Log.LogEndOffset}, u.cuts...)))
		for _, producer := range slices.Sorted(maps.Keys(byProducer)) {
			for _, t := range byProducer[producer] {
				if !a.hasOwnMarker(c, t) && !slices.Contains(u.aborted, beginning{producer, t.First}) {
					a.addUnproved(c, producer, t, lacked)
				} else if a.hasLostMarkerOfRemote(c, producer, t) {
					a.addRemote(c, producer, t)
				}
			}
		}
	}
}

func (a *account) hasOwnMarker(c *model.Copy, t transaction) bool {
	return t.First < 0 || (t.State != transactions.Open && txns.IsOwnMarker(a.old, c, t.ended(), t.First, t.ProducerEpoch))
}

// hasLostMarkerOfRemote reports whether the new log lacks the marker of a transaction whose first records it has only in the
// remote tier. No local segment then shows whether consumers get them.
func (a *account) hasLostMarkerOfRemote(c *model.Copy, producer int64, t transaction) bool {
	if a.leader == nil || t.First < 0 || t.State == transactions.Open {
		return false
	}
	isRemote := a.expiredBelow <= t.First && t.First < a.leader.Log.LogStartOffset && a.holds(c, t.First)
	isAccountedFor := spans.OverlapsSorted(a.hidden[fmt.Sprint(a.key, producer)], t.First, t.First+1)
	return isRemote && !a.holds(c, t.Marker) && !isAccountedFor
}

// addRemote states the doubt about such a transaction, and asks for the export of a committed one.
func (a *account) addRemote(c *model.Copy, producer int64, t transaction) {
	for b := range a.blocksOf(c.Log, t.First, t.Last+1) {
		isOwn := !b.Summary && b.ProducerID == producer && !b.Control()
		if !isOwn || !hasAny(a.held, &b) || hasAny(a.unproved[a.key], &b) {
			continue
		}
		a.doubt(RemoteOutcome, int64(b.Records))
		if t.State == transactions.Committed {
			a.addUnsaved(c, &b)
		} else {
			a.unproved[a.key].Add(b.Epoch, b.Base, b.Next())
		}
	}
}

// addUnproved notes those batches of a transaction without a marker of its own that the new log lacks or hides.
func (a *account) addUnproved(c *model.Copy, producer int64, t transaction, lacked keep.Holding) {
	end := t.Last + 1
	lister := c
	if c.Log.Lacks(t.First, end, bundle.Batches) != nil && a.holds(c, end-1) {
		lister = a.leader
	}
	isNew := false
	for b := range a.blocksOf(lister.Log, t.First, end) {
		if b.Summary && b.Base <= t.First { // the bundle shows only where the transaction began
			b = block.Block{Base: t.First, Last: t.First, Epoch: c.EpochAt(t.First), ProducerID: producer, ProducerEpoch: t.ProducerEpoch, Records: 1, Attributes: transactional}
		}
		hasRecords := b.Records > 0 && !b.Control() && b.Whole()
		if b.Summary || b.ProducerID != producer || !hasRecords {
			continue
		}
		isGone := hasAny(lacked, &b) || a.isHidden(c, t, &b)
		if isGone && a.outcomeOf(lister.Log, &b) >= unmarked && !a.wasSent(&b) {
			isNew = a.addUnsaved(c, &b) || isNew
		}
	}
	if isNew {
		a.Unproved = lists.AppendNew(a.Unproved, OpenTransaction{a.old.Topic, a.old.Number, t.First})
	}
}

func hasAny(h keep.Holding, b *block.Block) bool {
	return spans.OverlapsSorted(h[b.Epoch], b.Base, b.Next()) || spans.OverlapsSorted(h[keep.AnyEpoch], b.Base, b.Next())
}

// isHidden reports whether the new log has a batch of t without a commit, after a fault that may have taken its marker.
func (a *account) isHidden(c *model.Copy, t transaction, b *block.Block) bool {
	if b.Next() <= a.expiredBelow || !hasAny(a.held, b) {
		return false
	}
	now := a.transactionAt(a.leader.Log, b.ProducerID, b.Base)
	if now.State == transactions.Committed && !now.unlisted {
		return false
	}
	isAbortedAfterFault := now.State == transactions.Aborted &&
		(!txns.IsOwnMarker(a.now, a.leader, now.ended(), b.Base, b.ProducerEpoch) || a.mayHaveCrashed(c, b.Epoch, now.Marker))
	u := a.undecided[a.key]
	awaitsAbort := slices.Contains(a.Open, OpenTransaction{a.now.Topic, a.now.Number, now.First})
	return isAbortedAfterFault || awaitsAbort || u.mayHaveLostMarker(b.ProducerID, t)
}

// mayHaveCrashed reports whether a copy is without a clean shutdown, and its partition had no leader between an epoch and a marker
// of the new log. The copy of a crashed node can look like that of a running one.
func (a *account) mayHaveCrashed(c *model.Copy, epoch int32, marker int64) bool {
	return !c.Log.Partition.LogDir.CleanShutdown && slices.ContainsFunc(a.now.Changes, func(x kraft.Change) bool {
		return x.Leader < 0 && epoch < x.LeaderEpoch && x.LeaderEpoch <= a.leader.EpochAt(marker)
	})
}

// wasSent reports whether a receipt shows that the operator has had all records of a batch sent again.
func (a *account) wasSent(b *block.Block) bool {
	x := lack{receipts: a.receiptsOf(&Gap{Piece: pieceOf(nil, b)})}
	proof, end := x.proofOfOffsets(b.Base, b.Next())
	return proof >= inOtherTopic && end == b.Next()
}

func pieceOf(c *model.Copy, b *block.Block) keep.Piece {
	return keep.Piece{Span: replica.Span{From: b.Base, To: b.Next()}, Epoch: b.Epoch, Copy: c}
}

func (a *account) addDisputed(c *model.Copy, list []disputedValues) {
	for _, x := range lists.Filter(list, func(x disputedValues) bool { return x.dir == c.Dir }) {
		for _, s := range x.values {
			for _, run := range c.Log.Lineage {
				if from, to := max(run.From, s.From), min(run.To, s.To); from < to {
					a.addUnsaved(c, &block.Block{Base: from, Last: to - 1, Epoch: run.Epoch, Records: int32(to - from)})
				}
			}
		}
	}
}

// addUnsaved asks for the export of a batch, unless that is done, given up or impossible. It reports whether no other copy
// has shown that batch before.
func (a *account) addUnsaved(c *model.Copy, b *block.Block) (isNew bool) {
	isNew = !hasAny(a.unproved[a.key], b)
	a.unproved[a.key].Add(b.Epoch, b.Base, b.Next())
	g := Gap{Piece: pieceOf(c, b), Partition: a.old, Evidence: a.evidence, Records: int64(b.Records)}
	hasRecords := func() bool { return g.Copy.Log.Lacks(g.From, g.To, bundle.Records) == nil }
	if !hasRecords() && hasAny(a.held, b) {
		g.Copy = a.leader
	}
	switch {
	case hasAny(a.asked[a.key], b) || a.isExported(&g) || a.Accepts(a.evidence, a.old, &g):
	case g.Copy == a.leader && !hasRecords():
		a.Uncollected = lists.AppendNew(a.Uncollected, Uncollected{a.leader.Broker, *a.leader.Log.Lacks(g.From, g.To, bundle.Records)})
	case g.Copy == a.leader && batchAt(a.leader.Log, b.Base) == nil: // the cleaner has removed it
	case hasRecords():
		a.asked[a.key].Add(g.Epoch, g.From, g.To)
		a.Unsaved = append(a.Unsaved, g)
	}
	return isNew
}

// isExported reports whether an export has the records of a batch, or a receipt shows that one had.
func (a *account) isExported(g *Gap) bool {
	exported := g.To - g.From
	for _, s := range a.Exported[a.old.Name][a.old.TopicID].Lacks(g.From, g.To, g.Epoch) {
		exported -= s.To - s.From
	}
	// A range without a count has only the records of one producer.
	return exported >= g.Records || slices.ContainsFunc(a.receiptsOf(g), func(r *receiptRange) bool {
		return r.Saved == receipt.SavedAll && r.Outcomes[receipt.Uncommitted]+r.Outcomes[receipt.Declined] > 0 && r.Records != nil
	})
}
