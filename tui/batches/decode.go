package batches

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"

	"kafsck/batch"
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/ui"
)

// batchData is one frame with its bytes.
type batchData struct {
	decoder record.Decoder
	log     *Log
	frame   logseek.Frame
	// raw is the entire frame. It is nil if the frame is not a batch or is too large; the bytes are then read as they
	// are viewed. start holds up to 61 of the frame's first bytes.
	raw, start []byte
	fileSize   int64

	compressed bool
	// payload holds the decompressed records, or nil if they could not be decompressed. For an uncompressed message it
	// equals raw.
	payload   []byte
	records   []record.Record // they refer to their bytes without copying them
	problem   string          // why there are fewer records than the header claims
	overLimit bool            // the problem is a size limit of kafsck
	computed  uint32
	flip      *batch.Flip
	note      string
	selected  int // the requested record, or -1
}

// readBatch returns a task that reads and decodes one frame.
func readBatch(l *Log, t logseek.Target, bounds []int64) ui.Task {
	return func(ctx context.Context) any {
		r, err := locate(ctx, l, t, bounds)
		if err != nil {
			return err
		}
		if r.Selected < 0 {
			return fmt.Errorf("%s is empty", r.log.File().Path)
		}
		d, err := readData(ctx, r.log, r.Frames[r.Selected])
		if err != nil {
			return err
		}
		d.note = r.note
		if t.Kind == logseek.Offset {
			d.selected = slices.IndexFunc(d.records, func(r record.Record) bool { return r.Offset >= t.N })
		}
		return d
	}
}

// readData reads and decodes the bytes of a frame.
func readData(ctx context.Context, l *Log, fr logseek.Frame) (*batchData, error) {
	f, err := logseek.Open(ctx, l.File())
	if err != nil {
		return nil, err
	}
	defer f.Close()
	d := &batchData{log: l, frame: fr, fileSize: f.Size, selected: -1}
	if d.start, err = f.Bytes(fr.Pos, min(fr.Len, batch.HeaderSize)); err != nil || !fr.HasHeader() {
		return d, err
	}
	for raw, err := range segment.Walk(f, fr.End(), segment.ScanOptions{From: fr.Pos, BufferSize: int(min(max(fr.Len, 4<<10), segment.MaxRaw))}) {
		if err != nil {
			return nil, f.Wrap(err)
		}
		// Nothing is read after this frame, so its bytes stay valid.
		if raw.Pos == fr.Pos && raw.Len == fr.Len {
			d.raw = raw.Raw
			d.decode(raw)
		}
		break
	}
	return d, nil
}

// maxRecords bounds the records of one batch in memory. Producers send about 1 MB at most.
const maxRecords = 200_000

// decode finds the records of a batch, or of a message of magic 0 or 1.
func (d *batchData) decode(raw *segment.Frame) {
	err := record.Each(raw, batch.NewDecompressor(batch.DefaultLimit), func(r *record.Record) bool {
		r.Frame, r.Headers = &d.frame.Frame, slices.Clone(r.Headers)
		d.records = append(d.records, *r)
		return len(d.records) < maxRecords
	})
	if len(d.records) == maxRecords {
		err = fmt.Errorf("%w: only the first %s records are shown here; r lists all", batch.ErrTooLarge, words.Comma(maxRecords))
	}
	d.compressed = codecOf(&d.frame) != batch.None
	if raw.Raw != nil {
		err = cmp.Or(err, d.unpack(raw))
	}
	if err != nil {
		d.problem, d.overLimit = err.Error(), errors.Is(err, batch.ErrTooLarge)
	}
}

// unpack sets the payload, and checks the CRC of a batch.
func (d *batchData) unpack(raw *segment.Frame) (err error) {
	dec := batch.NewDecompressor(batch.DefaultLimit)
	if d.frame.IsMessage() {
		if d.payload = raw.Raw; d.compressed {
			if _, d.payload, _, err = batch.LegacyFields(raw.Raw); err == nil && d.payload != nil {
				d.payload, err = dec.DecompressLegacy(d.frame.Legacy.Magic, codecOf(&d.frame), d.payload)
			}
		}
		return err
	}
	v := batch.View{Header: raw.Batch.Header, Raw: raw.Raw}
	if d.computed = v.ComputedCRC(); d.computed != v.CRC {
		if flip, ok := batch.FindFlip(raw.Raw); ok {
			d.flip = &flip
		}
	}
	if d.payload = v.Payload(); d.compressed {
		d.payload, err = dec.Decompress(codecOf(&d.frame), d.payload)
	}
	return err
}

// inTree returns the number of records that have their own line in the tree of fields. It is 0 for an uncompressed
// message, which is itself the record.
func (d *batchData) inTree() int {
	if d.frame.IsMessage() && !d.compressed {
		return 0
	}
	return len(d.records)
}

func (d *batchData) recordsText() string { return words.Records(len(d.records)) }

// offsets returns the first and last offset, both inclusive. A wrapper's header holds only the last one.
func (d *batchData) offsets() (first, last int64) {
	if n := len(d.records); d.frame.IsMessage() && n > 0 {
		return d.records[0].Offset, d.records[n-1].Offset
	}
	return d.frame.Offsets()
}

// recordSpace returns the space that holds the records, and their position in it.
func (d *batchData) recordSpace() (in space, shift int64) {
	switch {
	case d.compressed:
		return inRecords, 0
	case d.frame.IsMessage():
		return inFrame, 0
	}
	return inFrame, batch.HeaderSize
}

// fieldsOf splits a record into fields. A secret value is hidden, although the hex panel shows the bytes of the file.
func (d *batchData) fieldsOf(i int) []field {
	r := &d.records[i]
	if r.Legacy != nil {
		return innerFields(r, &d.frame.Legacy)
	}
	in, shift := d.recordSpace()
	list := recordFields(d.payload, r.Pos, r.Pos+r.Len, in, &d.frame.Batch.Header, shift)
	if k := slices.IndexFunc(list, func(f field) bool { return f.name == "value" }); k >= 0 && d.decoder.IsSecret(&r.Record) {
		list[k].value = record.Hidden(r.Value)
	}
	return list
}

// recordAt returns the record that holds a byte of payload, or -1.
func (d *batchData) recordAt(pos int64) int {
	i := sort.Search(len(d.records), func(i int) bool { return d.records[i].Pos > pos }) - 1
	if i >= 0 && pos >= d.records[i].Pos+d.records[i].Len {
		return -1
	}
	return i
}
