package recordlist

import (
	"fmt"
	"slices"

	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/tui/batches"
	"kafsck/tui/logmap"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// reachedEvent is the event of the last jump, and the row that it has led to.
type reachedEvent struct {
	*logmap.Event
	notice    string
	row       rowID
	isJumping bool
}

func (r *row) cursor() logmap.Cursor {
	c := logmap.Cursor{Segment: r.at.segment, Position: r.at.position, Offset: -1}
	if r.record != nil && r.level == narrate.LevelNone {
		c.Offset = r.record.Offset
	}
	return c
}

// cursor returns the place of the selected row, or nil.
func (s *listScreen) cursor() *logmap.Cursor {
	r := s.selected()
	if r == nil {
		return nil
	}
	c := r.cursor()
	if s.event.isJumping || r.id() == s.event.row {
		c.Reached = s.event.Event
	}
	c.IsFirst = s.Cursor == 0 && s.window.AtStart
	return &c
}

func (s *listScreen) eventKeys() []ui.Binding {
	const help = "to the map's next event: a leader epoch, a gap, a fault or a limit for consumers"
	return ui.Pair(
		ui.Key(")", "next event", help, func(ctl ui.Control) { s.toEvent(1, ctl) }),
		ui.Key("(", "", "to the map's previous event", func(ctl ui.Control) { s.toEvent(-1, ctl) }),
	)
}

func (s *listScreen) toEvent(step int, ctl ui.Control) {
	const none = "no further event in this direction"
	from := s.cursor()
	if from == nil {
		ctl.Notify(none)
		return
	}
	log := s.mapped()
	m := log.logMap()
	if at := m.Step(*from, step); at >= 0 {
		s.goToEvent(log, at, ctl)
	} else {
		ctl.Notify("%s%s", none, words.When(!m.IsChecked(), ", but parts of the log are not checked"))
	}
}

// goToEvent selects the row of an event on a source's map. If a list of lost records lacks that row, it opens all of the log.
func (s *listScreen) goToEvent(log *source, index int, ctl ui.Control) {
	events := log.shape.current.Events
	event := events[index]
	to := offsetTarget(event.Offset)
	if event.Kind == logmap.Damage {
		to = target{logseek.Position.At(event.Position), event.Segment, -1}
	}
	reached := reachedEvent{Event: &event, notice: fmt.Sprintf("%d/%d: %s", index+1, len(events), event.Text), isJumping: true}
	hasEvent := func(x *source) bool {
		isSameLoss := event.Kind == logmap.Loss && x.partition == log.partition // which another replica may have
		return (x.id() == log.id() || isSameLoss) && x.covers(event.Offset)
	}
	if at := slices.IndexFunc(s.sources, hasEvent); at >= 0 {
		ctl.Run(s.jump(at, to, ctl))
		s.event = reached
	} else {
		entire := newReplica(s.session, batches.RecordsRoute{Log: log.log})
		entire.first = to
		entire.event = reached
		ctl.Push(entire)
	}
	ctl.Notify("%s", reached.notice)
}

// nameFaultOfEmptyLog answers n in a list that has no row to go to.
func (s *listScreen) nameFaultOfEmptyLog(ctl ui.Control) {
	if log := s.mapped(); log != nil {
		m := log.logMap()
		if at := m.Fault(logmap.Cursor{IsFirst: true}, 1); at >= 0 {
			ctl.Warn("%s", m.Events[at].Text)
		}
	}
}

// truncatedKeys lead to the records that the broker of the mapped log has truncated between its two copies.
func (s *listScreen) truncatedKeys() []ui.Binding {
	log := s.mapped()
	if log == nil || log.shape.analysis == nil {
		return nil
	}
	return state.TruncatedKeys(log.shape.analysis, state.CopyNamed(log.shape.analysis, log.id()))
}

// landOnEvent reports whether the rows that have just arrived are those of an event.
func (s *listScreen) landOnEvent() bool {
	wasJumping := s.event.isJumping
	s.event.isJumping = false
	s.event.row = rowID{}
	if r := s.selected(); r != nil && wasJumping {
		s.event.row = r.id()
	}
	return wasJumping
}

// longEvent returns the text of the selected event if the status line cannot show all of it.
func (s *listScreen) longEvent(w int, st *ui.Theme) []string {
	r := s.selected()
	if r == nil || r.id() != s.event.row || ui.Width(s.event.notice) < w {
		return nil
	}
	return st.Headline(s.event.Level, s.event.Text, w, 2)
}
