package check

import (
	"os"
	"path/filepath"
	"testing"

	"kafsck/internal/rofs"
	"kafsck/logdir"
)

func TestADiskWithMuchRoomIsNotCalledFull(t *testing.T) {
	d := &logdir.LogDir{HostPath: t.TempDir()}
	if err := os.WriteFile(filepath.Join(d.HostPath, "meta.properties"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	if d.InPlaceSinceMs() == 0 {
		t.Skip("this file system has no birth times")
	}
	signs := []SpaceSign{{Partition: "t-0", Kind: signTorn}, {Partition: "t-1", Kind: signSnapshot}}
	for space, want := range map[rofs.Space]int{{Free: 70 << 30}: 0, {Free: 1 << 20}: 1, {Free: 70 << 30, NoInodes: true}: 1, {Free: 70 << 30, Shared: true}: 1} {
		d.Space = &space
		if got := OutOfSpace(d, "1", signs); len(got) != want {
			t.Errorf("%+v: %v", space, got)
		}
	}
}
