package input

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/logdir"
)

// TestChanged has what a run cannot be made to see in time.
func TestChanged(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "t-0")
	var names []string
	for _, n := range []string{"0", "1", "2", "3", "4", "5", "6"} {
		names = append(names, filepath.Join(dir, strings.Repeat("0", 19)+n+".log"))
		overwrite(t, names[len(names)-1], "12345")
	}
	c, _ := logdir.Discover([]string{dir}, logdir.Options{})
	defer c.Close()
	if err := os.Remove(names[0]); err != nil {
		t.Fatal(err)
	}
	for _, n := range names[1:] {
		overwrite(t, n, "1")
	}
	var x Changes
	for p := range c.AllPartitions() {
		for f := range p.AllFiles() {
			x.Check(f)
		}
	}
	notes := x.Notes()
	if len(notes) != 1 || !strings.HasPrefix(notes[0].Text, "7 .log files changed while they were read: ") || !strings.Contains(notes[0].Text, "0.log was deleted or renamed; also ") || !strings.Contains(notes[0].Text, "4.log and 2 more. ") {
		t.Errorf("%v", notes)
	}
	x = Changes{}
	for p := range c.AllPartitions() {
		for f := range p.AllFiles() {
			if f.BaseOffset == 3 {
				x.Check(f)
			}
		}
	}
	if notes := x.Notes(); len(notes) != 1 || !strings.Contains(notes[0].Text, "3.log shrank by 4 bytes while it was read") {
		t.Errorf("%v", notes)
	}
}

func overwrite(t *testing.T, name, content string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(content), 0o644)); err != nil {
		t.Fatal(err)
	}
}
