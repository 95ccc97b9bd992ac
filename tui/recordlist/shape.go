package recordlist

import (
	"context"
	"slices"
	"strings"
	"time"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/tui/logmap"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// mapFrom is the height from which a list has room for its map.
const mapFrom = 12

// shape keeps the map of one source.
type shape struct {
	exploring, explored bool
	isAnalysing         bool
	analysis            *model.Partition // the most complete one so far, or nil
	surroundings

	evidence *logmap.Evidence // nil if it is out of date
	current  *logmap.Map
	revision int // of the survey, when current was made
}

// surroundings are what the inputs say about a log without an analysis.
type surroundings struct {
	around   *logdir.Partition // the directory of named segments, or nil
	metadata metadataEvidence
}

// explored and analysedLog are the results of the tasks that survey and analyse a log.
type (
	explored struct {
		log *source
		surroundings
	}
	analysedLog struct {
		log       *source
		partition *model.Partition // nil if it could not be read
	}
)

// mapped returns the source whose map is shown, or nil. In a list of lost records, it follows the cursor. A topic has
// none, because nearly every row would need another.
func (s *listScreen) mapped() *source {
	if s.isTopic {
		return nil
	}
	return s.currentLog()
}

// currentLog returns the log of the list, or else that of the selected row, or nil.
func (s *listScreen) currentLog() *source {
	if s.isOneLog() {
		return s.sources[0]
	}
	if r := s.selected(); r != nil {
		return r.source
	}
	return nil
}

// explore starts to read what the map lacks. It waits for the first records, so that they do not wait for it.
func (s *listScreen) explore(ctl ui.Control) {
	log := s.mapped()
	if log == nil || !s.opened {
		return
	}
	s.findAnalysis(log, ctl)
	if log.shape.exploring || log.shape.explored || log.inBundle() {
		return
	}
	log.shape.exploring = true
	inputs := s.session.Source
	ctl.Run(func(ctx context.Context) any {
		ui.InBackground(ctx)
		var found surroundings
		if dir := log.log.Dir(); dir.NamedFiles && inputs != nil && inputs.DirectoryOf != nil {
			found.around = inputs.DirectoryOf(dir)
		}
		if inputs != nil && log.decoder.IsMetadata() {
			found.metadata = metadataEvidenceOf(inputs, log.log)
		}
		log.survey.Explore(ctx, found.around)
		return explored{log, found}
	})
}

// findAnalysis takes the session's analysis of a log. The session keeps only a few, so any other is read again, quickly.
func (s *listScreen) findAnalysis(log *source, ctl ui.Control) {
	if log.partition == nil {
		return
	}
	log.shape.take(s.session.Cached(log.partition.index))
	isMissing := log.shape.analysis == nil && !log.shape.isAnalysing
	if !isMissing || !s.opened || s.session.SummaryOf(log.partition.index) == nil {
		return
	}
	log.shape.isAnalysing = true
	ctl.Run(func(ctx context.Context) any {
		ui.InBackground(ctx)
		p, _, _ := log.analysed(ctx) // The map does without it, and the verdict reports what cannot be read.
		return analysedLog{log, p}
	})
}

// take keeps an analysis, unless it is nil or has read less than the present one.
func (s *shape) take(p *model.Partition) {
	if p == nil || p == s.analysis {
		return
	}
	if s.analysis == nil || state.UnreadBytes(p) <= state.UnreadBytes(s.analysis) {
		s.analysis = p
		s.evidence = nil
	}
}

func (s *shape) finishExploring(result explored) {
	s.explored = true
	s.surroundings = result.surroundings
	s.evidence = nil
}

// Restarted forgets the tasks that were cancelled.
func (s *listScreen) Restarted() ui.Task {
	for _, log := range s.sources {
		log.shape.exploring = false
		log.shape.isAnalysing = false
	}
	s.event.isJumping = false
	s.trail.isSearching = false
	return s.table.Restarted()
}

// Refresh takes the analysis of the partition when the session has a better one.
func (s *listScreen) Refresh(ctl ui.Control) ui.Task {
	if log := s.mapped(); log != nil {
		s.findAnalysis(log, ctl)
	}
	return nil
}

func (s *source) evidence() *logmap.Evidence {
	if s.shape.evidence == nil {
		s.shape.evidence = evidenceOf(s, s.shape.analysis)
		s.shape.current = nil
	}
	return s.shape.evidence
}

func (s *source) logMap() *logmap.Map {
	e := s.evidence()
	if revision := s.survey.Revision(); s.shape.current == nil || revision != s.shape.revision {
		s.shape.current = logmap.New(s.survey, *e)
		s.shape.revision = revision
	}
	return s.shape.current
}

// dayOf returns a time on the day that a time of day stands for. That is the day of nearMs, unless the log has that time
// only on the day after or before.
func (s *listScreen) dayOf(typed string, nearMs int64) int64 {
	period, isKnown := s.sources[0].logMap().Period()
	if !isKnown || !parse.IsUndated(typed) || nearMs <= 0 {
		return nearMs
	}
	for _, days := range []int{0, 1, -1} {
		day := time.UnixMilli(nearMs).UTC().AddDate(0, 0, days)
		t, err := parse.TimeNear(typed, day)
		if err == nil && t.First <= period.Last && period.First <= t.Last {
			return day.UnixMilli()
		}
	}
	return nearMs
}

// withMap adds the map and its legend below the head lines.
func (s *listScreen) withMap(head []string, w, h int, st *ui.Theme) []string {
	log := s.mapped()
	if log == nil || h < mapFrom {
		return head
	}
	m := log.logMap()
	picture := m.Draw(w, s.cursor(), st)
	entries := picture.Legend
	if len(m.Events) > 0 && s.selected() != nil {
		entries = append(entries, st.Key.Render("( )")+st.Dim.Render(" jump"))
	}
	if s.lost { // The headline is about all partitions.
		head = append(head, ui.Cut(visible.Escape(log.label()), w))
	}
	with := withLegend(head, entries, w)
	for _, extra := range picture.Extras {
		more := slices.Insert(slices.Clone(entries), 0, extra)
		if longer := withLegend(head, more, w); len(longer) == len(with) {
			with, entries = longer, more
		}
	}
	return slices.Concat(with, picture.Lines, s.longEvent(w, st))
}

// withLegend joins a legend to the last of the head lines if that has room, and else gives it its own.
func withLegend(head, entries []string, w int) []string {
	last := len(head) - 1
	legend := strings.Join(entries, legendGap)
	if room := w - ui.Width(legend); room >= ui.Width(head[last]+legendGap) {
		return append(head[:last:last], ui.Fit(head[last], room)+legend)
	}
	return slices.Concat(head, legendLines(entries, w))
}

const legendGap = "  "

// legendLines breaks a legend between its entries.
func legendLines(entries []string, w int) (lines []string) {
	for _, entry := range entries {
		last := lists.LastOrNil(lines)
		if last != nil && ui.Width(*last+legendGap+entry) <= w {
			*last += legendGap + entry
		} else {
			lines = append(lines, entry)
		}
	}
	return lines
}
