package collect

import (
	"strings"
	"testing"

	"kafsck/format/checkpoint"
	"kafsck/logdir"
)

func TestAnUnfinishedRepairHidesNoDirectoryID(t *testing.T) {
	const id = "dxF1tHxbqNgsMvyXHjmNeQ"
	text := "version=1\nnode.id=2\ndirectory.id=" + id + "\npassword=secret\n" +
		checkpoint.UnfinishedRepairNote + "1. secret\ndirectory.id=AAAAAAAAAAAAAAAAAAAAAA\n"
	stored := textCleaners[logdir.KindMetaProperties]([]byte(text))
	if got := checkpoint.ParseMetaProperties([]byte(stored)).DirectoryID; got != id {
		t.Errorf("the directory id is %s, want %s", got, id)
	}
	if strings.Contains(stored, "secret") || len(stored) != len(text) {
		t.Errorf("the bundle has %q", stored)
	}
}
