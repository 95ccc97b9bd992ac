package recordlist

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/tui/batches"
	"kafsck/tui/files"
	"kafsck/tui/logmap"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// windowRows bounds the rows in memory.
const windowRows = 1500

// listScreen scrolls through a replica, through lost ranges, or through the partitions of a topic.
type listScreen struct {
	table
	lost     bool // it lists the lost records of its scope
	isTopic  bool // it merges its sources by time
	find     sourceFinder
	about    topicLogs
	merger   merger  // what a topic's logs have beyond the window
	sources  sources // nil until they are found
	first    target
	siblings []int // the partitions of its topic, if it lists one replica
	round    int   // of the analysis that has found the lost records

	window ui.Window[*row]
	opened bool
	event  reachedEvent
	trail  trail
	// narrowed is what z switches: see source.hides.
	narrowed    bool
	typedOffset bool // the user has asked for the offset of the pending jump
	fromResults bool // the results of lastSearch have opened the list
}

// sourceFinder finds the sources of a list. It may read files.
type sourceFinder func(context.Context) (sources, topicLogs, error)

func (s *listScreen) isOneLog() bool { return !s.lost && !s.isTopic }

// NewReplica lists the records of one log, starting at a batch or an offset.
func NewReplica(w *state.Session, r batches.RecordsRoute) ui.Screen { return newReplica(w, r) }

func newReplica(w *state.Session, r batches.RecordsRoute) *listScreen {
	scope, log := state.Everything, r.Log
	var p *partition
	if index := w.IndexOfDir(log.Dir()); index >= 0 {
		scope, p = w.ScopeOf(index), newPartition(w, index)
	}
	s := newList(w, scope, columns{})
	s.sources, s.first = sources{newSource(p, log, log.State(), w.Decoders)}, target{r.Target, log.At, r.Offset}
	s.sources[0].survey = logmap.NewSurvey(log.Segments)
	if p != nil {
		s.sources[0].shape.analysis = p.analysed
		s.siblings = w.Indexes(state.Scope{Topic: scope.Topic, Partition: -1})
	}
	s.narrow(s.isMetadata())
	return s
}

// NewLost lists the lost records of a scope, from the copies that still have them. In one partition it may start at
// an offset; -1 means the first record.
func NewLost(w *state.Session, scope state.Scope, offset int64) ui.Screen {
	s := newList(w, scope, columns{partition: len(w.Indexes(scope)) > 1})
	if s.lost = true; offset >= 0 {
		s.first = offsetTarget(offset)
	}
	return s
}

func newList(w *state.Session, scope state.Scope, with columns) *listScreen {
	s := &listScreen{table: newTable(w, scope, with), first: listStart, round: w.Round}
	s.window = ui.NewWindow[*row](&s.Viewport, windowRows)
	s.showsBatches = true
	s.UnsortableWhy = "this list is read as you scroll, so it cannot be sorted; / searches, B finds the largest"
	return s
}

// lostSources returns a function that finds the lost ranges of some partitions.
func lostSources(partitions []*partition) sourceFinder {
	partitions = slices.DeleteFunc(partitions, func(p *partition) bool { return len(p.lost) == 0 })
	return func(context.Context) (list sources, _ topicLogs, err error) {
		dirs := directories(partitions)
		for _, p := range partitions {
			found, failed := p.lostSources(dirs[p])
			list, err = append(list, found...), cmp.Or(err, failed)
		}
		for i, s := range list {
			s.index = i
			if s.survey == nil {
				s.survey = logmap.NewSurvey(s.log.Segments)
			}
		}
		return list, topicLogs{}, err
	}
}

func (s *listScreen) Title() string { return words.If(s.lost, "lost records", "records") }

func (s *listScreen) Command() string {
	if s.lost {
		return s.session.Command("export", append([]string{"--lost"}, s.session.Flags(s.scope)...)...)
	}
	if s.isTopic {
		return cmp.Or(s.dumpCommand(), s.session.Command("dump", append([]string{"--records"}, s.session.Flags(s.scope)...)...))
	}
	return cmp.Or(s.dumpCommand(), "kafsck dump --records "+s.session.Quoted(s.sources[0].paths()...))
}

func (s *listScreen) openSegments(ctl ui.Control) {
	if segments := s.Segments(); segments != nil {
		ctl.Push(segments)
	}
}

