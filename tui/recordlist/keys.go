package recordlist

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/batch"
	"kafsck/logdir/logseek"
	"kafsck/tui/batches"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

func (s *listScreen) Bindings() []ui.Binding {
	toBatch := func(forward bool) func(ui.Control) {
		return func(ctl ui.Control) {
			ctl.Run(s.moveBy(s.rowsToBatch(forward)))
			s.complete(ctl)
			s.explore(ctl)
		}
	}
	batchKeys := ui.Pair(ui.Key(">", "next batch", "to the next batch", toBatch(true)), ui.Key("<", "", "to the previous batch", toBatch(false)))
	// The status line has room only for the first keys.
	first := slices.Concat(state.SummaryKeys(s.scope.Topic), s.truncatedKeys())
	wholeList := []ui.Binding{s.summaryKey(), s.largestKey()}
	keys := slices.Concat(s.recordKeys(s.area()), s.sameKeyKeys(), s.eventKeys(), wholeList, batchKeys, s.partitionKeys(), s.topicKeys())
	if s.isTopic { // It has no map, and the records of a batch need not follow each other.
		first = append(first, s.topicKeys()[0], s.summaryKey())
		keys = slices.Concat(s.recordKeys(s.area()), s.sameKeyKeys(), []ui.Binding{s.largestKey()})
	}
	keys = slices.Insert(keys, 1, ui.Key("c", "segments", "the segments of this log, at the current one", s.openSegments))
	if slices.Contains(s.ColumnNames(), "transaction") {
		keys = slices.Insert(keys, 2, s.markerKey())
	} else {
		keys = append(keys, s.markerKey())
	}
	return slices.Concat(first, keys, []ui.Binding{s.enterKey()})
}

func (s *listScreen) summaryKey() ui.Binding {
	key := summaryKey(func() subject { return subject{session: s.session, scope: s.scope, area: s.area()} })
	if s.sources == nil && !s.opened {
		key.Do = func(ctl ui.Control) { ctl.Notify("the list is not open yet") }
	}
	return key
}

func (s *listScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	defer s.complete(ctl)
	defer s.explore(ctl)
	by, moves := ui.Step(in, max(s.Height, 1))
	switch {
	case !s.opened:
	case in == ui.Faults:
		s.narrow(!s.narrowed)
		if s.narrowed && !s.isMetadata() {
			return s.jump(-1, listStart, ctl)
		}
		ctl.Restart()
		return s.Start()
	case in.Seeks() && s.lastSearch != nil && len(s.rows) > 0:
		return s.toMatch(in.Direction(), ctl)
	case s.preview.focused:
		return s.handle(in, ctl)
	case moves:
		return s.moveBy(by)
	case in == ui.Top && !s.window.AtStart:
		return s.jump(-1, listStart, ctl)
	case in == ui.Bottom && !s.window.AtEnd:
		return s.jump(-1, listEnd, ctl)
	case in.Seeks():
		return s.toFault(in.Direction(), ctl)
	default:
		ctl.Run(s.handle(in, ctl))
	}
	return s.extend(false)
}

// narrow hides or shows routine records, from the next read on.
func (s *listScreen) narrow(on bool) {
	s.narrowed = on
	for _, x := range s.sources {
		x.narrowed.Store(on)
	}
}

// toMatch goes to the next record of this list that the last search has found.
func (s *listScreen) toMatch(step int, ctl ui.Control) ui.Task {
	type match struct {
		source         int
		offset, timeMs int64
	}
	isAfter := func(a, b match) bool {
		if s.isTopic && a.timeMs != b.timeMs {
			return cmp.Compare(a.timeMs, b.timeMs) == step
		}
		return cmp.Or(cmp.Compare(a.source, b.source), cmp.Compare(a.offset, b.offset)) == step
	}
	here := match{s.selected().source.index, s.nearestRecord().Offset, s.nearestRecord().Timestamp}
	nearest := match{source: -1}
	for _, hit := range s.lastSearch.rows { // The largest records are not in the order of the log.
		m := match{slices.IndexFunc(s.sources, hit.isIn), hit.record.Offset, hit.record.Timestamp}
		isNearer := nearest.source < 0 || isAfter(nearest, m)
		if m.source >= 0 && isAfter(m, here) && isNearer {
			nearest = m
		}
	}
	if nearest.source >= 0 {
		return s.jump(nearest.source, offsetTarget(nearest.offset), ctl)
	}
	ctl.Notify("%s. %s", ui.NoFurtherMatch, s.lastSearch.incomplete())
	return nil
}

