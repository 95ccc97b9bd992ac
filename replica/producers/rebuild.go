package producers

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"math"

	"kafsck/batch"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// Rebuilder computes the producer state and the .txnindex entries that Kafka's recovery would write. Create one
// with NewRebuilder. For example:
//
//	100.snapshot     --> NewRebuilder   loads the state at offset 100
//	100.log 200.log  --> Read           applies the batches, and writes each segment's .txnindex
//	                     Snapshot       returns 300.snapshot
//
// Producers never expire here, whereas Kafka forgets those that were idle for a day. Read fails if the producers
// exceed the memory budget (1,048,576 by default).
//
// Sources: ProducerStateManager, ProducerAppendInfo, LogSegment.recover and updateProducerState,
// UnifiedLog.rebuildProducerState.
type Rebuilder struct {
	state *Producers
	from  int64 // batches below this offset are already in the initial snapshot
	// To is the offset of the snapshot to build. Batches at or after it are ignored.
	To int64
}

// NewRebuilder starts from a snapshot that was taken at the offset from. Pass nil and 0 to start without one.
func NewRebuilder(snap *segment.ProducerSnapshot, from int64) (*Rebuilder, error) {
	b := &Rebuilder{state: newProducers(), from: from, To: math.MaxInt64}
	if snap == nil {
		b.from = math.MinInt64
		return b, nil
	}
	if snap.Problem != nil {
		return nil, fmt.Errorf("the snapshot of offset %d: %w", from, snap.Problem)
	}
	for i := range snap.Producers {
		p := b.state.producer(snap.Producers[i].ProducerID)
		if p == nil {
			return nil, tooManyProducers()
		}
		p.ProducerEntry = snap.Producers[i]
		if p.open() {
			p.TxnFirstRecords = p.CurrentTxnFirstOffset
			b.state.began(p)
		}
	}
	b.state.sortOngoing()
	return b, nil
}

func tooManyProducers() error {
	return fmt.Errorf("more than %d producers do not fit in the memory budget; raise it with --memory", maxProducers())
}

// Read applies the batches of a .log that has size bytes. It writes the segment's .txnindex entries to aborted,
// unless that is nil.
//
// It returns a *segment.Unsound, the error of a failed read or write, or ctx's error.
func (b *Rebuilder) Read(ctx context.Context, log io.ReaderAt, size int64, aborted io.Writer) error {
	out := bufio.NewWriter(cmp.Or(aborted, io.Discard))
	err := segment.SoundRuns(ctx, log, size, func(run *segment.Run) error { return b.Add(run, out) })
	if err != nil && err != io.EOF {
		return err
	}
	return out.Flush()
}

// Add is Read for the next batches of a log that the caller reads with segment.SoundRuns. It returns io.EOF at the
// first batch from the offset To on.
func (b *Rebuilder) Add(run *segment.Run, aborted io.Writer) error {
	for i := range run.Sound {
		if err := b.addBatch(&run.Sound[i].Header, run.Sound[i].Pos, run.Raw(i), aborted); err != nil {
			return err
		}
	}
	switch f := run.Odd; {
	case f == nil:
	case f.Kind != segment.Legacy:
		return b.addBatch(&f.Batch.Header, f.Pos, f.Raw, aborted)
	case f.Legacy.Offset >= b.To:
		return io.EOF
	}
	return nil
}

func (b *Rebuilder) addBatch(h *batch.Header, position int64, raw []byte, aborted io.Writer) error {
	if h.BaseOffset >= b.To {
		return io.EOF
	}
	if h.ProducerID < 0 || h.LastOffset() < b.from {
		return nil
	}
	p := b.state.producer(h.ProducerID)
	if p == nil {
		return tooManyProducers()
	}
	if !h.Attributes.Control() {
		b.state.applyData(p, h)
		return nil
	}
	if h.RecordCount == 0 {
		return nil // the cleaner removed the record of this marker
	}
	c, timestamp, ok := watch.Marker(h, raw)
	if !ok {
		return &segment.Unsound{Kind: segment.Batch, Position: position, Err: fmt.Errorf("a control batch of producer %d that is not a transaction marker", h.ProducerID)}
	}
	t := b.state.applyMarker(p, h, &c, timestamp)
	if !t.aborted || t.first < 0 {
		return nil
	}
	_, err := aborted.Write(segment.AppendAbortedTxn(nil, &segment.AbortedTxn{ProducerID: h.ProducerID, FirstOffset: t.first, LastOffset: h.LastOffset(), LastStableOffset: t.lastStable}))
	return err
}

// Snapshot encodes the current state as a .snapshot file.
func (b *Rebuilder) Snapshot() []byte {
	list := make([]segment.ProducerEntry, b.state.table.count)
	for i := range list {
		list[i] = b.state.table.at(i).ProducerEntry
	}
	return segment.AppendSnapshot(nil, list)
}

// Empty reports whether no producer is known.
func (b *Rebuilder) Empty() bool { return b.state.table.count == 0 }

// Open returns the producers that have an open transaction, ordered by the transaction's first offset.
func (b *Rebuilder) Open() []*Producer { return b.state.Open() }
