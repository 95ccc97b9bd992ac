package endtoend

import (
	"os"
	"path/filepath"
	"testing"

	"kafsck/internal/logtest"
)

// Retention has deleted the first segment of broker 1, and a truncation the last one. The offsets between them are in
// the current log.
func TestGapBetweenDeletedSegmentsNeedsNoNewBundle(t *testing.T) {
	before := writeCluster(t, longLog{to: 3000})
	current := longLog{from: 1000, to: 6000, forkAt: 1500}
	stage := writeCluster(t, current, current)
	for _, base := range []int64{0, 4000} {
		segment := filepath.Join("broker-1", "t-0", logtest.LogName(base))
		write(t, filepath.Join(stage, segment+".deleted"), must(os.ReadFile(filepath.Join(before, segment))))
	}
	verdict := kafsck(t, "--json", collectAll(t, stage, littleDetail...))
	if open := verdict.lines("undetermined"); len(open) > 0 {
		t.Errorf("%d ranges are undetermined, such as %s", len(open), open[0].text)
	}
	if len(verdict.lines("loss")) == 0 {
		t.Errorf("the truncated records are in no loss:\n%.2000s", verdict.out)
	}
}
