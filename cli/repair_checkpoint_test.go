package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/fixture"
	"kafsck/segment"
)

// regenerated damages a checkpoint, runs a command, and returns the file.
func regenerated(file string, args ...string) string {
	put(file, "junk")
	kafsck(args...)
	return contentOf(file)
}

func TestEveryRouteWritesTheSameCheckpoint(t *testing.T) {
	for _, name := range []string{"epoch-history/stage-a/broker-1", "epoch-history/stage-b/broker-2", "reassigned-dirs/stage-a/broker-1/d1", "cleaner-swap/stage-b/broker-1"} {
		dir := fixture.Unpack(t, name)
		for _, file := range glob(t, dir, "[a-z]*-0", "leader-epoch-checkpoint") {
			partition := filepath.Dir(file)
			put(file, "junk")
			want := runWith(t, succeeds, "repair", "epochs", partition, "--keep-empty-tail", "--out", "-")
			for _, args := range [][]string{{"repair", "--yes", file}, {"repair", "--yes", partition}, {"repair", "--yes", dir}, {"prestart", "--repair", dir}} {
				if got := regenerated(file, args...); got != want {
					t.Errorf("%v writes %q to %s, want %q", args, got, file, want)
				}
			}
		}
	}
}

func TestCheckpointBesideABadCRC(t *testing.T) {
	dir := fixture.Unpack(t, "epoch-history/stage-b/broker-1")
	file := filepath.Join(dir, "epochs-0", "leader-epoch-checkpoint")
	want := contentOf(file)
	previous := int32(-1)
	for _, log := range glob(t, dir, "epochs-0", "*.log") {
		intact := contentOf(log)
		for frame := range segment.Scan(strings.NewReader(intact), int64(len(intact)), segment.ScanOptions{}) {
			if frame.Batch.PartitionLeaderEpoch == previous { // only the first batch of an epoch can move an entry
				continue
			}
			previous = frame.Batch.PartitionLeaderEpoch
			damaged := []byte(intact)
			damaged[frame.Pos+frame.Len-1] ^= 1
			put(log, string(damaged))
			for _, path := range []string{file, dir} {
				if got := regenerated(file, "repair", "--yes", path); got != want {
					t.Errorf("with a bad batch in epoch %d, %s gives %q, want %q", previous, path, got, want)
				}
				requireContent(t, log, string(damaged))
			}
		}
		put(log, intact)
	}
}

func TestDryRunShowsEveryEntry(t *testing.T) {
	file := filepath.Join(fixture.Unpack(t, "epoch-history/stage-b/broker-1"), "epochs-0", "leader-epoch-checkpoint")
	put(file, "junk")
	const entries = "0@0 1@60 4@110 5@180 6@220 9@250 10@272"
	if plan := runWith(t, []int{1}, "repair", "--dry-run", "--yes", file); !strings.Contains(plan, entries) {
		t.Errorf("the plan lacks %s:\n%s", entries, plan)
	}
	requireContent(t, file, "junk")
}

func TestCheckpointFromTheNewestSegmentAlone(t *testing.T) {
	const newest = "epochs-0/00000000000000000330.log"
	content := contentOf(filepath.Join(fixture.Unpack(t, "epoch-history/stage-b/broker-1"), newest))
	t.Chdir(t.TempDir())
	put(newest, content)
	if text := runWith(t, succeeds, "repair", "--yes", "epochs-0/leader-epoch-checkpoint"); !strings.Contains(text, "WARNING") {
		t.Errorf("want a warning about earlier segments:\n%s", text)
	}
	if left := sure(os.ReadDir(".")); len(left) != 2 || !left[1].IsDir() {
		t.Errorf("the repair left %v, want the partition and one backup folder", left)
	}
	runWith(t, succeeds, "repair", "undo", "epochs-0")
	if left := filesBelow("."); len(left) != 1 {
		t.Errorf("the undo left %v, want only the segment", left)
	}
}