// nearestRecord returns the selected record or, in a gap, the one before it. Without one, its offset and time are -1.
func (s *listScreen) nearestRecord() batch.Record {
	for _, r := range slices.Backward(s.rows[:s.Row()+1]) {
		if r.record != nil {
			return r.record.Record
		}
	}
	return batch.Record{Offset: -1, Timestamp: -1}
}

// ClearSearch makes n and N go to faults again, and reports whether that is a change. A list that was opened from the
// results keeps its search, so that Escape returns to them at once.
func (s *listScreen) ClearSearch() bool {
	if s.lastSearch == nil || s.fromResults || s.Running() {
		return false
	}
	s.lastSearch = nil
	return true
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

// toFault goes to the next fault of the window or of the map, whichever is nearer, or else to the next lost range.
func (s *listScreen) toFault(step int, ctl ui.Control) ui.Task {
	here := s.selected()
	startsLoss := func(i int) bool {
		return s.rows[i].lost && i > 0 && (!s.rows[i-1].lost || s.rows[i-1].source != s.rows[i].source)
	}
	if here == nil {
		s.nameFaultOfEmptyLog(ctl)
		return nil
	}
	isFault := func(i int) bool { return s.rows[i].level.Fault() || startsLoss(i) }
	if s.isTopic {
		if !s.Find(step, func(i int) bool { return s.rows[i].level.Fault() }) {
			ctl.Notify("no fault nearby; z searches all of the topic for faults")
		}
		return s.extend(step < 0)
	}
	m := here.source.logMap()
	event := -1
	if !s.lost {
		event = m.Fault(*s.cursor(), step)
	}
	reachesEvent := func(i int) bool { return event >= 0 && !m.IsAhead(event, s.rows[i].cursor(), step) }
	if s.Find(step, func(i int) bool { return isFault(i) || reachesEvent(i) }) && isFault(s.Row()) {
		return s.extend(step < 0)
	}
	next := here.source.index + step
	hasLastRow := s.window.AtEnd
	if step < 0 {
		hasLastRow = s.window.AtStart
	}
	switch {
	case event >= 0:
		s.goToEvent(here.source, event, ctl)
	case s.lost && next >= 0 && next < len(s.sources):
		return s.jump(next, listStart, ctl)
	case hasLastRow:
		ctl.Notify("no further fault in this direction")
	case m.IsChecked():
		ctl.Notify("the map has no further fault in this direction")
	default:
		ctl.Notify("no fault nearby; press b, then n to search the entire segment")
	}
	return nil
}

func (s *listScreen) jump(index int, t target, ctl ui.Control) ui.Task {
	ctl.Restart()
	return s.open(index, t)
}

func (s *listScreen) Commands() []ui.Command {
	if s.isTopic {
		return s.topicCommands()
	}
	nearMs := s.nearestRecord().Timestamp
	if s.lost {
		return []ui.Command{
			ui.NumberCommand("goto", "OFFSET", "go to an offset in the selected record's partition", s.goToLost),
			batches.TimeCommand(nearMs, func(t logseek.Target, ctl ui.Control) error {
				ctl.Run(s.jump(max(slices.IndexFunc(s.sources, s.inPartition), 0), target{t, 0, -1}, ctl))
				return nil
			}),
		}
	}
	log := s.sources[0].log
	if r := s.selected(); r != nil {
		log = log.AtSegment(r.at.segment)
	}
	goTo := func(l *batches.Log, t logseek.Target, ctl ui.Control) ui.Task {
		if t.Kind == logseek.Offset {
			s.typedOffset = true
			return s.jump(0, offsetTarget(t.N), ctl)
		}
		return s.jump(0, target{t, l.At, -1}, ctl)
	}
	commands := batches.LogCommands(log, nearMs, goTo)
	at := slices.IndexFunc(commands, func(c ui.Command) bool { return c.Name == "time" })
	commands[at].Run = func(arg string, ctl ui.Control) error {
		return batches.LogCommands(log, s.dayOf(arg, nearMs), goTo)[at].Run(arg, ctl)
	}
	return commands
}

// inPartition reports whether a lost range is in the selected record's partition.
func (s *listScreen) inPartition(x *source) bool { return x.partition.index == s.Partition() }

func (s *listScreen) goToLost(offset int64, ctl ui.Control) error {
	index := slices.IndexFunc(s.sources, func(x *source) bool { return s.inPartition(x) && x.covers(offset) })
	if index < 0 {
		return fmt.Errorf("offset %d is not among the lost records of this partition", offset)
	}
	ctl.Run(s.jump(index, offsetTarget(offset), ctl))
	return nil
}
