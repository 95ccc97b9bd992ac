package tests

import (
	"math"
	"testing"

	"kafsck/batch"
	"kafsck/replica/internal/block"
)

func TestOffsetsSaturate(t *testing.T) {
	var b block.Block
	block.FromHeader(&b, &batch.Header{BaseOffset: math.MaxInt64 - 2, LastOffsetDelta: 9})
	if b.Next() != math.MaxInt64 || b.WrittenSpan() != 10 || block.AddOffset(math.MinInt64+1, -5) != math.MinInt64 {
		t.Errorf("%+v", b)
	}
}

func TestComparison(t *testing.T) {
	a := block.Block{Base: 5, Last: 9, Epoch: 2, CRC: 7, Length: 100}
	for name, c := range map[string]struct {
		change            func(*block.Block)
		same, sameRecords bool
	}{
		"another position": {func(b *block.Block) { b.Position = 40 }, true, true},
		"another epoch":    {func(b *block.Block) { b.Epoch = 3 }, false, true},
		"corrected base":   {func(b *block.Block) { b.Flaws = block.SuspectBase }, false, true},
		"bad CRC":          {func(b *block.Block) { b.Flaws = block.BadCRC }, false, false},
		"another CRC":      {func(b *block.Block) { b.CRC = 8 }, false, false},
		"summary":          {func(b *block.Block) { b.Summary = true }, false, false},
	} {
		b := a
		if c.change(&b); b.Same(&a) != c.same || b.SameRecords(&a) != c.sameRecords {
			t.Errorf("%s: Same %t, SameRecords %t", name, b.Same(&a), b.SameRecords(&a))
		}
	}
}