// Segments returns the list of the segments at the one that has the selected row, or nil if no log is shown.
func (s *listScreen) Segments() ui.Screen {
	source := s.currentLog()
	if source == nil {
		return nil
	}
	log := source.log
	if r := s.selected(); r != nil {
		log = log.AtSegment(r.at.segment)
	}
	return files.OpenSegmentsAt(s.session, source.shape.analysis, log)
}

func (s *listScreen) Start() ui.Task {
	s.noOutcomes, s.preview.loaded = false, loadedRecord{}
	r := s.selected()
	switch {
	case s.lost && (s.sources == nil || len(s.marked) == 0 && r == nil):
		s.sources, s.find = nil, lostSources(partitionsIn(s.session, s.scope))
	case s.isTopic && s.sources == nil:
		s.find = topicSources(partitionsIn(s.session, s.scope))
	case r != nil && r.record != nil:
		return s.open(r.source.index, r.target())
	}
	return s.open(-1, s.first)
}

// open returns the task that reads a new window. An index of -1 selects the source that has the target's offset, or
// else the first source. In a topic, it stands for all sources.
func (s *listScreen) open(index int, t target) ui.Task {
	s.window.Reading, s.unread = true, nil
	list, about, find, open := s.sources, s.about, s.find, sources.open
	if s.isTopic {
		open = sources.openMerged
	}
	return func(ctx context.Context) any {
		var err error
		if list == nil {
			list, about, err = find(ctx)
		}
		o := open(list, ctx, index, t)
		o.err = cmp.Or(o.err, err)
		return jumped{o, t, about}
	}
}

// jumped holds a new window, and extended holds more rows for the current one.
type (
	jumped struct {
		opened
		to    target
		about topicLogs
	}
	extended struct {
		page
		backwards bool
	}
)

func (s *listScreen) Deliver(v any, ctl ui.Control) ui.Task {
	switch v := v.(type) {
	case jumped:
		s.sources, s.opened, s.unread = v.sources, true, readError(v.err)
		s.about, s.merger = v.about, v.merger
		if s.window.Reset(v.rows, v.atStart, v.atEnd, 0); v.missed {
			s.Select(len(v.rows), len(v.rows))
		}
		s.show(v.rows)
		if !s.landOnEvent() {
			s.reportMiss(v, ctl)
		}
		if s.typedOffset && v.to.Kind == logseek.Offset {
			log := s.sources[0].log
			batches.ExplainOffset(s.session, log.Dir(), log.State(), v.to.N, ctl)
		}
		s.typedOffset = false
	case extended:
		s.unread = readError(v.err)
		s.addPage(v)
		s.show(s.window.Items)
	case explored:
		v.log.shape.finishExploring(v)
		return nil
	case analysedLog:
		v.log.shape.take(v.partition)
		return nil
	case followed:
		s.arrive(v, ctl)
	case error:
		s.loading, s.unread = false, v
	default:
		s.deliver(v)
	}
	s.complete(ctl)
	s.explore(ctl)
	page, _ := v.(extended)
	return s.extend(page.backwards)
}

// addPage extends the window. The logs of a topic must then learn which rows it has dropped at its other end.
func (s *listScreen) addPage(p extended) {
	old := s.window.Items
	s.window.Extend(p.rows, p.backwards, p.last)
	if p.merger == nil {
		return
	}
	s.merger = p.merger
	if dropped := len(old) + len(p.rows) - len(s.window.Items); p.backwards {
		s.merger.forget(old[len(old)-dropped:], forwards)
	} else {
		s.merger.forget(old[:dropped], backwards)
	}
}

// readError returns the error to show for a failed read. A cancelled read is reported as stopped by the user.
func readError(err error) error {
	if errors.Is(err, context.Canceled) {
		return ui.ErrStopped
	}
	return ui.CauseFirst(err)
}

