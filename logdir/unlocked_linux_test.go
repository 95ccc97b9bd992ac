package logdir

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestOnlyTheOriginalLockFileShowsThatItsBrokerIsDown(t *testing.T) {
	d := &LogDir{HostPath: t.TempDir()}
	lock := filepath.Join(d.HostPath, ".lock")
	if got := d.UnlockedSinceMs(); got != 0 {
		t.Errorf("without the file: %d", got)
	}
	if err := os.WriteFile(lock, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if d.UnlockedSinceMs() == 0 {
		t.Error("the original is not recognised")
	}
	if got := (&LogDir{HostPath: d.HostPath, Live: true}).UnlockedSinceMs(); got != 0 {
		t.Errorf("while the lock is held: %d", got)
	}
	earlier := time.Now().Add(-time.Hour)
	if err := os.Chtimes(lock, earlier, earlier); err != nil {
		t.Fatal(err)
	}
	if got := d.UnlockedSinceMs(); got != 0 {
		t.Errorf("in a copy with a preserved time: %d", got)
	}
}
