package salvage

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/internal/lists"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica/block"
	"kafsck/replica/logread"
	"kafsck/replica/transactions"
)

// txnKey identifies a transaction across copies.
type txnKey struct{ producer, from int64 }

// listOpenTxns lists the transactions without a marker in the result, and whether the marker may have been in a later
// gap.
func (w *partitionBuilder) listOpenTxns() {
	r := &w.SalvagedPartition
	for _, t := range w.result.open {
		t.Gap = len(r.Gaps) > 0 && t.From < lists.Last(r.Gaps).To
		r.Open = append(r.Open, t)
	}
	lists.SortBy(r.Open, func(a plan.OpenTxn) int64 { return a.From })
	r.OpenCount, r.Ended = len(r.Open), w.result.ended
	r.Open = lists.Head(r.Open, maxListedTxns)
}

// listChangedTxns lists the transactions whose outcome differs from that in the copies. If a marker is intact in no
// copy, the producer's next marker decides the outcome.
//
//	copies     data of p | ABORT of p, damaged | data of p | COMMIT of p
//	result     data of p |         gap         | data of p | COMMIT of p      all of it reads as committed
//
// A marker can only be missing in a gap, in a torn tail, or where damage was filled from a more compacted copy.
func (w *partitionBuilder) listChangedTxns() {
	if !w.result.txns || len(w.Gaps) == 0 && !w.torn && !(w.compacted && len(w.holes) > 0) {
		return
	}
	log := assemble.PlannedLog{}
	for _, s := range w.result.segments {
		log[assemble.LogName(s.Base)] = w.Ranges(s.Pieces)
	}
	after := assemble.FollowTxns(w.Reader, log, 0, w.result.end)
	if after == nil {
		return
	}
	changed, unsure := map[txnKey]*plan.PlanTxn{}, false
	w.eachSourceTxn(after, func(k txnKey, x *plan.PlanTxn) {
		if o := changed[k]; x != nil && (o == nil || o.Unsure() && !x.Unsure()) {
			changed[k], unsure = x, unsure || x.Unsure()
		}
	})
	if unsure && len(w.sources) > 1 { // the result may have the marker from another copy
		w.eachSourceTxn(after, func(k txnKey, x *plan.PlanTxn) {
			if o := changed[k]; x == nil && o != nil && o.Unsure() {
				delete(changed, k)
			}
		})
	}
	after.CountRecords(slices.Collect(maps.Values(changed)))
	for _, x := range changed {
		if x.Records > 0 {
			w.Transactions = append(w.Transactions, *x)
		}
	}
	slices.SortFunc(w.Transactions, func(a, b plan.PlanTxn) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	w.TransactionCount = len(w.Transactions)
	w.Transactions = lists.Head(w.Transactions, maxListedTxns)
}

// eachSourceTxn visits the copies' transactions whose first batch is in the result. x is nil if the outcome is
// certainly unchanged.
func (w *partitionBuilder) eachSourceTxn(after *assemble.TxnOutcomes, each func(k txnKey, x *plan.PlanTxn)) {
	for _, s := range w.sources {
		markers := assemble.DamagedMarkers(w.Reader, s.Copy.Log)
		for t := range logread.Each(w.Reader, s.Transactions(w.Ctx)) {
			if t.First < 0 || t.Last < t.First || t.Segment < 0 || !s.holds(&block.Block{Segment: t.Segment, Position: t.Position}) {
				continue
			}
			x := assemble.ChangedTxn(&t, after, markers)
			switch {
			case w.compacted || t.GapTo <= t.First || x != nil:
			case t.State == transactions.Open:
				continue
			default: // the marker may belong to a later transaction
				x = &plan.PlanTxn{ProducerID: t.ProducerID, ProducerEpoch: t.ProducerEpoch, From: t.First, To: min(t.Last+1, t.GapTo), Was: plan.TxnUnknown,
					Proof: "its marker may have been at the missing offsets"}
				x.Now = after.Outcome(x.ProducerID, x.From, x.To)
			}
			if x == nil && t.State == transactions.Open {
				continue
			}
			each(txnKey{t.ProducerID, t.First}, x)
		}
	}
}
