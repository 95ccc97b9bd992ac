package state

import (
	"cmp"
	"context"
	"slices"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/ownlog"
	"kafsck/repair/plan"
	"kafsck/report/record"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// results is what one pass over all partitions has found so far.
type results struct {
	// Summaries are the analysed partitions, by index into Refs; nil means not yet.
	Summaries    []*Summary
	analysed     int
	overall      verdict.Case      // still open
	nodeFindings []finding.Finding // those that belong to no partition
	trial        *plan.Plan        // nil unless a full pass has tried a repair
	Findings     []*FindingRef     // in the order of analysis
	worst        *finding.Finding  // the first finding of the worst severity below a loss, as the verdict's example
	keptBytes    int               // memory used by the findings that are kept in full
	unread       []string          // failed reads, each once, at most maxUnread

	logBytes, unreadBytes int64 // sums over Summaries
}

// OpenedCase is the first result of Load: the inputs are open, but nothing is analysed yet.
type OpenedCase struct {
	Source  *Source
	Refs    []reader.Ref
	Brokers []model.BrokerRef
	copied  map[string]string // see record.Decoders
}

// AnalysedChunk holds the partitions that were analysed since the previous result.
type AnalysedChunk []*AnalysedPartition

// analysisDone ends a pass.
type analysisDone struct {
	errors   []logdir.PathError // failed reads that belong to no partition
	findings []finding.Finding  // findings that only show across all partitions
	verdict  verdict.Case
	trial    *plan.Plan
}

// pass says how the partitions are read.
type pass uint8

const (
	fullPass pass = iota
	quickPass
	verifyingPass // a full pass while the quick verdict is on the screen
)

// analyseAll returns the task that analyses all partitions.
func analyseAll(src *Source, kind pass) ui.Task {
	return ui.Stream(func(ctx context.Context, emit func(any) bool) any {
		var progress func(int64)
		switch kind {
		case quickPass:
			progress = ui.Progress(ctx, "quick reading", 0, true)
		case verifyingPass:
			ui.InBackground(ctx)
			progress = ui.Progress(ctx, "verifying", src.Bytes, true)
		default:
			progress = ui.Progress(ctx, "analysing", src.Bytes, true)
		}
		inc := src.Incident.With(func(o *incident.Options) { o.Progress, o.Quick = progress, kind == quickPass })
		v := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
		var chunk AnalysedChunk
		send := func() bool {
			lists.Last(chunk).Verdict = new(v.Snapshot())
			return emit(chunk)
		}
		i, due := 0, ui.Throttle()
		for p := range inc.Partitions(ctx) {
			p.Facts = verdict.FactsOf(p) // see Analyse
			j := &AnalysedPartition{Index: i, Summary: summarize(p, v.Add(p).Class), Findings: p.Findings, errors: p.Errors, partition: p}
			if len(chunk) >= maxRecent { // only the newest results are kept in full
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
		done := analysisDone{errors: inc.Errors, findings: inc.LaterFindings(), verdict: *v}
		if kind != quickPass { // the plan reads logs, which must not hold up the screen
			finished := verdict.Finish(v, verdict.Ending{Findings: slices.Concat(src.Findings, done.findings)})
			done.trial = runbook.TrialPlan(runbook.StateOf(src.Incident, finished, src.Commands))
		}
		return done
	})
}

// Load returns the task that opens the inputs or, if they are open, analyses them again. Its
// results go to Apply.
func (w *Session) Load() ui.Task {
	if w.Source != nil {
		w.results, w.verifying, w.decided = *w.newResults(), nil, nil
		w.Round++
		w.Complete, w.stopped, w.recent, w.preliminary = false, false, nil, w.Source.Quick
		if w.preliminary {
			return analyseAll(w.Source, quickPass)
		}
		return analyseAll(w.Source, fullPass)
	}
	w.Err = nil
	return func(ctx context.Context) any {
		src, err := w.open(ctx)
		if err != nil {
			return err
		}
		return &OpenedCase{src, src.Incident.Refs(), src.Incident.Brokers(), copiedTopics(src.Incident.Case)}
	}
}

// Apply records a result of Load and returns the next task, if any.
func (w *Session) Apply(result any) ui.Task {
	w.decided = nil
	switch v := result.(type) {
	case error:
		if w.stopped = w.Source != nil; !w.stopped {
			w.Err = v
		}
	case *OpenedCase:
		w.Source, w.Refs, w.Brokers = v.Source, v.Refs, v.Brokers
		w.Decoders = record.Decoders{Schemas: v.Source.Schemas, TopicNames: w.topicNames(), Copied: v.copied}
		return w.Load()
	case AnalysedChunk:
		for _, p := range v {
			w.addPartition(p)
		}
	case analysisDone:
		return w.endPass(v)
	}
	return nil
}

// endPass starts the verifying pass after a quick pass. After the verifying pass, it replaces the quick results.
func (w *Session) endPass(done analysisDone) ui.Task {
	if w.verifying != nil {
		w.results, w.verifying, w.preliminary = *w.verifying, nil, false
		w.Round++
	}
	w.Complete, w.overall = true, done.verdict
	w.trial = done.trial
	w.nodeFindings = slices.Concat(w.Source.Findings, done.findings)
	for i := range done.findings {
		w.addFinding(&w.results, -1, 0, &done.findings[i])
	}
	if w.addUnread(done.errors); !w.preliminary {
		return nil
	}
	w.verifying = w.newResults()
	return analyseAll(w.Source, verifyingPass)
}

// newResults returns what is known before any partition is read.
func (w *Session) newResults() *results {
	r := &results{Summaries: make([]*Summary, len(w.Refs)), nodeFindings: w.Source.Findings}
	r.addUnread(w.Source.Incident.Case.Errors)
	r.addUnread(w.Source.Incident.Errors)
	for i := range w.Source.Findings {
		w.addFinding(r, -1, 0, &w.Source.Findings[i])
	}
	return r
}

func (w *Session) addPartition(p *AnalysedPartition) {
	r := &w.results
	if w.verifying != nil {
		r.setSummary(p.Index, p.Summary) // its row shows the verified result at once
		r = w.verifying
	}
	if r.Summaries[p.Index] == nil {
		r.analysed++
		r.addUnread(p.errors)
		for i := range p.Findings {
			w.addFinding(r, p.Index, i, &p.Findings[i])
		}
	}
	if r.setSummary(p.Index, p.Summary); p.Verdict != nil {
		r.overall = *p.Verdict
	}
	w.uncache(p.Index) // an earlier result may be from a quick reading
	w.Cache(p.Index, p.partition)
}

func (r *results) setSummary(index int, s *Summary) {
	if old := r.Summaries[index]; old != nil {
		r.logBytes, r.unreadBytes = r.logBytes-old.Bytes, r.unreadBytes-old.Unread
	}
	r.Summaries[index], r.logBytes, r.unreadBytes = s, r.logBytes+s.Bytes, r.unreadBytes+s.Unread
}

// isVerified reports whether the pass over all partitions has read every byte of this one.
func (w *Session) isVerified(index int) bool {
	return !w.preliminary || w.verifying != nil && w.verifying.Summaries[index] != nil
}

// topicNames maps topic ids to names. The metadata also know the topics that have no directory among the inputs.
func (w *Session) topicNames() map[string]string {
	names := map[string]string{}
	for _, ref := range w.Refs {
		names[ref.TopicID] = ref.Topic
	}
	for _, cl := range w.Source.Incident.Clusters {
		if cl.State != nil {
			for id, topic := range cl.State.Topics {
				names[id.String()] = topic.Name
			}
		}
	}
	return names
}

// copiedTopics reads the start of each log outside a log directory, because its name may not be that of its topic.
func copiedTopics(c *logdir.Case) map[string]string {
	topics := map[string]string{}
	for p := range c.AllPartitions() {
		_, isKnown := topics[p.Topic]
		if isKnown || (!p.IsLoose() && p.Partition >= 0) {
			continue
		}
		first, found := lists.Find(p.Segments, func(s *logdir.Segment) bool { return s.Log != nil && s.Log.Size > 0 })
		if found {
			topics[p.Topic] = cmp.Or(ownlog.TopicOf(first.Log), words.When(p.Partition >= 0, p.Topic))
		}
	}
	return topics
}
