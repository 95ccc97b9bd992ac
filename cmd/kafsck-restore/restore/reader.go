package restore

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"
	"sync"
	"time"

	"kafsck/batch"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/cmd/kafsck-restore/match"
	"kafsck/records/receipt"
)

// observer receives the records and markers of a live log.
type observer interface {
	Observe(*match.Live)
	ObserveMarker(producerID int64, commit bool)
}

// reader passes each record of a live log to package match exactly once.
type reader struct {
	log      *cluster.Log
	observer observer
	progress *Progress
	position int64 // the next offset to read
	// deletedBelow is the log start offset, if retention overtook the reader.
	deletedBelow int64
	// gapEnd is the offset after the last one that had no record.
	gapEnd int64
	// sequences are the next sequence numbers of our two producer ids.
	sequences map[int64]int32
	// epochs are the leader epochs of the batches that were read.
	epochs []receipt.EpochRange
}

func newReader(log *cluster.Log, records *match.Partition, from int64, producers []cluster.Producer, progress *Progress) reader {
	r := reader{log: log, observer: records, progress: progress, position: from, sequences: map[int64]int32{records.Writer: 0, records.Rewriter: 0}}
	// The leader's producer state also covers batches that are below the fork or already deleted.
	for _, p := range producers {
		r.advance(p.ID, p.LastSequence)
	}
	return r
}

// advance notes the last sequence number of a batch in the log, if the producer id is ours.
func (r *reader) advance(producerID int64, last int32) {
	if _, ours := r.sequences[producerID]; ours {
		r.sequences[producerID] = batch.IncrementSequence(last, 1)
	}
}

// readTo reads at least up to offset end, and waits for the high watermark to reach it.
func (r *reader) readTo(ctx context.Context, end int64, patience time.Duration) error {
	for moved := time.Now(); r.position < end; {
		before := r.position
		if _, err := r.readOnce(ctx); err != nil {
			return err
		}
		if r.position > before {
			moved = time.Now()
			continue
		}
		if time.Since(moved) > patience {
			return fmt.Errorf("the leader does not serve offsets %d to %d; if they are not replicated yet, start the partition's other replicas", r.position, end-1)
		}
		if err := cluster.Pause(ctx, min(time.Since(moved)+time.Millisecond, 200*time.Millisecond)); err != nil {
			return err
		}
		// A new leader may lack the records that the old one had not replicated.
		_, logEnd, err := r.log.Bounds(ctx, true)
		if err != nil {
			return err
		}
		if logEnd < r.position {
			return cluster.ErrTruncated
		}
		end = min(end, logEnd)
	}
	return nil
}

// catchUp reads up to the high watermark.
func (r *reader) catchUp(ctx context.Context, patience time.Duration) error {
	highWatermark, err := r.readOnce(ctx)
	if err != nil {
		return err
	}
	return r.readTo(ctx, highWatermark, patience)
}

func (r *reader) readOnce(ctx context.Context) (highWatermark int64, err error) {
	got, err := r.log.Fetch(ctx, r.position)
	if err != nil {
		return 0, err
	}
	if got.From > r.position {
		r.position, r.deletedBelow, r.gapEnd = got.From, got.From, got.From
	}
	var count int64
	defer func() { r.progress.Compared.Add(count) }()
	for b, err := range batchesOf(got.Batches) {
		if err != nil {
			return 0, fmt.Errorf("the live log cannot be read at offset %d: %w", r.position, err)
		}
		if b.next <= r.position {
			continue
		}
		next := r.position
		for record, err := range b.records {
			if err != nil {
				return 0, fmt.Errorf("the live log cannot be read at offset %d: %w", r.position, err)
			}
			if record.Offset >= r.position {
				r.observe(&b, record)
				r.noteGap(next, record.Offset)
				next = record.Offset + 1
				count++
			}
		}
		r.noteGap(next, b.next)
		r.advance(b.ProducerID, b.LastSequence())
		r.noteEpoch(&b)
		r.position = b.next
	}
	return got.HighWatermark, nil
}

func (r *reader) noteGap(from, to int64) {
	if from < to {
		r.gapEnd = to
	}
}

