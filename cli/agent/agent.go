// Package agent is the part of kafsck recover that runs on a node. It answers one request, and decides nothing.
package agent

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"kafsck/cli/collect"
	"kafsck/cli/console"
	"kafsck/cli/remote"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/apply"
)

// The operations. Only Apply changes anything.
const (
	Collect = "collect"
	Apply   = "apply"
	Status  = "status"
	// Logs answers with a list of ServerLog in JSON.
	Logs = "logs"
)

// Request is the JSON on a node's standard input. A patch follows it.
type Request struct {
	// Dirs may include server logs and their folders.
	Dirs    []string
	Collect collect.Options
	// PatchName and PatchBytes are for Apply.
	PatchName  string
	PatchBytes int64
	// Plan is the id of the plan that Status looks for.
	Plan string
}

// Identity says whose log directories a host has. ID is nil for ZooKeeper, and if no file gives it.
type Identity struct {
	ID        *int32 `json:"id"`
	ClusterID string `json:"clusterId"`
}

// Reply ends the answer of a node.
type Reply struct {
	Identity
	Running, HasPartitions bool
	// HasMetadata is set if the node's metadata log has records.
	HasMetadata bool
	// HasServerLogs is set if the request names server logs, or the running broker writes some.
	HasServerLogs bool
	// Applied confirms that the patch, or the plan, is in place and verified.
	Applied bool
	// Error is why the request has failed. Refused is set if a patch does not fit the node's present state.
	Error   string
	Refused bool
	// Failed is set if the result of a patch has failed its verification.
	Failed *apply.Failed
	// Program is the path of kafsck, in the reply to a ping.
	Program string
	// Warnings are the first lines that the node had for standard error.
	Warnings []string
}

const (
	maxRequest  = 1 << 30
	maxWarnings = 3
	maxMessage  = 2000
)

// Serve answers the request on standard input.
func Serve(ctx context.Context, a *console.App, operation string) error {
	switch operation {
	case remote.PrintBuild:
		_, err := fmt.Fprintln(a.Stdout, remote.Build())
		return err
	case Apply:
		signal.Ignore(syscall.SIGPIPE) // a repair that has begun is finished without the connection
	case Collect, Status, Logs, remote.Ping:
	default:
		return exit.Usagef("--%s %s: there is no such operation", remote.ServeFlag, operation)
	}
	answer, err := remote.BeginAnswer(a.RawOut)
	if err != nil {
		return err
	}
	var warnings bytes.Buffer
	var phase atomic.Pointer[console.Progress]
	phase.Store(new(console.Progress))
	w := work{app: &console.App{RawOut: answer, Stdout: io.Discard, Stderr: &warnings, Quiet: true, Opener: a.Opener, Version: a.Version, Sleep: a.Sleep, Watch: phase.Store}}
	stop := reportProgress(answer, &phase)
	if err := w.do(ctx, operation, a.Stdin); err != nil {
		w.reply.Error = visible.Clip(err.Error(), maxMessage)
	}
	stop()
	for line := range strings.Lines(warnings.String()) {
		w.reply.Warnings = append(w.reply.Warnings, visible.Clip(strings.TrimSpace(strings.TrimPrefix(line, "kafsck:")), maxMessage))
	}
	w.reply.Warnings = words.First(w.reply.Warnings, maxWarnings)
	return answer.End(w.reply)
}

// reportProgress reports the newest phase every second, until stop is called.
func reportProgress(answer *remote.Answer, phase *atomic.Pointer[console.Progress]) (stop func()) {
	stopped := make(chan struct{})
	var reporting sync.WaitGroup
	reporting.Go(func() {
		for tick := time.Tick(time.Second); ; {
			done, total := phase.Load().Counts()
			_ = answer.Report(remote.Progress{Done: done, Total: total}) // the reply meets the same error
			select {
			case <-stopped:
				return
			case <-tick:
			}
		}
	})
	return func() {
		close(stopped)
		reporting.Wait()
	}
}

// readRequest decodes the request, and returns what follows it.
func readRequest(in io.Reader, into *Request) (rest io.Reader, err error) {
	decoder := json.NewDecoder(io.LimitReader(in, maxRequest))
	switch err := decoder.Decode(into); {
	case err == io.EOF:
		return nil, errors.New("no request arrived. --via has to pass on standard input: add -i for docker or kubectl, and leave out -n for ssh")
	case err != nil:
		return nil, fmt.Errorf("the request arrived incomplete or damaged: %w", err)
	case len(into.Dirs) == 0:
		return nil, errors.New("the request names no directory")
	}
	return io.MultiReader(decoder.Buffered(), in), nil
}
