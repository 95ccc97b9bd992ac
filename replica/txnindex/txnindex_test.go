package txnindex

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/segment"
)

func TestCursorCrossesChunks(t *testing.T) {
	var data []byte
	const entries = chunkEntries + 2
	for i := range int64(entries) {
		data = segment.AppendAbortedTxn(data, &segment.AbortedTxn{ProducerID: 1, FirstOffset: 2 * i, LastOffset: 2*i + 1})
	}
	var c Cursor
	c.Open(partition(t, fmt.Sprintf("topic t-0 ; segment 0 ; file 00000000000000000000.txnindex hex=%x0000", data)).Segments[0].TxnIndex, 0)
	for i := range int64(entries) {
		if ok, err := c.Take(); !ok || err != nil || c.At != 2*i+1 || c.Entry.Number != i {
			t.Fatalf("entry %d: %+v, %v", i, c.Entry, err)
		}
	}
	if ok, err := c.Take(); ok || err != nil || c.At != math.MaxInt64 {
		t.Errorf("the incomplete last entry must be ignored: %t, %v", ok, err)
	}
}

func partition(t *testing.T, spec string) *logdir.Partition {
	t.Helper()
	c, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, "broker 1\n"+spec)), "case", logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Collect(c.AllPartitions())[0]
}