func (r *reader) noteEpoch(b *liveBatch) {
	last := len(r.epochs) - 1
	switch {
	case b.PartitionLeaderEpoch < 0:
	case last >= 0 && r.epochs[last].Epoch == b.PartitionLeaderEpoch:
		r.epochs[last].To = b.next
	default:
		r.epochs = append(r.epochs, receipt.EpochRange{Epoch: b.PartitionLeaderEpoch, From: b.BaseOffset, To: b.next})
	}
}

func (r *reader) observe(b *liveBatch, record *liveRecord) {
	if !b.Attributes.Control() {
		r.observer.Observe(&record.Live)
		return
	}
	if c, err := batch.ParseControl(record.key, record.value); err == nil && (c.Type == batch.ControlCommit || c.Type == batch.ControlAbort) {
		r.observer.ObserveMarker(b.ProducerID, c.Type == batch.ControlCommit)
	}
}

// liveBatch is a batch of a fetch response. For message formats 0 and 1 its Header only says that
// there is no producer and no leader epoch.
type liveBatch struct {
	batch.Header
	next    int64 // the offset after it
	records iter.Seq2[*liveRecord, error]
}

// liveRecord is a record of a liveBatch. It is valid only until the next record is read.
type liveRecord struct {
	match.Live
	key, value []byte
}

// maxDecompressed bounds a batch of the live log in memory.
const maxDecompressed = 1 << 30

// batchesOf yields the complete batches in a fetch response. An error comes last.
func batchesOf(data []byte) iter.Seq2[liveBatch, error] {
	return func(yield func(liveBatch, error) bool) {
		const magicAt = 16
		decompressor := decompressors.Get().(*batch.Decompressor)
		defer decompressors.Put(decompressor)
		for len(data) > magicAt {
			size := batch.LogOverhead + int64(int32(binary.BigEndian.Uint32(data[8:])))
			if size > int64(len(data)) {
				return
			}
			if size <= magicAt {
				yield(liveBatch{}, errors.New("a batch has an impossible length"))
				return
			}
			parse := parseBatch
			if data[magicAt] < 2 {
				parse = parseLegacy
			}
			b, err := parse(data[:size], decompressor)
			if !yield(b, err) || err != nil {
				return
			}
			data = data[size:]
		}
	}
}

var decompressors = sync.Pool{New: func() any { return batch.NewDecompressor(maxDecompressed) }}

func parseBatch(raw []byte, d *batch.Decompressor) (liveBatch, error) {
	v, err := batch.ParseView(raw)
	if err == nil {
		err = v.CheckCRC()
	}
	return liveBatch{v.Header, v.NextOffset(), func(yield func(*liveRecord, error) bool) {
		out := liveRecord{Live: match.Live{ProducerID: v.ProducerID, ProducerEpoch: v.ProducerEpoch, Epoch: v.PartitionLeaderEpoch,
			AppendTime: v.Attributes.TimestampType() == batch.LogAppendTime, Transactional: v.Attributes.Transactional()}}
		for r, err := range v.Records(d) {
			if !yield(out.take(&r), err) {
				return
			}
		}
	}}, err
}

func parseLegacy(raw []byte, d *batch.Decompressor) (liveBatch, error) {
	last := int64(binary.BigEndian.Uint64(raw))
	return liveBatch{batch.Header{PartitionLeaderEpoch: -1, ProducerID: -1, BaseSequence: -1}, last + 1, func(yield func(*liveRecord, error) bool) {
		out := liveRecord{Live: match.Live{ProducerID: -1, ProducerEpoch: -1, Epoch: -1}}
		for m, err := range batch.LegacyRecords(raw, d) {
			if out.AppendTime = m.TimestampType == batch.LogAppendTime; !yield(out.take(&m.Record), err) {
				return
			}
		}
	}}, batch.CheckLegacyCRC(raw)
}

func (l *liveRecord) take(r *batch.Record) *liveRecord {
	l.Offset, l.Timestamp, l.Sequence, l.key, l.value = r.Offset, r.Timestamp, r.Sequence, r.Key, r.Value
	l.Body = lostfile.AppendBody(l.Body[:0], r.Key, r.Value, r.Headers)
	return l
}
