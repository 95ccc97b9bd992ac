package actions

import (
	"path"
	"slices"

	"kafsck/internal/logread"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// A marker that goes takes the end of a transaction with it. What becomes of the records before it is up
// to the next marker of the same producer, since for Kafka a transaction goes on until then:
//
//	offsets     123–131     132–134      135            136–150     151
//	input       data of p   data of q    ABORT of p     data of p   COMMIT of p
//	result      data of p   data of q                   data of p   COMMIT of p    123–131 are committed now
//	result      data of p   data of q                                              p hangs: the last stable offset stays 123
//
// The entry of the .txnindex goes as well: indexes are built from the batches that are there. With an entry
// whose marker is missing, a consumer with read_committed drops every batch of that producer up to the next
// ABORT of it or the end of the fetch response (CompletedFetch.abortedProducerIds), so that which
// committed records behind it are passed over would depend on the size of a response.

// maxTxns bounds the transactions that an action tells of.
const maxTxns = 1000

// transactions tells of the transactions that the actions from index before on end otherwise.
func (w *work) transactions(before int) {
	at := -1
	for i := before; i < len(w.Plan.Actions) && at < 0; i++ {
		a := &w.Plan.Actions[i]
		if a.Root == w.t.Index && a.Dir == assemble.DirName(w.dir) && slices.ContainsFunc(a.Edits, func(e plan.Edit) bool {
			return path.Ext(e.File) == ".log" && e.Op == plan.Compose || e.Op == plan.Remove && path.Ext(e.File) == ".log"
		}) {
			at = i
		}
	}
	if at < 0 || w.log.Txns == nil || !w.log.Txns.Any() && len(w.log.Txns.Open) == 0 {
		return
	}
	after, err := assemble.FollowTxns(w.Ctx, w.promised(), w.end)
	if !w.Check(err) || after == nil {
		return
	}
	markers, err := assemble.DamagedMarkers(w.log)
	if !w.Check(err) {
		return
	}
	a := &w.Plan.Actions[at]
	for t := range logread.Each(w.Reader, w.log.Transactions(w.Ctx)) {
		if t.First < 0 || t.Last < t.First || len(a.Transactions) >= maxTxns || w.restores(&t) {
			continue
		}
		x := assemble.ChangedTxn(&t, after, markers)
		if x == nil {
			continue
		}
		if x.Records, err = after.CountRecords(x); !w.Check(err) {
			return
		}
		if x.Records > 0 || x.Now == plan.TxnOpen {
			a.Transactions = append(a.Transactions, *x)
		}
	}
	for i := range a.Transactions {
		if x := &a.Transactions[i]; x.Now != plan.TxnOpen && x.Records > 0 { // records appear, or are hidden
			a.Confirm = true
		}
	}
}

// restores reports whether all that was wrong within a transaction is put right. Then it ends as it was
// written, whatever the damage had made of it.
func (w *work) restores(t *replica.Transaction) bool {
	meets := func(s replica.Span) bool { return s.To > t.First && (t.Marker < 0 || s.From <= t.Marker) }
	return !t.FromIndex && slices.ContainsFunc(w.restored, meets) && !slices.ContainsFunc(w.lacking, meets)
}
