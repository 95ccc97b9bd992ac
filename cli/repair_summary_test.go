package cli

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/internal/logtest"
)

func TestDryRunSumsUpALargePlanButShowsItsCheckpoints(t *testing.T) {
	spec := "broker 1 ; clean\ntopic epochs-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch base=0 records=2 epoch=1 ; batch base=2 records=2 epoch=4 ; epochs 1:0 4:3\n"
	for i := range 20 {
		spec += fmt.Sprintf("topic t-%d id=aF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch base=0 records=2 ; batch base=2 records=%d ; batch ; damage batch=1 field=crc flip=7 ; epochs 0:0\n", i, i+1)
	}
	dir := logtest.Dir(t, spec)
	expectProse(t, "repair -n", dir, 1, "leader-epoch-checkpoint: 1@0 4@2", "4@3 becomes 4@2", ": 20 actions", "Details: add --full")
	summary := runWith(t, []int{1}, "repair", "-n", dir)
	if lines := strings.Count(summary, "\n"); lines > 50 {
		t.Errorf("%d lines:\n%s", lines, summary)
	}
	expectProse(t, "repair -n --full", dir, 1, "a21 ", "!: 20 actions")
}
