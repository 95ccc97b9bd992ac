package fetched

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"kafsck/batch"
	"kafsck/format/restorecall"
	"kafsck/internal/logtest"
)

// pair returns a batch of two records.
func pair(base int64) []byte {
	return logtest.Batch{BaseOffset: base, Records: logtest.Values("a", "b")}.Encode()
}

func changed(data []byte, at int) []byte {
	data[at] ^= 1
	return data
}

func withMagic(data []byte, magic byte) []byte {
	data[magicAt] = magic
	return data
}

func TestASampleTakesTheBeginningOfEachRange(t *testing.T) {
	q := &restorecall.BatchQuestion{Ranges: []restorecall.Range{{From: 0, To: 10}, {From: 20, To: 30}}, MaxBytes: 1000, SampleBytes: 1}
	var answer, got bytes.Buffer
	err := Answer(&answer, q, func(offset int64, _ int32) ([]byte, *restorecall.Ending) { return pair(offset), nil })
	ending, readErr := restorecall.ReadBatches(&answer, &got, q.MaxBytes)
	if err != nil || readErr != nil || ending.Outcome != restorecall.Complete || !bytes.Equal(got.Bytes(), slices.Concat(pair(0), pair(20))) {
		t.Errorf("got %+v and %d bytes: %v, %v", ending, got.Len(), err, readErr)
	}
}

func TestAnswer(t *testing.T) {
	intact := map[int64][]byte{0: slices.Concat(pair(0), pair(2), pair(4)[:30]), 4: slices.Concat(pair(4), pair(6), pair(8)), 9: pair(8)}
	for _, c := range []struct {
		rule      string
		responses map[int64][]byte
		ranges    []restorecall.Range
		room      int
		want      string
	}{
		{"a batch that is cut off is asked for again", intact, []restorecall.Range{{From: 0, To: 5}}, 9, "0 2 4 complete"},
		{"two ranges", intact, []restorecall.Range{{From: 0, To: 1}, {From: 9, To: 10}}, 9, "0 8 complete"},
		{"no batch is sent twice", intact, []restorecall.Range{{From: 0, To: 3}, {From: 3, To: 7}}, 9, "0 2 4 6 complete"},
		{"a gap is passed on", map[int64][]byte{0: slices.Concat(pair(0), pair(8))}, []restorecall.Range{{From: 0, To: 5}}, 9, "0 8 complete"},
		{"the limit", intact, []restorecall.Range{{From: 0, To: 9}}, 4, "0 2 too-large 10"},
		{"an empty response", map[int64][]byte{0: pair(0), 2: {}}, []restorecall.Range{{From: 0, To: 5}}, 9, "0 empty 2"},
		{"a refusal", map[int64][]byte{0: pair(0)}, []restorecall.Range{{From: 0, To: 5}}, 9, "0 denied"},
		{"a wrong CRC", map[int64][]byte{0: slices.Concat(pair(0), changed(pair(2), 65))}, []restorecall.Range{{From: 0, To: 5}}, 9, "corrupt 2"},
		{"damage after the range does not count", map[int64][]byte{0: slices.Concat(pair(0), changed(pair(2), 65))}, []restorecall.Range{{From: 0, To: 2}}, 9, "0 complete"},
		{"zeros", map[int64][]byte{0: slices.Concat(pair(0), make([]byte, 100))}, []restorecall.Range{{From: 0, To: 5}}, 9, "corrupt 2"},
		{"offsets that go back", map[int64][]byte{0: slices.Concat(pair(0), pair(0))}, []restorecall.Range{{From: 0, To: 5}}, 9, "corrupt 2"},
		{"a wrong magic byte", map[int64][]byte{0: slices.Concat(pair(0), withMagic(pair(2), 0))}, []restorecall.Range{{From: 0, To: 5}}, 9, "corrupt 2"},
		{"an old format", map[int64][]byte{0: logtest.Message{Magic: 1, Value: []byte("a")}.Encode()}, []restorecall.Range{{From: 0, To: 5}}, 9, "old-format"},
	} {
		var answer, batches bytes.Buffer
		q := &restorecall.BatchQuestion{Ranges: c.ranges, MaxBytes: int64(c.room * len(pair(0)))}
		err := Answer(&answer, q, func(offset int64, _ int32) ([]byte, *restorecall.Ending) {
			if data, found := c.responses[offset]; found {
				return data, nil
			}
			return nil, &restorecall.Ending{Outcome: restorecall.Denied}
		})
		ending, readErr := restorecall.ReadBatches(&answer, &batches, q.MaxBytes)
		var got string
		for data := range slices.Chunk(batches.Bytes(), len(pair(0))) {
			h, _ := batch.ParseHeader(data)
			got += fmt.Sprint(h.BaseOffset, " ")
		}
		got += strings.TrimSuffix(fmt.Sprint(ending.Outcome, " ", ending.Offset), " 0")
		if got != c.want || err != nil || readErr != nil {
			t.Errorf("%s: got %q (%v, %v), want %q", c.rule, got, err, readErr, c.want)
		}
	}
}
