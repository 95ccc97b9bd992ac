package replica

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

func TestCheck(t *testing.T) {
	const middle, active = 108, 215
	name := func(base int64, ext string) string { return fmt.Sprintf("later/payments-0/%020d%s", base, ext) }
	flip := func(base int64, ext string, at int) func(fstest.MapFS) {
		return func(files fstest.MapFS) {
			data := []byte(string(files[name(base, ext)].Data))
			data[at] ^= 4
			files[name(base, ext)] = &fstest.MapFile{Data: data}
		}
	}
	remove := func(base int64, extensions ...string) func(fstest.MapFS) {
		return func(files fstest.MapFS) {
			for _, ext := range extensions {
				delete(files, name(base, ext))
			}
		}
	}
	for _, c := range []struct {
		rule   string
		base   int64
		change func(fstest.MapFS)
		want   string
	}{
		{"intact", middle, remove(0), "false []"},
		{"the active segment", active, remove(0), "false []"},
		{"no other segment is read", middle, flip(active, ".log", 70), "false []"},
		{"a wrong CRC", middle, flip(middle, ".log", 70), "true"},
		{"missing indexes", middle, remove(middle, ".index", ".timeindex", ".txnindex"), "false [108.index 108.timeindex 108.txnindex]"},
		{"a wrong position", middle, flip(middle, ".index", 7), "false [108.index]"},
		{"a wrong abort", middle, flip(middle, ".txnindex", 25), "false [108.txnindex]"},
		{"the next snapshot", middle, flip(active, ".snapshot", 20), "false [215.snapshot]"},
		{"after a crash, the start writes those of the active segment", active, func(files fstest.MapFS) {
			delete(files, "later/.kafka_cleanshutdown")
			remove(active, ".timeindex")(files)
		}, "false []"},
	} {
		files := fixture.Tree(t, "one-broker")
		c.change(files)
		found, err := logdir.DiscoverFS(rofs.FromFS(files), "disks", logdir.Options{})
		if err != nil {
			t.Fatal(err)
		}
		got := "no such log"
		for dir := range found.AllPartitions() {
			if strings.HasSuffix(dir.Dir, "later/payments-0") {
				r, err := CheckFit(t.Context(), dir, c.base)
				got = strings.ReplaceAll(fmt.Sprint(r.IsDamaged, " ", r.Misfits, err), strings.Repeat("0", 17), "")
			}
		}
		if !strings.HasPrefix(got, c.want) || !strings.HasSuffix(got, "<nil>") {
			t.Errorf("%s: got %s, want %s", c.rule, got, c.want)
		}
	}
}
