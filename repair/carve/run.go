package carve

import (
	"slices"

	"kafsck/batch"
	"kafsck/epoch"
	"kafsck/segment"
)

const (
	// A run must fit into one segment.
	maxRunBytes, maxRunOffsets = 512 << 20, 1 << 30
	// smallHole is the number of offsets that may be missing even between very short runs.
	smallHole = 16
	// fileBlock is the smallest file system block size. Files begin at multiples of it.
	fileBlock = 512
)

// run is a piece under construction, with the evidence for where it belongs.
type run struct {
	index    int
	pos, end int64 // bytes
	from, to int64 // offsets
	batches  int64
	records  int64
	repeats  int64

	first, last  int64 // maximum timestamps of its first and last batch that have one, in ms, or -1
	latest       int64
	appendTime   bool
	magic        [2]int8
	codecs       uint8 // one bit for each codec
	epochs       epoch.Cache
	firstEpoch   int32 // leader epoch of the first batch
	lastEpoch    int32 // leader epoch of the last batch
	gaps         int64 // holes inside
	sparse       bool  // some batch has fewer records than offsets
	transactions bool
	markers      bool
	producers    bool
	heads, tails []sequence

	crc    uint32 // checksum of the first batch
	length int64
	// These fields describe the bytes around the run; see tornHeaderAfter.
	probed, torn, fileBegin bool
	tornCRC                 uint32
	tornLength              int64

	outer          int64
	embedded, lone bool
	loose          bool
	nested         bool // see excludeNested
	snapshot       bool // a cluster metadata snapshot, from header to footer
	ended          bool // the snapshot's footer was found

	before  *run    // the definite predecessor, split off for size or separated by a bridge
	over    *bridge // the damaged batch between them
	touches *run    // the piece that ends where this one begins

	votes  map[string]int64     // batches in logs whose partition is known
	live   map[replicaKey]int64 // votes of live logs, by name and broker
	name   string
	copyOf *run
	trim   int64 // offsets below it were dropped because the predecessor has them

	next, prev *run
	why        string // why it follows prev
}

// sequence is a producer's sequence number at the start or the end of a run.
type sequence struct {
	id    int64
	epoch int16
	base  int32 // sequence number of its first batch in the run, or the one after its last batch
	shift int64 // base offset minus base sequence
}

// producerKey is the difference between offset and sequence number, which is constant while a producer is the
// only one writing to a partition.
type producerKey struct {
	id    int64
	epoch int16
	shift int64
}

func (s *sequence) key() producerKey { return producerKey{s.id, s.epoch, s.shift} }

// maxSequences is the number of producers remembered at each end of a run.
const maxSequences = 4

// bridge is a damaged batch whose header connects two intact batches.
type bridge struct {
	pos, length int64
	from, next  int64 // offsets that it claims
}

// accepts reports whether a batch continues the run r.
func (r *run) accepts(it *item, x *segment.Carved) bool {
	switch {
	case r.end != it.pos || r.embedded != x.Embedded || r.lone || x.Lone || r.loose || x.Loose || r.outer != x.Outer:
		return false
	case r.end-r.pos+it.length > maxRunBytes || it.to-r.from > maxRunOffsets || it.magic < r.magic[1] || it.epoch < r.lastEpoch || len(r.epochs) > 64:
		return false
	case it.from == r.to:
		return true
	case it.from < r.to || it.from-r.to > max(r.to-r.from, smallHole) || it.time >= 0 && it.time < r.last:
		return false
	}
	// Compaction leaves many holes. A single one in a dense log may be the boundary of two concatenated files.
	thin := x.Kind == segment.CarvedBatch && int64(x.Header.RecordCount) < it.to-it.from
	return r.gaps >= 3 || (r.sparse || thin) && it.pos%fileBlock != 0 || r.touches != nil && r.touches.to < r.from && r.batches < 16 && r.touches.batches < 16
}

// isApart reports whether the run belongs to no log.
func (r *run) isApart() bool { return r.embedded || r.lone || r.loose }

// startRun begins a run, or returns nil if there are too many.
func (c *imageScan) startRun(it *item, x *segment.Carved, b *bridge) *run {
	if len(c.runs)+len(c.Apart) >= maxRuns {
		c.ignored = true
		c.last = nil
		return nil
	}
	r := &run{index: len(c.runs), pos: it.pos, end: it.pos, from: it.from, to: it.from, first: -1, last: -1, latest: -1, magic: [2]int8{it.magic, it.magic}, firstEpoch: it.epoch, lastEpoch: it.epoch, crc: x.Header.CRC, length: x.Len,
		outer: x.Outer, embedded: x.Embedded, lone: x.Lone, loose: x.Loose}
	p := c.last
	switch {
	case p == nil || p.embedded != r.embedded || p.lone || r.lone || p.loose || r.loose:
	case p.end == r.pos:
		r.touches = p
		if it.from == p.to && it.epoch >= p.lastEpoch && it.magic >= p.magic[1] {
			r.before = p
		}
	case b != nil && b.pos == p.end && b.pos+b.length == r.pos && b.from == p.to && b.from < it.from && b.next <= it.from && it.epoch >= p.lastEpoch:
		r.before, r.over = p, b
	}
	if r.isApart() {
		c.Apart = append(c.Apart, CarvedPiece{run: r})
	} else {
		c.runs = append(c.runs, r)
	}
	return r
}

// add appends a batch to the run.
func (r *run) add(it *item, x *segment.Carved) {
	if r.batches > 0 && it.from > r.to {
		r.gaps++
	}
	r.end, r.to = it.pos+it.length, it.to
	r.batches++
	r.records += it.records
	r.magic[1] = it.magic
	r.codecs |= 1 << min(max(it.codec, 0), 7)
	if r.lastEpoch = it.epoch; it.epoch >= 0 && (len(r.epochs) == 0 || it.epoch > r.epochs.Latest()) {
		r.epochs = append(r.epochs, epoch.Entry{Epoch: it.epoch, StartOffset: it.from})
	}
	if it.time >= 0 {
		if r.last = it.time; r.first < 0 {
			r.first = it.time
		}
		r.latest = max(r.latest, it.time)
	}
	if x.Kind != segment.CarvedBatch {
		return
	}
	h := &x.Header
	r.sparse = r.sparse || int64(h.RecordCount) < it.to-it.from
	r.appendTime = r.appendTime || h.Attributes.TimestampType() == batch.LogAppendTime
	r.transactions = r.transactions || h.Attributes.Transactional()
	r.markers = r.markers || h.Attributes.Transactional() && h.Attributes.Control()
	if !h.HasProducer() {
		return
	}
	r.producers = true
	if h.BaseSequence < 0 || h.Attributes.Control() {
		return
	}
	s := sequence{h.ProducerID, h.ProducerEpoch, h.BaseSequence, h.BaseOffset - int64(h.BaseSequence)}
	same := func(o sequence) bool { return o.id == s.id && o.epoch == s.epoch }
	if len(r.heads) < maxSequences && !slices.ContainsFunc(r.heads, same) {
		r.heads = append(r.heads, s)
	}
	s.base = batch.IncrementSequence(h.LastSequence(), 1)
	if i := slices.IndexFunc(r.tails, same); i >= 0 {
		r.tails = slices.Delete(r.tails, i, i+1)
	} else if len(r.tails) == maxSequences {
		r.tails = slices.Delete(r.tails, 0, 1)
	}
	r.tails = append(r.tails, s)
}
