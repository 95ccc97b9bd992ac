package producers

import (
	"fmt"
	"math"
	"time"

	"kafsck/internal/budget"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/readfile"
	"kafsck/replica/watch"
	"kafsck/segment"
)

const (
	// producerExpiry is the default of producer.id.expiration.ms. A broker may forget a producer that is idle for
	// longer.
	producerExpiry = 24 * time.Hour
	// shortestExpiry is the lowest value of that setting that is allowed for. The log's files do not show it.
	shortestExpiry = 5 * time.Second
	// maxCompared bounds the work on a log with many producers and many snapshots.
	maxCompared = 1 << 27
)

// snapshotQueue holds the .snapshot files that remain to be checked, ordered by offset.
type snapshotQueue struct {
	at       int64 // offset of the next snapshot to compare, or math.MaxInt64
	list     []*logdir.File
	compared int64 // number of producers compared so far
	number   int32 // number of the current snapshot, starting at 1
}

// collect queues the snapshots that belong to the log. For a directory's own log these are the files without a
// suffix. For segments that were set aside they are the files with a suffix, such as .deleted.
func (q *snapshotQueue) collect(l *watch.Log) {
	q.at = math.MaxInt64
	if l.OwnsDirectory {
		q.list = l.Snapshots()
		q.next()
		return
	}
	for _, s := range l.Segments {
		if s.Snapshot != nil && logdir.SuffixOf(s.Snapshot.Name) != logdir.NoSuffix {
			q.list = append(q.list, s.Snapshot)
		}
	}
}

func (q *snapshotQueue) next() {
	q.at = math.MaxInt64
	if len(q.list) > 0 {
		q.at = q.list[0].BaseOffset
	}
}

// checkUpTo checks the queued snapshots up to the offset last. It must be called before the batch with that offset
// changes the state.
func (q *snapshotQueue) checkUpTo(w *Watcher, last int64) error {
	for len(q.list) > 0 && q.at <= last {
		f := q.list[0]
		q.list = q.list[1:]
		q.next()
		if err := w.checkSnapshot(f, startsSegment(w.Log, f.BaseOffset)); err != nil {
			return err
		}
	}
	return nil
}

// checkRest checks the snapshots that remain after the last batch. Those beyond the log end, and those of segments
// that were set aside, are only decoded, because the batches that they describe are not available.
func (q *snapshotQueue) checkRest(w *Watcher) error {
	for len(q.list) > 0 {
		f := q.list[0]
		q.list = q.list[1:]
		ends := f.BaseOffset == w.state.Next || startsSegment(w.Log, f.BaseOffset)
		if err := w.checkSnapshot(f, q.at != math.MaxInt64 && ends); err != nil {
			return err
		}
	}
	return nil
}

// startsSegment reports whether a segment starts at an offset. Kafka takes snapshots there and at the log
// end. A snapshot at any other offset is a leftover, and the batches that it describes may be gone.
func startsSegment(l *watch.Log, offset int64) bool {
	return len(logdir.SegmentsAt(l.Segments, offset)) > 0
}

