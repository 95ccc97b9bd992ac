package batches

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"kafsck/batch"
	"kafsck/internal/fixture"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/segment"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// TestFieldsTile: the fields of the header and of every record cover the bytes without a
// gap, of every batch of the recordings; and a record taken apart is the record that
// package batch decodes.
func TestFieldsTile(t *testing.T) {
	records := 0
	for _, name := range []string{"unclean-election", "transactions", "compaction"} {
		for path, file := range fixture.Tree(t, name) {
			if !strings.HasSuffix(path, ".log") {
				continue
			}
			for f, err := range segment.Scan(bytes.NewReader(file.Data), int64(len(file.Data)), segment.ScanOptions{}) {
				if err != nil {
					t.Fatal(err)
				}
				if f.Kind != segment.Batch || f.Damage != nil {
					continue
				}
				d := &batchData{frame: logseek.FrameOf(&f), raw: f.Raw, start: f.Raw[:batch.HeaderSize], selected: -1}
				d.decode(&f)
				at := int64(0)
				for _, x := range batchFields(d) {
					if x.depth > 0 || x.in != inFrame {
						continue
					}
					if x.from != at {
						t.Fatalf("%s at %d: %s begins at %d, want %d", path, f.Pos, x.name, x.from, at)
					}
					at = x.to
				}
				if at != f.Len {
					t.Fatalf("%s at %d: the fields end at %d of %d", path, f.Pos, at, f.Len)
				}
				i := 0
				for r, err := range f.Batch.Records(nil) {
					if err != nil {
						t.Fatal(err)
					}
					got := d.records[i]
					from, to := got.Pos, got.Pos+got.Len
					_, shift := d.recordSpace()
					if from != r.Pos || to != r.Pos+r.Len {
						t.Fatalf("%s at %d: record %d is %d–%d, want %d–%d", path, f.Pos, i, from, to, r.Pos, r.Pos+r.Len)
					}
					at := from + shift
					for _, x := range d.fieldsOf(i) {
						if x.from != at || x.level.Fault() {
							t.Fatalf("%s at %d, record %d: %+v, want it to begin at %d", path, f.Pos, i, x, at)
						}
						at = x.to
					}
					if at != to+shift {
						t.Fatalf("%s at %d, record %d: fields end at %d, want %d", path, f.Pos, i, at, to+shift)
					}
					if got.Offset != r.Offset || got.Timestamp != r.Timestamp || !bytes.Equal(got.Key, r.Key) || !bytes.Equal(got.Value, r.Value) || len(got.Headers) != len(r.Headers) || got.Sequence != r.Sequence {
						t.Fatalf("%s at %d, record %d: %+v, want %+v", path, f.Pos, i, got, r)
					}
					i++
					records++
				}
			}
		}
	}
	if records < 1000 {
		t.Errorf("only %d records were looked at", records)
	}
}

// TestSelectionGoesBothWays: a selected field lights its bytes, and each byte selects a
// field that holds it, in compressed batches too.
func TestSelectionGoesBothWays(t *testing.T) {
	for _, codec := range []logtest.Codec{logtest.None, logtest.LZ4} {
		fsys := logtest.FS(t, "broker 1 ; topic t-0 ; segment 0")
		fsys["broker-1/t-0/"+logtest.LogName(0)].Data = logtest.Batch{Codec: codec, Records: []logtest.Record{
			{Key: []byte("k"), Value: []byte("a value"), Headers: []logtest.Header{{Key: "h", Value: []byte("v")}}}, {Value: []byte(strings.Repeat("x", 200))}, {},
		}}.Encode()
		c, err := logdir.DiscoverFS(rofs.FromFS(fsys), "tree", logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		p := slices.Collect(c.AllPartitions())[0]
		x := NewBatch(&state.Session{}, LogContaining(p, p.Segments[0].Log), logseek.Target{}, nil).(*batchScreen)
		x.Deliver(x.Start()(t.Context()), nil)
		for i := range 3 {
			x.expand(i, false)
		}
		for i := range x.lines() {
			x.selectLine(i)
			f := x.field(i)
			if f.in == nowhere {
				continue
			}
			if x.hex.Highlighted != [2]int64{f.from, f.to} || x.hex.Cursor != f.from || x.in != f.in {
				t.Fatalf("%s: lit %v, cursor %d", f.name, x.hex.Highlighted, x.hex.Cursor)
			}
		}
		for _, in := range []space{inFrame, inRecords} {
			if in == inRecords && codec == logtest.None {
				continue
			}
			x.showSpace(in)
			for pos := range x.hex.Src.Size {
				x.hex.MoveTo(pos)
				x.selectFieldAtCursor()
				if f := x.field(x.Cursor); f.in != in || pos < f.from || pos >= f.to {
					t.Fatalf("codec %d, byte %d of space %d selects %s (%d–%d)", codec, pos, in, f.name, f.from, f.to)
				}
			}
		}
		x.Handle(ui.NextPane, nil)
		st, _ := ui.ThemeNamed("plain")
		if v := x.View(120, 38, st); strings.Count(v, "\n") != 37 || !strings.Contains(v, "│ ") {
			t.Errorf("the two panes do not fill the view:\n%s", v)
		}
	}
}

// FuzzRecordFields: whatever the bytes, fields lie one behind the other inside of them.
func FuzzRecordFields(f *testing.F) {
	b := logtest.Batch{Records: []logtest.Record{{Key: []byte("k"), Value: []byte("v"), Headers: []logtest.Header{{Key: "h"}}}}}.Encode()
	f.Add(b[batch.HeaderSize:])
	f.Add([]byte{0x7e, 0, 0, 0, 1, 1})
	f.Fuzz(func(t *testing.T, b []byte) {
		h := &batch.Header{}
		at := int64(0)
		for _, x := range recordFields(b, 0, int64(len(b)), inRecords, h, 0) {
			if x.from != at || x.to < x.from || x.to > int64(len(b)) {
				t.Fatalf("%+v, want it to begin at %d of %d", x, at, len(b))
			}
			at = x.to
		}
	})
}
