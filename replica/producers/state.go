package producers

import (
	"cmp"
	"slices"
	"sync"

	"kafsck/batch"
	"kafsck/internal/budget"
	"kafsck/replica/block"
	"kafsck/segment"
)

// maxProducers limits how many producers of one log are tracked. At the default memory budget they take about 100
// MB.
func maxProducers() int { return budget.Scale(1 << 20) }

// manyProducers is the total number of producers that logs read in parallel may track. A log that exceeds its
// share must lock largeState first, so only one such log is read at a time. That way maxProducers need not
// shrink as the number of jobs grows.
const manyProducers = 1 << 18

var largeState sync.Mutex

// Producer is Kafka's state for one producer id, with a few extra fields for reports.
type Producer struct {
	segment.ProducerEntry

	// TxnFirstRecords is the base offset of the first non-empty batch of the open transaction, or -1. Empty
	// batches do not count, because the cleaner leaves them after a transaction has ended.
	TxnFirstRecords int64
	// TxnStarted is the timestamp of the open transaction's first batch, in ms.
	TxnStarted int64
	// LastMarker is the offset of the last transaction marker, or -1.
	LastMarker int64

	breaks int64 // the value of Producers.breaks at its last batch; -1 before its first batch
	seen   int32 // number of the last snapshot that listed this producer
	fenced bool  // an older producer epoch has written, so sequence numbers are no longer checked
}

// lastEvent is the offset of the last batch or marker.
func (p *Producer) lastEvent() int64 { return max(p.LastOffset, p.LastMarker) }

// open reports whether a transaction is open.
func (p *Producer) open() bool { return p.CurrentTxnFirstOffset >= 0 }

// Producers is the producer state at one offset, as Kafka's ProducerStateManager would rebuild it from the earlier
// batches. Unlike in Kafka, producers never expire, and batches below the log start offset are included.
type Producers struct {
	// Complete is true if every record since First could be read. In a compacted or damaged log, Kafka may know
	// more about a producer than the remaining batches show.
	Complete bool
	First    int64 // base offset of the first batch, or -1
	Next     int64 // offset after the last batch
	// Overflow is true if there were more producers than the memory budget allows (1,048,576 by default). The
	// additional producers are not tracked.
	Overflow bool

	wentBackwards   bool  // the offsets went backwards somewhere, so at least one base offset is wrong
	breaks          int64 // number of places where a batch may be missing
	table           producerTable
	share           int       // how many producers it may track without locking largeState; 0 means no limit
	holdsLargeState bool      // largeState is locked for this log
	last            *Producer // the producer of the previous batch, to save a lookup
	ongoing         []openTxn // transactions by first offset; may include some that have ended
	head            int       // all transactions before this index in ongoing have ended
	opened          int       // number of open transactions
}

type openTxn struct {
	first int64
	p     *Producer
}

func newProducers() *Producers { return &Producers{Complete: true, First: -1} }

// All returns the producers in the order in which they were first seen.
func (s *Producers) All() []*Producer { return slices.Collect(s.table.all()) }

// Get returns the state of a producer id, nil if it is not known.
func (s *Producers) Get(id int64) *Producer { return s.table.get(id) }

// Open returns the producers that have an open transaction, ordered by the transaction's first offset.
func (s *Producers) Open() (out []*Producer) {
	for _, t := range s.ongoing[s.head:] {
		if t.p.CurrentTxnFirstOffset == t.first {
			out = append(out, t.p)
		}
	}
	slices.SortStableFunc(out, func(a, b *Producer) int { return cmp.Compare(a.CurrentTxnFirstOffset, b.CurrentTxnFirstOffset) })
	return slices.Compact(out)
}

// LastStableOffset returns the first offset of the oldest open transaction or, if none is open, the offset after
// the last batch. Kafka also limits it to the high watermark, but this method does not.
func (s *Producers) LastStableOffset() int64 {
	if t := s.oldestOpen(nil); t != nil {
		return t.first
	}
	return s.Next
}

// oldestOpen returns the oldest open transaction, ignoring that of the producer except. It returns nil if there is
// none.
func (s *Producers) oldestOpen(except *Producer) *openTxn {
	for s.head < len(s.ongoing) && s.ongoing[s.head].over() {
		s.head++
	}
	for i := s.head; i < len(s.ongoing); i++ {
		if t := &s.ongoing[i]; !t.over() && t.p != except {
			return t
		}
	}
	return nil
}

// began records a new transaction. It also removes ended transactions once they make up most of the list.
func (s *Producers) began(p *Producer) {
	s.opened++
	if len(s.ongoing) > 2*s.opened+1024 {
		s.ongoing, s.head = slices.DeleteFunc(s.ongoing, func(t openTxn) bool { return t.over() }), 0
	}
	s.ongoing = append(s.ongoing, openTxn{p.CurrentTxnFirstOffset, p})
}