// checkSnapshot decodes a snapshot. If compare is true, the current state must be the one at the snapshot's
// offset, and the two are compared.
func (w *Watcher) checkSnapshot(f *logdir.File, compare bool) error {
	q := &w.snaps
	q.number++
	limit := int64(budget.Scale(maxCompared))
	compare = compare && q.compared <= limit && !w.state.wentBackwards
	c := snapshotComparison{w: w, file: f, oldestMs: math.MaxInt64}
	var snap *segment.ProducerSnapshot
	err := readfile.With(f, func(r rofs.File) error {
		var err error
		snap, err = segment.WalkSnapshot(r, f.Size, func(e segment.ProducerEntry) {
			if compare {
				c.entry(&e)
			}
		})
		return err
	})
	if err != nil {
		return err
	}
	log := w.Log
	if p := snap.Problem; p != nil {
		if p.Limit() {
			log.NotCompared(w.seg, f, p.Position, p.Error())
			log.SkipCheck(f.Path, watch.SnapshotTooLarge(p))
			return nil
		}
		a := w.newAnomaly(anomaly.SnapshotMalformed)
		a.File, a.Position, a.Length = f, p.Position, max(f.Size-p.Position, 0)
		a.Want, a.Got, a.Detail = p.Want, p.Got, p.Kind
		log.Anomalies.Add(a)
		return nil
	}
	if !compare {
		return nil
	}
	if q.compared += int64(c.entries + w.state.table.count); q.compared > limit {
		log.NotCompared(w.seg, f, 0, "the snapshots list too many producers, so this one and the later ones were not compared with the log")
		log.SkipCheck(f.Path, "the snapshots list too many producers, so this one and the later ones were not compared with the log")
		return nil
	}
	if w.state.Overflow {
		log.NotCompared(w.seg, f, 0, fmt.Sprintf("the log has more than %d producers", maxProducers()))
		q.compared = limit + 1
		return nil
	}
	c.finish()
	return nil
}

// snapshotComparison compares a snapshot's entries with the state while the file is being decoded. The differences
// are reported only if the file turns out to be intact.
type snapshotComparison struct {
	w       *Watcher
	file    *logdir.File
	entries int
	// oldestMs is the last timestamp of the listed producer that would expire first.
	oldestMs int64
	wrong    []anomaly.Anomaly
}

func (c *snapshotComparison) entry(e *segment.ProducerEntry) {
	if e.CurrentTxnFirstOffset < 0 {
		c.oldestMs = min(c.oldestMs, e.Timestamp)
	}
	position := segment.ProducerPos(c.entries)
	if c.entries++; len(c.wrong) == watch.MaxBadEntries {
		return
	}
	w := c.w
	p := w.state.Get(e.ProducerID)
	field, want, got := w.contradiction(e, p, c.file.BaseOffset)
	if p != nil {
		if p.seen == w.snaps.number {
			field, want, got = "twice", "one entry", "another one"
		}
		p.seen = w.snaps.number
	}
	if field != "" {
		c.add(position, segment.SnapshotEntrySize, e, field, want, got)
	}
}

func (c *snapshotComparison) add(position, length int64, p *segment.ProducerEntry, field, want, got string) {
	a := c.w.newAnomaly(anomaly.SnapshotContent)
	a.File, a.Position, a.Length = c.file, position, length
	if p.HasBatch() {
		a.From, a.To = p.FirstOffset(), block.AddOffset(p.LastOffset, 1)
	}
	a.Want, a.Got, a.Detail = want, got, fmt.Sprintf("producer %d: %s", p.ProducerID, field)
	c.wrong = append(c.wrong, a)
}

// finish looks for producers that are missing from the snapshot, and then reports all differences.
func (c *snapshotComparison) finish() {
	w, f := c.w, c.file
	for p := range w.state.table.all() {
		inRange := p.lastEvent() >= w.floor && p.lastEvent() < f.BaseOffset
		isMissing := p.seen != w.snaps.number && inRange && !c.expired(p)
		if isMissing && len(c.wrong) < watch.MaxBadEntries {
			c.add(f.Size, 0, &p.ProducerEntry, "missing", fmt.Sprintf("an entry, because the producer wrote at offset %d", p.lastEvent()), "none")
		}
	}
	for _, a := range c.wrong {
		w.Anomalies.Add(a)
	}
	if len(c.wrong) == watch.MaxBadEntries {
		w.NotCompared(w.seg, f, c.wrong[watch.MaxBadEntries-1].Position, fmt.Sprintf("the check stopped after %d wrong producers", watch.MaxBadEntries))
	}
}

// expired reports whether the broker may have forgotten a producer before it wrote the snapshot. If the file has
// no modification time, or one long before the producer's last batch, which cannot be true, the answer is yes.
func (c *snapshotComparison) expired(p *Producer) bool {
	if p.open() {
		// A producer with an open transaction never expires. But in an incomplete log, the transaction may only
		// appear open because its marker is gone.
		return !c.w.state.Complete
	}
	idle := c.file.ModTime.Sub(time.UnixMilli(p.Timestamp))
	// Producers expire in the order of their timestamps, so an older one in the snapshot rules out a shorter setting.
	fitsShorterExpiry := idle >= shortestExpiry && p.Timestamp < c.oldestMs
	return idle <= -producerExpiry || idle >= producerExpiry || fitsShorterExpiry
}

