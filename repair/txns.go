package repair

import (
	"path"
	"slices"

	"kafsck/internal/spans"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/logread"
	"kafsck/replica/transactions"
)

// For Kafka a transaction lasts until its producer's next marker, so dropping a marker changes the outcome:
//
//	offsets     123–131     132–134      135            136–150     151
//	input       data of p   data of q    ABORT of p     data of p   COMMIT of p
//	result      data of p   data of q                   data of p   COMMIT of p    123–131 are committed now
//	result      data of p   data of q                                              p hangs: the last stable offset stays 123
//
// The .txnindex entry is dropped too. With an entry but no marker, a read_committed consumer would skip that
// producer's batches up to its next ABORT or the end of the fetch response (CompletedFetch.abortedProducerIds),
// so it would miss committed records depending on the response size.

// maxTxns bounds the transactions that are listed.
const maxTxns = 1000

// noteChangedTxns lists the transactions whose outcome is changed by the actions whose index is at least before.
// Transactions that an extension leaves open are listed in Plan.AfterCrash.
func (w *dirPlanner) noteChangedTxns(before int) {
	a := w.firstWith(before, func(e plan.Edit) bool {
		return path.Ext(e.File) == ".log" && (e.Op == plan.Compose || e.Op == plan.Remove)
	})
	log := w.log
	if a == nil || w.extended && len(w.lacking) == 0 || log.Txns == nil || !log.Txns.Any() && len(log.Txns.Open) == 0 {
		return
	}
	dropsNoMarker := len(w.lacking) == 0 || a.Kind == plan.CutTail
	if t := log.Txns; !w.readInFull() && dropsNoMarker && (t.AbortedByIndex+t.Doubtful == 0 || w.restoresAllDamage()) {
		return // every transaction ends as it was written, so the rest of the log need not be read
	}
	sources := []*replica.Log{log}
	for _, other := range w.others() {
		sources = append(sources, other.Log)
	}
	from := w.firstAffectedOffset()
	after := assemble.FollowTxns(w.Reader, w.plannedLog(), from, w.end, sources...)
	if after == nil {
		return
	}
	markers := assemble.DamagedMarkers(w.Reader, log)
	var changed []*plan.PlanTxn
	for t := range logread.Each(w.Reader, log.Transactions(w.Ctx)) {
		beginsInResult := t.First >= from && t.Last >= t.First && t.First < w.end
		if x := assemble.ChangedTxn(&t, after, markers); x != nil && beginsInResult && !w.restores(&t) {
			changed = append(changed, x)
		}
	}
	after.CountRecords(changed)
	for _, x := range changed {
		a.Confirm = a.Confirm || x.Records > 0 && x.Now != plan.TxnOpen // records appear or disappear
		if len(a.Transactions) < maxTxns && (x.Records > 0 || x.Now == plan.TxnOpen) {
			a.Transactions = append(a.Transactions, *x)
		}
	}
}

// firstAffectedOffset returns the offset below which no transaction begins that the plan can change. A plan that only shortens
// a log changes the transactions across the new end, so a bundle need not list the batches before those.
func (w *dirPlanner) firstAffectedOffset() int64 {
	hasGap := slices.ContainsFunc(w.lacking, func(s replica.Span) bool { return s.From < w.end })
	onlyShortens := !hasGap && len(w.restored) == 0 && !w.log.HasFlaws()
	if !onlyShortens || !w.log.FromBundle() {
		return 0
	}
	from := w.end
	for t := range logread.Each(w.Reader, w.log.Transactions(w.Ctx)) {
		if t.Across(w.end) {
			from = min(from, t.First)
		}
	}
	return from
}

// restoresAllDamage reports whether every damaged or missing batch is restored, including any markers.
func (w *dirPlanner) restoresAllDamage() bool {
	damage := w.damage()
	return len(damage) > 0 && !slices.ContainsFunc(damage, func(a anomaly.Anomaly) bool { return a.To <= a.From || !spans.Contains(w.restored, a.From, a.To) })
}

// restores reports whether all damage within a transaction is repaired, so that it ends as it was written.
func (w *dirPlanner) restores(t *transactions.Transaction) bool {
	meets := func(s replica.Span) bool { return s.To > t.First && (t.Marker < 0 || s.From <= t.Marker) }
	return !t.FromIndex && slices.ContainsFunc(w.restored, meets) && !slices.ContainsFunc(w.lacking, meets)
}
