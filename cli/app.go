package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/format/archive"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/page"
)

// Main runs kafsck with args (without the program's name) and returns its exit
// code.
func Main(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	words.SetWidth(console.TextWidth(stdout, stderr))
	a := &console.App{Stdin: stdin, RawOut: stdout, RawErr: stderr, Version: version(), Sleep: sleep}
	stdout, stderr, stopProgress := a.ShowProgress()
	defer stopProgress()
	out := bufio.NewWriterSize(stdout, 64<<10)
	a.Stdout, a.Stderr = out, stderr
	ctx, end := stopBySignal()
	defer end()
	ctx = watchDisks(ctx)

	code := guard(a, func() int {
		err := execute(ctx, a, args)
		if flushErr := out.Flush(); err == nil && flushErr != nil {
			err = fmt.Errorf("writing the result: %w", flushErr)
		}
		switch {
		case ctx.Err() != nil && !a.Finished && !isRepairOutcome(err):
			return reportSignal(a, context.Cause(ctx), err)
		case errors.Is(err, syscall.EPIPE):
			return a.Bits // the reader closed the output early, as head does
		case err != nil:
			return reportError(a, err)
		}
		return a.Bits
	})
	if bits := reportBadSectors(a, context.Cause(ctx) == errFailingDisk); code < exit.Usage {
		code |= bits
	}
	if code < exit.Usage && slices.Equal(a.Verb, []string{prestartVerb}) {
		code = 0 // a bad sector or a full journal must not keep the broker from starting
	}
	return a.EndMetrics(code)
}

// guard turns a panic into a message and exit.Bug. Go's own exit code for a panic, 2, means something else
// here.
func guard(a *console.App, run func() int) (code int) {
	defer func() {
		if r := recover(); r != nil {
			a.Complain("internal error: %v", r)
			a.Complain("nothing was changed; please report this bug and include the lines below")
			fmt.Fprintf(a.Stderr, "%s", debug.Stack())
			code = exit.Bug
		}
	}()
	return run()
}

// execute builds the command tree and runs it.
func execute(ctx context.Context, a *console.App, args []string) error {
	root := newRootCommand(a)
	if err := beginMetrics(a, root, args); err != nil {
		return err
	}
	if err := flagForVerb(args); err != nil {
		return err
	}
	args, err := groupArguments(root, args)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel() // the browser may still be decompressing
		if a.Opener != nil {
			a.Opener.Close()
		}
	}()
	root.SetArgs(args)
	root.SetIn(a.Stdin)
	root.SetOut(a.Stdout)
	root.SetErr(a.Stderr)
	cmd, err := root.ExecuteContextC(ctx)
	if err == nil && isOn(cmd.Flags(), "version") && cmd.Flags().NArg() > 0 {
		return exit.Usagef("-v prints the version, and nothing was read").Hint("for all details, run %s", visible.Command(append([]string{"kafsck", "--full"}, cmd.Flags().Args()...)...))
	}
	if cause := context.Cause(ctx); cause == errFailingDisk || cause == errOpenFiles {
		failedJSON(a, cmd, cause)
	} else if err != nil && ctx.Err() == nil {
		failedJSON(a, cmd, err)
	}
	return err
}

// failedJSON gives a failed run a header, its errors and a summary, so that JSON readers always get all
// three. Bad usage prints no JSON.
func failedJSON(a *console.App, cmd *cobra.Command, err error) {
	if _, usage := errors.AsType[*exit.UsageError](err); usage || !a.JSON || a.Quiet || a.JSONBegun {
		return
	}
	name := "triage"
	if cmd.HasParent() && cmd.Name() != verdictVerb {
		name = strings.TrimPrefix(cmd.CommandPath(), cmd.Root().Name()+" ")
	}
	j := a.JSONWriter(name)
	j.Errors(a.Unread)
	own, ok := errors.AsType[logdir.PathError](err)
	if !ok {
		own = logdir.PathError{Path: strings.Join(cmd.Flags().Args(), " "), Err: err}
	}
	j.Errors([]logdir.PathError{own})
	if f, ok := errors.AsType[*exit.Failure](err); ok {
		j.Steps(f.Steps)
	}
	j.Summary(&page.Scope{Errors: len(a.Unread) + 1}, exitCodeOf(a, err), false)
}

// exitCodeOf is the exit code of a run that ended with err.
func exitCodeOf(a *console.App, err error) int {
	if f, ok := errors.AsType[*exit.Failure](err); ok {
		return a.Bits | f.Bits
	}
	return a.Bits | exit.Incomplete
}

// reportError prints an error with its hints, and returns the exit code.
func reportError(a *console.App, err error) int {
	if usage, ok := errors.AsType[*exit.UsageError](err); ok {
		a.Complain("%s", usage.Message)
		for _, h := range usage.Hints {
			a.Complain("hint: %s", h)
		}
		return exit.Usage
	}
	if errors.Is(err, exit.ErrInterrupted) {
		return reportSignal(a, interrupted, err)
	}
	a.Complain("%s", pathFirst(err))
	if errors.Is(err, fs.ErrPermission) {
		a.Complain("hint: %s", exit.PermissionHint)
	}
	if f, ok := errors.AsType[*exit.Failure](err); ok && len(f.Steps) > 0 && !a.JSON {
		fmt.Fprintf(a.Stderr, "\n%s\n", strings.Join(f.Steps.Lines(true), "\n"))
	}
	return exitCodeOf(a, err)
}

// pathFirst formats a file error like those of inputs: the path, then what failed.
func pathFirst(err error) string {
	bare := err
	if f, ok := err.(*exit.Failure); ok {
		bare = f.Err
	}
	if p, ok := bare.(*fs.PathError); ok {
		return fmt.Sprintf("%s: %s: %v", p.Path, p.Op, p.Err)
	}
	return err.Error()
}

// needPaths is the argument rule of commands that take PATH...
var needPaths = needArgs(math.MaxInt, request.AnyPath)

// needArgs accepts from one to most arguments, and otherwise says what the command needs.
func needArgs(most int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || len(args) > most {
			return exit.Usagef("%s needs %s", cmd.CommandPath(), what).Hint("%s", cmd.UseLine())
		}
		return nil
	}
}

// addOpener gives every command the resource flags and an opener of archives.
func addOpener(a *console.App, root *cobra.Command) {
	var resources resourceOptions
	resources.addFlags(root.PersistentFlags())
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if err := resources.apply(cmd.Flags()); err != nil {
			return err
		}
		a.Verb = strings.Fields(cmd.CommandPath())[1:]
		a.NeedsDisk = input.NeedsDisk(a.Verb, givenIn(cmd.Flags()))
		a.Compares = input.Compares(a.Verb, givenIn(cmd.Flags()))
		a.Opener = &archive.Opener{Context: cmd.Context(), TmpDir: resources.tmpDir, Progress: func(name string, size int64) (func(int64), func()) {
			bar := a.NewBar("decompressing "+visible.Escape(name), size)
			return bar.Add, bar.Finish
		}}
		a.Opener.Stdin = func() (io.ReadCloser, error) { return input.OpenSide(a, input.StdinName) }
		return nil
	}
}
