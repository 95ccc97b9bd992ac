package assemble

import (
	"iter"
	"slices"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/logread"
	"kafsck/segment"
)

// TxnOutcomes records how transactions end in a planned log.
type TxnOutcomes struct {
	batches iter.Seq[txnBatch]
	aborted map[int64][]replica.Span // by producer
	open    map[int64]int64          // first offset, by producer
	end     int64
}

// txnBatch is what decides the outcome of a transaction. A bundle has that without the bytes of the batch.
type txnBatch struct {
	isDamaged     bool
	base, next    int64
	producer      int64
	attributes    batch.Attributes
	records       int32
	markerOutcome string // "" unless it is a marker that the cleaner has not emptied
}

func (b *txnBatch) isData() bool { return b.attributes.Transactional() && !b.attributes.Control() }

// FollowTxns replays a planned log up to end, for the transactions that begin at from or later. It returns nil if the log has
// bytes that are not part of a batch. sources are the logs that the plan takes bytes from; only those from bundles are needed.
func FollowTxns(r *logread.Reader, log PlannedLog, from, end int64, sources ...*replica.Log) *TxnOutcomes {
	e := &TxnOutcomes{log.txnBatches(r, replica.Span{From: from, To: end}, sources), map[int64][]replica.Span{}, map[int64]int64{}, end}
	for b := range e.batches {
		first, isOpen := e.open[b.producer]
		switch {
		case b.isDamaged:
			return nil
		case b.base >= end:
		case b.isData() && !isOpen:
			e.open[b.producer] = b.base
		case b.markerOutcome != "":
			delete(e.open, b.producer)
			if isOpen && b.markerOutcome == plan.TxnAborted {
				lists.AppendAt(e.aborted, b.producer, replica.Span{From: first, To: b.next})
			}
		}
	}
	if r.Err() != nil {
		return nil
	}
	return e
}

func (l PlannedLog) txnBatches(r *logread.Reader, needed replica.Span, sources []*replica.Log) iter.Seq[txnBatch] {
	return func(yield func(txnBatch) bool) {
		for _, name := range lists.SortedKeys(l) {
			for _, x := range l[name] {
				batches := readBatches(r, x)
				if source, at := bundledSegment(sources, x.File); source != nil {
					batches = listedBatches(r, x, source, at, needed)
				}
				for b := range batches {
					if !yield(b) {
						return
					}
				}
				if r.Err() != nil {
					return
				}
			}
		}
	}
}

// bundledSegment returns the log that has a file, and the index of its segment, if that log is in a bundle.
func bundledSegment(logs []*replica.Log, file *logdir.File) (*replica.Log, int) {
	for _, l := range logs {
		at := slices.IndexFunc(l.Segments, func(s *logdir.Segment) bool { return s.Log == file })
		if at >= 0 && l.FromBundle() {
			return l, at
		}
	}
	return nil, 0
}

func readBatches(r *logread.Reader, x FileRange) iter.Seq[txnBatch] {
	return func(yield func(txnBatch) bool) {
		for f := range (PlannedLog{"": {x}}).Frames(r) {
			b := txnBatch{isDamaged: f.Damage != nil || (f.Kind != segment.Batch && f.Kind != segment.Legacy)}
			if h := &f.Batch.Header; f.Kind == segment.Batch && !b.isDamaged {
				b = txnBatch{base: h.BaseOffset, next: h.NextOffset(), producer: h.ProducerID, attributes: h.Attributes, records: h.RecordCount}
			}
			if b.attributes.Control() {
				b.markerOutcome = markerType(f.Raw)
			}
			if !yield(b) {
				return
			}
		}
	}
}

func listedBatches(r *logread.Reader, x FileRange, l *replica.Log, at int, needed replica.Span) iter.Seq[txnBatch] {
	from := max(needed.From, l.Segments[at].BaseOffset)
	end := needed.To
	if at+1 < len(l.Segments) {
		end = min(end, l.Segments[at+1].BaseOffset)
	}
	return func(yield func(txnBatch) bool) {
		if from >= end {
			return
		}
		for block := range r.Blocks(l, from, end) {
			isInRange := block.Segment == at && x.From <= block.Position && block.Position < x.To
			if !isInRange {
				continue
			}
			b := txnBatch{isDamaged: !block.Whole(), base: block.Base, next: block.Next(), producer: block.ProducerID, attributes: block.Attributes, records: block.Records}
			if block.Control() && block.Whole() {
				b.markerOutcome = listedMarker(r, l, &block)
			}
			if !yield(b) {
				return
			}
		}
	}
}

func listedMarker(r *logread.Reader, l *replica.Log, block *block.Block) (outcome string) {
	for record := range logread.Each(r, l.RecordsOf(block, new(batch.Decompressor))) {
		if control, err := batch.ParseControl(record.Key, record.Value); err == nil {
			outcome = outcomeOf(control.Type)
		}
	}
	return outcome
}

// outcomeOf returns "" for a control record that is no marker.
func outcomeOf(t batch.ControlType) string {
	switch t {
	case batch.ControlAbort:
		return plan.TxnAborted
	case batch.ControlCommit:
		return plan.TxnCommitted
	}
	return ""
}

// Outcome returns the state of a producer's transactional records at offsets [from, to).
func (e *TxnOutcomes) Outcome(producer, from, to int64) string {
	if first, ok := e.open[producer]; ok && first < to {
		return plan.TxnOpen
	}
	if spans.Overlaps(e.aborted[producer], from, to) {
		return plan.TxnAborted
	}
	return plan.TxnCommitted
}

// CountRecords sets how many records of each transaction are in the planned log.
func (e *TxnOutcomes) CountRecords(list []*plan.PlanTxn) {
	byProducer, end := map[int64][]*plan.PlanTxn{}, int64(0)
	for _, x := range list {
		byProducer[x.ProducerID], end = append(byProducer[x.ProducerID], x), max(end, min(x.To, e.end))
	}
	for b := range e.batches {
		if !b.isData() {
			continue
		}
		if b.base >= end {
			break
		}
		for _, x := range byProducer[b.producer] {
			if b.base >= x.From && b.base < x.To {
				x.Records += int64(max(b.records, 0))
			}
		}
	}
}
