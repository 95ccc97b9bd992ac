package replica

import (
	"iter"
	"slices"
	"testing"

	"kafsck/replica/block"
)

func TestOnlyTheFirstFiveBatchesOfEachProducerCanBeResent(t *testing.T) {
	const plain = -1
	for name, c := range map[string]struct {
		producers []int64 // of the batches after the fork
		outside   []int64 // their indexes
	}{
		"five batches":            {producers: []int64{7, 7, 7, 7, 7}},
		"a sixth":                 {producers: []int64{7, 7, 7, 7, 7, 7}, outside: []int64{5}},
		"each producer has five":  {producers: []int64{7, 7, 7, 8, 7, 7, 8, 7, 8}, outside: []int64{7}},
		"a batch without numbers": {producers: []int64{plain, 7}, outside: []int64{0}},
	} {
		w := ResendWindow{}
		for i, id := range c.producers {
			b := block.Block{Base: int64(i), Last: int64(i), ProducerID: id}
			for range 2 { // as for two records
				if got := w.Add(&b); got == slices.Contains(c.outside, b.Base) {
					t.Errorf("%s: batch %d is within the window: %v", name, i, got)
				}
			}
		}
	}
}

func TestOnlyTheLastFiveBatchesOfEachProducerCanBeInFlight(t *testing.T) {
	const plain = -1
	for name, c := range map[string]struct {
		producers []int64 // of the batches in the range
		want      []int64 // the indexes of those in flight
		all       bool
	}{
		"five batches":            {[]int64{7, 7, 7, 7, 7}, []int64{0, 1, 2, 3, 4}, true},
		"a sixth":                 {[]int64{7, 7, 7, 7, 7, 7}, []int64{1, 2, 3, 4, 5}, false},
		"each producer has five":  {[]int64{8, 7, 7, 7, 7, 7}, []int64{0, 1, 2, 3, 4, 5}, true},
		"a batch without numbers": {[]int64{plain, 7}, []int64{1}, true},
	} {
		blocks := func(_, _ int64) iter.Seq2[block.Block, error] {
			return func(yield func(block.Block, error) bool) {
				for i, id := range c.producers {
					if !yield(block.Block{Base: int64(i), Last: int64(i), ProducerID: id}, nil) {
						return
					}
				}
			}
		}
		batches, all, err := InFlight(blocks, 0, int64(len(c.producers)))
		var got []int64
		for _, b := range batches {
			got = append(got, b.From)
		}
		if slices.Sort(got); err != nil || all != c.all || !slices.Equal(got, c.want) {
			t.Errorf("%s: batches %v are in flight; all: %v; error: %v", name, got, all, err)
		}
	}
}
