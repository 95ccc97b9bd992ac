package epoch_test

import (
	"math"
	"math/rand"
	"slices"
	"testing"

	"kafsck/epoch"
)

// randomLineage has gaps, and in a damaged log also offsets and epochs that go backwards.
func randomLineage(random *rand.Rand, isDamaged bool) (l epoch.Lineage) {
	e, offset := int32(0), int64(0)
	for range random.Intn(8) {
		e += 1 + random.Int31n(2)
		offset += random.Int63n(2)
		if isDamaged {
			e, offset = random.Int31n(16)-1, random.Int63n(30)
		}
		end := offset + 1 + random.Int63n(4)
		l, offset = l.Add(e, offset, end), end
	}
	return l
}

func TestAnIndexAnswersLikeItsLineage(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	for round := range 300 {
		l := randomLineage(random, round%2 == 1)
		x := epoch.NewIndex(l)
		if x.Latest() != l.Latest() {
			t.Fatalf("%v: the latest epoch is %d", l, x.Latest())
		}
		for offset := int64(-1); offset < 40; offset++ {
			if x.At(offset) != l.At(offset) || !slices.Equal(x.In(offset, offset+5), l.In(offset, offset+5)) {
				t.Fatalf("%v: offset %d has epoch %d, and the next five have %v", l, offset, x.At(offset), x.In(offset, offset+5))
			}
			before, rest, highest := x.Split(offset)
			endsLater := func(r epoch.Range) bool { return r.To > offset }
			isFirst := !slices.ContainsFunc(before, endsLater) && (len(rest) == 0 || endsLater(rest[0]))
			if !isFirst || !slices.Equal(slices.Concat(before, rest), l) || highest != before.Latest() {
				t.Fatalf("%v: split at %d into %v and %v, after epoch %d", l, offset, before, rest, highest)
			}
		}
		for e := int32(0); e < 18; e++ {
			wantStart, wantBefore := int64(math.MaxInt64), int32(-1)
			for _, r := range l {
				if r.Epoch >= e {
					wantStart = min(wantStart, r.From)
				}
				if r.Epoch <= e && r.From < 12 {
					wantBefore = max(wantBefore, r.Epoch)
				}
			}
			start, _ := x.StartsWith(nil).AtOrAfter(e)
			if x.Has(e) != l.Has(e) || start != wantStart || x.HighestBefore(12, e) != wantBefore {
				t.Fatalf("%v: epoch %d: has %t, start %d, before %d", l, e, x.Has(e), start, x.HighestBefore(12, e))
			}
		}
	}
}

func TestBatchesCorrectTheStartThatACheckpointClaims(t *testing.T) {
	x := epoch.NewIndex(epoch.Lineage{{Epoch: 0, From: 0, To: 10}, {Epoch: 1, From: 10, To: 20}, {Epoch: 4, From: 30, To: 40}})
	for _, c := range []struct {
		claim epoch.Entry
		want  int64
	}{
		{epoch.Entry{Epoch: 4, StartOffset: 5}, 20},  // earlier epochs have those offsets
		{epoch.Entry{Epoch: 4, StartOffset: 25}, 25}, // the cleaner has removed its first batches
		{epoch.Entry{Epoch: 3, StartOffset: 5}, 5},   // no batch has that epoch
	} {
		if got, _ := x.StartsWith(epoch.Cache{c.claim}).AtOrAfter(2); got != c.want {
			t.Errorf("%v: got %d, want %d", c.claim, got, c.want)
		}
	}
}
