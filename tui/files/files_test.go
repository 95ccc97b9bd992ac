package files

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"syscall"
	"testing"

	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/segment"
)

func readEntries(t *testing.T, kind logdir.Kind, content []byte) *entryList {
	t.Helper()
	list, err := entryLayouts[kind].read(bytes.NewReader(content), int64(len(content)), 100, 1000)
	if err != nil {
		t.Fatal(err)
	}
	return list
}

func TestOffsetIndexEntries(t *testing.T) {
	content, _ := binary.Append(nil, binary.BigEndian, []int32{0, 0, 5, 50, 0, 0, 4, 60, -1, 70, 9, 1000})
	want := []entry{
		{[8]int64{0, 100, 0}, flawNone, logseek.Position.At(0)},
		{[8]int64{1, 105, 50}, flawNone, logseek.Position.At(50)},
		{[8]int64{2, 100, 0}, flawZeroFilled, logseek.Position.At(0)},
		{[8]int64{3, 104, 60}, flawOutOfOrder, logseek.Position.At(60)},
		{[8]int64{4, 99, 70}, flawNegative, logseek.Position.At(70)},
		{[8]int64{5, 109, 1000}, flawBeyondLog, logseek.Position.At(1000)},
	}
	if got := readEntries(t, logdir.KindIndex, content); !slices.Equal(got.entries, want) || got.warning != "" {
		t.Errorf("got %+v", got)
	}
	if got := readEntries(t, logdir.KindIndex, append(content, 1)); got.warning == "" {
		t.Error("an incomplete entry causes no warning")
	}
}

func TestProducerEntries(t *testing.T) {
	list := readEntries(t, logdir.KindProducerSnapshot, segment.AppendSnapshot(nil, []segment.ProducerEntry{
		{ProducerID: 1, ProducerEpoch: 2, LastSequence: 9, LastOffset: 50, OffsetDelta: 4, Timestamp: 77, CoordinatorEpoch: 3, CurrentTxnFirstOffset: 40},
		{ProducerID: 2, LastOffset: -1, CurrentTxnFirstOffset: 60},
		{ProducerID: 3, LastOffset: -1, CurrentTxnFirstOffset: -1},
	}))
	want := []entry{
		{[8]int64{1, 2, 46, 50, 9, 77, 3, 40}, flawNone, logseek.Offset.At(50)},
		{[8]int64{2, 0, -1, -1, 0, 0, 0, 60}, flawNone, logseek.Offset.At(60)},
		{[8]int64{3, 0, -1, -1, 0, 0, 0, -1}, flawNone, noBatch},
	}
	if !slices.Equal(list.entries, want) {
		t.Errorf("got %+v", list.entries)
	}
}

// A layout that names an unknown field would panic when its screen opens.
func TestEveryLayoutHasItsColumns(t *testing.T) {
	for kind, layout := range entryLayouts {
		if got := len(layout.rows(nil).Columns); got < len(layout.columns) || len(layout.columns) > len(entry{}.cells) {
			t.Errorf("%v: %d columns", kind, got)
		}
	}
}

func TestReadFailureLeavesOutTheDirectory(t *testing.T) {
	index := &logdir.File{Path: "broker-1/t-0/0.index", Name: "0.index"}
	failure := &segment.ReadError{Path: index.Path, Op: "read", Err: syscall.EIO}
	got := readFailure(failure, &logdir.Segment{Index: index})
	if !strings.Contains(got, index.Name) || strings.Contains(got, "t-0") || failure.Path != index.Path {
		t.Errorf("got %q; the error now names %q", got, failure.Path)
	}
}
