package metrics

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyOwnFilesAreReplaced(t *testing.T) {
	own := new(File).status(1).String()
	for content, want := range map[string]bool{
		"": true, own: true,
		"\n": false, "partition,offset\n": false, "kafsck_1 /data\n": false, "# HELP node_load1 Load.\n": false, own + "node_load1 2\n": false,
	} {
		path := filepath.Join(t.TempDir(), "m.prom")
		if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
		_, err := Begin(path)
		after, _ := os.ReadFile(path)
		if (err == nil) != want || (string(after) != content) != want {
			t.Errorf("%q became %q: %v", content, after, err)
		}
	}
}
