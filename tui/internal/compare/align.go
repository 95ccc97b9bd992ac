package compare

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"math"
	"slices"

	"kafsck/batch"
	"kafsck/diff"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/lists"
	"kafsck/internal/files/bundle"
	"kafsck/replica"
	"kafsck/segment"
	"kafsck/tui/internal/record"
)

// diffItem is a batch or a record of one side. The zero value means that the side has none.
type diffItem struct {
	ok         bool
	base, last int64
	epoch      int32
	sum        uint32 // the batch's CRC, or a checksum of the record's content
	records    int32
	damaged    bool
	isRecord   bool
	timeMs     int64
	text       string // a record's key and value, shortened and not escaped
	// record is nil for a batch, and for a record that is too large to keep.
	record *record.Record
	block  replica.Block // of a batch
}

// diffRow is what both sides have at an offset, or a range that is left out.
type diffRow struct {
	at   int64
	side [2]diffItem
	same rowMatch
	hunk int   // index of the difference that contains the row; -1 for none
	to   int64 // if the row is a fold, [at, to) is left out; otherwise 0
	next diffPlace
}

// rowMatch says how the sides of a row compare.
type rowMatch uint8

const (
	identical    rowMatch = iota // same batch and epoch, or same record
	epochDiffers                 // same records, but another leader epoch
	different
	leftOnly // only the left side has it
	rightOnly
)

func (r *diffRow) fold() bool { return r.to > 0 }

// end returns the offset after the last one of either side.
func (r *diffRow) end() int64 { return max(r.side[0].last, r.side[1].last) + 1 }

// diffPlace holds the exclusive offset up to which each side has been read.
type diffPlace [2]int64

// diffSource reads two logs in step, one window at a time. It never reads either log in full.
type diffSource struct {
	logs    [2]*replica.Log
	hunks   []diffHunk // by offset
	from    int64      // the later log start
	to      int64      // the later log end
	decoder record.Decoder
	records bool // rows are records, else batches
	context int  // number of equal rows shown around a difference; -1 shows all
}

// diffHunk is a difference of this pair.
type diffHunk struct {
	from, to int64
	kind     diff.Kind
	level    narrate.Level
	text     string // not escaped
}

// hunkAt returns the index of the difference that overlaps [from, to), or -1.
func (d *diffSource) hunkAt(from, to int64) int {
	return slices.IndexFunc(d.hunks, func(h diffHunk) bool { return from < max(h.to, h.from+1) && to > h.from })
}

// worst returns the first of the worst differences. There must be one.
func (d *diffSource) worst() diffHunk {
	return lists.MaxBy(d.hunks, func(h diffHunk) narrate.Level { return h.level })
}

// items yields the batches or records of one side that contain an offset at or after from.
func (d *diffSource) items(side int, from int64) iter.Seq2[diffItem, error] {
	return func(yield func(diffItem, error) bool) {
		log := d.logs[side]
		var unpack batch.Decompressor
		for b, err := range log.Blocks(max(from, log.LogStartOffset), math.MaxInt64) {
			if err != nil {
				yield(diffItem{}, err)
				return
			}
			whole := diffItem{ok: true, base: b.Base, last: b.Last, epoch: b.Epoch, sum: b.CRC, records: b.Records, damaged: b.Flaws != 0, timeMs: b.MaxTimestamp, block: b}
			if b.Control() {
				whole.text = "control batch"
			}
			if !d.records || !b.Whole() {
				if !yield(whole, nil) {
					return
				}
				continue
			}
			saved, err := d.savedRecords(log, &b, &unpack)
			if err != nil {
				yield(diffItem{}, err)
				return
			}
			none := true
			for r, err := range (diff.LogContent{Log: log}).Records(&b, &unpack) {
				if _, readFailed := errors.AsType[*segment.ReadError](err); readFailed {
					yield(diffItem{}, err)
					return
				}
				if err != nil {
					break // a batch that cannot be decoded is shown as a single item
				}
				none = false
				if r.Offset < from {
					continue
				}
				if log.RecordsHashed() && !b.Control() {
					r.Key, r.Value = showHash(r.Key), showHash(r.Value)
				}
				if !yield(d.recordItem(&b, &r, saved[r.Offset]), nil) {
					return
				}
			}
			if none && !yield(whole, nil) {
				return
			}
		}
	}
}

