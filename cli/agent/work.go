package agent

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"kafsck/cli/collect"
	"kafsck/cli/console"
	"kafsck/cli/remote"
	"kafsck/internal/outfile"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/apply"
)

// work is one request.
type work struct {
	app     *console.App
	request Request
	reply   Reply
	// logs are the files that may be server logs.
	logs []string
}

func (w *work) do(ctx context.Context, operation string, in io.Reader) error {
	if operation == remote.Ping {
		w.reply.Program, _ = os.Executable() // it is only shown
		return nil
	}
	patch, err := readRequest(in, &w.request)
	if err != nil {
		return err
	}
	err = w.carryOut(ctx, operation, patch)
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("%w. Connect as Kafka's user or as root, for example with --via 'ssh {} sudo -n -u kafka'", err)
	}
	return err
}

func (w *work) carryOut(ctx context.Context, operation string, patch io.Reader) error {
	if err := w.setLogsApart(ctx); err != nil {
		return err
	}
	for _, dir := range w.request.Dirs {
		// A repair may have outlived its connection, and would look like a running broker.
		lock, err := outfile.Lock(ctx, dir)
		if err == nil {
			lock.Close()
		} else if operation != Apply { // a patch can create a directory
			return err
		}
	}
	if operation == Apply {
		return w.applyPatch(ctx, patch)
	}
	if err := w.identify(operation == Collect); err != nil {
		return err
	}
	if operation == Logs {
		return w.sendLogs(ctx)
	}
	if operation == Collect {
		w.request.Collect.WholeIsOfCluster = true
		return collect.Run(ctx, w.app, w.request.Dirs, collect.Stdout, w.request.Collect)
	}
	w.reply.Applied = apply.IsApplied(w.request.Plan, w.request.Dirs)
	return nil
}

// identify says whose directories these are. An id from a folder's name counts only if the verdict is going to use it too.
func (w *work) identify(mayGuess bool) error {
	c, err := logdir.Discover(w.request.Dirs, logdir.Options{Opener: w.app.Opener, AsBroker: true})
	if err != nil {
		c.Close()
		return err
	}
	defer c.Close()
	if len(w.logs) == 0 {
		w.logs = logsOfProcess(c)
	}
	w.reply.HasServerLogs = len(w.logs) > 0
	for _, b := range c.Brokers {
		w.reply.Running = w.reply.Running || slices.ContainsFunc(b.Dirs, (*logdir.LogDir).InUse)
		w.reply.HasPartitions = w.reply.HasPartitions || b.HasPartitions()
		w.reply.HasMetadata = w.reply.HasMetadata || slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Metadata != nil && d.Metadata.LogBytes() > 0 })
		if !b.IDKnown || !mayGuess && b.IDSource != "meta.properties" {
			continue
		}
		if first := w.reply.ID; first != nil && *first != b.ID {
			return fmt.Errorf("its directories belong to nodes %d and %d. Give each node a line of its own", *first, b.ID)
		}
		w.reply.Identity = Identity{&b.ID, b.ClusterID}
	}
	return nil
}

// applyPatch receives all of a patch before it changes anything.
func (w *work) applyPatch(ctx context.Context, in io.Reader) error {
	file, err := outfile.NewScratch(os.TempDir())
	if err != nil {
		return fmt.Errorf("the patch cannot be stored: %v. Set TMPDIR on the node to a directory that can be written", err)
	}
	defer file.Close()
	if _, err := io.CopyN(file, in, w.request.PatchBytes); err == io.EOF {
		return errors.New("the patch arrived incomplete; nothing was changed")
	} else if err != nil {
		return fmt.Errorf("the patch needs %s in %s: %w; nothing was changed", words.Bytes(w.request.PatchBytes), os.TempDir(), err)
	}
	patch, err := apply.ReadPatch(file.File, w.request.PatchName)
	if err != nil {
		return err
	}
	bar := &console.ApplyProgress{App: w.app}
	byHand := append([]string{"kafsck", "repair", "apply", w.request.PatchName}, w.request.Dirs...)
	done, err := patch.Apply(ctx, w.request.Dirs, apply.Options{Kafsck: w.app.Version, Progress: bar.Update, Wait: w.app.Sleep, Command: byHand})
	failed := errors.As(err, &w.reply.Failed)
	w.reply.Refused = failed || errors.As(err, new(*apply.Refused))
	switch {
	case failed:
		return fmt.Errorf("%w. Nothing was changed", err)
	case err != nil:
		return err
	case !done.Complete():
		w.reply.Refused = true
		return errors.New("the patch was applied, but is not enough for a start")
	}
	w.reply.Applied = true
	return nil
}
