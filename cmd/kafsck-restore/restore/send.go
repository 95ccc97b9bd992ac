package restore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"kafsck/batch"
	"kafsck/cmd/kafsck-restore/cluster"
	"kafsck/cmd/kafsck-restore/match"
	"kafsck/internal/budget"
	"kafsck/internal/words"
	"kafsck/records/receipt"
)

// maxBatchBytes is the size up to which records share a batch, before compression. A consumer never
// gets past a batch that is larger than its quota allows in about ten seconds.
var maxBatchBytes = budget.Threshold(64<<10, 512)

// queue holds the records of the next batch.
type queue struct {
	records []queued
	bodies  []byte
	codec   batch.Codec
	builder cluster.Builder
}

type queued struct {
	index     int
	timestamp int64
	end       int // the end of the record's body in queue.bodies
}

func (q *queue) size() int {
	return batch.HeaderSize + len(q.bodies) + len(q.records)*cluster.RecordOverhead
}

// send appends the missing records in the order of the export, one batch at a time.
func (p *Partition) send(ctx context.Context) error {
	// The margin is for a broker that compresses the batch anew, which can make it larger.
	limit := int(min(int64(maxBatchBytes), sizeLimit(p.topic.Live)*9/10))
	var q queue
	for r, err := range p.Lost.Records() {
		if err != nil {
			return err
		}
		if outcome, _ := p.records.Outcome(r.Index); outcome != receipt.Missing {
			continue
		}
		if q.size()+len(r.Body)+cluster.RecordOverhead > limit || len(q.records) >= p.run.limiter.burst() {
			if err := p.flush(ctx, &q); err != nil {
				return err
			}
		}
		if len(q.records) == 0 {
			q.codec = r.Codec
		}
		q.bodies = append(q.bodies, r.Body...)
		q.records = append(q.records, queued{r.Index, r.Timestamp, len(q.bodies)})
	}
	return p.flush(ctx, &q)
}

// flush sends the queue as one batch and empties it.
func (p *Partition) flush(ctx context.Context, q *queue) error {
	if len(q.records) == 0 {
		return nil
	}
	defer func() { q.records, q.bodies = q.records[:0], q.bodies[:0] }()
	if err := p.run.limiter.wait(ctx, len(q.records)); err != nil {
		return err
	}
	if p.topic.Compacted {
		// Catch up right before sending, so that other producers have only one round trip in which to write a key
		// unnoticed.
		if err := p.catchUp(ctx); err != nil {
			return err
		}
	}
	q.builder.Reset()
	var indexes []int
	start := 0
	for _, r := range q.records {
		if outcome, _ := p.records.Outcome(r.index); outcome == receipt.Missing {
			q.builder.Add(r.timestamp, q.bodies[start:r.end])
			indexes = append(indexes, r.index)
		}
		start = r.end
	}
	if len(indexes) == 0 {
		return nil
	}
	first, _ := p.records.Old(indexes[0])
	last, _ := p.records.Old(indexes[len(indexes)-1])
	offset, err := p.append(ctx, &q.builder, q.codec, p.records.Writer, len(indexes))
	if _, uncertain := errors.AsType[*cluster.UncertainError](err); uncertain {
		p.InDoubt = int64(len(indexes))
		return fmt.Errorf("the batch with the original %s was not acknowledged: %w", words.Offsets(first, last+1), err)
	} else if err != nil {
		return fmt.Errorf("the batch with the original %s was rejected: %w", words.Offsets(first, last+1), err)
	}
	p.InDoubt = 0 // a request with the same sequence numbers is now refused
	for n, i := range indexes {
		p.records.Acknowledged(i, offset+int64(n))
	}
	p.Sent += int64(len(indexes))
	p.run.Progress.Sent.Add(int64(len(indexes)))
	return nil
}

// catchUp reads what other producers have written to a compacted topic.
func (p *Partition) catchUp(ctx context.Context) error {
	if err := p.topic.siblings.inform(ctx, p, false); err != nil {
		return err
	}
	return p.reader.catchUp(ctx, p.run.client.Patience)
}

// forgottenError is the answer of a broker before Kafka 2.5 that has forgotten a producer id. It then
// accepts only the sequence number 0.
type forgottenError struct {
	error
	producerID int64
}

