package record

import (
	"strings"
	"testing"

	"kafsck/batch"
	"kafsck/internal/logtest"
	"kafsck/segment"
)

func TestCellsTellValuesApart(t *testing.T) {
	seen := map[string][]byte{}
	for _, value := range [][]byte{nil, {}, []byte("null"), {0xff}, []byte("0xff"), []byte("a"), []byte("a "), []byte(" a")} {
		cell := strings.TrimSpace(Cell(value))
		if other, taken := seen[cell]; taken || cell == "" {
			t.Errorf("%q and %q are both shown as %q", value, other, cell)
		}
		seen[cell] = value
	}
}

// recordsOf encodes records, and returns clones of what Each finds after the bytes were overwritten.
func recordsOf(t *testing.T, b logtest.Batch) (records []*Record) {
	raw := b.Encode()
	view, err := batch.ParseView(raw)
	if err != nil {
		t.Fatal(err)
	}
	frame := &segment.Frame{Kind: segment.Batch, Batch: view, Raw: raw}
	if err := Each(frame, nil, func(r *Record) bool { records = append(records, r.Clone()); return true }); err != nil {
		t.Fatal(err)
	}
	clear(raw)
	return records
}

func TestCloneOwnsItsBytes(t *testing.T) {
	written := []logtest.Record{{Key: []byte("k"), Value: []byte("v"), Headers: []logtest.Header{{Key: "h", Value: []byte("x")}}}, {Value: []byte{}}}
	for _, codec := range []logtest.Codec{logtest.None, logtest.Zstd} {
		got := recordsOf(t, logtest.Batch{Records: written, Codec: codec})
		if len(got) != 2 || string(got[0].Key) != "k" || string(got[0].Value) != "v" || string(got[0].Headers[0].Value) != "x" {
			t.Fatalf("codec %v: %+v", codec, got)
		}
		if got[1].Key != nil || got[1].Value == nil {
			t.Errorf("codec %v: null and empty are confused: %+v", codec, got[1])
		}
	}
}
