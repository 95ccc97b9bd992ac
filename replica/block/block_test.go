package block

import (
	"math"
	"testing"

	"kafsck/batch"
)

func TestOffsetsSaturate(t *testing.T) {
	var b Block
	FromHeader(&b, &batch.Header{BaseOffset: math.MaxInt64 - 2, LastOffsetDelta: 9})
	if b.Next() != math.MaxInt64 || b.WrittenSpan() != 10 || AddOffset(math.MinInt64+1, -5) != math.MinInt64 {
		t.Errorf("%+v", b)
	}
}

func TestComparison(t *testing.T) {
	a := Block{Base: 5, Last: 9, Epoch: 2, CRC: 7, Length: 100}
	for name, c := range map[string]struct {
		change            func(*Block)
		same, sameRecords bool
	}{
		"another position": {func(b *Block) { b.Position = 40 }, true, true},
		"another epoch":    {func(b *Block) { b.Epoch = 3 }, false, true},
		"corrected base":   {func(b *Block) { b.Flaws = SuspectBase }, false, true},
		"bad CRC":          {func(b *Block) { b.Flaws = BadCRC }, false, false},
		"another CRC":      {func(b *Block) { b.CRC = 8 }, false, false},
		"summary":          {func(b *Block) { b.Summary = true }, false, false},
	} {
		b := a
		if c.change(&b); b.Same(&a) != c.same || b.SameRecords(&a) != c.sameRecords {
			t.Errorf("%s: Same %t, SameRecords %t", name, b.Same(&a), b.SameRecords(&a))
		}
	}
}
