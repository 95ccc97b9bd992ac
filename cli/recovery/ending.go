package recovery

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"kafsck/cli/folder"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict/runbook"
)

const postmortemFile = "postmortem.html"

// halt ends a run before the incident is closed.
type halt struct {
	bits int
	// cause is nil if the run only waits for a person.
	cause error
	// nodes are those that have failed.
	nodes []logdir.PathError
	steps steps.List
}

func (h *halt) Error() string { return "the recovery has stopped" }

// pause ends the run with steps for a person, and with the command that goes on after them.
func (r *recovery) pause(group steps.List, text string) error {
	return &halt{bits: exit.Findings, steps: append(slices.Clip(group), runbook.Repeat(text, r.Again))}
}

// declined is pause after a question that was answered with no.
func (r *recovery) declined() error {
	return r.pause(nil, "Run this again when you want to go on.")
}

func (r *recovery) byHand() steps.Step {
	return runbook.Repeat("Go on by hand. This prints the verdict with all steps.", runbook.OnPaths(r.Folder)(""))
}

func (r *recovery) isClosed() bool { return (&folder.Folder{Path: r.Folder}).Closed() }

// conclude shows the closing check, and writes the postmortem.
func (r *recovery) conclude(ctx context.Context) error {
	r.showVerdict()
	path := filepath.Join(r.Folder, postmortemFile)
	if _, err := os.Stat(path); err != nil {
		if _, err := r.call(ctx, "report", "--quiet", "--out", path, r.Folder); err != nil {
			return err
		}
	}
	r.say("The postmortem is in %s.", path)
	if len(r.lasting) > 0 && r.json == nil {
		r.say("If you have not done this yet:")
		r.print(r.lasting.Lines(true)...)
	}
	return nil
}

// end prints how the run has ended, and sets the exit code.
func (r *recovery) end(err error) error {
	h, halted := errors.AsType[*halt](err)
	switch {
	case halted:
	case err == nil:
		h = new(halt)
		r.held = nil
	case errors.As(err, new(*exit.UsageError)):
		return err
	default:
		h = &halt{bits: exit.Incomplete, cause: err, steps: steps.List{runbook.Repeat("Remove the cause, and run this again.", r.Again)}}
		if f, ok := errors.AsType[*exit.Failure](err); ok {
			h.bits = f.Bits
		}
	}
	r.app.Bits = h.bits
	failures := h.nodes
	if h.cause != nil {
		r.app.Complain("%v", h.cause)
		r.complainOfNodes(h.nodes)
		failures = append(failures, logdir.PathError{Path: r.Folder, Err: h.cause})
	}
	r.showSteps(slices.Concat(runbook.Hold(r.held, slices.Concat(r.current, r.todo)), h.steps))
	if !r.app.JSON || r.app.Quiet {
		return nil
	}
	r.lines().Errors(failures)
	r.lines().Summary(&page.Scope{Errors: len(failures)}, h.bits, false)
	return r.lines().Err()
}

// complainOfNodes names every node that has failed, and each cause once.
func (r *recovery) complainOfNodes(failures []logdir.PathError) {
	var byCause lists.Groups[string, string]
	for _, f := range failures {
		byCause.Add(f.Err.Error(), f.Path)
	}
	var others []string
	rows := 0
	for cause, hosts := range byCause.All {
		rows++
		if rows <= maxRows {
			r.app.Complain("  %s: %s", words.List(hosts), cause)
		} else {
			others = append(others, hosts...)
		}
	}
	if len(others) > 0 {
		r.app.Complain("  also %s; --json has each cause", words.List(others))
	}
}
