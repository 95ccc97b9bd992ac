package indexrows

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"kafsck/segment"
)

// encode writes fixed-size values in Kafka's byte order.
func encode(t *testing.T, values ...any) (b []byte) {
	t.Helper()
	for _, v := range values {
		var err error
		if b, err = binary.Append(b, binary.BigEndian, v); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

func readRows(t *testing.T, kind Kind, content []byte, logSize int64) (f *File, rows []Row) {
	t.Helper()
	f, err := Open(kind, bytes.NewReader(content), int64(len(content)), 100)
	if err != nil {
		t.Fatal(err)
	}
	f.LogSize = logSize
	for row, err := range f.Rows() {
		if err != nil {
			t.Fatal(err)
		}
		rows = append(rows, *row)
	}
	return f, rows
}

type flaws struct{ outOfOrder, damaged, zeroFilled, beyondLog bool }

func TestFlaws(t *testing.T) {
	type offsetEntry struct{ Relative, Position int32 }
	type timeEntry struct {
		Timestamp int64
		Relative  int32
	}
	type txnEntry struct {
		Version int16
		Numbers [4]int64
	}
	for name, c := range map[string]struct {
		kind    Kind
		entries any
		want    []flaws
	}{
		"the first entry may be zero":         {OffsetIndex, []offsetEntry{{0, 0}, {1, 10}}, []flaws{{}, {}}},
		"zeros at the end are not rows":       {OffsetIndex, []offsetEntry{{1, 10}, {}, {}}, []flaws{{}}},
		"order is checked across zeros":       {OffsetIndex, []offsetEntry{{5, 50}, {}, {4, 60}}, []flaws{{}, {zeroFilled: true}, {outOfOrder: true}}},
		"a position repeats":                  {OffsetIndex, []offsetEntry{{1, 10}, {2, 10}, {3, 11}}, []flaws{{}, {outOfOrder: true}, {}}},
		"negative offset and position":        {OffsetIndex, []offsetEntry{{-1, 5}, {2, -5}}, []flaws{{damaged: true}, {outOfOrder: true, damaged: true}}},
		"a position at the end of the log":    {OffsetIndex, []offsetEntry{{1, 999}, {2, 1000}}, []flaws{{}, {beyondLog: true}}},
		"an offset may repeat, a time not":    {TimeIndex, []timeEntry{{10, 1}, {11, 1}, {11, 2}}, []flaws{{}, {}, {outOfOrder: true}}},
		"a negative time, then zeros":         {TimeIndex, []timeEntry{{-2, 1}, {}, {7, 2}}, []flaws{{damaged: true}, {zeroFilled: true}, {}}},
		"Kafka stops at an unknown version":   {TxnIndex, []txnEntry{{}, {Version: 0x100}, {}}, []flaws{{}, {damaged: true}}},
		"an empty file has no rows and is ok": {TimeIndex, []timeEntry{}, nil},
	} {
		_, rows := readRows(t, c.kind, encode(t, c.entries), 1000)
		var got []flaws
		for _, r := range rows {
			got = append(got, flaws{r.OutOfOrder, r.Damaged(), r.ZeroFilled, r.BeyondLog})
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

// Whatever --where and the tables read through Field must equal what JSON shows under that name.
func TestFieldsAgreeWithJSON(t *testing.T) {
	producers := []segment.ProducerEntry{
		{ProducerID: 1, ProducerEpoch: 2, LastSequence: 9, LastOffset: 50, OffsetDelta: 4, Timestamp: 1700000000123, CoordinatorEpoch: 3, CurrentTxnFirstOffset: 40},
		{ProducerID: 2, LastSequence: -1, LastOffset: -1, Timestamp: -1, CoordinatorEpoch: -1, CurrentTxnFirstOffset: -1},
	}
	for kind, content := range map[Kind][]byte{
		OffsetIndex: encode(t, []int32{3, 70, -1, 5}),
		TimeIndex:   encode(t, int64(1700000000123), int32(3), int64(-5), int32(4)),
		TxnIndex:    encode(t, int16(0), []int64{7, 10, 12, 13}, int16(0x100), []int64{8, 20, 22, 23}),
		Snapshot:    segment.AppendSnapshot(nil, producers),
	} {
		_, rows := readRows(t, kind, content, -1)
		if len(rows) != 2 {
			t.Fatalf("%s: %d rows", kind, len(rows))
		}
		for _, row := range rows {
			encoded, err := json.Marshal(row.Line())
			var inJSON map[string]json.RawMessage
			if err = errors.Join(err, json.Unmarshal(encoded, &inJSON)); err != nil || len(inJSON) != len(kind.Fields()) {
				t.Fatalf("%s: %d fields, but JSON is %s (%v)", kind, len(kind.Fields()), encoded, err)
			}
			for _, f := range kind.Fields() {
				if got, _ := json.Marshal(valueOf(&f, row.Line())); !bytes.Equal(got, inJSON[f.Name]) {
					t.Errorf("%s, row %d: %s is %s, but %s in JSON", kind, row.Number, f.Name, got, inJSON[f.Name])
				}
			}
		}
	}
}

func valueOf(f *Field, line any) any {
	switch f.Type {
	case Bool:
		return f.Bool(line)
	case Text:
		return valueIf(f.Text(line) != "", f.Text(line))
	}
	n, present := f.Number(line)
	if f.Type == Time {
		return valueIf(present, Timestamp(n))
	}
	return valueIf(present, n)
}

func TestSnapshotWithTheEndOfAnOlderFile(t *testing.T) {
	intact := segment.AppendSnapshot(nil, []segment.ProducerEntry{{ProducerID: 1}})
	flipped := slices.Clone(intact)
	flipped[12] ^= 1
	for name, c := range map[string]struct {
		content             []byte
		malformed, leftOver bool
	}{
		"intact":         {intact, false, false},
		"old bytes":      {append(slices.Clone(intact), 1, 2, 3), true, true},
		"a flipped bit":  {flipped, true, false},
		"both, together": {append(slices.Clone(flipped), 1, 2, 3), true, false},
	} {
		f, _ := readRows(t, Snapshot, c.content, -1)
		if line := NewSnapshotLine(f.Snapshot, 100); (line.Malformed != nil) != c.malformed || line.LeftBehind != c.leftOver {
			t.Errorf("%s: %+v", name, line)
		}
	}
}
