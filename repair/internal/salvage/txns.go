package salvage

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/batch"
	"kafsck/internal/logread"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// txnKey is a transaction as the copies of one line agree on it: by producer and first offset.
type txnKey struct{ producer, from int64 }

// transactions tells which transactions end otherwise in the result than in the copies: a marker that no copy
// has whole is in a gap, and what it ended is up to the producer's next one (see act_txns.go).
//
//	copies     data of p | ABORT of p, damaged | data of p | COMMIT of p
//	result     data of p |         gap         | data of p | COMMIT of p      all of it reads as committed
//
// Without a gap, and with nothing torn behind the end, every marker of the line is in the result; unless damage in
// a compacted log was filled from a copy that was cleaned further.
func (w *salvaging) transactions() {
	if !w.result.txns || len(w.told.Gaps) == 0 && !w.torn && !(w.compacted && len(w.holes) > 0) {
		return
	}
	after, err := assemble.FollowTxns(w.Ctx, w.laid(), w.result.end)
	if !w.Check(err) || after == nil {
		return
	}
	changed := map[txnKey]*plan.PlanTxn{}
	unsure := 0
	w.copiesTxns(after, func(k txnKey, x *plan.PlanTxn) {
		if x == nil {
			return
		}
		o := changed[k]
		switch {
		case o == nil:
			changed[k] = x
		case o.Was == plan.TxnUnknown && x.Was != plan.TxnUnknown:
			*o = *x
		}
	})
	for _, x := range changed {
		if x.Was == plan.TxnUnknown {
			unsure++
		}
	}
	if unsure > 0 && len(w.sources) > 1 { // of another copy the marker may be whole, and the result has it from there
		w.copiesTxns(after, func(k txnKey, x *plan.PlanTxn) {
			if o := changed[k]; x == nil && o != nil && o.Was == plan.TxnUnknown {
				delete(changed, k)
			}
		})
	}
	byProducer := map[int64][]*plan.PlanTxn{}
	for _, x := range changed {
		byProducer[x.ProducerID] = append(byProducer[x.ProducerID], x)
	}
	if len(changed) > 0 {
		w.Check(after.EachDataBatch(func(h *batch.Header) bool {
			for _, x := range byProducer[h.ProducerID] {
				if h.BaseOffset >= x.From && h.BaseOffset < x.To {
					x.Records += int64(max(h.RecordCount, 0))
				}
			}
			return true
		}))
	}
	for _, x := range changed {
		if x.Records > 0 {
			w.told.Transactions = append(w.told.Transactions, *x)
		}
	}
	slices.SortFunc(w.told.Transactions, func(a, b plan.PlanTxn) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.ProducerID, b.ProducerID))
	})
	w.told.TransactionCount = len(w.told.Transactions)
	w.told.Transactions = w.told.Transactions[:min(len(w.told.Transactions), maxOpenTold)]
}

// copiesTxns calls each with the transactions of the copies that begin in the result: x is nil where a copy has
// its end for certain, and the result has the same.
func (w *salvaging) copiesTxns(after *assemble.TxnOutcomes, each func(k txnKey, x *plan.PlanTxn)) {
	for _, s := range w.sources {
		markers, err := assemble.DamagedMarkers(s.copy.Log)
		if !w.Check(err) {
			return
		}
		for t := range logread.Each(w.Reader, s.log.Transactions(w.Ctx)) {
			switch {
			case t.First < 0 || t.Last < t.First || t.Segment < 0 || !s.holds(&replica.Block{Segment: t.Segment, Position: t.Position}):
				continue
			}
			x := assemble.ChangedTxn(&t, after, markers)
			switch {
			case w.compacted || t.GapTo <= t.First || x != nil:
			case t.State == replica.TransactionOpen:
				continue
			default: // the marker may be that of a later one
				x = &plan.PlanTxn{ProducerID: t.ProducerID, ProducerEpoch: t.ProducerEpoch, From: t.First, To: min(t.Last+1, t.GapTo), Was: plan.TxnUnknown,
					Proof: "its marker may have stood at offsets that are missing"}
				x.Now = after.Outcome(x.ProducerID, x.From, x.To)
			}
			if x == nil && t.State == replica.TransactionOpen {
				continue
			}
			each(txnKey{t.ProducerID, t.First}, x)
		}
	}
}

// laid are the segments of the result, by name.
func (w *salvaging) laid() map[string][]assemble.FileRange {
	type name struct {
		root int
		file string
	}
	files := map[name]*logdir.File{}
	for _, x := range w.sources {
		for _, s := range x.log.Segments {
			files[name{x.t.Index, assemble.FilePath(x.log.Partition, s.Log.Name)}] = s.Log
		}
	}
	out := map[string][]assemble.FileRange{}
	for i := range w.result.segments {
		s := &w.result.segments[i]
		at := fmt.Sprintf("%020d.log", s.Base)
		for _, p := range s.Pieces {
			out[at] = append(out[at], assemble.FileRange{File: files[name{p.Root, p.File}], From: p.Position, To: p.Position + p.Length})
		}
	}
	return out
}
