package recovery

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"kafsck/cli/collect"
	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/internal/exit"
	"kafsck/internal/steps"
	"kafsck/internal/task"
)

// Verbs runs the other verbs of kafsck in this process.
type Verbs interface {
	Execute(ctx context.Context, a *console.App, args []string) error
	// Tails returns what collect --tails fetches from all brokers.
	Tails(ctx context.Context, a *console.App, folder string, leaders []string) ([]collect.Request, error)
}

// outcome is what a verb has answered. Its text is without the steps.
type outcome struct {
	text     string
	warnings []string // part of text
	steps    steps.List
	bits     int
}

// call runs a verb. Every verb repeats the notes on the folder, so each is passed on once.
func (r *recovery) call(ctx context.Context, args ...string) (o outcome, err error) {
	var text, notes bytes.Buffer
	a := r.app.Nested(&text, &notes)
	a.TakeSteps = func(list steps.List) { o.steps = list }
	err = r.Verbs.Execute(ctx, a, args)
	for line := range strings.Lines(notes.String()) {
		if r.isNew(line) && (!r.app.Quiet || err != nil) {
			fmt.Fprint(r.app.Stderr, line)
		}
	}
	o.bits = a.Bits
	o.warnings = a.Warnings
	if !a.JSON {
		o.text = text.String()
	} else if err == nil {
		r.passOn(text.Bytes())
	}
	return o, err
}

// passOn copies the JSON lines of a verb, except those that begin and end an output.
func (r *recovery) passOn(lines []byte) {
	for line := range bytes.Lines(lines) {
		var kind struct{ Type string }
		if json.Unmarshal(line, &kind) == nil && kind.Type != "kafsck" && kind.Type != "summary" {
			r.lines()
			_, _ = r.app.Stdout.Write(line) // the last flush reports the error
		}
	}
}

// answer runs the verb of a task.
func (r *recovery) answer(ctx context.Context, t *task.Run) (outcome, error) {
	args := []string{string(t.Verb)}
	if t.Verb == task.Plan {
		args = []string{"repair", "plan"}
	}
	if r.app.JSON && !r.app.Quiet {
		args = append(args, "--json")
	}
	args = append(args, t.Flags...)
	for _, path := range t.Paths {
		args = append(args, input.NotFlag(path))
	}
	if len(t.Paths) == 0 {
		args = append(args, r.Folder)
	}
	return r.call(ctx, args...)
}

// judge gets the folder's steps.
func (r *recovery) judge(ctx context.Context, flags ...string) error {
	return r.runVerb(ctx, &task.Run{Verb: task.Verdict, Flags: flags})
}

// runVerb takes a task on this machine, and goes on with the steps that it gives.
func (r *recovery) runVerb(ctx context.Context, t *task.Run) error {
	if r.isOutdated && t.Verb == task.Verdict {
		if err := r.collectAgain(ctx, new(task.Collect), nil); err != nil {
			return err
		}
	}
	o, err := r.answer(ctx, t)
	if err != nil && t.Verb == task.Plan {
		return deadEnd{err}
	}
	if f, ok := errors.AsType[*exit.Failure](err); ok && len(f.Steps) > 0 {
		r.app.Complain("%v", err)
		return r.follow(f.Steps)
	}
	if err != nil {
		return err
	}
	switch t.Verb {
	case task.Verdict:
		r.verdict = o.text
		r.hasNewEnds = false
	case task.Plan:
		r.planText = o.text
	case task.Export:
		if o.bits == 0 {
			r.block(o.warnings...)
			r.say("Saved the records in %s.", t.Flags[slices.Index(t.Flags, "--out")+1])
		} else if r.app.JSON {
			r.block(o.warnings...)
		} else {
			r.block(o.text)
		}
	}
	return r.follow(o.steps)
}
