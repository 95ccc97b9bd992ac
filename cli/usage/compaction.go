package usage

import (
	"context"
	"errors"
	"hash/fnv"
	"maps"
	"slices"

	"kafsck/batch"
	"kafsck/broker"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/segment"
)

// maxKeys limits how many keys all jobs together keep in memory. Beyond that, the estimate uses a
// sample of the keys.
const maxKeys = 2 << 20

var errNoRecords = errors.New("a bundle does not show what compaction would free; run kafsck usage --level records on the broker")

// readCompactable estimates how many bytes the cleaner would free if it compacted the replica now.
// It returns -1 on an error.
func (x *Replica) readCompactable(ctx context.Context, atMs int64) (int64, error) {
	if x.Dir.Collected != nil {
		return -1, errNoRecords
	}
	files := x.log.Files[x.Due.Segments():]
	switch x.Reason {
	case broker.ActiveSegment, broker.NothingStays:
	case broker.HighWatermark, broker.OpenTransaction, broker.CompactionLag:
		files = files[:len(files)-1]
	default:
		files = files[:x.Cleanable.To]
	}
	c := &compactor{atMs: atMs, limit: budget.PerJob(maxKeys), latest: map[uint64]float32{}, aborted: map[int64][]segment.AbortedTxn{}, codecs: batch.NewDecompressor(0)}
	for _, s := range x.log.Files { // the marker of a transaction may be in a later segment than its records
		if err := withFile(s.TxnIndex, c.readAborted); err != nil {
			return -1, err
		}
	}
	err := c.readLogs(ctx, files)
	freed := min(int64(c.freed), x.keptBytes())
	if err == nil && x.beginsCompaction() { // The newer segments lose their records without a key later.
		err = c.readLogs(ctx, x.log.Files[x.Due.Segments()+len(files):])
	}
	if err != nil {
		return -1, err
	}
	x.keyless = c.keyless
	return freed, nil
}

func (c *compactor) readLogs(ctx context.Context, files []*logdir.Segment) error {
	for _, s := range files {
		err := withFile(s.Log, func(f logdir.OpenFile, size int64) error { return c.readLog(ctx, f, size) })
		if err != nil {
			return err
		}
	}
	return nil
}

func withFile(file *logdir.File, read func(f logdir.OpenFile, size int64) error) error {
	if file == nil {
		return nil
	}
	f, err := file.Open()
	if err == nil {
		defer f.Close()
		err = read(f, file.Size)
	}
	if err != nil {
		return logdir.PathError{Path: file.Path, Err: segment.PlainCause(err)}
	}
	return nil
}

// compactor adds up the records that the cleaner would drop: those with a newer record of the same key,
// those without a key, those of aborted transactions, and expired tombstones. The size of each record is taken to be its
// share of the batch's size.
//
// Source: Cleaner.shouldRetainRecord and shouldDiscardBatch.
type compactor struct {
	atMs    int64
	freed   float64
	keyless int64
	aborted map[int64][]segment.AbortedTxn // by producer, in the order of offsets
	codecs  *batch.Decompressor

	// latest maps each sampled key to the size of its newest record. A key is sampled if its hash
	// has none of the bits that are set in sample.
	latest map[uint64]float32
	sample uint64
	limit  int

	records []keyed // the records of the current batch
}

type keyed struct {
	hash    uint64
	length  int64
	dropped bool // the cleaner drops it even if no newer record has its key
}

func (c *compactor) readAborted(f logdir.OpenFile, size int64) error {
	for t, err := range segment.ScanTxnIndex(f, size) {
		if err != nil {
			return err
		}
		lists.AppendAt(c.aborted, t.ProducerID, t)
	}
	return nil
}

func (c *compactor) isAborted(h *batch.Header) bool {
	list := c.aborted[h.ProducerID]
	for len(list) > 0 && list[0].LastOffset < h.BaseOffset {
		list = list[1:]
		c.aborted[h.ProducerID] = list
	}
	return h.Attributes.Transactional() && len(list) > 0 && list[0].FirstOffset <= h.BaseOffset
}

// readLog skips damaged bytes and does not count them as freed. kafsck check reports them.
func (c *compactor) readLog(ctx context.Context, f logdir.OpenFile, size int64) error {
	for frame, err := range segment.Walk(f, size, segment.ScanOptions{NextOffset: -1, Reuse: true}) {
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		c.records = c.records[:0]
		switch h, isBatch := &frame.Batch.Header, frame.Kind == segment.Batch; {
		case frame.Damage != nil, isBatch && h.Attributes.Control():
		case isBatch && c.isAborted(h):
			c.freed += float64(frame.Len)
		default:
			tombstonesExpired := isBatch && h.Attributes.DeleteHorizon() && h.BaseTimestamp <= c.atMs
			for r, err := range frame.Records(c.codecs) {
				if err == nil {
					c.note(&r, tombstonesExpired)
				}
			}
		}
		c.count(frame.Len)
	}
	return nil
}

func (c *compactor) note(r *batch.Record, tombstonesExpired bool) {
	if r.Key == nil {
		c.keyless++
	}
	h := fnv.New64a()
	h.Write(r.Key)
	// The multiplication mixes the bits, so that a sample of them is a fair sample of the keys.
	hash := h.Sum64() * 0x9e3779b97f4a7c15
	c.records = append(c.records, keyed{hash ^ hash>>32, r.Len, r.Key == nil || r.Value == nil && tombstonesExpired})
}

// count adds c.records to the estimate. bytes is the size of their batch.
func (c *compactor) count(bytes int64) {
	total := sum(c.records, func(r keyed) int64 { return r.length })
	for _, r := range c.records {
		share := float32(bytes) * float32(r.length) / float32(max(total, 1))
		if r.dropped {
			c.freed, share = c.freed+float64(share), 0
		}
		if r.hash&c.sample != 0 {
			continue
		}
		c.freed += float64(c.latest[r.hash]) * float64(c.sample+1)
		if c.latest[r.hash] = share; len(c.latest) > c.limit {
			c.sample = c.sample<<1 | 1
			maps.DeleteFunc(c.latest, func(hash uint64, _ float32) bool { return hash&c.sample != 0 })
		}
	}
}

// beginsCompaction reports whether Options.Set turns compaction on for the replica.
func (x *Replica) beginsCompaction() bool {
	return x.settings.before != nil && !x.settings.before.Compact && x.settings.Compact
}

// keylessWarning says what compacting some replicas does to their records without a key. It returns "" if none
// were found, or if the topic is compacted already and so refuses them.
func keylessWarning(list []*Replica) string {
	const warning = "Compaction deletes every record without a key"
	counted := map[string]int64{}
	var total int64
	for _, x := range list {
		more := max(x.keyless-counted[x.Dir.Name()], 0) // Replicas must not multiply the count.
		counted[x.Dir.Name()] += more
		total += more
	}
	switch {
	case total > 0:
		return warning + ", and at least " + words.Count(total, "record here has", "records here have") + " none."
	case slices.ContainsFunc(list, func(x *Replica) bool { return x.beginsCompaction() && x.Compactable < 0 }):
		return warning + "."
	}
	return ""
}
