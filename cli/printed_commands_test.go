package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"kafsck/cli"
	"kafsck/internal/historytest"
)

// newParser runs kafsck without a PATH, so that it finds neither kafsck-restore nor ssh.
func newParser() *historytest.Parser {
	return &historytest.Parser{Run: func(c historytest.Command) (historytest.Output, error) {
		return cli.RunResident(c.Dir, append(os.Environ(), "PATH="), c.Args)
	}}
}

// wantCommandsAccepted fails a script whose last command has printed one that kafsck refuses as bad usage.
func wantCommandsAccepted(ts *testscript.TestScript, parser *historytest.Parser, out historytest.Output) {
	refusals, err := parser.Refusals(ts.MkAbs("."), out)
	ts.Check(err)
	if len(refusals) > 0 {
		ts.Fatalf("%s", strings.Join(refusals, "\n"))
	}
}

func TestParserRefusesOnlyBadUsage(t *testing.T) {
	t.Parallel()
	parser := newParser()
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "incident-1", "evidence-1"), 0o755); err != nil {
		t.Fatal(err)
	}
	for printed, isRefused := range map[string]bool{
		"   $ kafsck --quick --bootstrap-server k:9092 --known lost.jsonl.receipt /data":                 false,
		"   $ kafsck --close incident-1":                                                                 false,
		"   $ kafsck repair plan --rebuild-metadata --controller ID --kafka RELEASE 'a b'":               false,
		"   $ kafsck --keep incident-1 --bootstrap-server k:9092 --quick /data":                          true,
		"   $ kafsck --known a.receipt --keep incident-1 --bootstrap-server k:9092 /data":                true,
		"   $ kafsck --bootstrap-server k:9092 incident-1":                                               true,
		"   $ kafsck --bootstrap-server k:9092 --leader pay-3=2 /data":                                   true,
		"   $ kafsck --before first --bootstrap-server k:9092 /data":                                     true,
		"   $ kafsck check --bootstrap-server k:9092 /data":                                              true,
		"   $ kafsck check --level everything /data":                                                     true,
		"   $ kafsck repair /data --aside /spare":                                                        true,
		"   $ kafsck mend /data":                                                                         true,
		"   $ cd /data && ssh kafka-1 kafsck export --against x . > out":                                 true,
		"kafsck: hint: kafsck loss --csv --json copies":                                                  true,
		`{"type":"step","instead":[{"command":"kafsck repair apply plan.json --in-place --out fixed"}]}`: true,
	} {
		refusals, err := parser.Refusals(dir, historytest.Output{Stdout: printed})
		if err != nil || (len(refusals) > 0) != isRefused {
			t.Errorf("%s: got %q and the error %v", printed, refusals, err)
		}
	}
}
