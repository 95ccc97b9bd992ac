package command

import (
	"cmp"
	"path/filepath"
	"testing"

	"kafsck/batch"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica/visibility"
)

// numbered gives lost records a leader epoch, and the sequence numbers of one producer from first on.
func numbered(records []*export.Record, epoch, first int32) []*export.Record {
	for i, r := range records {
		r.LeaderEpoch = epoch
		r.ProducerID = 77
		r.ProducerEpoch = 0
		r.Sequence = first + int32(i)
		r.Timestamp = 1_700_000_000_000
	}
	return records
}

// The first leader had appended two records without an answer. Their producer sent the second one again to the next
// leader, then an equal record and another one. A second election lost those too.
func TestARecordThatTwoElectionsLostIsSentOnce(t *testing.T) {
	for _, c := range []struct {
		name   string
		change func(first, again *export.Record)
		want   string
	}{
		{name: "a retry", change: func(_, _ *export.Record) {}},
		{name: "the brokers set the timestamps", change: func(first, again *export.Record) {
			first.TimestampType = batch.LogAppendTime
			again.TimestampType = batch.LogAppendTime
			again.Timestamp++
		}},
		{name: "only the retry was committed", change: func(first, again *export.Record) {
			first.State = visibility.Open
			again.State = visibility.Committed
		}},
		{"another timestamp", func(_, again *export.Record) { again.Timestamp++ }, "a=1 b=1 b=1 b=1 c=1"},
		{"another value", func(_, again *export.Record) { again.Value = []byte("2") }, "a=1 b=1 b=2 b=1 c=1"},
		{"another producer epoch", func(_, again *export.Record) { again.ProducerEpoch++ }, "a=1 b=1 b=1 b=1 c=1"},
		{"no sequence numbers", func(first, again *export.Record) {
			first.Sequence = -1
			again.Sequence = -1
		}, "a=1 b=1 b=1 b=1 c=1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newMock(t)
			m.topic("orders")
			first := numbered(m.lose("orders", "a=1", "b=1"), 0, 4)
			second := numbered(m.lose("orders", "b=1", "b=1", "c=1"), 1, 5)
			c.change(first[1], second[0])
			m.must(m.MoveTopicPartition("orders", 0, 0))
			m.save(first)
			m.export = filepath.Join(m.dir, "lost-2.jsonl")
			m.save(second)
			m.useFolder(clusterID, nil, nil)
			for range 2 {
				m.run(0, "--execute")
				if got, want := m.texts("orders"), cmp.Or(c.want, "a=1 b=1 b=1 c=1"); got != want {
					t.Fatalf("the topic has %q, want %q", got, want)
				}
			}
		})
	}
}

// The closing check looks for each lost record at the offset that the receipt gives.
func TestTheReceiptPlacesARetryAtItsOriginal(t *testing.T) {
	m := newMock(t)
	m.topic("orders")
	m.must(m.MoveTopicPartition("orders", 0, 0))
	m.save(append(numbered(m.lose("orders", "a=1"), 0, 4), numbered(m.lose("orders", "a=1"), 1, 4)...))
	requireText(t, m.run(0), "1 record would be sent", "1 duplicate")
	m.run(0, "--execute")
	ranges := m.receipt().Partitions[0].Ranges
	if len(ranges) != 2 {
		t.Fatalf("got the ranges %+v, want one for each leader epoch", ranges)
	}
	want := receipt.Run{Old: fork, New: fork, Count: 1}
	for _, r := range ranges {
		if !r.Complete || len(r.Offsets) != 1 || r.Offsets[0] != want {
			t.Errorf("got %+v, want a complete range with the offsets %v", r, want)
		}
	}
}
