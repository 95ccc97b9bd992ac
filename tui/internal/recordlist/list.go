package recordlist

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/parse"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/tui/internal/batches"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// windowRows bounds the rows in memory.
const windowRows = 1500

// listScreen scrolls through a replica or through lost ranges.
type listScreen struct {
	table
	lost    bool // it lists the lost records of its scope
	find    func() (sources, error)
	sources sources // nil until they are found
	first   target

	opened, atStart, atEnd bool
	reading                bool
	pendingMove            int // rows to move once they have been read
}

// NewReplica lists the records of one log, starting at a batch or an offset.
func NewReplica(w *state.Session, r batches.RecordsRoute) ui.Screen {
	scope, log := state.Everything, r.Log
	var p *partition
	if index := w.IndexOfDir(log.Dir()); index >= 0 {
		scope, p = w.ScopeOf(index), newPartition(w, index)
	}
	s := newList(w, scope, columns{})
	s.sources, s.first = sources{newSource(p, log, log.State(), w.Decoders)}, target{r.Target, log.At, r.Offset}
	return s
}

// NewLost lists the lost records of a scope, from the copies that still have them.
func NewLost(w *state.Session, r state.LostRoute) ui.Screen {
	s := newList(w, r.Scope, columns{partition: len(w.Indexes(r.Scope)) > 1})
	if s.lost = true; r.Offset != nil {
		s.first = offsetTarget(*r.Offset)
	}
	return s
}

func newList(w *state.Session, scope state.Scope, with columns) *listScreen {
	s := &listScreen{table: newTable(w, scope, with), first: listStart}
	s.UnsortableWhy = "this list is read as you scroll, so it cannot be sorted; search it with /"
	return s
}

// lostSources returns a function that finds the lost ranges of some partitions. It may read files.
func lostSources(partitions []*partition) func() (sources, error) {
	partitions = slices.DeleteFunc(partitions, func(p *partition) bool { return len(p.lost) == 0 })
	return func() (list sources, err error) {
		dirs := directories(partitions)
		for _, p := range partitions {
			found, failed := p.lostSources(dirs[p])
			list, err = append(list, found...), cmp.Or(err, failed)
		}
		for i, s := range list {
			s.index = i
		}
		return list, err
	}
}

func (s *listScreen) Title() string { return words.If(s.lost, "lost records", "records") }

func (s *listScreen) Command() string {
	if s.lost {
		return s.session.Command("export", append([]string{"--lost"}, s.session.Flags(s.scope)...)...)
	}
	return cmp.Or(s.dumpCommand(), visible.Command("kafsck", "dump", "--records", s.session.Typed(s.sources[0].log.Dir().Dir)))
}

// Scope is the partition or the topic of the list.
func (s *listScreen) Scope() state.Scope { return s.scope }

const (
	nextBatch     ui.Intent = "next-batch"
	previousBatch ui.Intent = "previous-batch"
)

func (s *listScreen) Bindings() []ui.Binding {
	return append(recordBindings(),
		ui.Binding{Keys: []string{">"}, Intent: nextBatch, Help: "to the next batch", Hint: "next batch"},
		ui.Binding{Keys: []string{"<"}, Intent: previousBatch, Help: "to the previous batch", Hint: "previous batch"})
}

func (s *listScreen) Start() ui.Task {
	s.noOutcomes, s.preview.loaded = false, loadedRecord{}
	r := s.selected()
	switch {
	case s.lost && (s.sources == nil || len(s.marked) == 0 && r == nil):
		s.sources, s.find = nil, lostSources(partitionsIn(s.session, s.scope))
	case r != nil && r.record != nil:
		return s.open(r.source.index, target{logseek.Position.At(r.at.position), r.at.segment, r.record.Offset})
	}
	return s.open(-1, s.first)
}

// open returns the task that reads a new window. An index of -1 takes the source that has the
// target's offset, or else the first.
func (s *listScreen) open(index int, t target) ui.Task {
	s.reading, s.pendingMove, s.unread = true, 0, nil
	list, find := s.sources, s.find
	return func(ctx context.Context) any {
		var err error
		if list == nil {
			list, err = find()
		}
		if index < 0 {
			index = max(slices.IndexFunc(list, func(s *source) bool { return t.offset < s.to }), 0)
		}
		o := list.open(ctx, index, t)
		o.err = cmp.Or(o.err, err)
		return jumped{o, t}
	}
}

// jumped is a new window, and extended is more rows for the current one.
type (
	jumped struct {
		opened
		to target
	}
	extended struct {
		page
		backwards bool
	}
)

