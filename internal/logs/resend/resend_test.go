package resend

import (
	"slices"
	"testing"

	"kafsck/replica"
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
		w := Window{}
		for i, id := range c.producers {
			b := replica.Block{Base: int64(i), Last: int64(i), ProducerID: id}
			for range 2 { // as for two records
				if got := w.Add(&b); got == slices.Contains(c.outside, b.Base) {
					t.Errorf("%s: batch %d is within the window: %v", name, i, got)
				}
			}
		}
	}
}
