package recovery

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"kafsck/cli/agent"
	"kafsck/cli/statement"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/internal/outfile"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/verdict/runbook"
)

// serverLogs are the entries that the nodes have sent. The folder takes a copy of them. The zero value has none.
type serverLogs struct {
	dir  *outfile.Dir
	path string
}

func (l serverLogs) flags() []string {
	if l.dir == nil {
		return nil
	}
	return []string{"--" + string(statement.ServerLog), l.path}
}

func (l serverLogs) discard() {
	if l.dir != nil {
		l.dir.Discard()
	}
}

// limitedBuffer refuses more than the entries of a node can take in JSON.
type limitedBuffer struct{ content bytes.Buffer }

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.content.Len()+len(p) > 2*agent.MaxLogBytes {
		return 0, errors.New("its server logs are too large")
	}
	return b.content.Write(p)
}

// unusual matches what the name of a file from a node must not bring to this machine.
var unusual = lazy.Regexp(`^\.|[^\w.-]|\.(gz|zst|xz|bz2|lz4)$`)

// fetchLogs gets the server logs of the nodes that have shown some. They only improve a count, so a node that fails is
// merely named.
func (r *recovery) fetchLogs(ctx context.Context, nodes []*node) (logs serverLogs, err error) {
	if len(nodes) == 0 {
		return logs, nil
	}
	answers := make([][]agent.ServerLog, len(nodes))
	visits, err := r.visitAll(ctx, "fetching server logs", nodes, func(v *visit) error {
		var answer limitedBuffer
		if err := r.request(ctx, v, agent.Logs, agent.Request{}, nil, &answer); err != nil {
			return err
		}
		return json.Unmarshal(answer.content.Bytes(), &answers[slices.Index(nodes, v.node)])
	})
	if err != nil {
		return logs, err
	}
	folder, err := filepath.Abs(r.Folder)
	if err != nil {
		return logs, err
	}
	dir, err := outfile.NewDir(folder + ".logs")
	if err != nil {
		return logs, err
	}
	var senders []*node
	for i, v := range visits {
		if v.err != nil {
			r.app.Complain("warning: %s did not send its server logs: %v", v.Host, v.err)
			continue
		}
		owner := fmt.Sprint("line-", slices.Index(r.nodes, v.node)+1)
		if v.ID != nil {
			owner = fmt.Sprint("broker-", *v.ID)
		}
		for n, log := range answers[i] {
			name := fmt.Sprintf("server-logs/%s/%d-%s", owner, n+1, unusual().ReplaceAllString(log.Name[:min(len(log.Name), 100)], "_"))
			if err := dir.WriteFile(name, bytes.NewReader(log.Text), time.Time{}); err != nil {
				dir.Discard()
				return logs, err
			}
			senders = lists.AppendNew(senders, v.node)
		}
	}
	if len(senders) == 0 {
		dir.Discard()
		return logs, nil
	}
	r.say("Fetched the server logs of %s.", hostsOf(senders))
	return serverLogs{dir, filepath.Join(dir.Stage(), "server-logs")}, nil
}

// firstLogs is fetchLogs for the first verdict, unless the operator has given server logs.
func (r *recovery) firstLogs(ctx context.Context) (serverLogs, error) {
	if r.Stated.Last(statement.ServerLog) != "" {
		return serverLogs{}, nil
	}
	return r.fetchLogs(ctx, lists.Filter(r.nodes, func(n *node) bool { return n.hasServerLogs }))
}

func addsServerLogs(a steps.Alternative) bool {
	_, is := a.Task.(*task.ServerLogs)
	return is
}

// addServerLogs judges the folder with the server logs. If the nodes have none, it asks for them.
func (r *recovery) addServerLogs(ctx context.Context) (added bool, err error) {
	logs, err := r.fetchLogs(ctx, lists.Filter(r.nodes, func(n *node) bool { return n.hasServerLogs || !n.collected }))
	if err != nil {
		return false, err
	}
	defer logs.discard()
	if logs.dir == nil {
		return false, r.askForServerLogs(ctx)
	}
	err = r.judge(ctx, logs.flags()...)
	r.showVerdict()
	return true, err
}

// askForServerLogs asks only once in an incident.
func (r *recovery) askForServerLogs(ctx context.Context) error {
	if slices.ContainsFunc(r.nodes, func(n *node) bool { return n.WasAskedForLogs }) {
		return nil
	}
	for _, n := range r.nodes {
		n.WasAskedForLogs = true
	}
	if err := r.rememberNodes(); err != nil {
		return err
	}
	request := steps.List{runbook.WithoutServerLogs(r.Again)}
	const without = "Run this again to go on, with the server logs or without them."
	if !r.app.CanAsk() {
		return r.pause(request, without)
	}
	r.showSteps(request)
	if !r.ask(ctx, "Go on without the server logs?") {
		return r.pause(nil, without)
	}
	return nil
}
