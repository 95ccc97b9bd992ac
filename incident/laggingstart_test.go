package incident_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"kafsck/internal/fixture"
	"kafsck/repair/plantest"
)

// Broker 1 has just written a checkpoint without epoch 0, and its log starts are not due yet.
func TestALaterReplicaRefutesADeletionOfRecords(t *testing.T) {
	began := time.Date(2026, 11, 30, 1, 53, 15, 0, time.UTC)
	for otherRanUntil, isDamage := range map[time.Duration]bool{6 * time.Second: false, 12 * time.Second: true} {
		written := map[string]time.Duration{
			"broker-1/unclean-demo-0/leader-epoch-checkpoint": 5 * time.Second,
			"broker-1/replication-offset-checkpoint":          6 * time.Second,
			"broker-2/replication-offset-checkpoint":          otherRanUntil,
		}
		files := fstest.MapFS{}
		for name, shared := range fixture.Tree(t, "unclean-election") {
			if _, name, found := strings.Cut(name, "stage-c/"); found {
				files[name] = &fstest.MapFile{Data: shared.Data, Mode: shared.Mode, ModTime: began.Add(written[name])}
			}
		}
		files["broker-1/unclean-demo-0/leader-epoch-checkpoint"].Data = []byte("0\n1\n2 100\n")
		p := plantest.Partition(t, (&plantest.Disks{Files: files}).Open(t), "unclean-demo-0")
		isOfFile := func(code string) bool { return strings.HasPrefix(code, "epoch-") }
		if found := codes(p); slices.ContainsFunc(found, isOfFile) != isDamage {
			t.Errorf("broker 2 ran for %v: got the findings %v, want one on the epochs: %v", otherRanUntil, found, isDamage)
		}
	}
}
