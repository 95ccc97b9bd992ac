package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/recordlist"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// partitionScreen shows the replicas of a partition: above as bars on one axis of
// offsets, below as a table. The selected replica is the same in both.
type partitionScreen struct {
	state.Subject
	*ui.Table
	chart   scale // what is seen; room is set by the view
	whole   scale // all offsets
	lanes   []lane
	stops   []stop // all marks, by offset
	cursor  int64  // offset
	inTable bool   // the table has the focus
	placed  bool   // cursor and scale are initialised
}

// stop is a mark that n and N go to.
type stop struct {
	lane int
	barMark
}

// NewPartition shows the replicas of a partition side by side.
func NewPartition(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &partitionScreen{Subject: state.Subject{Session: w, Index: r.Partition}, Table: ui.NewTable(copyRows(w, &incident.Partition{}, nil), 1), chart: scale{room: 60}}
}

func (s *partitionScreen) Title() string   { return s.Name() }
func (s *partitionScreen) Command() string { return s.CommandFor("") }

func (s *partitionScreen) Bindings() []ui.Binding {
	keys := s.Links(s.copy(), state.ToDiff, state.ToLoss)
	keys = append(keys, state.FindKeyBinding)
	if s.Result != nil && s.Session.NoLostRecords(s.Session.ScopeOf(s.Index)) == nil {
		keys = append(keys, state.SaveLostBinding)
	}
	if !s.inTable { // there, / filters the table
		keys = append(keys, ui.Binding{Keys: []string{"/"}, Intent: ui.Search, Help: "search keys and values, in all replicas", Hint: "search"})
	}
	return slices.Concat(keys, []ui.Binding{
		{Keys: []string{"b"}, Intent: "batch", Help: "the batch at the cursor, with its fields and bytes", Hint: "batch"},
		{Keys: []string{"c"}, Intent: "segments", Help: "segments of this replica", Hint: "segments"},
	}, s.Links(s.copy(), state.ToLeader, state.ToStart, state.ToHistory, state.ToTxns, state.ToFindings), []ui.Binding{
		{Keys: []string{"r"}, Intent: openRecords, Help: "the records at the cursor", Hint: "records"},
		{Keys: []string{"+", "="}, Intent: "zoom-in", Help: "zoom in, around the cursor"},
		{Keys: []string{"-"}, Intent: "zoom-out", Help: "zoom out"},
		{Keys: []string{"0"}, Intent: "zoom-all", Help: "show all offsets"},
	})
}

func (s *partitionScreen) Start() ui.Task {
	w := s.Load()
	if s.Result != nil {
		return s.show()
	}
	return w
}

// show builds the chart and the table from the analysed partition.
func (s *partitionScreen) show() ui.Task {
	s.lanes = lanesOf(s.Result)
	s.whole = scale{low: 0, high: 1}
	first := true
	for i := range s.lanes {
		l := &s.lanes[i]
		if l.empty != "" && l.from >= l.to {
			continue
		}
		if first {
			s.whole.low, s.whole.high, first = l.from, l.to, false
		}
		s.whole.low, s.whole.high = min(s.whole.low, l.from), max(s.whole.high, l.to)
		for _, m := range l.marks { // a watermark may lie beyond the end
			s.whole.low, s.whole.high = min(s.whole.low, m.at), max(s.whole.high, m.at)
		}
	}
	s.whole.high = max(s.whole.high, s.whole.low+1)
	s.stops = s.stops[:0]
	for i := range s.lanes {
		for _, m := range s.lanes[i].marks {
			s.stops = append(s.stops, stop{i, m})
		}
	}
	slices.SortStableFunc(s.stops, func(a, b stop) int { return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.lane, b.lane)) })
	w := s.SetRows(copyRows(s.Session, s.Result, slices.Clone(s.lanes)))
	if !s.placed {
		s.placed = true
		s.chart.low, s.chart.high = s.whole.low, s.whole.high
		s.toWorst()
	}
	return w
}

// toWorst moves the cursor to the first lost record, else the worst mark, else the leader's log
// end.
func (s *partitionScreen) toWorst() {
	best := -1
	for i := range s.stops {
		if best < 0 || s.stops[i].level > s.stops[best].level {
			best = i
		}
	}
	if best >= 0 && s.stops[best].level >= narrate.LevelWarning {
		s.goTo(s.stops[best].at, s.stops[best].lane)
		return
	}
	for i, c := range s.Result.Copies {
		if s.Result.Ruling.Leader == nil || c.Broker == *s.Result.Ruling.Leader {
			s.goTo(max(s.lanes[i].to-1, s.lanes[i].from), i)
			return
		}
	}
	s.cursor = s.whole.low
}

// goTo moves the cursor, and the scale where needed; lane -1 stays.
func (s *partitionScreen) goTo(offset int64, lane int) {
	s.cursor = min(max(offset, s.whole.low), s.whole.high)
	s.chart = s.chart.showing(s.cursor, s.whole)
	if lane >= 0 {
		s.SelectRow(lane)
	}
}

func (s *partitionScreen) Deliver(v any, ctl ui.Control) ui.Task {
	if s.Accept(v) {
		return s.show()
	}
	return nil
}

func (s *partitionScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if s.Result == nil {
		return nil
	}
	switch in {
	case ui.NextPane, ui.PrevPane:
		s.inTable = !s.inTable
		return nil
	case "zoom-in", "zoom-out":
		s.chart = s.chart.zoom(s.cursor, in == "zoom-in", s.whole)
		return nil
	case "zoom-all":
		s.chart.low, s.chart.high = s.whole.low, s.whole.high
		return nil
	case "segments":
		s.openCopy(ctl)
		return nil
	case ui.Open:
		if s.inTable {
			s.openCopy(ctl)
			return nil
		}
		s.openCursor(s.OpenRecords, ctl)
		return nil
	case openRecords:
		s.openCursor(s.OpenRecords, ctl)
		return nil
	case "batch":
		s.openCursor(s.OpenBatch, ctl)
		return nil
	case ui.Search:
		recordlist.AskSearch(s.Session, s.Session.ScopeOf(s.Index), ctl)
		return nil
	}
	if s.inTable {
		return s.Table.Handle(in, ctl)
	}
	return s.move(in, ctl)
}

