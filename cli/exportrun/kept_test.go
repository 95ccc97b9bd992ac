package exportrun

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/internal/logtest"
	"kafsck/logdir"
	"kafsck/records/export"
	"kafsck/replica"
)

// sourceWith returns a log with one open transaction of producer 7, and a batch for each value.
func sourceWith(t *testing.T, epoch int32, values ...string) *export.Source {
	var data []byte
	for i, value := range values {
		b := logtest.Batch{BaseOffset: int64(i), Epoch: epoch, Transactional: true, Producer: &logtest.Producer{ID: 7, Sequence: int32(i)},
			Records: []logtest.Record{{Timestamp: logtest.T0, Value: []byte(value)}}}
		data = append(data, b.Encode()...)
	}
	dir := filepath.Join(t.TempDir(), "t-0")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, logtest.LogName(0)), data, 0o644); err != nil {
		t.Fatal(err)
	}
	c, err := logdir.Discover([]string{dir}, logdir.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	partitions := slices.Collect(incident.Open(c, incident.Options{}).Partitions(t.Context()))
	return &export.Source{Log: partitions[0].Copies[0].Log, To: int64(len(values)), Producer: new(int64(7))}
}

func TestABatchThatTwoLeadersTookIsExportedOnce(t *testing.T) {
	hanging := sourceWith(t, 0, "resent", "only first")
	missing := sourceWith(t, 1, "resent", "only later", "more")
	if got := resentIn(missing, []*export.Source{hanging}); !slices.Equal(got, []replica.Span{{From: 0, To: 1}}) {
		t.Errorf("the resent offsets are %v, want only 0", got)
	}
}
