package keep_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/replica"
	"kafsck/verdict/keep"
)

func TestHoldingIsASetOfRecords(t *testing.T) {
	type record struct {
		epoch  int32
		offset int64
	}
	random := rand.New(rand.NewPCG(1, 2))
	draw := func(epochs ...int32) (keep.Holding, map[record]bool) {
		h := keep.Holding{}
		set := map[record]bool{}
		for range 6 {
			epoch := epochs[random.IntN(len(epochs))]
			from := random.Int64N(20)
			to := from + random.Int64N(8)
			if random.IntN(4) == 0 {
				h.Remove(replica.Span{From: from, To: to})
				maps.DeleteFunc(set, func(r record, _ bool) bool { return from <= r.offset && r.offset < to })
				continue
			}
			h.Add(epoch, from, to)
			for offset := from; offset < to; offset++ {
				set[record{epoch, offset}] = true
			}
		}
		return h, set
	}
	expect := func(operation string, h keep.Holding, want map[record]bool) {
		got := map[record]bool{}
		count := 0
		for epoch, s := range h.All() {
			for offset := s.From; offset < s.To; offset++ {
				got[record{epoch, offset}] = true
				count++
			}
		}
		if !maps.Equal(got, want) || count != len(want) {
			t.Fatalf("%s gives %v, want %v", operation, h, want)
		}
	}
	for range 500 {
		a, inA := draw(0, 1)
		b, inB := draw(0, 1, keep.AnyEpoch)
		rest := maps.Clone(inA)
		maps.DeleteFunc(rest, func(r record, _ bool) bool { return inB[r] || inB[record{keep.AnyEpoch, r.offset}] })
		expect("Without", a.Without(b), rest)
		a.Merge(b)
		maps.Copy(inA, inB)
		expect("Merge", a, inA)
	}
}

func TestIntact(t *testing.T) {
	const plain, compacted = "create 1 ; ", "create 1 cleanup.policy=compact ; "
	scenario.Rules[string]{
		{"An intact log has all its records", "replica 1 e0:0..5 e1:5..9", "e0:0..5 e1:5..9"},
		{"A batch with a wrong CRC is missing", plain + "replica 1 e0:0..9 ; damage batch=4 field=crc", "e0:0..4 e0:5..9"},
		{"A torn batch is missing", plain + "replica 1 e0:0..9 ; torn bytes=5", "e0:0..8"},
		{"A gap within a segment is missing", plain + "replica 1 e0:0..3 e0:6..9", "e0:0..3 e0:6..9"},
		{"A gap between segments is missing", plain + "replica 1 e0:0..3 ; segment 6 ; records e0:6..9", "e0:0..3 e0:6..9"},
		{"What the cleaner has removed is not missing", compacted + "replica 1 e0:0..3 e0:6..9", "e0:0..9"},
		{"The cleaner may remove an entire epoch", compacted + "replica 1 e0:0..3 e2:6..9 ; epochs 0:0 1:3 2:6", "e0:0..3 e1:3..6 e2:6..9"},
		{"The cleaner may remove the end of a segment", compacted + "replica 1 e0:0..3 ; segment 6 ; records e0:6..9 ; cleaner 6", "e0:0..9"},
		{"A crash may remove an end that was neither flushed nor cleaned", compacted + "replica 1 e0:0..3 ; segment 6 ; records e0:6..9 ; recovery 2", "e0:0..3 e0:6..9"},
		{"Damage counts in a compacted log too", compacted + "replica 1 e0:0..9 ; damage batch=4 field=crc ; cleaner 9", "e0:0..4 e0:5..9"},
	}.Check(t, incident.Options{}, func(p *model.Partition) string {
		var ranges []string
		for epoch, s := range keep.Intact(p, p.Copies[0]).All() {
			ranges = append(ranges, fmt.Sprintf("e%d:%d..%d", epoch, s.From, s.To))
		}
		return strings.Join(ranges, " ")
	})
}
