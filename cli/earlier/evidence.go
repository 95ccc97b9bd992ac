// Package earlier holds the rules for the earlier evidence of an incident: which of it a run has to account for, how each
// is judged, and what the closing check then means for the losses and the plans.
package earlier

import (
	"context"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/folder"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/cli/statement"
	"kafsck/incident"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/logdir"
	"kafsck/verdict"
)

// Evidence is the earlier evidence of one run. The caller sets the exported fields.
type Evidence struct {
	App     *console.App
	Request *request.Request
	// Newest are the inputs of the run, and Options those with which they were opened.
	Newest  *incident.Incident
	Options incident.Options
	// Exported has the records of all exports.
	Exported verdict.Saved
	// Selects reports whether the run judges a partition.
	Selects func(topic string, partition int32) bool
	// Listed gets all inputs that are open, after each has been listed. It may be nil.
	Listed func([]*logdir.Case)
	// Compared is called after each evidence has been compared with the newest. It may be nil.
	Compared func()

	cases []*logdir.Case
	// first and losses are nil until Check has run.
	first  *incident.Incident
	losses *lossLog
}

// Close closes all that was opened. e may be nil.
func (e *Evidence) Close() {
	if e == nil {
		return
	}
	for _, c := range e.cases {
		c.Close()
	}
}

// First returns the evidence that shows how the incident began, or nil if there was no closing check. e may be nil.
func (e *Evidence) First() *incident.Incident {
	if e == nil {
		return nil
	}
	return e.first
}

// allCases returns the earlier inputs that are open, and the newest.
func (e *Evidence) allCases() []*logdir.Case { return append(slices.Clip(e.cases), e.Newest.Case) }

// Paths returns the paths of each evidence that this run has to account for.
func (e *Evidence) Paths() ([][]string, error) {
	before := e.Request.Before
	switch {
	case len(before) == 1 && folder.Is(before[0]):
		f, err := folder.Open(before[0])
		if err == nil {
			err = f.Verify(folder.Command{App: e.App, Closes: true})
		}
		if err != nil {
			return nil, err
		}
		return f.Earlier(), input.AddKnown(e.App, e.Options.Known, f.Receipts()...)
	case len(before) > 0:
		isEarlier := func(path string) bool {
			return slices.ContainsFunc(before, func(first string) bool { return console.Within(path, first) || console.Within(first, path) })
		}
		paths := e.Newest.Case.Inputs
		if at := slices.IndexFunc(paths, isEarlier); at >= 0 {
			return nil, exit.Usagef("--before and the PATHs both have %s, so it would be compared with itself", paths[at]).Hint("give the first evidence to --before, and new copies as PATH")
		}
		return [][]string{before}, nil
	case e.Request.Folder != nil && (e.Request.Folder.IsRecovered() || e.Request.Missing):
		return e.Request.Folder.Earlier(), nil
	}
	return nil, nil
}

// Open opens one evidence with all that its verdict used. It stays open until Close.
func (e *Evidence) Open(ctx context.Context, paths []string, known *knownfile.List) (*incident.Incident, error) {
	c, err := logdir.Discover(paths, logdir.Options{Opener: e.App.Opener})
	e.cases = append(e.cases, c)
	if err != nil || len(c.Brokers) == 0 {
		return nil, exit.Usagef("the first evidence, %s, cannot be read or has no log directory", paths[0]).Hint("give the bundles or copies from before the recovery")
	}
	if e.Listed != nil {
		e.Listed(e.allCases())
	}
	opt := incident.Options{
		Compare: true, Transactions: true, CountsPartial: true, Quick: e.Options.Quick, QuickProbeBytes: e.Options.QuickProbeBytes, Match: e.Selects, Known: known,
		MinISR: e.Options.MinISR, MinISRSource: e.Options.MinISRSource, ServerProperties: e.Options.ServerProperties, PropertyFiles: e.Options.PropertyFiles,
		Release: e.Options.Release, MaxTransactionTimeout: e.Options.MaxTransactionTimeout,
	}
	inc := incident.Open(c, opt)
	if e.Request.Folder != nil {
		if err := e.applyStatements(ctx, e.Request.Folder.StatedOn(inc), &opt); err != nil {
			return nil, err
		}
		inc = incident.Open(c, opt)
		inc.VerifyAcks(ctx)
	}
	for _, cl := range inc.Clusters {
		mayBeSame := func(now *model.Cluster) bool { return now.ID == cl.ID || now.ID == "" || cl.ID == "" }
		if !slices.ContainsFunc(e.Newest.Clusters, mayBeSame) {
			return nil, exit.Usagef("the first evidence, %s, is of another cluster, %s", paths[0], cl.ID)
		}
	}
	if e.Request.Folder == nil && folder.StartedSince(inc, folder.MomentOf(e.Newest), -1) {
		return nil, exit.Usagef("--before %s: these inputs are newer than the PATHs", paths[0]).Hint("give the first evidence to --before, and the new copies as PATH")
	}
	return inc, nil
}

// applyStatements puts statements into the options, and reads the acknowledgements and server logs that they name.
func (e *Evidence) applyStatements(ctx context.Context, stated statement.List, opt *incident.Options) (err error) {
	stated.Apply(opt)
	opt.Acks, err = input.ReadAcks(e.App, stated.Values(statement.Acks), stated.Last(statement.AcksComplete) == statement.On)
	if err != nil {
		return err
	}
	opt.ServerLogs, err = request.StatedServerLogs(ctx, e.App, stated, e.Request.Selection())
	return err
}
