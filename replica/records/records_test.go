package records

import (
	"slices"
	"testing"

	"kafsck/internal/logtest"
	"kafsck/replica/anomaly"
)

func TestAnomaliesAreInFileOrder(t *testing.T) {
	intact := logtest.Log(t, "batch records=3 size=40000")
	wrongCount := logtest.Log(t, "batch records=3 ; damage batch=0 field=count set=2 fixcrc")
	wrongTime := logtest.Log(t, "batch records=3 codec=zstd ; damage batch=0 field=maxtimestamp set=5 fixcrc")
	var found anomaly.List
	checker := NewChecker(&found)
	for i, raw := range [][]byte{wrongCount, intact, intact, intact, wrongTime, intact, intact, intact, wrongCount} {
		checker.Batch(0, int64(i), raw)
	}
	checker.Finish()
	type result struct {
		kind     anomaly.Kind
		position int64
	}
	var got []result
	for _, a := range found.Kept {
		got = append(got, result{a.Kind, a.Position})
	}
	if want := []result{{anomaly.RecordInvalid, 0}, {anomaly.MaxTimestampMismatch, 4}, {anomaly.RecordInvalid, 8}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