// savedRecords returns the records of a batch that a bundle has saved, by offset. They are for display only. Bundles
// are compared by hashes, because the other side may have only hashes.
func (d *diffSource) savedRecords(log *replica.Log, b *replica.Block, unpack *batch.Decompressor) (map[int64]*record.Record, error) {
	if !log.FromBundle() || b.Legacy || log.Lacks(b.Base, b.Next(), bundle.Records) != nil {
		return nil, nil
	}
	raw, err := log.ReadBlock(b, nil)
	if err != nil {
		return nil, err
	}
	saved := map[int64]*record.Record{}
	if view, err := batch.ParseView(raw); err == nil {
		// A record that cannot be decoded is shown by its hashes.
		_ = record.Each(&segment.Frame{Kind: segment.Batch, Batch: view, Raw: raw}, unpack, func(r *record.Record) bool {
			saved[r.Offset] = r.Clone()
			return true
		})
	}
	return saved, nil
}

func showHash(hash []byte) []byte {
	if len(hash) == 0 {
		return hash
	}
	return fmt.Appendf(nil, "(hash %x)", hash)
}

// keptBytes is the size up to which a row holds its records for the preview.
const keptBytes = 4 << 10

// recordItem makes the item of a record. saved, if set, is shown in its place.
func (d *diffSource) recordItem(b *replica.Block, r *batch.Record, saved *record.Record) diffItem {
	h := crc32.NewIEEE()
	put := func(v []byte) {
		n := int64(len(v))
		if v == nil {
			n = -1
		}
		h.Write(binary.LittleEndian.AppendUint32(nil, uint32(n)))
		h.Write(v)
	}
	put(r.Key)
	put(r.Value)
	for _, x := range r.Headers {
		put([]byte(x.Key))
		put(x.Value)
	}
	header := batch.Header{Attributes: b.Attributes, PartitionLeaderEpoch: b.Epoch, ProducerID: b.ProducerID, ProducerEpoch: b.ProducerEpoch}
	shown := cmp.Or(saved, &record.Record{Record: *r, Frame: &segment.Frame{Kind: segment.Batch, Batch: batch.View{Header: header}}})
	item := diffItem{ok: true, base: r.Offset, last: r.Offset, epoch: b.Epoch, sum: h.Sum32(), records: 1, timeMs: r.Timestamp, isRecord: true}
	if item.text = d.decoder.Line(shown); max(shown.Len, int64(len(shown.Key)+len(shown.Value))) <= keptBytes {
		item.record = shown.Clone()
	}
	return item
}

func compareItems(a, b *diffItem) rowMatch {
	switch {
	case a.isRecord && b.isRecord:
		if a.sum == b.sum && a.timeMs == b.timeMs {
			if a.epoch != b.epoch {
				return epochDiffers
			}
			return identical
		}
	case a.isRecord || b.isRecord:
	case a.block.Same(&b.block):
		return identical
	case a.block.SameRecords(&b.block):
		return epochDiffers
	}
	return different
}

// rows yields the rows of both sides, aligned by offset and starting at the given place. An error ends the sequence.
func (d *diffSource) rows(ctx context.Context, at diffPlace) iter.Seq2[diffRow, error] {
	return func(yield func(diffRow, error) bool) {
		var pull [2]func() (diffItem, error, bool)
		var head [2]diffItem
		for i := range pull {
			next, stop := iter.Pull2(d.items(i, at[i]))
			defer stop()
			pull[i] = next
		}
		// take advances the sides that the last row used. A side that has ended yields the zero item.
		use := [2]bool{true, true}
		take := func() bool {
			for i := range head {
				var err error
				if use[i] {
					head[i], err, _ = pull[i]()
				}
				if err = cmp.Or(err, ctx.Err()); err != nil {
					yield(diffRow{}, err)
					return false
				}
			}
			return head[0].ok || head[1].ok
		}
		for take() {
			row := diffRow{next: at}
			use = [2]bool{}
			switch {
			case !head[1].ok || head[0].ok && head[0].base < head[1].base:
				use[0], row.same = true, leftOnly
			case !head[0].ok || head[1].base < head[0].base:
				use[1], row.same = true, rightOnly
			default:
				use[0], use[1] = true, true
				row.same = compareItems(&head[0], &head[1])
			}
			end := int64(0)
			row.at = math.MaxInt64
			for i := range head {
				if !use[i] {
					continue
				}
				row.side[i] = head[i]
				row.at, end = min(row.at, head[i].base), max(end, head[i].last+1)
				row.next[i] = max(row.next[i], head[i].last+1)
			}
			at = row.next
			row.hunk = d.hunkAt(row.at, end)
			if row.same == identical {
				row.hunk = -1
			}
			if !yield(row, nil) {
				return
			}
		}
	}
}

