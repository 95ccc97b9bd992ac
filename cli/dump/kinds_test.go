package dump

import (
	"testing"

	"kafsck/logdir"
	"kafsck/segment"
	"kafsck/segment/indexrows"
)

func TestKindAndBaseOffsetOfFileNames(t *testing.T) {
	for _, c := range []struct {
		name       string
		discovered logdir.Kind
		kind       Kind
		baseOffset int64
	}{
		{"87_RMXhx-XGQ3CNI5QN_kgzgQ.index", logdir.KindBadSegmentName, kindIndex, 87},
		{"87_RMXhx-XGQ3CNI5QN_kgzgQ.timeindex.tmp", logdir.KindOther, kindTimeIndex, 87},
		{"00000000000000000087-RMXhx.log", logdir.KindBadSegmentName, kindLog, 87},
		{"copy.log.deleted", logdir.KindBadSegmentName, kindLog, -1},
		{"copy.log.tmp", logdir.KindOther, kindNone, -1},
		{"leader-epoch-checkpoint.tmp", logdir.KindTemporary, kindEpochs, -1},
		{"remote_log_snapshot", logdir.KindOther, kindOther, -1},
		{"2024notes.txt", logdir.KindOther, kindNone, -1},
	} {
		f := &logdir.File{Name: c.name, Kind: c.discovered, BaseOffset: -1}
		if kind, baseOffset := kindOfFile(f), baseOffsetOf(f); kind != c.kind || baseOffset != c.baseOffset {
			t.Errorf("%s: kind %q, base offset %d", c.name, kind, baseOffset)
		}
	}
}

func TestRowsInAnOffsetRange(t *testing.T) {
	opt := Options{Selectors: Selectors{Offsets: OffsetRange{between(10, 19)}}}
	producer := func(last int64, delta int32, openFrom int64) indexrows.Row {
		return indexrows.Row{Kind: indexrows.Snapshot, Producer: &segment.ProducerEntry{LastOffset: last, OffsetDelta: delta, CurrentTxnFirstOffset: openFrom}}
	}
	for name, c := range map[string]struct {
		row  indexrows.Row
		want bool
	}{
		"index entry at the last offset":     {indexrows.Row{Kind: indexrows.OffsetIndex, Offset: segment.OffsetEntry{Offset: 19}}, true},
		"time entry after the range":         {indexrows.Row{Kind: indexrows.TimeIndex, Time: segment.TimeEntry{Offset: 20}}, false},
		"transaction that spans the range":   {indexrows.Row{Kind: indexrows.TxnIndex, Aborted: segment.AbortedTxn{FirstOffset: 5, LastOffset: 25}}, true},
		"last batch that reaches into it":    {producer(22, 3, -1), true},
		"last batch after it":                {producer(22, 2, -1), false},
		"open transaction that started in":   {producer(40, 0, 12), true},
		"producer that has written no batch": {producer(-1, 0, -1), false},
	} {
		if got := opt.rowInRanges(&c.row); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
