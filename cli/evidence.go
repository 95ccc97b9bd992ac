package cli

import (
	"bytes"
	"context"
	"slices"

	"github.com/spf13/cobra"

	"kafsck/cli/internal/console"
	"kafsck/cli/internal/folder"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/statement"
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/exit"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/serverlog"
)

// evidenceLog takes the losses of each evidence of an incident in turn.
type evidenceLog struct {
	first   *incident.Incident
	gone    *verdict.Permanent
	version string
	// lines has the losses of the current evidence, as kafsck loss --json writes them.
	lines *bytes.Buffer
	json  *report.JSON
}

func (e *evidenceLog) add(p *incident.Partition) {
	if e.json == nil {
		e.lines = new(bytes.Buffer)
		e.json = report.NewJSON(e.lines, "loss", e.version)
	}
	e.json.Ruling(p)
	e.json.Losses(p)
	e.json.Undetermined(p)
	e.json.Known(p)
	e.gone.Add(p)
}

// finish ends the current evidence, and returns its lines. There are none if it has no partition.
func (e *evidenceLog) finish() []byte {
	if e.json == nil {
		return nil
	}
	e.json.Summary(new(report.Scope), 0, false)
	e.json = nil
	return e.lines.Bytes()
}

// openEarlier opens one evidence with all that its verdict used. It stays open as long as the session.
func (s *session) openEarlier(cmd *cobra.Command, paths []string, in *input.Options, known *incident.KnownList) (*incident.Incident, error) {
	c, err := logdir.Discover(paths, logdir.Options{Opener: s.app.Opener})
	s.earlier = append(s.earlier, c)
	if err != nil || len(c.Brokers) == 0 {
		return nil, exit.Usagef("the first evidence, %s, cannot be read or has no log directory", paths[0]).Hint("give the bundles or copies from before the recovery")
	}
	allowForCases(append(slices.Clip(s.earlier), s.c))
	opt := incident.Options{
		Compare: true, Transactions: true, CountsPartial: true, Quick: s.opt.Quick, QuickProbeBytes: s.opt.QuickProbeBytes, Match: in.Selects, Known: known,
		MinISR: s.opt.MinISR, MinISRSource: s.opt.MinISRSource, ServerProperties: s.opt.ServerProperties, PropertyFiles: s.opt.PropertyFiles,
		Release: s.opt.Release, MaxTransactionTimeout: s.opt.MaxTransactionTimeout,
	}
	inc := incident.Open(c, opt)
	if s.run != nil {
		if err := applyEvidence(cmd, s.run.StatedOn(inc), &opt); err != nil {
			return nil, err
		}
		inc = incident.Open(c, opt)
		inc.VerifyAcks(cmd.Context())
	}
	for _, cl := range inc.Clusters {
		if !slices.ContainsFunc(s.inc.Clusters, func(now *incident.Cluster) bool { return now.ID == cl.ID || now.ID == "" || cl.ID == "" }) {
			return nil, exit.Usagef("the first evidence, %s, is of another cluster, %s", paths[0], cl.ID)
		}
	}
	if s.run == nil && folder.StartedSince(inc, folder.MomentOf(s.inc), -1) {
		return nil, exit.Usagef("--before %s: these inputs are newer than the PATHs", paths[0]).Hint("give the first evidence to --before, and the new copies as PATH")
	}
	return inc, nil
}

// applyEvidence puts statements into the options, and reads the acknowledgements and server logs that they name.
func applyEvidence(cmd *cobra.Command, stated statement.List, opt *incident.Options) (err error) {
	stated.Apply(opt)
	opt.Acks, err = input.ReadAcks(appOf(cmd), stated.Values(statement.Acks), stated.Last("acks-complete") == statement.On)
	if err != nil {
		return err
	}
	opt.ServerLogs, err = statedServerLogs(cmd.Context(), appOf(cmd), stated, serverlog.Options{Match: selectionOf(cmd)})
	return err
}

func statedServerLogs(ctx context.Context, a *console.App, stated statement.List, opt serverlog.Options) (_ []*serverlog.File, err error) {
	var files input.ServerLogFlag
	for _, value := range stated.Values(statement.ServerLog) {
		if err := files.Set(value); err != nil {
			return nil, err
		}
	}
	if opt.Zone, err = serverLogZone(stated.Last("server-log-zone")); err != nil {
		return nil, err
	}
	return input.ReadServerLogs(ctx, a, files, opt)
}