// append sends a batch of count records with the next sequence numbers of a producer id.
func (p *Partition) append(ctx context.Context, b *cluster.Builder, codec batch.Codec, producerID int64, count int) (int64, error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	sequence := p.reader.sequences[producerID]
	offset, err := p.log.Append(ctx, encodeFor(p.topic.Live, b, codec, producerID, sequence))
	if err == nil {
		p.reader.advance(producerID, batch.IncrementSequence(sequence, int32(count-1)))
		p.topic.siblings.written(p, offset+int64(count-1))
	} else if errors.Is(err, kerr.UnknownProducerID) && sequence > 0 {
		err = &forgottenError{err, producerID}
	}
	return offset, err
}

var codecsByName = map[string]batch.Codec{"uncompressed": batch.None, "gzip": batch.Gzip, "snappy": batch.Snappy, "lz4": batch.LZ4, "zstd": batch.Zstd}

// encodeFor encodes a batch with the topic's codec if it has one, and otherwise with the given codec. It tries gzip as
// a last resort, because a record may have fit the size limit only thanks to its producer's better compression.
func encodeFor(t *cluster.Topic, b *cluster.Builder, codec batch.Codec, producerID int64, sequence int32) []byte {
	if fixed, ok := codecsByName[t.Config("compression.type")]; ok {
		return b.Encode(fixed, producerID, sequence)
	}
	encoded := b.Encode(codec, producerID, sequence)
	if int64(len(encoded)) > sizeLimit(t) && codec != batch.None {
		return b.Encode(batch.Gzip, producerID, sequence)
	}
	return encoded
}

// rewrite appends the records at the given places once more, so that they are their keys' latest values again.
// A value from another partition is appended here too, because consumers see no order between partitions.
func (p *Partition) rewrite(ctx context.Context, places []match.Place) error {
	for _, at := range places {
		log := p.log
		if at.Partition != match.Here {
			log = p.run.client.Log(p.topic.Live, at.Partition).Essential()
		}
		var b cluster.Builder
		codec, err := copyRecord(ctx, log, at.Offset, &b)
		if err != nil {
			return err
		}
		if err := p.catchUp(ctx); err != nil {
			return err
		}
		if still, _ := p.records.Overtaken(); !slices.Contains(still, at) {
			continue
		}
		if _, err := p.append(ctx, &b, codec, p.records.Rewriter, 1); err != nil {
			return fmt.Errorf("writing the newer value at offset %d again: %w", at.Offset, err)
		}
		p.Rewritten++
	}
	return nil
}

func copyRecord(ctx context.Context, log *cluster.Log, offset int64, to *cluster.Builder) (batch.Codec, error) {
	got, err := log.Fetch(ctx, offset)
	if err != nil {
		return 0, err
	}
	for b, err := range batchesOf(got.Batches) {
		if err != nil {
			return 0, err
		}
		for r, err := range b.records {
			if err != nil {
				return 0, err
			}
			if r.Offset == offset {
				to.Add(r.Timestamp, r.Body)
				return b.Attributes.Codec(), nil
			}
		}
	}
	return 0, fmt.Errorf("a restored record replaced the newer value at offset %d, and compaction has since removed that value; the original producer must write the newer value again", offset)
}

// limiter spaces out batches so that all partitions together keep to a rate.
type limiter struct {
	rate float64 // records per second; 0 means no limit
	mu   sync.Mutex
	free time.Time // when the next batch may be sent
}

// burst returns the maximum number of records in a batch, which is a tenth of a second's worth.
func (l *limiter) burst() int {
	if l.rate == 0 {
		return maxBatchBytes
	}
	return int(min(max(l.rate/10, 1), float64(maxBatchBytes)))
}

func (l *limiter) wait(ctx context.Context, records int) error {
	if l.rate == 0 {
		return nil
	}
	l.mu.Lock()
	delay := max(time.Until(l.free), 0)
	l.free = time.Now().Add(delay + time.Duration(float64(records)/l.rate*float64(time.Second)))
	l.mu.Unlock()
	return cluster.Pause(ctx, delay)
}