func (s *listScreen) Deliver(v any, ctl ui.Control) ui.Task {
	switch v := v.(type) {
	case jumped:
		s.reading, s.opened, s.unread = false, true, readError(v.err)
		s.sources, s.atStart, s.atEnd = v.sources, v.atStart, v.atEnd
		s.show(nil)
		if s.show(v.rows); v.missed {
			s.MoveTo(len(v.rows))
		}
		s.reportMiss(v, ctl)
	case extended:
		s.reading, s.unread = false, readError(v.err)
		s.join(v)
	case error:
		s.reading, s.loading, s.unread = false, false, v
	default:
		s.deliver(v)
	}
	s.complete(ctl)
	return s.extend(false)
}

// readError words a failed read. A cancelled one was stopped by the user.
func readError(err error) error {
	if errors.Is(err, context.Canceled) {
		return ui.ErrStopped
	}
	return ui.CauseFirst(err)
}

// reportMiss says so if the list has no record at the offset or time that was asked for.
func (s *listScreen) reportMiss(j jumped, ctl ui.Control) {
	switch r := s.selected(); {
	case r == nil || j.to.Kind == logseek.End:
	case j.missed:
		ctl.Warn("the list ends before that place; this is its last row")
	case j.to.Kind == logseek.Offset && r.record != nil && r.record.Offset != j.to.N:
		ctl.Warn("no record here has offset %d; this is the next one", j.to.N)
	}
}

// join adds a page to the window, and drops rows at the other end to keep it bounded.
func (s *listScreen) join(e extended) {
	var rows []*row
	if e.backwards {
		rows, s.atStart = slices.Concat(e.rows, s.rows), e.last
		if keep := max(windowRows, len(e.rows)+s.Cursor+pageRows); len(rows) > keep {
			rows, s.atEnd = slices.Clone(rows[:keep]), false
		}
	} else {
		rows, s.atEnd = slices.Concat(s.rows, e.rows), e.last
		if drop := min(len(rows)-windowRows, s.Cursor-pageRows); drop > 0 {
			rows, s.atStart = slices.Clone(rows[drop:]), false
		}
	}
	s.show(rows)
	s.moveBy(0)
}

// moveBy moves the cursor, and remembers what part of the move leaves the window.
func (s *listScreen) moveBy(n int) {
	want := s.Cursor + s.pendingMove + n
	s.MoveTo(want)
	if s.pendingMove = want - s.Cursor; s.pendingMove > 0 && s.atEnd || s.pendingMove < 0 && s.atStart || s.unread != nil {
		s.pendingMove = 0
	}
}

// extend returns the task that reads more rows if the cursor is near an end of the window. Rows
// before the window are read only for a move upwards, which keeps opening a list cheap.
func (s *listScreen) extend(upwards bool) ui.Task {
	if s.reading || s.unread != nil || len(s.rows) == 0 {
		return nil
	}
	list, first, last := s.sources, s.rows[0], s.rows[len(s.rows)-1]
	switch {
	case !s.atStart && (s.pendingMove < 0 || upwards && s.Cursor < s.Height || s.atEnd && len(s.rows) < s.Height):
		s.reading = true
		return func(ctx context.Context) any { return extended{list.before(ctx, first.source.index, first.at), true} }
	case !s.atEnd && s.Cursor+s.Height >= len(s.rows):
		s.reading = true
		return func(ctx context.Context) any {
			from := last.at.next()
			if last.at.nth < 0 { // the note on a bundle
				from = place{position: 1}
			}
			return extended{list.after(ctx, last.source.index, from, nil), false}
		}
	}
	return nil
}

func (s *listScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	defer s.complete(ctl)
	by, moves := ui.Step(in, max(s.Height, 1))
	switch {
	case in == ui.Search:
		s.askSearch(ctl)
	case !s.opened:
	case in == nextBatch || in == previousBatch:
		by = s.rowsToBatch(in == nextBatch)
		s.moveBy(by)
	case s.preview.focused:
		return s.handle(in, ctl)
	case moves:
		s.moveBy(by)
	case in == ui.Top && !s.atStart:
		return s.jump(0, listStart, ctl)
	case in == ui.Bottom && !s.atEnd:
		return s.jump(0, target{Target: logseek.End.At(0), offset: -1}, ctl)
	case in == ui.Next || in == ui.Previous:
		return s.toFault(in == ui.Next, ctl)
	default:
		ctl.Run(s.handle(in, ctl))
	}
	return s.extend(by < 0)
}