// move moves in the bars.
func (s *partitionScreen) move(in ui.Intent, ctl ui.Control) ui.Task {
	step := s.chart.step()
	switch in {
	case ui.Left:
		s.goTo(s.cursor-step, -1)
	case ui.Right:
		s.goTo(s.cursor+step, -1)
	case ui.PageUp, ui.HalfUp:
		s.goTo(s.cursor-(s.chart.high-s.chart.low)/2, -1)
	case ui.PageDown, ui.HalfDown:
		s.goTo(s.cursor+(s.chart.high-s.chart.low)/2, -1)
	case ui.Top:
		s.goTo(s.whole.low, -1)
	case ui.Bottom:
		s.goTo(s.whole.high, -1)
	case ui.Next, ui.Previous:
		s.toStop(in == ui.Next, ctl)
	default:
		return s.Table.Handle(in, ctl)
	}
	return nil
}

// toStop goes to the next mark of any replica; of the marks at one offset that of the
// selected replica, else the worst.
func (s *partitionScreen) toStop(forward bool, ctl ui.Control) {
	best := -1
	for i := range s.stops {
		at := s.stops[i].at
		if forward && at <= s.cursor || !forward && at >= s.cursor {
			continue
		}
		switch {
		case best < 0, forward && at < s.stops[best].at, !forward && at > s.stops[best].at:
			best = i
		case at == s.stops[best].at && (s.stops[i].level > s.stops[best].level || s.stops[i].level == s.stops[best].level && s.stops[i].lane == s.Row()):
			best = i
		}
	}
	if best < 0 {
		ctl.Notify("the chart has no further mark in this direction")
		return
	}
	s.goTo(s.stops[best].at, s.stops[best].lane)
}

// copy is the selected replica, nil without one.
func (s *partitionScreen) copy() *incident.Copy {
	if r := s.Row(); s.Result != nil && r >= 0 && r < len(s.Result.Copies) {
		return s.Result.Copies[r]
	}
	return nil
}

func (s *partitionScreen) openCopy(ctl ui.Control) {
	c := s.copy()
	switch {
	case c == nil:
		ctl.Notify("no replica is selected")
	case c.Log != nil && c.Log.Partition != nil: // with an error, its files can be seen all the same
		ctl.Open(state.SegmentsRoute{Partition: s.Result, Copy: c})
	case c.Err != nil:
		ctl.Warn("this copy could not be read: %v", c.Err)
	default:
		ctl.Warn("this copy was not read")
	}
}

// openCursor opens the offset under the cursor in the selected replica.
func (s *partitionScreen) openCursor(open func(*incident.Copy, int64, ui.Control), ctl ui.Control) {
	c := s.copy()
	if c == nil || c.Err != nil || c.Log == nil {
		s.openCopy(ctl)
		return
	}
	at := s.cursor
	if at >= c.Log.LogEndOffset && c.Log.LogEndOffset > c.Log.LogStartOffset {
		at = c.Log.LogEndOffset - 1
	}
	if open(c, at, ctl); at < s.cursor {
		ctl.Notify("the log of broker %s ends before the cursor; this is its last record", c.Broker.Name)
	}
}

func (s *partitionScreen) Commands() []ui.Command {
	return []ui.Command{
		{Name: "goto", Args: "OFFSET", Help: "put the cursor on an offset", Run: func(arg string, _ ui.Control) (ui.Task, error) {
			n, err := strconv.ParseInt(strings.ReplaceAll(arg, ",", ""), 10, 64)
			if err != nil {
				return nil, fmt.Errorf("%q is not an offset", arg)
			}
			if n < s.whole.low || n > s.whole.high {
				return nil, fmt.Errorf("the logs hold offsets %s", words.Span(s.whole.low, s.whole.high))
			}
			s.goTo(n, -1)
			return nil, nil
		}},
		{Name: "epoch", Args: "EPOCH", Help: "go to the first offset of a leader epoch", Run: func(arg string, _ ui.Control) (ui.Task, error) {
			n, err := strconv.ParseInt(arg, 10, 32)
			if err != nil {
				return nil, fmt.Errorf("%q is not a leader epoch", arg)
			}
			for _, i := range s.fromSelected() {
				for _, r := range s.lanes[i].ranges {
					if r.Epoch == int32(n) {
						s.goTo(r.From, i)
						return nil, nil
					}
				}
			}
			return nil, fmt.Errorf("no batch has leader epoch %d", n)
		}},
	}
}

// fromSelected are the indexes of all lanes, the selected one first.
func (s *partitionScreen) fromSelected() []int {
	var out []int
	if r := s.Row(); r >= 0 {
		out = append(out, r)
	}
	for i := range s.lanes {
		if len(out) == 0 || i != out[0] {
			out = append(out, i)
		}
	}
	return out
}

// Position says where the cursor is.
func (s *partitionScreen) Position() string {
	if s.Result == nil || s.inTable {
		return s.Table.Position()
	}
	return "offset " + ui.Itoa(s.cursor)
}

func (s *partitionScreen) Hints() []ui.KeyHint {
	if s.inTable {
		return []ui.KeyHint{{Key: "enter", Text: "segments"}, {Key: "tab", Text: "chart"}}
	}
	return []ui.KeyHint{{Key: "enter", Text: "records"}}
}
