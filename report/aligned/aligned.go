package aligned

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
	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/verdict/narrate"
)

// Item is a batch or a record of one side. The zero value means that the side has none.
type Item struct {
	OK         bool
	Base, Last int64
	Epoch      int32
	Sum        uint32 // the batch's CRC, or a checksum of the record's content
	Records    int32
	Damaged    bool
	IsRecord   bool
	Hashed     bool // a bundle has only the hashes of its key and value
	TimeMs     int64
	Text       string // a record's key and value, shortened and not escaped
	// Record is nil for a batch, and for a record that is too large to keep.
	Record *record.Record
	block  block.Block // of a batch
}

// Row is what both sides have at an offset, or a range that is left out.
type Row struct {
	At   int64
	Side [2]Item
	Same Match
	Hunk int   // index of the difference that contains the row; -1 for none
	To   int64 // if the row is a fold, [At, To) is left out; otherwise 0
	Next Place
}

// Match says how the sides of a row compare.
type Match uint8

const (
	Identical    Match = iota // same batch and epoch, or same record
	EpochDiffers              // same records, but another leader epoch
	Different
	LeftOnly // only the left side has it
	RightOnly
)

// Fold reports whether the row stands for a range that is left out.
func (r *Row) Fold() bool { return r.To > 0 }

// end returns the offset after the last one of either side.
func (r *Row) end() int64 { return max(r.Side[0].Last, r.Side[1].Last) + 1 }

// Place holds the exclusive offset up to which each side has been read.
type Place [2]int64

// Source reads two logs in step, one window at a time. It never reads either log in full.
type Source struct {
	Logs    [2]*replica.Log
	Hunks   []Hunk // by offset
	From    int64  // the later log start
	To      int64  // the later log end
	Decoder record.Decoder
	Records bool // Rows are records, else batches
	Context int  // number of equal rows shown around a difference; -1 shows all
}

// Hunk is a difference of this pair.
type Hunk struct {
	From, To int64
	Kind     diff.Kind
	Level    narrate.Level
	Text     string // not escaped
}

// hunkAt returns the index of the difference that overlaps [from, to), or -1.
func (d *Source) hunkAt(from, to int64) int {
	return slices.IndexFunc(d.Hunks, func(h Hunk) bool { return from < max(h.To, h.From+1) && to > h.From })
}

// Worst returns the first of the worst differences. There must be one.
func (d *Source) Worst() Hunk {
	return lists.MaxBy(d.Hunks, func(h Hunk) narrate.Level { return h.Level })
}

