package recordview

import (
	"bytes"
	"slices"
	"testing"

	"kafsck/batch"
	"kafsck/internal/logtest"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/ui"
)

func recordsOf(t *testing.T, b logtest.Batch) (records []*record.Record) {
	raw := b.Encode()
	view, err := batch.ParseView(raw)
	if err != nil {
		t.Fatal(err)
	}
	frame := &segment.Frame{Kind: segment.Batch, Batch: view, Raw: raw}
	if err := record.Each(frame, nil, func(r *record.Record) bool { records = append(records, r.Clone()); return true }); err != nil {
		t.Fatal(err)
	}
	clear(raw)
	return records
}

func TestDetailIndentsJSONAndFits(t *testing.T) {
	values := [][]byte{[]byte(`{"id":17,"items":[1]}`), bytes.Repeat([]byte("long --text "), 40), bytes.Repeat([]byte{0xff, 0}, 40)}
	decoder := record.Decoders{}.For("orders")
	for i, value := range values {
		r := recordsOf(t, logtest.Batch{Records: []logtest.Record{{Value: value}}})[0]
		for width := 17; width <= 80; width++ {
			lines := Of(&decoder, r, width, &ui.Theme{}, nil).Lines
			if slices.ContainsFunc(lines, func(line string) bool { return ui.Width(line) > width }) {
				t.Fatalf("a line is wider than %d: %q", width, lines)
			}
			if i == 0 && !slices.Contains(lines, `    "id": 17,`) {
				t.Fatalf("the JSON is not indented: %q", lines)
			}
		}
	}
}
