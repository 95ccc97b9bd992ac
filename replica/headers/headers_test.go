package headers

import (
	"slices"
	"testing"

	"kafsck/batch"
	"kafsck/epoch"
	"kafsck/format/checkpoint"
	"kafsck/logdir"
	"kafsck/replica/block"
)

// tenOffsets returns a batch with the offsets [base, base+10).
func tenOffsets(base int64, leaderEpoch int32) *block.Block {
	b := new(block.Block)
	block.FromHeader(b, &batch.Header{BaseOffset: base, LastOffsetDelta: 9, PartitionLeaderEpoch: leaderEpoch, CRC: uint32(base)})
	b.Position = 1 + base
	return b
}

// cleanedTo returns a directory with a line of the cleaner, and files that are named after some offsets.
func cleanedTo(line int64, names ...int64) *logdir.Partition {
	file := &logdir.CheckpointFile{OffsetFile: &checkpoint.OffsetFile{Entries: []checkpoint.OffsetEntry{{Topic: "t", Offset: line}}}}
	dir := (&logdir.LogDir{CleanerOffsets: file}).Named("t", 0)
	for _, offset := range names {
		dir.Segments = append(dir.Segments, &logdir.Segment{BaseOffset: offset})
	}
	return dir
}

// In each case the batches before the corrected one end at offset 10, in epoch 3.
func TestCorrect(t *testing.T) {
	for name, c := range map[string]struct {
		evidence    Corrector
		b, next     *block.Block
		base        int64
		leaderEpoch int32
		flaws       block.Flaw
	}{
		"flipped base offset":            {Corrector{}, tenOffsets(10+512, 3), tenOffsets(20, 3), 10, 3, block.SuspectBase},
		"gap from compaction":            {Corrector{}, tenOffsets(50, 3), tenOffsets(60, 3), 50, 3, 0},
		"last batch of a dense log":      {Corrector{Dense: true}, tenOffsets(10+512, 3), nil, 10, 3, block.SuspectBase},
		"last batch of a sparse log":     {Corrector{}, tenOffsets(10+512, 3), nil, 522, 3, 0},
		"the cleaner has passed it":      {Corrector{Dense: true, Partition: cleanedTo(532)}, tenOffsets(10+512, 3), nil, 522, 3, 0},
		"the cleaner is below it":        {Corrector{Dense: true, Partition: cleanedTo(20)}, tenOffsets(10+512, 3), nil, 10, 3, block.SuspectBase},
		"a snapshot marks its end":       {Corrector{Dense: true, Partition: cleanedTo(0, 532)}, tenOffsets(10+512, 3), nil, 522, 3, 0},
		"a snapshot marks the other end": {Corrector{Dense: true, Partition: cleanedTo(532, 20)}, tenOffsets(10+512, 3), nil, 10, 3, block.SuspectBase},
		"high watermark shows the end":   {Corrector{HighWatermark: new(int64(20))}, tenOffsets(10+512, 3), nil, 10, 3, block.SuspectBase},
		"flipped epoch":                  {Corrector{}, tenOffsets(10, 7), tenOffsets(20, 3), 10, 3, block.SuspectEpoch},
		"election":                       {Corrector{}, tenOffsets(10, 7), tenOffsets(20, 7), 10, 7, 0},
		"epoch in the checkpoint":        {Corrector{Checkpoint: []epoch.Entry{{Epoch: 7, StartOffset: 10}}}, tenOffsets(10, 7), tenOffsets(20, 3), 10, 7, 0},
		"epoch that others deny":         {Corrector{Doubts: []Doubt{{From: 10, To: 20, Written: 7, Epoch: 3}}}, tenOffsets(10, 7), nil, 10, 3, block.SuspectEpoch},
	} {
		c.evidence.Segments = []*logdir.Segment{{}}
		c.evidence.Correct(c.b, Neighbours{PrevEnd: 10, PrevEpoch: 3, Next: c.next, Adjacent: c.next != nil})
		if c.b.Base != c.base || c.b.Last != c.base+9 || c.b.Epoch != c.leaderEpoch || c.b.Flaws != c.flaws {
			t.Errorf("%s: %+v", name, c.b)
		}
	}
}

func TestFindAstray(t *testing.T) {
	for _, c := range []struct{ bases, laterSegments, want []int64 }{
		{[]int64{0, 4116, 40, 50}, nil, []int64{4116}},
		{[]int64{0, 4116, 40}, nil, nil}, // either of the last two may be wrong
		{[]int64{0, 40, 40, 50}, nil, nil},
		{[]int64{0, 500, 510, 520, 40, 50, 60, 70}, nil, []int64{500, 510, 520}},
		// The last batch is a stale copy, which shows nothing. The next segment and the limit of the index do.
		{[]int64{0, 1 << 34, 5}, []int64{30}, []int64{1 << 34}},
		{[]int64{0, 4116, 5}, []int64{30}, nil},
		// Two repeated batches follow, which is enough only together with the limit of the index.
		{[]int64{0, 10, 1 << 34, 0, 10}, nil, []int64{1 << 34}},
		{[]int64{0, 10, 4116, 0, 10}, nil, nil},
	} {
		corrector := Corrector{Segments: []*logdir.Segment{{}}}
		for _, base := range c.laterSegments {
			corrector.Segments = append(corrector.Segments, &logdir.Segment{BaseOffset: base})
		}
		var err error
		corrector.Astray, err = corrector.FindAstray(t.Context(), func(yield func(block.Block, error) bool) {
			for _, base := range c.bases {
				if !yield(*tenOffsets(base, 0), nil) {
					return
				}
			}
		})
		got := slices.DeleteFunc(slices.Clone(c.bases), func(base int64) bool { return !corrector.IsAstray(tenOffsets(base, 0)) })
		if err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%v: got %v, %v", c.bases, got, err)
		}
	}
}
