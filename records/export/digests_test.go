package export

import (
	"fmt"
	"iter"
	"slices"
	"testing"
)

// The second history has the lower epoch and offsets, so its passes need more of the new log than the first one's.
func TestPassesGiveTheSameMarks(t *testing.T) {
	fsys := built(t, `
broker 1 ; topic t-0 ; segment 0 ; batch records=4 epoch=0 ; batch records=4 epoch=0 key=a%d
broker 2 ; topic t-0 ; segment 8 ; batch base=8 records=4 epoch=2 key=b%d
broker 3 ; topic t-0 ; segment 0 ; batch records=3 epoch=0
batch epoch=1 key=a5 ; batch epoch=1 key=b8 ; batch records=3 epoch=1 ; batch epoch=3 key=b11 ; batch epoch=3 key=a7`)
	histories := []*Source{{Log: logOf(t, fsys, 2, "t-0"), From: 8, To: 12}, {Log: logOf(t, fsys, 1, "t-0"), From: 4, To: 8}}
	lost := func() iter.Seq2[*Record, error] {
		return func(yield func(*Record, error) bool) {
			for _, s := range histories {
				for r, err := range s.Records(t.Context()) {
					if !yield(r, err) {
						return
					}
				}
			}
		}
	}
	defer func(n int) { maxCompared = n }(maxCompared)
	defer func(n int) { maxDigests = n }(maxDigests)
	want := []string{"11 superseded 8", "5 superseded 3", "7 superseded 9"}
	for _, maxCompared = range []int{100, 3, 2, 1} {
		for _, maxDigests = range []int{100, 2, 1} {
			var got []string
			for r, err := range Compare(t.Context(), lost, (&Source{Log: logOf(t, fsys, 3, "t-0")}).Everything()) {
				if err != nil {
					t.Fatal(err)
				}
				if m := r.Lost.Mark; m.Kind != Absent {
					got = append(got, fmt.Sprintf("%d %s %d", r.Offset, m.Kind, m.Offset))
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("%d records in a pass, and %d digests: got %q, want %q", maxCompared, maxDigests, got, want)
			}
		}
	}
}
