package cli

import (
	"context"

	"kafsck/cli/console"
	"kafsck/cli/explain"
	"kafsck/cli/input"
	"kafsck/cli/request"
	"kafsck/format/serverlog"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/internal/exit"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/report/page"
	"kafsck/verdict/narrate"
	"kafsck/verdict/runbook"
)

// answerFromServerLogs lets a verb take server logs among its PATHs, as if --server-log named them. Without any other
// PATH, it says what was truncated and how the last starts ended, and the verb has nothing left to do. command names
// the verb in JSON.
func answerFromServerLogs(ctx context.Context, a *console.App, r *request.Request, command string) (isAnswered bool, err error) {
	if err := r.TakeServerLogs(ctx, a); err != nil || len(r.Paths) > 0 {
		return false, err
	}
	logs, err := r.ReadServerLogs(ctx, a)
	if err != nil {
		return false, err
	}
	for _, log := range logs {
		if err := input.CheckPiped(log); err != nil {
			return false, err
		}
	}
	return true, finishError(ctx, explainLogs(a, r, command, logs))
}

// refuseServerLogsAlone is answerFromServerLogs for a verb whose flags need Kafka's files.
func refuseServerLogsAlone(ctx context.Context, a *console.App, r *request.Request, flags string) error {
	typed := r.Paths
	if err := r.TakeServerLogs(ctx, a); err != nil || len(r.Paths) > 0 {
		return err
	}
	return exit.Usagef("these inputs are only server logs, but %s needs log directories or bundles", flags).Hint("%s says what the logs show", runbook.OnPaths(typed...)(""))
}

// explainLogs answers from server logs alone. The answer is always incomplete, because no record was checked.
func explainLogs(a *console.App, r *request.Request, command string, logs []*serverlog.File) error {
	a.Fail(exit.Incomplete)
	for _, f := range logs {
		if f.Err != nil {
			a.Complain("%s: %v", f.Name, f.Err)
		}
	}
	starts := check.LastStarts(logs, func(*serverlog.File) string { return "" })
	var failures []finding.Finding
	var notes []logdir.Note
	var explained []check.FailedStart
	for _, x := range starts {
		who := words.If(x.Broker == "", "", "broker "+x.Broker+": ")
		for _, failed := range x.FailedPartitions {
			a.Fail(exit.Findings)
			failures = append(failures, failed.FindingWithoutFiles())
		}
		if loss := x.Loss; loss != nil {
			notes = append(notes, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{}, Text: who + loss.Summary()})
			explained = append(explained, loss.Last)
			if x.Failure == nil && x.Message.Says == loss.Last.Message.Says {
				continue
			}
		}
		if x.Failure != nil {
			a.Fail(exit.Findings)
			failures = append(failures, x.Finding())
		} else {
			notes = append(notes, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{}, Text: who + x.Summary()})
		}
		if x.Quote != "" {
			explained = append(explained, x)
		}
	}
	answer := explain.ServerLogs{Incidents: check.IncidentsIn(logs, r.Selection()), Starts: starts, Full: r.Full, ByPartition: r.IsFiltered()}
	for _, cut := range answer.Incidents.Cuts {
		notes = append(notes, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{}, Text: "a recovery has cut " + explain.DescribeCut(cut)})
	}
	next := runbook.AfterMessage(func(paths string) string { return r.On(paths).Command("") }, starts...)
	if a.Quiet {
		return nil
	}
	if !a.JSON {
		return writeAdvice(a, answer.Text(), next)
	}
	j := a.JSONWriter(command)
	j.Notes(notes)
	j.CaseFindings(&logdir.Case{}, failures)
	for _, x := range explained {
		j.Line(explain.MessageOf(x))
	}
	for _, t := range answer.Incidents.Truncations {
		j.Line(explain.TruncationOf(t))
	}
	j.Steps(next)
	j.Summary(&page.Scope{}, a.Bits, false)
	return j.Err()
}

func writeAdvice(a *console.App, text narrate.Blocks, next steps.List) error {
	text.Verbatim(next.After(nil, true)...)
	return writeTerms(a, text, false)
}
