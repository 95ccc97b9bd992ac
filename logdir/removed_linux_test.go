package logdir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSegmentsThatOnlyTheBrokerStillHas(t *testing.T) {
	const first, second = "00000000000000000000.log", "00000000000000000007.log"
	dir := t.TempDir()
	put := func(name, content string) {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644))
	}
	put(".lock", "")
	put("meta.properties", "version=1\nnode.id=1\ncluster.id=c\n")
	for _, name := range []string{"a-0/" + first, "a-0/" + second, "b-0/" + first, "c-0/" + first + ".deleted", "c-0/" + second} {
		put(name, "records")
	}
	defer holdLock(t, filepath.Join(dir, ".lock"))()
	for _, name := range []string{"a-0/" + first, "b-0", "c-0/" + first + ".deleted"} {
		must(t, os.RemoveAll(filepath.Join(dir, name)))
	}
	want := func(opt Options, endangered string, segments int) {
		t.Helper()
		c, err := Discover([]string{dir}, opt)
		must(t, err)
		defer c.Close()
		var names []string
		for _, s := range c.LogDirs()[0].Process.Endangered() {
			names = append(names, fmt.Sprint(s.Name[:3], " ", s.SavedBytes, " ", s.IsActive))
		}
		for p := range c.AllPartitions() {
			for _, s := range p.Segments {
				if content, err := s.Log.ReadAll(100); err == nil && string(content) == "records" {
					segments--
				}
			}
		}
		if got := strings.Join(names, ", "); got != endangered || segments != 0 || len(c.Errors) > 0 {
			t.Errorf("got %q, want %q; %d segments are not readable; errors: %v", got, endangered, segments, c.Errors)
		}
	}
	want(Options{}, "a-0 -1 false, b-0 -1 true", 4)
	want(Options{AsBroker: true}, "a-0 -1 false, b-0 -1 true", 2)
	put("a-0/"+first, "records")
	put("b-0/"+first, "rec")
	want(Options{}, "b-0 3 true", 4)
}
