package logdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/internal/logtest"
)

func TestMissingDirs(t *testing.T) {
	const first, log = "broker 1 dir=a ; topic u-0 ; segment 0 ; hw 1\n", "topic t-0 ; segment 0 ; "
	for _, row := range []struct{ rule, disks, want string }{
		{"A high watermark shows a missing log", first + log + "hw 5", "t-0"},
		{"So does a recovery point", first + log + "recovery 5", "t-0"},
		{"Each is named once, and in order", first + "topic t-1 ; segment 0 ; hw 3 ; recovery 3\n" + log + "recovery 5", "t-0 t-1"},
		{"An empty log has lost nothing", first + log + "hw 0 ; recovery 0", ""},
		{"Nor has one that is on another disk now", first + log + "hw 5\nbroker 1 dir=b ; " + log + "hw 5", ""},
		{"Another broker's disk does not count", first + log + "hw 5\nbroker 2 dir=b ; " + log + "hw 5", "t-0"},
	} {
		root := logtest.Dir(t, row.disks)
		for _, name := range []string{"t-0", "t-1"} {
			if err := os.RemoveAll(filepath.Join(root, "a", name)); err != nil {
				t.Fatal(err)
			}
		}
		c, err := Discover([]string{root}, Options{})
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, p := range MissingDirs(c.LogDirs()[0]) {
			names = append(names, p.Name)
		}
		c.Close()
		if got := strings.Join(names, " "); got != row.want {
			t.Errorf("%s: got %q, want %q", row.rule, got, row.want)
		}
	}
}
