package recordlist

import (
	"context"
	"slices"
	"time"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/parse"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/logseek"
	"kafsck/logdir"
	"kafsck/tui/internal/logmap"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// mapFrom is the height from which a list has room for its map.
const mapFrom = 12

// shape keeps the map of a list that shows one log.
type shape struct {
	exploring, explored bool
	analysis            *incident.Partition // the most complete one so far, or nil
	around              *logdir.Partition   // the directory of named segments, or nil

	current  *logmap.Map // nil if it is out of date
	revision int         // of the survey, when current was made

	// reached is the event of the last jump, and reachedRow the row that it has led to.
	reached    *logmap.Event
	reachedRow rowID
	isJumping  bool
}

// explored is the result of the task that surveys the log.
type explored struct{ around *logdir.Partition }

// explore starts the survey. It is called once the first records are there, so that they do not wait for it.
func (s *listScreen) explore(ctl ui.Control) {
	isStarted := s.shape.exploring || s.shape.explored
	if s.lost || isStarted || s.sources[0].inBundle() {
		return
	}
	s.shape.exploring = true
	log := s.sources[0]
	inputs := s.session.Source
	ctl.Run(func(ctx context.Context) any {
		ui.InBackground(ctx)
		var around *logdir.Partition
		if dir := log.log.Dir(); dir.NamedFiles && inputs != nil && inputs.DirectoryOf != nil {
			around = inputs.DirectoryOf(dir)
		}
		log.survey.Explore(ctx, around)
		return explored{around}
	})
}

func (s *shape) finishExploring(result explored) {
	s.explored = true
	s.around = result.around
	s.current = nil
}

// Restarted forgets the tasks that were cancelled.
func (s *listScreen) Restarted() ui.Task {
	s.shape.exploring = false
	s.shape.isJumping = false
	return s.table.Restarted()
}

// Refresh takes the analysis of the partition when the session has a better one.
func (s *listScreen) Refresh(ui.Control) ui.Task {
	if s.lost || s.scope.Partition < 0 {
		return nil
	}
	p := s.session.Cached(s.scope.Partition)
	if known := s.shape.analysis; p != nil && (known == nil || state.UnreadBytes(p) <= state.UnreadBytes(known)) {
		s.shape.analysis = p
		s.shape.current = nil
	}
	return nil
}

func (s *listScreen) logMap() *logmap.Map {
	log := s.sources[0]
	if revision := log.survey.Revision(); s.shape.current == nil || revision != s.shape.revision {
		e := evidenceOf(log, s.shape.analysis)
		e.Around = s.shape.around
		s.shape.current = logmap.New(log.survey, e)
		s.shape.revision = revision
	}
	return s.shape.current
}

// evidenceOf takes nil for a partition whose analysis is not at hand. Its summary still has the losses that a copy holds.
func evidenceOf(log *source, p *incident.Partition) logmap.Evidence {
	e := logmap.Evidence{Dir: log.log.Dir(), State: log.state}
	addLoss := func(from, to int64, copies []incident.CopyRef) {
		lost := logmap.LostRange{From: from, To: to, IsHeld: slices.ContainsFunc(copies, log.is)}
		for _, c := range copies {
			lost.Holders = lists.AppendNew(lost.Holders, c.Broker.Name)
		}
		e.Losses = append(e.Losses, lost)
	}
	switch {
	case p != nil:
		for l := range incident.Pieces(p.Losses) {
			switch {
			case !l.Counts() || l.From == nil:
			case l.To == nil:
				addLoss(*l.From, -1, nil)
			default:
				addLoss(*l.From, *l.To, l.Copies)
			}
		}
		// The analysis counts segments by their place in its own list, which an unfinished swap makes another one.
		if c := state.CopyNamed(p, log.id()); c != nil && slices.Equal(c.Log.Segments, log.log.Segments) {
			e.Analysed = c.Log
			e.Compacted = p.Compacted()
		}
	case log.partition != nil:
		for _, l := range log.partition.lost {
			addLoss(l.From, l.To, l.Copies)
		}
	}
	return e
}

// cursor returns the place of the selected row, or nil.
func (s *listScreen) cursor() *logmap.Cursor {
	r := s.selected()
	if r == nil {
		return nil
	}
	c := &logmap.Cursor{Segment: r.at.segment, Position: r.at.position, Offset: -1}
	if r.record != nil && r.level == narrate.LevelNone {
		c.Offset = r.record.Offset
	}
	if s.shape.isJumping || r.id() == s.shape.reachedRow {
		c.Reached = s.shape.reached
	}
	return c
}

func (s *listScreen) eventKeys() []ui.Binding {
	if s.lost {
		return nil
	}
	return []ui.Binding{
		ui.Key(")", "next event", "to the map's next event: a leader epoch, a gap, damage, a loss or the high watermark", func(ctl ui.Control) { s.toEvent(1, ctl) }),
		ui.Key("(", "previous event", "to the map's previous event", func(ctl ui.Control) { s.toEvent(-1, ctl) }),
	}
}

func (s *listScreen) toEvent(step int, ctl ui.Control) {
	m := s.logMap()
	at := -1
	if from := s.cursor(); from != nil {
		at = m.Step(*from, step)
	}
	if at < 0 {
		ctl.Notify("no further event in this direction%s", words.When(!m.IsChecked(), ", but parts of the log are not checked"))
		return
	}
	event := m.Events[at]
	to := offsetTarget(event.Offset)
	if event.Kind == logmap.Damage {
		to = target{logseek.Position.At(event.Position), event.Segment, -1}
	}
	ctl.Run(s.jump(0, to, ctl))
	s.shape.reached = &event
	s.shape.isJumping = true
	ctl.Notify("%d/%d: %s", at+1, len(m.Events), event.Text)
}

// landOnEvent reports whether the rows that have just arrived are those of an event.
func (s *listScreen) landOnEvent() bool {
	wasJumping := s.shape.isJumping
	s.shape.isJumping = false
	s.shape.reachedRow = rowID{}
	if r := s.selected(); r != nil && wasJumping {
		s.shape.reachedRow = r.id()
	}
	return wasJumping
}

// dayOf returns a time on the day that a time of day stands for. That is the day of nearMs, unless the log has that time
// only on the day after or before.
func (s *listScreen) dayOf(typed string, nearMs int64) int64 {
	period, isKnown := s.logMap().Period()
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

// withMap adds the map below the head lines, and its legend to the last of them if that has room.
func (s *listScreen) withMap(head []string, w, h int, st *ui.Theme) []string {
	if s.lost || h < mapFrom {
		return head
	}
	picture := s.logMap().Draw(w, s.cursor(), st)
	last := len(head) - 1
	keys := words.When(len(s.logMap().Events) > 0, "  "+st.Key.Render("( )")+st.Dim.Render(" jump"))
	for _, legend := range []string{picture.Legend + keys, picture.Legend} {
		if room := w - ui.Width(legend); room >= ui.Width(head[last])+2 {
			head[last] = ui.Fit(head[last], room) + legend
			break
		}
	}
	return append(head, picture.Lines...)
}