// sortOngoing restores the order of ongoing after loading a snapshot, whose entries are unordered.
func (s *Producers) sortOngoing() {
	slices.SortFunc(s.ongoing, func(a, b openTxn) int { return cmp.Compare(a.first, b.first) })
}

func (t *openTxn) over() bool { return t.p.CurrentTxnFirstOffset != t.first }

// completed describes a transaction that a marker has ended, like Kafka's CompletedTxn.
type completed struct {
	first, firstRecords int64 // -1 if the log has no such batch
	last                int64 // the last offset of the producer's batches, or -1
	aborted             bool
	lastStable          int64
}

// advance records the offsets of a batch, whether or not it has a producer id. hasAllRecords is false for a
// compacted batch.
func (s *Producers) advance(base, last int64, hasAllRecords bool) {
	if s.First < 0 {
		s.First, s.Next = base, base
	}
	s.wentBackwards = s.wentBackwards || base < s.Next
	if base != s.Next {
		s.breaks++
	}
	if base != s.Next || !hasAllRecords {
		s.Complete = false
	}
	s.Next = max(s.Next, block.AddOffset(last, 1))
}

// producer returns the state for a producer id, and creates it if necessary. It returns nil if maxProducers is
// reached.
func (s *Producers) producer(id int64) *Producer {
	if s.last != nil && s.last.ProducerID == id {
		return s.last
	}
	p := s.table.get(id)
	if p == nil {
		if s.table.count >= maxProducers() {
			s.Overflow = true
			return nil
		}
		if s.table.count+1 == s.share && !s.holdsLargeState {
			largeState.Lock()
			s.holdsLargeState = true
		}
		p = s.table.add(Producer{ProducerEntry: segment.ProducerEntry{ProducerID: id, ProducerEpoch: -1, LastSequence: -1, LastOffset: -1, Timestamp: -1, CoordinatorEpoch: -1, CurrentTxnFirstOffset: -1}, TxnFirstRecords: -1, TxnStarted: -1, LastMarker: -1, breaks: -1})
	}
	s.last = p
	return p
}

// unlockLargeState lets the next log with many producers continue.
func (s *Producers) unlockLargeState() {
	if s.holdsLargeState {
		s.holdsLargeState = false
		largeState.Unlock()
	}
}

// applyData updates a producer with a data batch, like Kafka's ProducerAppendInfo.appendDataBatch and
// ProducerStateEntry.addBatch.
func (s *Producers) applyData(p *Producer, h *batch.Header) {
	p.newEpoch(h.ProducerEpoch)
	p.breaks = s.breaks
	p.LastSequence, p.LastOffset, p.OffsetDelta, p.Timestamp = h.LastSequence(), h.LastOffset(), h.LastOffsetDelta, h.MaxTimestamp
	if !h.Attributes.Transactional() {
		return
	}
	if !p.open() {
		p.CurrentTxnFirstOffset, p.TxnFirstRecords, p.TxnStarted = h.BaseOffset, -1, h.MaxTimestamp
		s.began(p)
	}
	if p.TxnFirstRecords < 0 && h.RecordCount > 0 {
		p.TxnFirstRecords = h.BaseOffset
	}
}

// newEpoch forgets the producer's last batch when its epoch changes, like Kafka's
// ProducerStateEntry.maybeUpdateProducerEpoch. With transaction version 2, every marker changes the epoch.
func (p *Producer) newEpoch(epoch int16) {
	if p.ProducerEpoch != epoch {
		p.ProducerEpoch, p.LastSequence, p.LastOffset, p.OffsetDelta = epoch, -1, -1, 0
	}
}

// applyMarker ends a producer's transaction. It follows Kafka's ProducerAppendInfo.appendEndTxnMarker,
// ProducerStateEntry.update and ProducerStateManager.lastStableOffset.
func (s *Producers) applyMarker(p *Producer, h *batch.Header, c *batch.Control, timestamp int64) completed {
	done := completed{first: p.CurrentTxnFirstOffset, firstRecords: p.TxnFirstRecords, last: p.LastOffset, aborted: c.Type == batch.ControlAbort}
	if p.open() {
		s.opened--
	}
	p.newEpoch(h.ProducerEpoch)
	p.CurrentTxnFirstOffset, p.TxnFirstRecords, p.TxnStarted = -1, -1, -1
	p.CoordinatorEpoch, p.Timestamp, p.LastMarker = c.CoordinatorEpoch, timestamp, h.BaseOffset
	if done.aborted {
		done.lastStable = block.AddOffset(h.BaseOffset, 1)
		if t := s.oldestOpen(p); t != nil {
			done.lastStable = t.first
		}
	}
	return done
}

// LastOffsets returns, for each producer, its id and the offset of its last batch or marker.
func LastOffsets(s *Producers) (list [][2]int64) {
	for p := range s.table.all() {
		list = append(list, [2]int64{p.ProducerID, p.lastEvent()})
	}
	return list
}