// items yields the batches or records of one side that contain an offset at or after from.
func (d *Source) items(side int, from int64) iter.Seq2[Item, error] {
	return func(yield func(Item, error) bool) {
		log := d.Logs[side]
		var unpack batch.Decompressor
		for b, err := range log.Blocks(max(from, log.LogStartOffset), math.MaxInt64) {
			if err != nil {
				yield(Item{}, err)
				return
			}
			whole := Item{OK: true, Base: b.Base, Last: b.Last, Epoch: b.Epoch, Sum: b.CRC, Records: b.Records, Damaged: b.Flaws != 0, TimeMs: b.MaxTimestamp, block: b}
			if b.Control() {
				whole.Text = "control batch"
			}
			if !d.Records || !b.Whole() {
				if !yield(whole, nil) {
					return
				}
				continue
			}
			saved, err := d.savedRecords(log, &b, &unpack)
			if err != nil {
				yield(Item{}, err)
				return
			}
			none := true
			for r, err := range (diff.LogContent{Log: log}).Records(&b, &unpack) {
				if _, readFailed := errors.AsType[*segment.ReadError](err); readFailed {
					yield(Item{}, err)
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
				item := d.recordItem(&b, &r, saved[r.Offset])
				item.Hashed = log.RecordsHashed() && !b.Control() && saved[r.Offset] == nil
				if !yield(item, nil) {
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
func (d *Source) savedRecords(log *replica.Log, b *block.Block, unpack *batch.Decompressor) (map[int64]*record.Record, error) {
	isHashed := log.FromBundle() || log.RecordsHashed() // a directory is hashed too if it is compared with a bundle
	if !isHashed || b.Legacy || log.Lacks(b.Base, b.Next(), bundle.Records) != nil {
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
func (d *Source) recordItem(b *block.Block, r *batch.Record, saved *record.Record) Item {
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
	item := Item{OK: true, Base: r.Offset, Last: r.Offset, Epoch: b.Epoch, Sum: h.Sum32(), Records: 1, TimeMs: r.Timestamp, IsRecord: true}
	if item.Text = d.Decoder.Line(shown); max(shown.Len, int64(len(shown.Key)+len(shown.Value))) <= keptBytes {
		item.Record = shown.Clone()
	}
	return item
}

func compareItems(a, b *Item) Match {
	switch {
	case a.IsRecord && b.IsRecord:
		if a.Sum == b.Sum && a.TimeMs == b.TimeMs {
			if a.Epoch != b.Epoch {
				return EpochDiffers
			}
			return Identical
		}
	case a.IsRecord || b.IsRecord:
	case a.block.Same(&b.block):
		return Identical
	case a.block.SameRecords(&b.block):
		return EpochDiffers
	}
	return Different
}

// Rows yields the rows of both sides, aligned by offset and starting at the given place. An error ends the sequence.
func (d *Source) Rows(ctx context.Context, at Place) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		var pull [2]func() (Item, error, bool)
		var head [2]Item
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
					yield(Row{}, err)
					return false
				}
			}
			return head[0].OK || head[1].OK
		}
		for take() {
			row := Row{Next: at}
			use = [2]bool{}
			switch {
			case !head[1].OK || head[0].OK && head[0].Base < head[1].Base:
				use[0], row.Same = true, LeftOnly
			case !head[0].OK || head[1].Base < head[0].Base:
				use[1], row.Same = true, RightOnly
			default:
				use[0], use[1] = true, true
				row.Same = compareItems(&head[0], &head[1])
			}
			end := int64(0)
			row.At = math.MaxInt64
			for i := range head {
				if !use[i] {
					continue
				}
				row.Side[i] = head[i]
				row.At, end = min(row.At, head[i].Base), max(end, head[i].Last+1)
				row.Next[i] = max(row.Next[i], head[i].Last+1)
			}
			at = row.Next
			row.Hunk = d.hunkAt(row.At, end)
			if row.Same == Identical {
				row.Hunk = -1
			}
			if !yield(row, nil) {
				return
			}
		}
	}
}

// Before returns the last n rows below an offset. Logs are read forwards only, so it widens the
// range until it has enough.
func (d *Source) Before(ctx context.Context, offset int64, n int) ([]Row, error) {
	if n <= 0 {
		return nil, nil
	}
	for size := int64(n); ; size *= 4 {
		from := d.From
		if size > 0 && offset-size > d.From {
			from = offset - size
		}
		var out []Row
		for r, err := range d.Rows(ctx, Place{from, from}) {
			if err != nil {
				return nil, err
			}
			if r.At >= offset {
				break
			}
			if r.At < from && from > d.From {
				continue // the other side's part of this row may precede the range that was read
			}
			if out = append(out, r); len(out) > 2*n {
				out = slices.Delete(out, 0, len(out)-n)
			}
		}
		if len(out) >= n || from == d.From {
			return out[max(len(out)-n, 0):], nil
		}
	}
}

// after returns the first n rows at or after an offset.
func (d *Source) after(ctx context.Context, offset int64, n int) ([]Row, error) {
	var out []Row
	if n <= 0 {
		return nil, nil
	}
	for r, err := range d.Rows(ctx, Place{offset, offset}) {
		if err != nil {
			return nil, err
		}
		if out = append(out, r); len(out) == n {
			break
		}
	}
	return out, nil
}

// NoFold is a count of equal rows that prevents folding until the next difference.
const NoFold = math.MinInt32

// Forward reads at least n rows, starting at a place. It folds equal rows that are more than context rows away from a
// difference. since counts the equal rows after the last difference.
func (d *Source) Forward(ctx context.Context, at Place, since, n int) (out []Row, done bool, err error) {
	for {
		jumped := false
		for r, err := range d.Rows(ctx, at) {
			if err != nil {
				return out, false, err
			}
			if r.Hunk >= 0 {
				since = 0
			} else {
				since++
			}
			if d.Context < 0 || since <= d.Context {
				out = append(out, r)
				if len(out) >= n {
					return out, false, nil
				}
				continue
			}
			h := slices.IndexFunc(d.Hunks, func(h Hunk) bool { return h.From > r.At })
			if h < 0 {
				return append(out, Row{At: r.At, To: d.To, Hunk: -1, Next: Place{d.To, d.To}}), true, nil
			}
			resume := d.Hunks[h].From
			tail, err := d.Before(ctx, resume, d.Context)
			if err != nil {
				return out, false, err
			}
			if len(tail) > 0 {
				resume = tail[0].At
			}
			since = NoFold
			if resume <= r.At {
				out = append(out, r)
				continue
			}
			at = Place{resume, resume}
			out = append(out, Row{At: r.At, To: resume, Hunk: -1, Next: at})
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

// Backward is like Forward, but reads the rows before offset.
func (d *Source) Backward(ctx context.Context, offset int64, since, n int) (out []Row, done bool, err error) {
	for len(out) < n {
		list, err := d.Before(ctx, offset, n)
		if err != nil {
			return out, false, err
		}
		if len(list) == 0 {
			return out, true, nil
		}
		for i := len(list) - 1; i >= 0; i-- {
			r := list[i]
			if r.Hunk >= 0 {
				since = 0
			} else {
				since++
			}
			if d.Context < 0 || since <= d.Context {
				out = slices.Insert(out, 0, r)
				offset = r.At
				continue
			}
			end := r.end()
			h := -1
			for k := range d.Hunks {
				if d.Hunks[k].To <= r.At {
					h = k
				}
			}
			if h < 0 {
				return slices.Insert(out, 0, Row{At: d.From, To: end, Hunk: -1, Next: Place{end, end}}), true, nil
			}
			resume := d.Hunks[h].To
			head, err := d.after(ctx, resume, d.Context)
			if err != nil {
				return out, false, err
			}
			if len(head) > 0 {
				resume = head[len(head)-1].end()
			}
			since = NoFold
			if resume >= end {
				out = slices.Insert(out, 0, r)
				offset = r.At
				continue
			}
			out = slices.Insert(out, 0, Row{At: resume, To: end, Hunk: -1, Next: Place{end, end}})
			offset = resume
			break
		}
	}
	return out, false, nil
}