// contradiction compares a snapshot entry with p, the state rebuilt from the batches. p is nil if the log has no
// batch of that producer. The result names the first field that is wrong, and is empty if the entry may be right.
func (w *Watcher) contradiction(e *segment.ProducerEntry, p *Producer, offset int64) (field, want, got string) {
	s := w.state
	// The state is exact only if the batches end at the snapshot's offset. A gap or a wrong base offset prevents
	// that.
	complete := s.Complete && (s.First < 0 || s.Next == offset)
	floor := max(s.First, w.floor) // batches below this offset are gone, or are ignored by recovery
	if s.First < 0 {
		floor = offset
	}
	show := func(v int64) string { return fmt.Sprint(v) }
	switch {
	case e.LastOffset >= offset:
		return "last offset", "below the snapshot's own offset " + show(offset), show(e.LastOffset)
	case e.CurrentTxnFirstOffset >= offset:
		return "transaction's first offset", "below the snapshot's own offset " + show(offset), show(e.CurrentTxnFirstOffset)
	case p == nil:
		if complete && e.LastOffset >= floor {
			return "last offset", "a batch of the producer", show(e.LastOffset) + ", which another producer wrote"
		}
		return "", "", ""
	case p.lastEvent() >= offset:
		return "", "", ""
	case !complete:
		// Compaction preserves the producer epoch, sequence numbers and offsets of the batches that remain.
		if e.ProducerEpoch != p.ProducerEpoch || !p.HasBatch() || !e.HasBatch() {
			return "", "", ""
		}
		if e.LastOffset < p.LastOffset {
			return "last offset", "at least " + show(p.LastOffset), show(e.LastOffset)
		}
		if e.LastOffset == p.LastOffset && e.LastSequence != p.LastSequence {
			return "last sequence", show(int64(p.LastSequence)), show(int64(e.LastSequence))
		}
		if e.LastOffset == p.LastOffset && e.OffsetDelta != p.OffsetDelta {
			return "offset delta", show(int64(p.OffsetDelta)), show(int64(e.OffsetDelta))
		}
		return "", "", ""
	case p.lastEvent() < floor:
		return "", "", ""
	case e.ProducerEpoch != p.ProducerEpoch:
		return "producer epoch", show(int64(p.ProducerEpoch)), show(int64(e.ProducerEpoch))
	case e.LastOffset != p.LastOffset && (p.LastOffset >= floor || e.LastOffset >= floor):
		return "last offset", show(p.LastOffset), show(e.LastOffset)
	case e.LastOffset == p.LastOffset && e.LastSequence != p.LastSequence:
		return "last sequence", show(int64(p.LastSequence)), show(int64(e.LastSequence))
	case e.LastOffset == p.LastOffset && e.OffsetDelta != p.OffsetDelta:
		return "offset delta", show(int64(p.OffsetDelta)), show(int64(e.OffsetDelta))
	case e.Timestamp != p.Timestamp:
		return "timestamp", show(p.Timestamp), show(e.Timestamp)
	case e.CoordinatorEpoch != p.CoordinatorEpoch && p.LastMarker >= floor:
		return "coordinator epoch", show(int64(p.CoordinatorEpoch)), show(int64(e.CoordinatorEpoch))
	case e.CurrentTxnFirstOffset != p.CurrentTxnFirstOffset && (e.CurrentTxnFirstOffset < 0 && p.CurrentTxnFirstOffset >= floor || e.CurrentTxnFirstOffset >= floor || p.LastMarker >= floor):
		return "transaction's first offset", show(p.CurrentTxnFirstOffset), show(e.CurrentTxnFirstOffset)
	}
	return "", "", ""
}
