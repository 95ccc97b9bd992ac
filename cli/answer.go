package cli

import (
	"cmp"
	"context"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/logdir"
	"kafsck/report"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// verbOutput describes a verb's result partition by partition, so that one loop serves JSON, text and
// --quiet.
type verbOutput struct {
	verb string
	// judged is set if the summary counts divergences, losses and findings.
	judged bool
	// bits returns the exit bits of a partition. It is called once for each partition, before the other functions.
	bits func(*model.Partition) verdict.Status
	// givesVerdict is set if the verdict gives the exit code and a line of JSON. narrow, unless nil, replaces that verdict
	// by the one on a narrower question.
	givesVerdict bool
	narrow       func(*verdict.Closing) *verdict.Case
	// whole writes JSON lines about the inputs as a whole; may be nil.
	whole func(*report.JSON)
	// lines writes a partition's JSON lines, except its errors.
	lines func(*report.JSON, *model.Partition)
	// later runs after the last partition and before end and print; may be nil.
	later func()
	// end writes JSON lines about all partitions together, before the summary; may be nil.
	end func(*report.JSON)
	// question returns what the verb asks the runbook; may be nil. hasStepLines is set if JSON has the steps.
	question     func() runbook.Question
	hasStepLines bool
	// advisesStart is set if a script may take exit code 0 for a permission to start.
	advisesStart bool
	// text starts the text output. add is then called for each partition, and print once at the end.
	text func() (add func(*model.Partition), print func() error)
}

// loadInputs reads the files that the request names, and discovers the PATHs.
func loadInputs(ctx context.Context, a *console.App, r *request.Request) (*logdir.Case, incident.Options, error) {
	opt, err := r.Options(ctx, a)
	if err != nil {
		return nil, opt, err
	}
	c, err := r.Discover(a)
	return c, opt, err
}

// judging returns the work of a verb that has nothing to do before its inputs are loaded.
func judging[O any](run func(context.Context, *console.App, *request.Request, *logdir.Case, O, incident.Options) error) verbFunc[O] {
	return func(ctx context.Context, a *console.App, r *request.Request, o O) error {
		c, opt, err := loadInputs(ctx, a, r)
		if err != nil {
			return err
		}
		return run(ctx, a, r, c, o, opt)
	}
}

// writeOutput judges the partitions and writes the result in the requested form.
func (s *session) writeOutput(ctx context.Context, x verbOutput) error {
	s.scope.HotCopies = s.inc.HotCopies
	s.allowTrial(ctx)
	switch {
	case s.app.JSON:
		j := s.beginJSON(x.verb)
		j.Notes(s.c.Notes)
		j.Errors(s.errors())
		if x.whole != nil {
			x.whole(j)
		}
		for p := range s.partitions(ctx, x.bits) {
			x.lines(j, p)
			j.Undetermined(p)
			j.Known(p)
			j.Errors(p.Errors)
		}
		changes := s.changes()
		j.Notes(append(s.inc.LaterNotes(), changes...))
		j.Errors(s.late)
		if err := s.judgeLater(ctx, &x); err != nil {
			return err
		}
		if x.end != nil && ctx.Err() == nil {
			x.end(j)
		}
		if x.givesVerdict && ctx.Err() == nil {
			j.VerdictBefore(s.scope.Answer.Steps, s.scope.Answer.Case, s.paths)
		}
		if s.shardWriter != nil && ctx.Err() == nil {
			s.shardWriter.End(changes, s.late, s.state())
		} else if x.hasStepLines && ctx.Err() == nil {
			j.Steps(s.scope.Answer.Steps)
		}
		return s.endJSON(ctx, j, x.judged)
	case s.app.Quiet:
		err := s.endQuiet(ctx, x.bits)
		return cmp.Or(err, s.judgeLater(ctx, &x))
	}
	add, print := x.text()
	for p := range s.partitions(ctx, x.bits) {
		add(p)
		if s.diffRecords != nil {
			s.notUsed(s.diffRecords.Add(ctx, p))
		}
	}
	s.progress.Finish()
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	if err := s.judgeLater(ctx, &x); err != nil {
		return err
	}
	if x.hasStepLines && x.question != nil && !x.advisesStart { // the start is the subject of such a verb
		s.showShortWay(x.question().Verb)
	}
	return finishError(ctx, print())
}

// showsShortWay reports whether a text may give one command in place of the steps that it takes.
func (s *session) showsShortWay() bool { return !s.app.JSON && !s.req.Full && s.app.TakeSteps == nil }

// showShortWay shortens the steps of a verb that has found nothing.
func (s *session) showShortWay(verb string) {
	if s.showsShortWay() && s.scope.Answer != nil && s.app.Bits == 0 {
		s.scope.Answer = runbook.WithShortWay(s.scope.Answer, page.Commands(s.paths), verb)
	}
}

func (s *session) beginJSON(verb string) *report.JSON {
	if s.shardWriter != nil {
		return s.shardWriter.JSON
	}
	return s.app.JSONWriter(verb)
}

// judgeLater does what needs all partitions, and decides on the steps.
func (s *session) judgeLater(ctx context.Context, x *verbOutput) error {
	if x.later != nil && ctx.Err() == nil {
		x.later()
	}
	showsSteps := !s.app.Quiet && (x.hasStepLines || !s.app.JSON)
	switch {
	case ctx.Err() != nil:
	case x.givesVerdict:
		return s.settleIncident(ctx, x)
	case x.advisesStart:
		list := s.decide(x.question()).Steps
		hasDoubt := runbook.ForbidsStart(list) || list.Doubt() != ""
		s.app.Fail(verdict.StatusOf(false, s.app.Bits == 0 && hasDoubt))
	case x.question != nil && showsSteps && s.scope.Answer == nil:
		s.decide(x.question())
	}
	return nil
}

// decideVerdict answers a verb that gives the verdict.
func (s *session) decideVerdict(x *verbOutput) *verdict.Case {
	answer := s.decide(x.question())
	if x.narrow != nil {
		answer.Case = verdict.WithDoubt(x.narrow(answer.Case.Closing), answer.Steps.Doubt())
	}
	return answer.Case
}

// endJSON writes the summary, unless the run was interrupted.
func (s *session) endJSON(ctx context.Context, j *report.JSON, judged bool) error {
	if ctx.Err() == nil {
		j.Summary(&s.scope, s.app.Bits, judged)
	}
	s.progress.Finish()
	s.explainErrors()
	return finishError(ctx, j.Err())
}

// endQuiet goes through all partitions for the exit code alone.
func (s *session) endQuiet(ctx context.Context, bits func(*model.Partition) verdict.Status) error {
	for p := range s.partitions(ctx, bits) {
		s.app.ComplainAll(p.Errors)
	}
	s.explainErrors()
	return finishError(ctx, nil)
}