// rowsToBatch returns the distance to the first record of the next or the previous batch.
func (s *listScreen) rowsToBatch(forward bool) int {
	here := s.selected()
	switch {
	case here == nil:
		return 0
	case forward && here.record != nil && here.record.Legacy == nil:
		return max(int(here.record.Header().RecordCount)-here.at.nth, 1)
	case forward:
		return 1
	}
	back := here.at.nth + 1
	if s.Cursor >= back {
		back += max(s.rows[s.Cursor-back].at.nth, 0)
	}
	return -back
}

// toFault goes to the next damaged row of the window, or else to the next lost range.
func (s *listScreen) toFault(forward bool, ctl ui.Control) ui.Task {
	here, step := s.selected(), -1
	if forward {
		step = 1
	}
	if here == nil {
		return nil
	}
	for i := s.Cursor + step; i >= 0 && i < len(s.rows); i += step {
		if r := s.rows[i]; r.level.Fault() || r.lost && i > 0 && (!s.rows[i-1].lost || s.rows[i-1].source != r.source) {
			s.MoveTo(i)
			return s.extend(!forward)
		}
	}
	if index := here.source.index + step; s.lost && index >= 0 && index < len(s.sources) {
		return s.jump(index, listStart, ctl)
	}
	ranges := slices.Clone(here.source.lost)
	slices.SortFunc(ranges, func(a, b state.LostRange) int { return step * cmp.Compare(a.From, b.From) })
	for _, r := range ranges {
		if !s.lost && here.record != nil && cmp.Compare(r.From, here.record.Offset) == step {
			return s.jump(0, offsetTarget(r.From), ctl)
		}
	}
	if forward && s.atEnd || !forward && s.atStart {
		ctl.Notify("no further fault in this direction")
	} else {
		ctl.Notify("no fault nearby; press b, then n to search the entire segment")
	}
	return nil
}

func (s *listScreen) jump(index int, t target, ctl ui.Control) ui.Task {
	ctl.Restart()
	return s.open(index, t)
}

func (s *listScreen) Commands() []ui.Command {
	if s.lost {
		return []ui.Command{{Name: "goto", Args: "OFFSET", Help: "go to an offset in the selected record's partition", Run: s.goToLost}}
	}
	log := s.sources[0].log
	if r := s.selected(); r != nil {
		log = log.AtSegment(r.at.segment)
	}
	return batches.LogCommands(log, func(l *batches.Log, t logseek.Target, ctl ui.Control) ui.Task {
		if t.Kind == logseek.Offset {
			return s.jump(0, offsetTarget(t.N), ctl)
		}
		return s.jump(0, target{t, l.At, -1}, ctl)
	})
}

func (s *listScreen) goToLost(arg string, ctl ui.Control) (ui.Task, error) {
	offset, err := parse.Number(arg)
	if err != nil {
		return nil, errors.New("expected an offset")
	}
	index := slices.IndexFunc(s.sources, func(x *source) bool { return x.partition.index == s.Partition() && x.from <= offset && offset < x.to })
	if index < 0 {
		return nil, fmt.Errorf("offset %d is not among the lost records of this partition", offset)
	}
	return s.jump(index, offsetTarget(offset), ctl), nil
}

// area returns the logs of the list, for a search in them.
func (s *listScreen) area() *area {
	if s.lost {
		return &area{"the lost records of " + s.session.Describe(s.scope), s.sources}
	}
	return &area{s.sources[0].label(), s.sources}
}

func (s *listScreen) askSearch(ctl ui.Control) { askSearch(s.session, s.scope, s.area(), ctl) }

// OpenSearch searches the list's own log if that belongs to no topic, and else its scope.
func (s *listScreen) OpenSearch(q Query) ui.Screen {
	if !s.lost && s.sources[0].partition == nil {
		return newSearch(s.session, s.scope, q, s.area())
	}
	return newSearch(s.session, s.scope, q, nil)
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
	} else {
		text += s.sources[0].log.OffsetsText()
	}
	if s.first == listStart && s.session.Source != nil && s.session.SingleDirectory() != nil { // the verdict was skipped
		top := s.session.Statements()[0]
		level, text = top.Level, text+". Press esc for the verdict"+words.Prefixed(": ", top.Label)+"."
	}
	head := st.Headline(level, text, w, min(h/6, 2))
	if !s.opened {
		s.Height = h / 2
		return ui.Stack(head, st.Loading(s.unread, "Reading", w))
	}
	return s.view(head, words.If(s.unread != nil, "", words.If(s.lost, "No copy among the inputs has these records.", "This log has no records.")), w, h, st)
}

// Position counts the rows only if all of them are in memory.
func (s *listScreen) Position() string {
	if s.atStart && s.atEnd && len(s.rows) > 0 {
		return s.marksText() + words.Comma(s.Cursor+1) + "/" + words.Comma(len(s.rows))
	}
	return s.marksText()
}
