package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kafsck/cli/console"
	"kafsck/cli/dump"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/logdir"
)

// TestChangedWhileRead: .log files that grow, shrink or go between the listing and the end of the
// reading are a note of check, the verdict, loss and dump, in text and JSON, and no error.
func TestChangedWhileRead(t *testing.T) {
	dir := fixture.Unpack(t, "unclean-election/stage-b")
	logs, err := filepath.Glob(filepath.Join(dir, "broker-*", "*-0", "00000000000000000000.log"))
	if err != nil || len(logs) < 2 {
		t.Fatal(logs, err)
	}
	whole, err := os.ReadFile(logs[0])
	if err != nil {
		t.Fatal(err)
	}
	verbs := map[string]func(a *console.App, c *logdir.Case) error{
		"check": func(a *console.App, c *logdir.Case) error {
			return checkCase(t.Context(), a, &request.Request{Verb: "check", Paths: []string{dir}}, c, &checkOptions{level: "batches"}, incident.Options{})
		},
		"triage": func(a *console.App, c *logdir.Case) error {
			return verdictCase(t.Context(), a, &request.Request{Paths: []string{dir}}, c, &verdictOptions{}, incident.Options{})
		},
		"dump": func(a *console.App, c *logdir.Case) error {
			d := dump.New(a, &dump.Options{Values: "auto"})
			d.DumpCase(t.Context(), c)
			return d.Finish(t.Context())
		},
	}
	for _, what := range []struct {
		says   string
		change func() error
	}{
		{"grew by 61 bytes", func() error { return os.WriteFile(logs[0], append(bytes.Clone(whole), whole[:61]...), 0o666) }},
		{"was written to", func() error { return os.Chtimes(logs[0], time.Time{}, time.Now().Add(time.Hour)) }},
		{"", func() error { return nil }},
	} {
		for verb, run := range verbs {
			for _, json := range []bool{false, true} {
				if err := os.WriteFile(logs[0], whole, 0o666); err != nil {
					t.Fatal(err)
				}
				var out, errs bytes.Buffer
				a := &console.App{Stdout: &out, Stderr: &errs, RawOut: &out, RawErr: &errs, JSON: json}
				c, err := input.Discover(a, []string{dir}, nil)
				if err != nil {
					t.Fatal(err)
				}
				if err := what.change(); err != nil {
					t.Fatal(err)
				}
				if err := run(a, c); err != nil || errs.Len() > 0 || a.Bits&exit.Incomplete != 0 {
					t.Errorf("%s, %s: got the error %v and %q on stderr, want a complete answer", verb, what.says, err, errs.String())
				}
				got := strings.Join(strings.Fields(out.String()), " ")
				want := "00000000000000000000.log " + what.says + " while it was read. A process is writing here"
				if what.says == "" {
					if strings.Contains(got, "while it was read") {
						t.Errorf("%s: a change where there was none:\n%s", verb, got)
					}
				} else if !strings.Contains(got, want) || json && !strings.Contains(got, `"kind":"changed"`) {
					t.Errorf("%s, json %v: no %q:\n%s", verb, json, want, got)
				}
			}
		}
	}
}
