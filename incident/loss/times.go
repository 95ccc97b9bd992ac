package loss

import (
	"errors"
	"math"
	"sort"

	"kafsck/batch"
	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/replica/block"
	"kafsck/segment"
)

const (
	// deliveryTimeoutMs is the default of delivery.timeout.ms. A producer holds a record for at most that long, so it can
	// be that much older than the records beside it in the log.
	deliveryTimeoutMs = 120_000
	// alwaysDated is how many records of a range are decoded in any case. Decompressing gigabytes would hold up the start.
	alwaysDated = 1 << 17
	// undated is the oldest timestamp of no records.
	undated = math.MaxInt64
)

// recordTimes finds the oldest timestamps in consecutive batches of a copy. A header has only the first and the newest
// timestamp, and any record may be older than both.
type recordTimes struct {
	p            *model.Partition
	holder       *model.Copy
	decompressor *batch.Decompressor
	// onlyBounds is set if no batch is to be decoded.
	onlyBounds bool
	// err is a failed read.
	err error

	block  block.Block
	isRead bool
	// records are those of block. If there are none, boundMs stands for each of them.
	records []recordTime
	boundMs int64
	// previousMs is the newest timestamp of the batch before, or 0 at the first one.
	previousMs int64
	decoded    int
	// hasEventTimes is set once timestamps are further out of order than a producer's delays explain.
	hasEventTimes bool
}

type recordTime struct{ offset, ms int64 }

func (t *recordTimes) moveTo(b *block.Block) {
	t.previousMs = t.block.MaxTimestamp
	t.block = *b
	t.isRead = false
}

// oldest returns the lowest of knownMs and the timestamps at the offsets [from, to) of the current batch. It is -1 if a
// record has none, because no replay by time finds that record.
func (t *recordTimes) oldest(from, to, knownMs int64) int64 {
	isInOrder := t.decoded >= alwaysDated && !t.hasEventTimes
	isLater := min(t.previousMs, t.block.MaxTimestamp)-deliveryTimeoutMs >= knownMs
	if knownMs < 0 || (isInOrder && isLater) {
		return knownMs
	}
	if !t.isRead {
		t.read()
	}
	ms := min(knownMs, t.boundMs)
	i := sort.Search(len(t.records), func(i int) bool { return t.records[i].offset >= from })
	for ; i < len(t.records) && t.records[i].offset < to; i++ {
		ms = min(ms, t.records[i].ms)
	}
	return max(ms, -1)
}

func (t *recordTimes) read() {
	b := &t.block
	t.isRead = true
	t.records = t.records[:0]
	t.boundMs = b.MaxTimestamp
	if b.Summary {
		t.boundMs = t.bound()
		return
	}
	if b.Records == 1 || b.Attributes.TimestampType() == batch.LogAppendTime {
		return
	}
	if t.onlyBounds {
		t.boundMs = t.bound()
		return
	}
	t.decoded += int(b.Next() - b.Base)
	newestMs := t.previousMs
	err := diff.EachTimestamp(t.holder.Content(), b, t.decompressor, func(offset, ms int64) {
		t.records = append(t.records, recordTime{offset, ms})
		newestMs = max(newestMs, ms)
		t.hasEventTimes = t.hasEventTimes || ms < newestMs-deliveryTimeoutMs
	})
	if err == nil {
		return
	}
	t.records = t.records[:0]
	t.boundMs = t.bound()
	if _, failed := errors.AsType[*segment.ReadError](err); failed && !bundle.IsMissing(err) {
		t.err = err
	}
}

// bound returns a time before the records of a batch that cannot be read, or -1.
func (t *recordTimes) bound() int64 {
	b := &t.block
	before := t.previousMs
	if before <= 0 {
		before = timeBefore(t.p, t.holder, b.Base)
	}
	if !b.Summary && (before < 0 || b.MaxTimestamp < before) {
		before = b.MaxTimestamp
	}
	if before < 0 {
		return -1
	}
	return max(before-deliveryTimeoutMs, 0)
}