// before returns the last n rows below an offset. Logs are read forwards only, so it widens the
// range until it has enough.
func (d *diffSource) before(ctx context.Context, offset int64, n int) ([]diffRow, error) {
	if n <= 0 {
		return nil, nil
	}
	for size := int64(n); ; size *= 4 {
		from := d.from
		if size > 0 && offset-size > d.from {
			from = offset - size
		}
		var out []diffRow
		for r, err := range d.rows(ctx, diffPlace{from, from}) {
			if err != nil {
				return nil, err
			}
			if r.at >= offset {
				break
			}
			if r.at < from && from > d.from {
				continue // the other side's part of this row may precede the range that was read
			}
			if out = append(out, r); len(out) > 2*n {
				out = slices.Delete(out, 0, len(out)-n)
			}
		}
		if len(out) >= n || from == d.from {
			return out[max(len(out)-n, 0):], nil
		}
	}
}

// after returns the first n rows at or after an offset.
func (d *diffSource) after(ctx context.Context, offset int64, n int) ([]diffRow, error) {
	var out []diffRow
	if n <= 0 {
		return nil, nil
	}
	for r, err := range d.rows(ctx, diffPlace{offset, offset}) {
		if err != nil {
			return nil, err
		}
		if out = append(out, r); len(out) == n {
			break
		}
	}
	return out, nil
}

// noFold is a count of equal rows that prevents folding until the next difference.
const noFold = math.MinInt32

// forward reads at least n rows, starting at a place. It folds equal rows that are more than context rows away from a
// difference. since counts the equal rows after the last difference.
func (d *diffSource) forward(ctx context.Context, at diffPlace, since, n int) (out []diffRow, done bool, err error) {
	for {
		jumped := false
		for r, err := range d.rows(ctx, at) {
			if err != nil {
				return out, false, err
			}
			if r.hunk >= 0 {
				since = 0
			} else {
				since++
			}
			if d.context < 0 || since <= d.context {
				out = append(out, r)
				if len(out) >= n {
					return out, false, nil
				}
				continue
			}
			h := slices.IndexFunc(d.hunks, func(h diffHunk) bool { return h.from > r.at })
			if h < 0 {
				return append(out, diffRow{at: r.at, to: d.to, hunk: -1, next: diffPlace{d.to, d.to}}), true, nil
			}
			resume := d.hunks[h].from
			tail, err := d.before(ctx, resume, d.context)
			if err != nil {
				return out, false, err
			}
			if len(tail) > 0 {
				resume = tail[0].at
			}
			since = noFold
			if resume <= r.at {
				out = append(out, r)
				continue
			}
			at = diffPlace{resume, resume}
			out = append(out, diffRow{at: r.at, to: resume, hunk: -1, next: at})
			jumped = true
			break
		}
		if !jumped {
			return out, true, nil
		}
		if len(out) >= n {
			return out, false, nil
		}
	}
}

// backward is like forward, but reads the rows before offset.
func (d *diffSource) backward(ctx context.Context, offset int64, since, n int) (out []diffRow, done bool, err error) {
	for len(out) < n {
		list, err := d.before(ctx, offset, n)
		if err != nil {
			return out, false, err
		}
		if len(list) == 0 {
			return out, true, nil
		}
		for i := len(list) - 1; i >= 0; i-- {
			r := list[i]
			if r.hunk >= 0 {
				since = 0
			} else {
				since++
			}
			if d.context < 0 || since <= d.context {
				out = slices.Insert(out, 0, r)
				offset = r.at
				continue
			}
			end := r.end()
			h := -1
			for k := range d.hunks {
				if d.hunks[k].to <= r.at {
					h = k
				}
			}
			if h < 0 {
				return slices.Insert(out, 0, diffRow{at: d.from, to: end, hunk: -1, next: diffPlace{end, end}}), true, nil
			}
			resume := d.hunks[h].to
			head, err := d.after(ctx, resume, d.context)
			if err != nil {
				return out, false, err
			}
			if len(head) > 0 {
				resume = head[len(head)-1].end()
			}
			since = noFold
			if resume >= end {
				out = slices.Insert(out, 0, r)
				offset = r.at
				continue
			}
			out = slices.Insert(out, 0, diffRow{at: resume, to: end, hunk: -1, next: diffPlace{end, end}})
			offset = resume
			break
		}
	}
	return out, false, nil
}
