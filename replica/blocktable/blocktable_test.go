package blocktable

import (
	"slices"
	"testing"

	"kafsck/batch"
	"kafsck/replica/block"
)

func TestTableReturnsWhatWasAdded(t *testing.T) {
	var want []block.Block
	builder := NewBuilder(0, DropOldest)
	for i := range int64(3 * pageBlocks) {
		var b block.Block
		block.FromHeader(&b, &batch.Header{BaseOffset: 10 * i, LastOffsetDelta: int32(i % 10), PartitionLeaderEpoch: int32(i / 50), Magic: 2,
			CRC: uint32(i * 977), MaxTimestamp: 1000 - i, ProducerID: i % 3, BaseSequence: int32(i)})
		b.Segment, b.Position, b.Length = int(i/200), i%200*90, 90
		if i%7 == 0 {
			b.Flaws, b.WrittenBase = block.SuspectBase, 1<<40
		}
		want = append(want, b)
		builder.Add(&b)
	}
	builder.EndAt(4000)
	table := builder.Finish().Get()
	var got []block.Block
	err := table.Each(want[pageBlocks+5].Base, func(b *block.Block) bool { got = append(got, *b); return true })
	if err != nil || !slices.Equal(got, want[pageBlocks:]) {
		t.Errorf("got %d blocks (%v), want those from the second page on", len(got), err)
	}
	if !table.Covers(0, 4000) || table.Covers(0, 4001) {
		t.Error("the table must cover exactly [0, 4000)")
	}
}
