package main

import (
	"bytes"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"kafsck/cli"
	"kafsck/internal/fixture"
)

func TestMain(m *testing.M) { os.Exit(fixture.Main(m)) }

// kafsck runs the program that writes the exports.
func kafsck(args ...string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	code = cli.Main(args, strings.NewReader(""), &out, &errs)
	return code, out.String(), errs.String()
}

// TestKafsckHasNoNetworkCode keeps the Kafka client, and all that uses it, in this binary. The
// table in internal/archtest forbids the standard library's network packages.
func TestKafsckHasNoNetworkCode(t *testing.T) {
	networked := func(path string) bool {
		return strings.HasPrefix(path, "github.com/twmb/franz-go") || strings.HasPrefix(path, "kafsck/cmd/kafsck-restore")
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
