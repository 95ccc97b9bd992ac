package cli

import (
	"context"

	"kafsck/check"
	"kafsck/cli/internal/console"
	"kafsck/cli/internal/explain"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/request"
	"kafsck/finding"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/runbook"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/serverlog"
)

// answerFromServerLogs lets a verb take server logs among its PATHs, as if --server-log named them. Without any other
// PATH, it says how the last starts ended, and the verb has nothing left to do.
func answerFromServerLogs(ctx context.Context, a *console.App, r *request.Request) (isAnswered bool, err error) {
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
	return true, finishError(ctx, explainLogs(a, r, logs))
}

// explainLogs answers from server logs alone. The answer is always incomplete, because no record was checked.
func explainLogs(a *console.App, r *request.Request, logs []*serverlog.File) error {
	a.Fail(exit.Incomplete)
	for _, f := range logs {
		if f.Err != nil {
			a.Complain("%s: %v", f.Name, f.Err)
		}
	}
	starts := check.LastStarts(logs, func(*serverlog.File) string { return "" })
	var text narrate.Blocks
	var failures []finding.Finding
	var notes []logdir.Note
	var explained []check.FailedStart
	for _, x := range starts {
		who := words.If(x.Broker == "", "", "broker "+x.Broker+": ")
		if loss := x.Loss; loss != nil {
			notes = append(notes, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{}, Text: who + loss.Summary()})
			explained = append(explained, loss.Last)
			text.Headline("LOST?", "%s", who+loss.Summary())
			text.Row(2, "where", "%s", loss.Last.Source())
			explain.Advice(&text, loss.Last.Message)
			if x.Failure == nil && x.Message.Says == loss.Last.Message.Says {
				continue
			}
		}
		if x.Failure != nil {
			a.Fail(exit.Findings)
			failures = append(failures, x.Finding())
			text.Headline("FAILED", "%s", who+x.Summary())
		} else {
			notes = append(notes, logdir.Note{Kind: logdir.NoteServerLog, Paths: []string{}, Text: who + x.Summary()})
			text.Headline("UNDETERMINED", "%s", who+x.Summary())
		}
		if x.Source() != "" {
			text.Row(2, "where", "%s", x.Source())
		}
		if x.Quote != "" {
			explained = append(explained, x)
			explain.Advice(&text, x.Message)
		}
	}
	next := runbook.AfterMessage(r.On("LOGDIR...").Command(""), starts...)
	if a.Quiet {
		return nil
	}
	if !a.JSON {
		return writeAdvice(a, text, next)
	}
	j := a.JSONWriter("triage")
	j.Notes(notes)
	j.CaseFindings(&logdir.Case{}, failures)
	for _, x := range explained {
		j.Line(explain.MessageOf(x))
	}
	j.Steps(next)
	j.Summary(&report.Scope{}, a.Bits, false)
	return j.Err()
}

func writeAdvice(a *console.App, text narrate.Blocks, next steps.List) error {
	text.Verbatim(next.After(nil, true)...)
	return writeTerms(a, text, false)
}
