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

// analysedChunk is partitions that were judged since the last answer.
type analysedChunk []*analysedPartition

// analysisDone is the end of it, with what could not be read of no partition.
type analysisDone struct {
	errors   []logdir.PathError
	findings []finding.Finding // that only all partitions together show
	verdict  verdict.Case
}

// analyseAll judges all partitions.
func analyseAll(src *Source) task {
	return stream(func(ctx context.Context, emit func(any) bool) any {
		add := progress(ctx, "judging", src.Bytes, true)
		inc := src.Incident.With(func(o *incident.Options) { o.Progress = add })
		v := verdict.Begin(inc, src.Findings, finding.Warning)
		var chunk analysedChunk
		send := func() bool {
			chunk[len(chunk)-1].verdict = new(v.Snapshot())
			return emit(chunk)
		}
		i, due := 0, throttle()
		for p := range inc.Partitions(ctx) {
			j := &analysedPartition{index: i, summary: summarize(p, v.Add(p).Class), findings: p.Findings, errors: p.Errors, partition: p}
			if len(chunk) >= maxRecent { // only the newest stories are kept whole
				chunk[len(chunk)-maxRecent].partition = nil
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
		return analysisDone{inc.Errors, later, v.Snapshot()}
	})
}

// load returns the task that opens the inputs or, if they are open, analyses them again. Its
// results go to apply.
func (w *session) load() task {
	if w.source != nil {
		w.reset()
		return analyseAll(w.source)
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
func (w *session) apply(result any) task {
	switch v := result.(type) {
	case error:
		if w.stopped = w.source != nil; !w.stopped {
			w.err = v
		}
	case *openedCase:
		w.source, w.refs, w.brokers = v.src, v.refs, v.brokers
		return w.load()
	case analysedChunk:
		for _, j := range v {
			w.addPartition(j)
		}
	case analysisDone:
		w.complete, w.overall = true, v.verdict
		for i := range v.findings {
			w.addFinding(-1, 0, &v.findings[i])
		}
		w.addUnread(v.errors)
	}
	return nil
}

// reset forgets what was judged.
func (w *session) reset() {
	w.summaries = make([]*summary, len(w.refs))
	w.round++
	w.overall = verdict.Case{}
	w.analysed, w.complete, w.stopped = 0, false, false
	w.totals, w.findings, w.recent, w.keptBytes, w.unread = totals{}, nil, nil, 0, nil
	w.addUnread(w.source.Incident.Case.Errors)
	w.addUnread(w.source.Incident.Errors)
	for i := range w.source.Findings {
		w.addFinding(-1, 0, &w.source.Findings[i])
	}
}

// addPartition takes a judged partition.
func (w *session) addPartition(p *analysedPartition) {
	if w.summaries[p.index] == nil {
		w.analysed++
		w.totals.add(p.summary)
		w.addUnread(p.errors)
		for i := range p.findings {
			w.addFinding(p.index, i, &p.findings[i])
		}
	}
	w.summaries[p.index] = p.summary
	if p.verdict != nil {
		w.overall = *p.verdict
	}
	w.cache(p.index, p.partition)
}
