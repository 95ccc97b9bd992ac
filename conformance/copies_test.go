package conformance

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestCheckpointsOfBareSegments: Kafka loads exactly the entries that repair writes from a renamed folder of .log files.
func TestCheckpointsOfBareSegments(t *testing.T) {
	from := filepath.Join(fixturesDir, "epoch-history/stage-b/broker-1")
	dir := t.TempDir()
	written := map[string]string{}
	for _, name := range []string{"epochs-0", "epochs-compact-0", "epochs-trimmed-0"} {
		renamed := filepath.Join(t.TempDir(), "leader")
		copyTree(t, filepath.Join(from, name), renamed, func(rel string, _ fs.DirEntry) bool { return strings.HasSuffix(rel, ".log") })
		file := filepath.Join(renamed, epochsName)
		if out, err := exec.Command(buildKafsck(t), "repair", file, "--yes").CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		written[name] = string(text)
		copyTree(t, renamed, filepath.Join(dir, name), func(string, fs.DirEntry) bool { return true })
	}
	loaded := loadCaches(t, []string{dir}, func(string) bool { return false })[0]
	for name, want := range written {
		for _, cache := range []entries{loaded.clean[name], loaded.killed[name]} {
			got := fmt.Sprintf("0\n%d\n", len(cache))
			for _, e := range cache {
				got += fmt.Sprintln(e[0], e[1])
			}
			if got != want || len(cache) == 0 {
				t.Errorf("%s: Kafka has loaded %q from %q", name, got, want)
			}
		}
	}
}
