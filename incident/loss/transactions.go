package loss

import (
	"errors"
	"fmt"
	"math"
	"time"

	"kafsck/batch"
	"kafsck/diff"
	"kafsck/format/internaltopic"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/segment"
)

// inTransaction is a run of lost records of one copy that one producer wrote with one epoch in
// one transaction.
type inTransaction struct {
	span     replica.Span
	producer int64
	epoch    int16
	firstMs  int64 // the timestamps of its first and last batch, by the producer's clock; -1 if unknown
	lastMs   int64
	// marker is the offset at which the transaction ends in this copy, or -1.
	marker, markerMs int64
	committed        bool
}

// transactionWitness finds the lost records of each holder that belong to a transaction which
// its coordinator completed with a commit.
func (j *Finder) transactionWitness(holders []*model.Copy, gone map[int][]diff.Gone) (commitment.Witness, error) {
	w := &commitment.Transactions{}
	if j.isInternalTopic() || j.inc.Options.DivergencesOnly {
		return nil, nil
	}
	for _, h := range holders {
		runs, err := j.transactionRuns(h, gone[h.Index])
		if err != nil {
			return nil, err
		}
		for x := range lists.Pointers(runs) {
			t, how, ok := j.completeCommit(x)
			if !ok {
				continue
			}
			r := commitment.TransactionRun{From: x.span.From, To: x.span.To, Copy: h.Index,
				Claim:  fmt.Sprintf("they belong to a committed transaction of %s (producer id %d, epoch %d; matched %s); the coordinator wrote CompleteCommit, so all in-sync replicas had the commit markers", t.TransactionalID, t.ProducerID, x.epoch, how),
				Source: fmt.Sprintf("%s, __transaction_state-%d offset %d", t.Last.File, t.Last.Partition, t.Last.Offset)}
			last := lists.LastOrNil(w.Runs)
			adjoins := last != nil && last.Copy == r.Copy && last.To == r.From
			if adjoins && last.Claim == r.Claim && last.Source == r.Source {
				last.To = r.To
				continue
			}
			w.Runs = append(w.Runs, r)
		}
	}
	if len(w.Runs) == 0 {
		return nil, nil
	}
	return w, nil
}

// transactionRuns lists the runs of transactional records in a copy's lost ranges, with the marker that ends each. It
// skips producers that __transaction_state does not know.
func (j *Finder) transactionRuns(h *model.Copy, gone []diff.Gone) (runs []inTransaction, err error) {
	for _, g := range gone {
		for b, err := range h.Blocks(g.From, g.To) {
			if err != nil {
				return nil, err
			}
			hasProducer := b.Whole() && !b.Legacy && b.ProducerID >= 0
			isTransactionalData := b.Attributes.Transactional() && !b.Attributes.Control()
			if !hasProducer || !isTransactionalData || len(j.loggedOf(b.ProducerID)) == 0 {
				continue
			}
			if last := lists.LastOrNil(runs); last != nil {
				if last.span.To == b.Base && last.producer == b.ProducerID && last.epoch == b.ProducerEpoch {
					last.span.To, last.lastMs = b.Next(), b.MaxTimestamp
					continue
				}
			}
			runs = append(runs, inTransaction{span: replica.Span{From: b.Base, To: b.Next()}, producer: b.ProducerID, epoch: b.ProducerEpoch,
				firstMs: b.MaxTimestamp, lastMs: b.MaxTimestamp, marker: -1})
		}
	}
	if len(runs) == 0 {
		return nil, nil
	}
	return runs, findMarkers(h.Content(), runs)
}

// findMarkers ends each run with the next marker of its producer. runs are in offset order.
func findMarkers(c diff.Content, runs []inTransaction) error {
	open, d := map[int64][]*inTransaction{}, new(batch.Decompressor)
	for b, err := range c.Blocks(runs[0].span.From, math.MaxInt64) {
		allHaveEnded := len(runs) == 0 && len(open) == 0
		if err != nil || allHaveEnded {
			return err
		}
		for ; len(runs) > 0 && runs[0].span.From <= b.Base; runs = runs[1:] {
			lists.AppendAt(open, runs[0].producer, &runs[0])
		}
		if !b.Whole() || b.Summary {
			clear(open) // it may have been any producer's marker
		}
		if !b.Control() || len(open[b.ProducerID]) == 0 {
			continue
		}
		for r, err := range c.Records(&b, d) {
			if _, failed := errors.AsType[*segment.ReadError](err); failed {
				return err
			}
			marker, err := batch.ParseControl(r.Key, r.Value)
			for _, x := range open[b.ProducerID] {
				x.marker, x.markerMs, x.committed = b.Base, b.MaxTimestamp, err == nil && marker.Type == batch.ControlCommit
			}
			delete(open, b.ProducerID)
		}
	}
	return nil
}

// loggedOf returns the transactions of a producer id in __transaction_state.
func (j *Finder) loggedOf(producer int64) []topics.LoggedTransaction {
	if j.byProducer == nil {
		j.byProducer = map[int64][]topics.LoggedTransaction{}
		if j.TransactionLog(j.ctx).Dropped > 0 {
			j.notChecked("__transaction_state has too many transactions to keep in memory")
		}
	}
	list, known := j.byProducer[producer]
	if !known {
		list = j.TransactionLog(j.ctx).ByProducer(j.p.Cluster, producer)
		j.byProducer[producer] = list
	}
	return list
}

// completeCommit finds the completed transaction of a run of records, and says how they were matched. With
// transaction.version 2 the producer epoch identifies it: the Ongoing state has that of the records, later
// states and the marker the next one (KIP-890). Before that, transactions share an epoch and are matched
// by time:
//
//	Ongoing ──── batches ──── PrepareCommit ── marker ── CompleteCommit
//	StartMs      producer's                    leader's  Last.TimeMs
//
// The marker has a broker's clock and takes precedence. The state's UpdateMs is set before the markers are
// sent (TransactionMetadata.prepareComplete).
func (j *Finder) completeCommit(x *inTransaction) (t topics.LoggedTransaction, how string, ok bool) {
	if x.marker >= 0 && !x.committed {
		return t, "", false
	}
	for _, t := range j.loggedOf(x.producer) {
		if t.Status != internaltopic.TransactionCompleteCommit || !t.Has(j.p.Topic, j.p.Number) {
			continue
		}
		switch {
		case t.FirstEpoch == x.epoch && t.ProducerEpoch == x.epoch+1:
			return t, "by its unique producer epoch", true
		case x.epoch != t.ProducerEpoch || t.FirstEpoch != x.epoch || t.StartMs < 0:
			continue
		case x.marker >= 0:
			if t.StartMs <= x.markerMs && x.markerMs <= t.Last.TimeMs {
				return t, fmt.Sprintf("by the time of the marker at offset %d", x.marker), true
			}
		case t.StartMs <= x.firstMs && x.lastMs <= t.UpdateMs:
			return t, "by the records' timestamps, " + time.UnixMilli(x.firstMs).UTC().Format("2006-01-02 15:04:05.000Z") + ", which come from the producer's clock", true
		}
	}
	return t, "", false
}
