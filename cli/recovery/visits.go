package recovery

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"kafsck/cli/agent"
	"kafsck/cli/remote"
	"kafsck/internal/exit"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict/runbook"
)

const (
	// maxParallel keeps the pipes and files of the visits below the usual limit of 1,024 open files.
	maxParallel = 128
	// slowAfter is when the nodes that still work are first named without a terminal.
	slowAfter = 5 * time.Second
)

// visit is one request to one node.
type visit struct {
	*node
	meter *remote.Meter
	done  atomic.Bool
	reply agent.Reply
	err   error
}

// request sends a request, which a patch may follow. A bundle in the answer goes to data.
func (r *recovery) request(ctx context.Context, v *visit, operation string, request agent.Request, patch io.Reader, data io.Writer) error {
	request.Dirs = v.Dirs
	text, err := json.Marshal(request)
	if err != nil {
		return err
	}
	call := remote.Call{Host: v.Host, Input: bytes.NewReader(text), Data: data, Reply: &v.reply, Meter: v.meter}
	if patch != nil {
		call.Input = io.MultiReader(call.Input, patch)
	}
	if err := r.client.Do(ctx, operation, call); err != nil {
		return err
	}
	if v.reply.Error != "" {
		return errors.New(v.reply.Error)
	}
	return nil
}

// visitAll does the same work on some nodes at once, and installs kafsck where it is missing. A node's failure is in its
// visit, and does not stop the others.
func (r *recovery) visitAll(ctx context.Context, doing string, nodes []*node, work func(*visit) error) (visits []*visit, err error) {
	for _, n := range nodes {
		visits = append(visits, &visit{node: n})
	}
	r.inParallel(doing, visits, work)
	installed, err := r.install(ctx, visits)
	if err != nil {
		return nil, err
	}
	r.inParallel(doing, installed, work)
	for _, v := range installed {
		if errors.As(v.err, new(*remote.Absent)) {
			v.err = errCopyIsGone
		}
	}
	for _, v := range visits {
		for _, warning := range v.reply.Warnings {
			if line := v.Host + ": " + warning; r.isNew(line) {
				r.app.Complain("%s", line)
			}
		}
	}
	return visits, ctx.Err()
}

func (r *recovery) inParallel(doing string, visits []*visit, work func(*visit) error) {
	var working sync.WaitGroup
	slots := make(chan struct{}, maxParallel)
	for _, v := range visits {
		v.meter = new(remote.Meter)
		v.done.Store(false)
		working.Go(func() {
			slots <- struct{}{}
			v.err = tryAgain(v, work)
			v.done.Store(true)
			<-slots
		})
	}
	defer r.showProgress(func() (string, float64) { return progressOf(doing, visits) })()
	working.Wait()
}

// tryAgain repeats work whose connection has ended without an answer, as when a busy jump host drops it.
func tryAgain(v *visit, work func(*visit) error) error {
	err := work(v)
	for _, pause := range []time.Duration{200 * time.Millisecond, time.Second} {
		if !errors.Is(err, remote.ErrNoAnswer) {
			break
		}
		time.Sleep(pause/2 + rand.N(pause))
		err = work(v)
	}
	return err
}

// progressOf says how far the first nodes have come that are at work.
func progressOf(doing string, visits []*visit) (text string, share float64) {
	var busy []string
	done := 0
	for _, v := range visits {
		if v.done.Load() {
			done++
		} else if v.meter.HasBegun() && len(busy) < maxRows {
			busy = append(busy, visible.Escape(v.Host)+" "+v.meter.String())
		}
	}
	return fmt.Sprintf("%s, %d of %d done%s", doing, done, len(visits), words.Prefixed(": ", strings.Join(busy, ", "))), float64(done) / float64(max(len(visits), 1))
}

// showProgress shows a status line until stop is called. Without a terminal, it prints that line now and then.
func (s *screen) showProgress(describe func() (string, float64)) (stop func()) {
	status := s.app.NewStatus(describe)
	if status.Shown() || s.app.Quiet {
		return status.Finish
	}
	stopped := make(chan struct{})
	var printing sync.WaitGroup
	printing.Go(func() {
		for pause := slowAfter; ; pause = min(2*pause, time.Minute) {
			select {
			case <-stopped:
				return
			case <-time.After(pause):
				text, _ := describe()
				s.app.Complain("%s", text)
			}
		}
	})
	return func() {
		close(stopped)
		printing.Wait()
	}
}

func succeeded(visits []*visit) (nodes []*node) {
	for _, v := range visits {
		if v.err == nil {
			nodes = append(nodes, v.node)
		}
	}
	return nodes
}

// failure returns the halt for the visits that have failed, or nil. what says what did not happen to those nodes, and
// advice adds to the step.
func (r *recovery) failure(visits []*visit, what string, advice ...string) error {
	h := new(halt)
	for _, v := range visits {
		if v.err == nil {
			continue
		}
		h.nodes = append(h.nodes, logdir.PathError{Path: v.Host, Err: v.err})
		if v.reply.Refused {
			h.bits |= exit.Refused
		} else {
			h.bits |= exit.Incomplete
		}
	}
	if len(h.nodes) == 0 {
		return nil
	}
	h.cause = fmt.Errorf("%d of %s %s", len(h.nodes), words.Quantity(len(visits), "node"), what)
	h.steps = steps.List{runbook.Repeat(strings.Join(append([]string{"Remove the cause, and run this again."}, advice...), " "), r.Again)}
	if h.bits&exit.Incomplete != 0 {
		h.steps[0].Instead = []steps.Alternative{runbook.IfNodeIsDead(r.Again)}
	}
	return h
}
