package producers

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"kafsck/batch"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/block"
	"kafsck/replica/headers"
	"kafsck/replica/readfile"
	"kafsck/replica/walk"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// recorder rebuilds the producer state and the txn index of a log by itself and
// compares them with what Kafka wrote, entry by entry and without any tolerance.
type recorder struct {
	t     *testing.T
	where string
	state *Producers
	seg   int
	snaps []*logdir.File

	txns      map[int][]segment.AbortedTxn // by segment
	producers int                          // entries that were equal
}

func (r *recorder) Begin(seg int) error            { r.seg = seg; return nil }
func (r *recorder) Skip(*logdir.UnreadRange) error { return nil }
func (r *recorder) End(int) error                  { return nil }

func (r *recorder) Message(_, _ int64, h *batch.LegacyHeader) error {
	r.state.advance(h.Offset, h.Offset, false)
	return nil
}

func (r *recorder) Batch(_ int64, h *batch.Header, raw []byte) error {
	for len(r.snaps) > 0 && r.snaps[0].BaseOffset <= h.BaseOffset {
		r.snapshot(r.snaps[0])
		r.snaps = r.snaps[1:]
	}
	r.state.advance(h.BaseOffset, h.LastOffset(), h.RecordCount == h.LastOffsetDelta+1)
	if h.ProducerID < 0 {
		return nil
	}
	p := r.state.producer(h.ProducerID)
	if !h.Attributes.Control() {
		r.state.applyData(p, h)
		return nil
	}
	c, timestamp, ok := watch.Marker(h, raw)
	if !ok {
		return nil
	}
	done := r.state.applyMarker(p, h, &c, timestamp)
	if done.aborted && done.first >= 0 {
		r.txns[r.seg] = append(r.txns[r.seg], segment.AbortedTxn{ProducerID: h.ProducerID, FirstOffset: done.first, LastOffset: h.BaseOffset, LastStableOffset: done.lastStable})
	}
	return nil
}

func (r *recorder) snapshot(f *logdir.File) {
	if !r.state.Complete || r.state.First != 0 || r.state.Next != f.BaseOffset {
		return
	}
	var snap *segment.ProducerSnapshot
	if err := readfile.With(f, func(x rofs.File) (err error) { snap, err = segment.ReadSnapshot(x, f.Size); return err }); err != nil {
		r.t.Fatal(err)
	}
	if snap.Problem != nil {
		r.t.Errorf("%s: %s: %v", r.where, f.Name, snap.Problem)
	}
	left := 0
	for _, p := range r.state.All() { // the records of some clients were a year old when they were written
		if p.open() || f.ModTime.Sub(time.UnixMilli(p.Timestamp)) < 24*time.Hour {
			left++
		}
	}
	if n := len(snap.Producers); n < left || n > len(r.state.All()) {
		r.t.Errorf("%s: %s has %d producers, the log %d of which %d have not expired", r.where, f.Name, n, len(r.state.All()), left)
	}
	for _, e := range snap.Producers {
		p := r.state.Get(e.ProducerID)
		if p == nil || p.ProducerEntry != e {
			r.t.Errorf("%s: %s: got %+v, want %+v", r.where, f.Name, p, e)
		}
		r.producers++
	}
}

// For intact logs, the state rebuilt from the batches equals the entries that Kafka wrote.
func TestProducerStateEqualsKafka(t *testing.T) {
	producers, aborted := 0, 0
	for _, name := range fixture.Names {
		c, err := logdir.DiscoverFS(rofs.FromFS(fixture.Tree(t, name)), "case", logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for p := range c.AllPartitions() {
			segments := slices.DeleteFunc(slices.Clone(p.Segments), func(s *logdir.Segment) bool { return s.Log == nil || s.Suffix != logdir.NoSuffix })
			if p.State != logdir.Live {
				continue
			}
			r := &recorder{t: t, where: name + "/" + p.Dir, state: newProducers(), txns: map[int][]segment.AbortedTxn{}}
			for _, s := range p.Segments {
				if s.Snapshot != nil && s.Suffix == logdir.NoSuffix {
					r.snaps = append(r.snaps, s.Snapshot)
				}
			}
			w := walk.Walker{Segments: segments, Corrector: &headers.Corrector{Segments: segments}, Watchers: []watch.Watcher{r}}
			if err := w.Run(walk.SegmentStart(0), func(*block.Block) bool { return true }); err != nil {
				t.Fatal(err)
			}
			for _, f := range r.snaps {
				r.snapshot(f)
			}
			for i, s := range segments {
				if r.state.Complete && r.state.First == 0 {
					aborted += r.txnIndex(i, s)
				}
			}
			producers += r.producers
		}
	}
	t.Logf("%d producers, %d aborted transactions", producers, aborted)
	if producers < 100 || aborted < 10 {
		t.Errorf("only %d producers and %d aborted transactions were compared", producers, aborted)
	}
}

func (r *recorder) txnIndex(i int, s *logdir.Segment) int {
	var stored []segment.AbortedTxn
	if s.TxnIndex != nil {
		err := readfile.With(s.TxnIndex, func(f rofs.File) error {
			for e, err := range segment.ScanTxnIndex(f, s.TxnIndex.Size) {
				if err != nil {
					return err
				}
				e.Number = 0
				stored = append(stored, e)
			}
			return nil
		})
		if err != nil {
			r.t.Fatal(err)
		}
	}
	if got, want := fmt.Sprint(r.txns[i]), fmt.Sprint(stored); got != want {
		r.t.Errorf("%s: segment %d: txn index\n got %s\nwant %s", r.where, s.BaseOffset, got, want)
	}
	return len(stored)
}

// A transaction that never ends must not keep the later, finished ones in memory.
func TestOpenTransactionIsBounded(t *testing.T) {
	const transactional = 0x10
	s := newProducers()
	s.applyData(s.producer(1), &batch.Header{Attributes: transactional, RecordCount: 1})
	for offset := int64(1); offset < 10000; offset += 2 {
		s.applyData(s.producer(2), &batch.Header{BaseOffset: offset, Attributes: transactional, RecordCount: 1})
		s.applyMarker(s.producer(2), &batch.Header{BaseOffset: offset + 1}, &batch.Control{Type: batch.ControlCommit}, 0)
	}
	if s.LastStableOffset() != 0 || len(s.Open()) != 1 || len(s.ongoing) > 4000 {
		t.Errorf("stable to %d, %d open, %d remembered", s.LastStableOffset(), len(s.Open()), len(s.ongoing))
	}
}
