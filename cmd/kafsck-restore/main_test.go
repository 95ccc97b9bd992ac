package main

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// TestKafsckHasNoNetworkCode keeps the Kafka client, and all that uses it, in this binary. The
// table in internal/testing/archtest forbids the standard library's network packages.
func TestKafsckHasNoNetworkCode(t *testing.T) {
	networked := func(path string) bool {
		return strings.HasPrefix(path, "github.com/twmb/franz-go") || strings.HasPrefix(path, "kafsck/internal/restore")
	}
	for program, want := range map[string]bool{"kafsck": false, "kafsck/cmd/kafsck-restore": true} {
		out, err := exec.Command("go", "list", "-deps", program).Output()
		if err != nil {
			t.Fatal(err)
		}
		found := slices.DeleteFunc(strings.Fields(string(out)), func(path string) bool { return !networked(path) })
		if len(found) > 0 != want {
			t.Errorf("%s links these packages with network code: %v", program, found)
		}
	}
}
