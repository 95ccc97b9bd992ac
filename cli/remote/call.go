package remote

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"sync"
	"time"

	"kafsck/internal/visible"
)

// Client calls kafsck on nodes.
type Client struct {
	via Via
	// binaries count as this kafsck on a node. The last one is this program.
	binaries []*Binary
	// connecting has an entry for each call that has not answered yet.
	connecting chan struct{}
	// A call fails after this long without a sign of life, or without progress.
	silence, stall time.Duration
}

// By default, sshd drops connections at random once ten await authentication, and all nodes may share one jump host.
const (
	maxConnecting = 8
	// connectTime is when a silent node no longer holds up the others.
	connectTime = 10 * time.Second
)

// NewClient returns a client for the nodes that a command reaches. other is the binary for nodes of another platform,
// or nil.
func NewClient(via Via, other *Binary) *Client {
	c := &Client{via: via, binaries: []*Binary{ownBinary()}, connecting: make(chan struct{}, maxConnecting), silence: time.Minute, stall: 15 * time.Minute}
	if other != nil {
		c.binaries = append([]*Binary{other}, c.binaries...)
	}
	return c
}

// Call is one request to a node.
type Call struct {
	Host  string
	Input io.Reader
	// Data gets the bundle. It is nil if none is expected.
	Data io.Writer
	// Reply is decoded from JSON.
	Reply any
	Meter *Meter
}

// exitGrace is how long the user's command may stay after its answer.
const exitGrace = 2 * time.Second

// Do runs an operation of ServeFlag on a node. The error is an *Absent if the node lacks this kafsck.
func (c *Client) Do(ctx context.Context, operation string, call Call) error {
	return c.run(ctx, c.serveScript(operation), call)
}

func (c *Client) run(ctx context.Context, script string, call Call) error {
	if err := c.via.Check(call.Host); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	select {
	case c.connecting <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	connected := sync.OnceFunc(func() { <-c.connecting })
	defer connected()
	defer time.AfterFunc(connectTime, connected).Stop()
	line := c.via.command(call.Host, script)
	var complaint lastLines
	cmd := exec.CommandContext(ctx, line[0], line[1:]...)
	withoutTerminal(cmd)
	cmd.Stdin = meteredReader{call.Input, call.Meter}
	cmd.Stderr = &complaint
	cmd.WaitDelay = exitGrace / 4 // the master of a shared ssh connection can keep the pipes open
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	call.Meter.move(0)
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() {
		cancel(c.watch(ctx, call.Meter))
		out.Close() // a child of the command may still hold the other end
	}()
	answer := bufio.NewReader(out)
	_, _ = answer.Peek(1) // readAnswer meets the end too
	connected()
	err = call.readAnswer(answer)
	if err != nil {
		err = cmp.Or(context.Cause(ctx), err)
		out.Close()
	}
	defer time.AfterFunc(exitGrace, func() { cancel(nil) }).Stop()
	_ = cmd.Wait() // only the reply counts, since not every command passes on an exit code
	return explain(err, &complaint, cmd.ProcessState.ExitCode())
}

// watch returns when a call is overdue or has ended.
func (c *Client) watch(ctx context.Context, m *Meter) error {
	for tick := time.Tick(min(c.silence, c.stall) / 20); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-tick:
			if err := m.overdue(c.silence, c.stall); err != nil {
				return err
			}
		}
	}
}

// cures has what to do about the questions that ssh could not ask, by the words of its error.
var cures = [][2]string{
	{"Host key verification failed", "kafsck cannot answer ssh's question about a host key, so connect once by hand and check the key"},
	{"Permission denied (", "kafsck cannot type a password or a passphrase, so load a key that the host accepts with ssh-add"},
}

// explain adds what the user's command has said to the error of a call.
func explain(err error, complaint *lastLines, exitCode int) error {
	if err == nil || errors.As(err, new(*Absent)) {
		return err
	}
	for _, cure := range cures {
		if errors.Is(err, ErrNoAnswer) && bytes.Contains(complaint.end, []byte(cure[0])) {
			return fmt.Errorf("%s (%s)", cure[1], complaint) // no longer ErrNoAnswer, since another try would fail too
		}
	}
	switch {
	case complaint.String() != "":
		return fmt.Errorf("%w (%s)", err, complaint)
	case exitCode > 0:
		return fmt.Errorf("%w (exit code %d)", err, exitCode)
	}
	return err
}

// lastLines keeps the end of a command's standard error.
type lastLines struct{ end []byte }

func (l *lastLines) Write(p []byte) (int, error) {
	l.end = append(l.end, p...)
	l.end = l.end[max(len(l.end)-4096, 0):]
	return len(p), nil
}

// String has three lines, because docker and kubectl add their own after the cause.
func (l *lastLines) String() string {
	var lines []string
	for line := range strings.Lines(string(l.end)) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, visible.Clip(line, 200))
		}
	}
	return strings.Join(lines[max(len(lines)-3, 0):], " | ")
}