// reportMiss notifies the user if the list has no record at the requested offset or time.
func (s *listScreen) reportMiss(j jumped, ctl ui.Control) {
	switch r := s.selected(); {
	case r == nil || j.to.Kind == logseek.End:
	case j.missed && j.to.Kind == logseek.Time && s.nearestRecord().Timestamp >= 0:
		ctl.Warn("no record is that late; the last has %s UTC", shortTime(s.nearestRecord().Timestamp))
	case j.missed:
		ctl.Warn("the list ends before that place; this is its last row")
	case j.to.Kind == logseek.Time: // A time of day has been given a date, which the user should see.
		ctl.Notify("the first record from %s UTC on", shortTime(j.to.N))
	case j.to.Kind == logseek.Offset && r.record != nil && r.record.Offset != j.to.N:
		ctl.Warn("no record here has offset %d; this is the next one", j.to.N)
	}
}

func (s *listScreen) moveBy(n int) ui.Task {
	s.window.MoveBy(n)
	return s.extend(n < 0)
}

// extend returns the task that reads more rows if the cursor is near an end of the window. Rows
// before the window are read only for a move upwards, which keeps opening a list cheap.
func (s *listScreen) extend(upwards bool) ui.Task {
	before, after := s.window.Lacks(s.Height)
	before = before && (upwards || s.window.AtEnd && len(s.rows) < s.Height)
	if !before && !after || s.unread != nil {
		return nil
	}
	s.window.Reading = true
	list, merger, first, last := s.sources, s.merger, s.rows[0], lists.Last(s.rows)
	return func(ctx context.Context) any {
		switch {
		case merger != nil && before:
			return extended{merger.read(ctx, backwards), true}
		case merger != nil:
			return extended{merger.read(ctx, forwards), false}
		case before:
			return extended{list.before(ctx, first.source.index, first.at, fullPage), true}
		}
		return extended{list.after(ctx, last.source.index, last.placeAfter(), nil, fullPage), false}
	}
}

func (s *listScreen) isMetadata() bool { return s.isOneLog() && s.sources[0].decoder.IsMetadata() }

// area returns the logs of the list, for a search in them.
func (s *listScreen) area() *area {
	if s.isTopic {
		return &area{name: s.session.Describe(s.scope), logs: s.sources, isTopic: true}
	}
	a := lostArea(s.session, s.scope, s.sources)
	if !s.lost {
		a = &area{name: s.sources[0].label(), logs: s.sources}
	}
	if s.Cursor > 0 || !s.window.AtStart { // at the top, a search includes the first record
		a.cursor = s.selected()
	}
	return a
}

// OpenSearch searches the list's own log if that belongs to no topic, and else its scope.
func (s *listScreen) OpenSearch(q Query) ui.Screen {
	if s.isOneLog() && s.sources[0].partition == nil {
		return s.search(q, s.area())
	}
	return s.search(q, nil)
}

func (s *listScreen) View(w, h int, st *ui.Theme) string {
	level, text := narrate.LevelNone, s.area().name
	if s.lost {
		missing := s.session.Missing(s.scope)
		leaders := words.If(s.scope.Partition >= 0, "The leader of %s lacks %s.", "The leaders of %s lack %s.")
		level, text = narrate.LevelLoss, fmt.Sprintf(leaders, s.session.Describe(s.scope), s.session.DescribeMissing(s.scope))
		if missing.Recoverable.Ranges < missing.Lost().Ranges {
			text += " The inputs have only some of them."
		}
	} else if s.isTopic {
		text = s.topicHeadline()
	} else {
		text += s.sources[0].log.OffsetsText() + s.partitionText()
	}
	if s.first == listStart && s.session.Source != nil && s.session.SingleDirectory() != nil && s.session.NeedsAttention() { // the verdict was skipped
		top := s.session.Statements()[0]
		level, text = top.Level, text+". Press esc for the verdict"+words.Prefixed(": ", top.Label)+"."
	}
	head := st.Headline(level, text, w, min(h/6, 2))
	if !s.opened {
		s.Height = h / 2
		return ui.Stack(head, st.Loading(s.unread, "Reading", w))
	}
	empty := "No copy among the inputs has these records."
	if s.isTopic {
		empty = "These logs have no records."
	} else if !s.lost {
		empty = s.sources[0].evidence().Remote.DescribeEmpty()
	}
	if s.narrowed && !s.lost {
		empty = words.If(s.isMetadata(), "This log has no record but NO_OP.", "No record of this "+words.If(s.isTopic, "topic", "log")+" has a fault.") + " Press z to show all."
	}
	return s.view(s.withMap(head, w, h, st), words.If(s.unread != nil, "", empty), w, h, st)
}
