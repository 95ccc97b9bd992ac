package cli

import (
	"bytes"
	"context"
	"slices"

	"kafsck/cli/internal/folder"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/request"
	"kafsck/cli/internal/statement"
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/exit"
	"kafsck/logdir"
	"kafsck/report"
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
func (s *session) openEarlier(ctx context.Context, paths []string, known *incident.KnownList) (*incident.Incident, error) {
	c, err := logdir.Discover(paths, logdir.Options{Opener: s.app.Opener})
	s.earlier = append(s.earlier, c)
	if err != nil || len(c.Brokers) == 0 {
		return nil, exit.Usagef("the first evidence, %s, cannot be read or has no log directory", paths[0]).Hint("give the bundles or copies from before the recovery")
	}
	allowForCases(append(slices.Clip(s.earlier), s.c))
	opt := incident.Options{
		Compare: true, Transactions: true, CountsPartial: true, Quick: s.opt.Quick, QuickProbeBytes: s.opt.QuickProbeBytes, Match: s.in.Selects, Known: known,
		MinISR: s.opt.MinISR, MinISRSource: s.opt.MinISRSource, ServerProperties: s.opt.ServerProperties, PropertyFiles: s.opt.PropertyFiles,
		Release: s.opt.Release, MaxTransactionTimeout: s.opt.MaxTransactionTimeout,
	}
	inc := incident.Open(c, opt)
	if s.run != nil {
		if err := s.applyEvidence(ctx, s.run.StatedOn(inc), &opt); err != nil {
			return nil, err
		}
		inc = incident.Open(c, opt)
		inc.VerifyAcks(ctx)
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
func (s *session) applyEvidence(ctx context.Context, stated statement.List, opt *incident.Options) (err error) {
	stated.Apply(opt)
	opt.Acks, err = input.ReadAcks(s.app, stated.Values(statement.Acks), stated.Last(statement.AcksComplete) == statement.On)
	if err != nil {
		return err
	}
	opt.ServerLogs, err = request.StatedServerLogs(ctx, s.app, stated, s.req.Selection())
	return err
}
