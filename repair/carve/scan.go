package carve

import (
	"context"
	"io"
	"math/bits"
	"slices"

	"kafsck/batch"
	"kafsck/segment"
)

const (
	// maxRuns bounds the pieces that are kept: 250 bytes each.
	maxRuns = 250_000
	// maxSigs bounds the batches that are remembered by their content: 16 bytes each.
	maxSigs = 3 << 19
	// maxUnread bounds the unreadable places that are listed.
	maxUnread = 1000
)

// imageScan holds the state of one Carve call.
type imageScan struct {
	ctx context.Context
	r   io.ReaderAt
	opt CarveOptions
	*Carving

	runs      []*run // data, in order of position
	last      *run   // the run of the latest batch, even if excluded
	bridge    *bridge
	sigs      []runSignature
	mask      uint64 // only signatures with these bits clear are remembered
	unzip     *batch.Decompressor
	conflicts map[*run]map[*run]bool // pieces that have different batches at the same offsets
	reread    int64                  // bytes read again
	ignored   bool                   // maxRuns reached
	ids       map[string]string      // topic ids by name
	plainName map[string]string      // the real partition name for each name that was extended to distinguish two topics
	edges     []knownEdge
	order     edgeOrder
}

// runSignature is the signature of a batch, with its run.
type runSignature struct {
	sig uint64
	run int32
}

// add appends a carved item to the current run, or starts a new run.
func (c *imageScan) add(x *segment.Carved) {
	t := c.Carving
	switch x.Kind {
	case segment.CarvedUnread:
		c.last = nil
		if e, ok := x.Err.(*segment.ReadError); ok && len(t.Unread) < maxUnread {
			t.Unread = append(t.Unread, *e)
		}
		return
	case segment.CarvedDamaged:
		t.Damaged++
		h := &x.Header
		c.bridge = &bridge{x.Pos, x.Len, h.BaseOffset, -1}
		if n := h.NextOffset(); n > h.BaseOffset {
			c.bridge.next = n
		}
		return
	}
	it := c.itemOf(x)
	t.Batches++
	if x.Kind == segment.CarvedMessage {
		t.Messages++
	}
	switch {
	case x.Embedded:
		t.Embedded++
	case x.Lone:
		t.Lone++
	case x.Loose:
		t.Loose++
	case x.Outer >= 0:
		t.Cut++
	}
	b := c.bridge
	c.bridge = nil
	header, footer := c.snapshotEdge(x)
	r := c.last
	if r != nil && r.snapshot && !r.ended && r.end == it.pos && !header {
		r.ended = footer
		t.SnapshotBatches++
		r.add(&it, x)
		return
	}
	if r == nil || r.snapshot || header || !r.accepts(&it, x) {
		if r = c.startRun(&it, x, b); r == nil {
			t.Unsorted++
			return
		}
	}
	if header {
		r.snapshot = true
		t.Snapshots++
		t.SnapshotBatches++
		if !r.isApart() {
			c.runs = c.runs[:len(c.runs)-1]
			c.Apart = append(c.Apart, CarvedPiece{run: r})
		}
	}
	r.add(&it, x)
	c.last = r
	if !r.snapshot && !r.isApart() {
		c.remember(it.sig, r.index)
	}
}

// remember stores a signature. Beyond maxSigs it samples by content, so that the same signatures are kept for all
// copies.
func (c *imageScan) remember(sig uint64, run int) {
	if sig&c.mask != 0 {
		return
	}
	if len(c.sigs) == maxSigs {
		c.mask = c.mask<<1 | 1
		c.sigs = slices.DeleteFunc(c.sigs, func(s runSignature) bool { return s.sig&c.mask != 0 })
		if sig&c.mask != 0 {
			return
		}
	}
	c.sigs = append(c.sigs, runSignature{sig, int32(run)})
}

// item is a batch or a legacy message.
type item struct {
	pos, length int64
	from, to    int64
	epoch       int32
	magic       int8
	sig         uint64
	records     int64
	time        int64
	codec       batch.Codec
}

// itemOf extracts the fields that grouping needs.
func (c *imageScan) itemOf(x *segment.Carved) item {
	it := item{pos: x.Pos, length: x.Len}
	if x.Kind == segment.CarvedMessage {
		h := &x.Legacy
		it.from, it.to, it.epoch, it.magic, it.records, it.time, it.codec = h.Offset, h.Offset+1, -1, h.Magic, 1, h.Timestamp, h.Codec()
		it.sig = signature(h.Offset, -1, h.CRC, x.Len)
		if it.codec != batch.None && x.Raw != nil {
			it.from, it.records = c.wrapperOffsets(x.Raw, h.Offset)
		}
		return it
	}
	h := &x.Header
	it.from, it.to, it.epoch, it.magic, it.records, it.time, it.codec = h.BaseOffset, h.NextOffset(), h.PartitionLeaderEpoch, h.Magic, int64(h.RecordCount), h.MaxTimestamp, h.Attributes.Codec()
	it.sig = signature(h.BaseOffset, h.PartitionLeaderEpoch, h.CRC, x.Len)
	return it
}

// wrapperOffsets returns the first offset and the record count of a compressed legacy message.
func (c *imageScan) wrapperOffsets(raw []byte, offset int64) (from, records int64) {
	if c.unzip == nil {
		c.unzip = batch.NewDecompressor(0)
	}
	from = offset
	for r, err := range batch.LegacyRecords(raw, c.unzip) {
		if err != nil {
			break
		}
		if records == 0 {
			from = min(r.Offset, offset)
		}
		records++
	}
	return max(from, 0), max(records, 1)
}

// signature hashes the offset, epoch, CRC and size of a batch.
func signature(base int64, leaderEpoch int32, crc uint32, length int64) uint64 {
	mix := func(a, b uint64) uint64 {
		hi, lo := bits.Mul64(a^0x9e3779b97f4a7c15, b^0xe7037ed1a0b428db)
		return hi ^ lo
	}
	return mix(mix(uint64(base), uint64(crc)|uint64(uint32(leaderEpoch))<<32), uint64(length))
}

// snapshotEdge reports whether a batch is the first or the last one of a snapshot of the cluster
// metadata. Source: org.apache.kafka.raft.RecordsSnapshotWriter, KIP-630.
func (c *imageScan) snapshotEdge(x *segment.Carved) (header, footer bool) {
	if x.Kind != segment.CarvedBatch || !x.Header.Attributes.Control() || x.Header.HasProducer() || x.Raw == nil {
		return false, false
	}
	for r, err := range (batch.View{Header: x.Header, Raw: x.Raw}).Records(nil) {
		if err != nil {
			break
		}
		switch control, err := batch.ParseControl(r.Key, r.Value); {
		case err != nil:
		case control.Type == batch.ControlSnapshotHeader:
			header = true
		case control.Type == batch.ControlSnapshotFooter:
			footer = true
		}
	}
	return header, footer
}
