package tui

import (
	"context"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/logdir"
)

// openedCase is the first answer: the inputs are open, nothing is judged.
type openedCase struct {
	src     *Source
	refs    []incident.Ref
	brokers []incident.BrokerRef
}

// judgedChunk is partitions that were judged since the last answer.
type judgedChunk []*judgedSummary

// judgedAll is the end of it, with what could not be read of no partition.
type judgedAll struct {
	errors   []logdir.PathError
	findings []finding.Finding // that only all partitions together show
	verdict  verdict.Case
}

// judgeWork judges all partitions.
func judgeWork(src *Source) work {
	return stream(func(ctx context.Context, emit func(any) bool) any {
		add := progress(ctx, "judging", src.Bytes, true)
		inc := src.Incident.With(func(o *incident.Options) { o.Progress = add })
		v := verdict.Begin(inc, src.Findings, finding.Warning)
		var chunk judgedChunk
		send := func() bool {
			chunk[len(chunk)-1].verdict = new(v.Snapshot())
			return emit(chunk)
		}
		i, due := 0, throttle()
		for p := range inc.Partitions(ctx) {
			j := &judgedSummary{index: i, summary: summarize(p, v.Add(p).Class), findings: p.Findings, errors: p.Errors, story: p}
			if len(chunk) >= maxRecent { // only the newest stories are kept whole
				chunk[len(chunk)-maxRecent].story = nil
			}
			chunk = append(chunk, j)
			i++
			if due() && send() {
				chunk = nil
			}
		}
		if len(chunk) > 0 && !send() {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		later := inc.LaterFindings()
		v.AddFindings(later)
		return judgedAll{inc.Errors, later, v.Snapshot()}
	})
}

// load returns the task that opens the inputs or, if they are open, analyses them again. Its
// results go to apply.
func (w *world) load() work {
	if w.src != nil {
		w.again()
		return judgeWork(w.src)
	}
	w.err = nil
	return func(ctx context.Context) any {
		src, err := w.open(ctx)
		if err != nil {
			return err
		}
		return &openedCase{src, src.Incident.Refs(), src.Incident.Brokers()}
	}
}

// apply records a result of load and returns the next task, if any.
func (w *world) apply(result any) work {
	switch v := result.(type) {
	case error:
		if w.stopped = w.src != nil; !w.stopped {
			w.err = v
		}
	case *openedCase:
		w.src, w.refs, w.brokers = v.src, v.refs, v.brokers
		return w.load()
	case judgedChunk:
		for _, j := range v {
			w.take(j)
		}
	case judgedAll:
		w.complete, w.overall = true, v.verdict
		for i := range v.findings {
			w.addFinding(-1, 0, &v.findings[i])
		}
		w.failed(v.errors)
	}
	return nil
}

// again forgets what was judged.
func (w *world) again() {
	w.parts = make([]*summary, len(w.refs))
	w.round++
	w.overall = verdict.Case{}
	w.judged, w.complete, w.stopped = 0, false, false
	w.totals, w.findings, w.recent, w.keptBytes, w.unread = totals{}, nil, nil, 0, nil
	w.failed(w.src.Incident.Case.Errors)
	w.failed(w.src.Incident.Errors)
	for i := range w.src.Findings {
		w.addFinding(-1, 0, &w.src.Findings[i])
	}
}

// take takes a judged partition.
func (w *world) take(p *judgedSummary) {
	if w.parts[p.index] == nil {
		w.judged++
		w.totals.add(p.summary)
		w.failed(p.errors)
		for i := range p.findings {
			w.addFinding(p.index, i, &p.findings[i])
		}
	}
	w.parts[p.index] = p.summary
	if p.verdict != nil {
		w.overall = *p.verdict
	}
	w.keep(p.index, p.story)
}
