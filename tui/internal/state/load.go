package state

import (
	"context"

	"kafsck/finding"
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/logdir"
	"kafsck/tui/internal/ui"
)

// OpenedCase is the first answer: the inputs are open, nothing is analysed.
type OpenedCase struct {
	Source  *Source
	Refs    []incident.Ref
	Brokers []incident.BrokerRef
}

// AnalysedChunk is partitions that were analysed since the last answer.
type AnalysedChunk []*AnalysedPartition

// analysisDone is the end of it, with what could not be read of no partition.
type analysisDone struct {
	errors   []logdir.PathError
	findings []finding.Finding // that only all partitions together show
	verdict  verdict.Case
}

// analyseAll analyses all partitions.
func analyseAll(src *Source) ui.Task {
	return ui.Stream(func(ctx context.Context, emit func(any) bool) any {
		add := ui.Progress(ctx, "analysing", src.Bytes, true)
		inc := src.Incident.With(func(o *incident.Options) { o.Progress = add })
		v := verdict.Begin(inc, src.Findings, finding.Warning)
		var chunk AnalysedChunk
		send := func() bool {
			chunk[len(chunk)-1].Verdict = new(v.Snapshot())
			return emit(chunk)
		}
		i, due := 0, ui.Throttle()
		for p := range inc.Partitions(ctx) {
			j := &AnalysedPartition{Index: i, Summary: summarize(p, v.Add(p).Class), Findings: p.Findings, errors: p.Errors, partition: p}
			if len(chunk) >= maxRecent { // only the newest results are kept whole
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

// Load returns the task that opens the inputs or, if they are open, analyses them again. Its
// results go to apply.
func (w *Session) Load() ui.Task {
	if w.Source != nil {
		w.reset()
		return analyseAll(w.Source)
	}
	w.Err = nil
	return func(ctx context.Context) any {
		src, err := w.open(ctx)
		if err != nil {
			return err
		}
		return &OpenedCase{src, src.Incident.Refs(), src.Incident.Brokers()}
	}
}

// Apply records a result of load and returns the next task, if any.
func (w *Session) Apply(result any) ui.Task {
	switch v := result.(type) {
	case error:
		if w.stopped = w.Source != nil; !w.stopped {
			w.Err = v
		}
	case *OpenedCase:
		w.Source, w.Refs, w.Brokers = v.Source, v.Refs, v.Brokers
		return w.Load()
	case AnalysedChunk:
		for _, j := range v {
			w.addPartition(j)
		}
	case analysisDone:
		w.Complete, w.overall = true, v.verdict
		for i := range v.findings {
			w.addFinding(-1, 0, &v.findings[i])
		}
		w.addUnread(v.errors)
	}
	return nil
}

// reset forgets what was analysed.
func (w *Session) reset() {
	w.Summaries = make([]*Summary, len(w.Refs))
	w.Round++
	w.overall = verdict.Case{}
	w.analysed, w.Complete, w.stopped = 0, false, false
	w.Totals, w.Findings, w.recent, w.keptBytes, w.unread = totals{}, nil, nil, 0, nil
	w.addUnread(w.Source.Incident.Case.Errors)
	w.addUnread(w.Source.Incident.Errors)
	for i := range w.Source.Findings {
		w.addFinding(-1, 0, &w.Source.Findings[i])
	}
}

// addPartition takes a analysed partition.
func (w *Session) addPartition(p *AnalysedPartition) {
	if w.Summaries[p.Index] == nil {
		w.analysed++
		w.Totals.add(p.Summary)
		w.addUnread(p.errors)
		for i := range p.Findings {
			w.addFinding(p.Index, i, &p.Findings[i])
		}
	}
	w.Summaries[p.Index] = p.Summary
	if p.Verdict != nil {
		w.overall = *p.Verdict
	}
	w.Cache(p.Index, p.partition)
}
