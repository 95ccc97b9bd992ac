package cli

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/internal/exit"
	"kafsck/internal/fixture"
	"kafsck/internal/rofs"
	"kafsck/internal/rofstest"
	"kafsck/logdir"
	"kafsck/report/page"
)

// TestFailedReads lets every operation on every file of a recording fail in
// turn and runs every command over it: the exit code has bit 2, the path is
// named, and a failed read is never called damage, nor is there an all-clear.
func TestFailedReads(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "unclean-election/stage-b")
	names := namesBelow(t, dir)
	if !fixture.Exhaustive() {
		names = sampled(names, 14)
	}
	commands := map[string]func(a *console.App, c *logdir.Case) error{
		"triage": func(a *console.App, c *logdir.Case) error {
			o := &verdictOptions{failOn: finding.Warning}
			return verdictCase(context.Background(), a, &request.Request{Paths: []string{"x"}}, c, o, incident.Options{})
		},
		"diff": func(a *console.App, c *logdir.Case) error {
			return diffCase(context.Background(), a, &request.Request{Verb: "diff", Paths: []string{"x"}}, c, &diffOptions{}, incident.Options{})
		},
		"loss": func(a *console.App, c *logdir.Case) error {
			return lossCase(context.Background(), a, &request.Request{Verb: "loss", Paths: []string{"x"}}, c, &lossOptions{}, incident.Options{})
		},
		"check": func(a *console.App, c *logdir.Case) error {
			o := &checkOptions{level: levelFlag(page.LevelRecords), failOn: finding.Warning}
			return checkCase(context.Background(), a, &request.Request{Verb: "check", Paths: []string{"x"}}, c, o, incident.Options{})
		},
		"check files": func(a *console.App, c *logdir.Case) error {
			o := &checkOptions{level: levelFlag(page.LevelFiles), failOn: finding.Warning}
			return checkCase(context.Background(), a, &request.Request{Verb: "check", Paths: []string{"x"}}, c, o, incident.Options{})
		},
		"history": func(a *console.App, c *logdir.Case) error {
			return historyCase(context.Background(), a, &request.Request{Verb: "history", Paths: []string{"x"}}, c, &historyOptions{}, incident.Options{})
		},
		"history all": func(a *console.App, c *logdir.Case) error {
			return historyCase(context.Background(), a, &request.Request{Verb: "history", Paths: []string{"x"}}, c, &historyOptions{all: true}, incident.Options{})
		},
		"epochs": func(a *console.App, c *logdir.Case) error {
			return epochsCase(context.Background(), a, &request.Request{Verb: "epochs", Paths: []string{"x"}}, c, &epochsOptions{}, incident.Options{})
		},
		"ls": func(a *console.App, c *logdir.Case) error {
			return lsCase(context.Background(), a, &request.Request{Verb: "ls", Paths: []string{"x"}}, c)
		},
	}
	for verb, command := range commands {
		for _, json := range []bool{false, true} {
			run := func(fault func(op, name string, pos, length int64) error) (code int, output string) {
				whole, err := rofs.Dir(dir) // the command closes it
				if err != nil {
					t.Fatal(err)
				}
				c, err := logdir.DiscoverFS(rofstest.Fault(whole, fault), "x", logdir.Options{})
				if err != nil {
					t.Fatal(err)
				}
				var out, errs bytes.Buffer
				a := &console.App{Stdout: &out, Stderr: &errs, JSON: json}
				code = guard(a, func() int {
					if err := command(a, c); err != nil {
						return reportError(a, err)
					}
					return a.Bits
				})
				return code, out.String() + errs.String()
			}
			var made operations
			run(made.record)
			tried := 0
			for _, op := range []string{"open", "readdir", "lstat", "stat", "read"} {
				for _, name := range names {
					if !made.has(op, name) {
						continue
					}
					var asked atomic.Bool
					code, all := run(func(o, n string, _, _ int64) error {
						if o == op && n == name {
							asked.Store(true)
							return syscall.EIO
						}
						return nil
					})
					if !asked.Load() {
						continue
					}
					tried++
					if code&exit.Incomplete == 0 || code > 3 {
						t.Errorf("%s of %s fails, %s: exit code %d\n%s", op, name, verb, code, all)
					}
					if !strings.Contains(strings.Join(strings.Fields(all), " "), "input/output error") { // lines are wrapped
						t.Errorf("%s of %s fails, %s does not say so:\n%s", op, name, verb, all)
					}
					if strings.Contains(all, "DAMAGED") || strings.Contains(all, "orrupt") || slices.ContainsFunc(strings.Split(all, "\n"), func(l string) bool { return strings.HasPrefix(l, "OK ") }) {
						t.Errorf("%s of %s fails, %s draws a conclusion from it:\n%s", op, name, verb, all)
					}
				}
			}
			if tried == 0 {
				t.Errorf("%s: no operation was made to fail", verb)
			}
		}
	}
}

// operations are those that a command makes when nothing fails. No other one can be the first to fail.
type operations struct{ made sync.Map }

func (o *operations) record(op, name string, _, _ int64) error {
	o.made.Store([2]string{op, name}, true)
	return nil
}

func (o *operations) has(op, name string) bool {
	_, made := o.made.Load([2]string{op, name})
	return made
}
