package overview

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/tui/batches"
	"kafsck/tui/files"
	"kafsck/tui/recordlist"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// partitionScreen shows the replicas of a partition as bars on a common offset axis, with a table below. Both have the
// same replica selected.
type partitionScreen struct {
	state.Subject
	*ui.Table
	chart   scale // the visible offsets; the view sets room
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
	return &partitionScreen{Subject: state.Subject{Session: w, Index: r.Partition}, Table: ui.NewTable(copyRows(w, &model.Partition{}, nil), 1), chart: scale{room: 60}}
}

func (s *partitionScreen) Title() string   { return s.Name() }
func (s *partitionScreen) Command() string { return s.CommandFor("") }

func (s *partitionScreen) Bindings() []ui.Binding {
	records, segments := s.atCursor(s.OpenRecords), func(ctl ui.Control) { files.OpenCopy(s.Session, s.Result, s.copy(), ctl) }
	first := []ui.Binding{ui.Key("enter", "segments", "segments of this replica", segments), ui.Tab("chart")}
	var search []ui.Binding
	if !s.inTable { // in the table, / filters instead
		first = []ui.Binding{ui.Key("enter", "records", "the records at the cursor", records)}
		search = []ui.Binding{recordlist.SearchKey(s.Session, s.Session.ScopeOf(s.Index))}
	}
	zoom := func(in bool) func(ui.Control) {
		return func(ui.Control) { s.chart = s.chart.zoom(s.cursor, in, s.whole) }
	}
	return slices.Concat(first, state.TruncatedKeys(s.Result, s.copy()), s.Links(s.copy(), state.ToDiff, state.ToLoss), []ui.Binding{state.FindKeyBinding}, s.SaveLost(), search, []ui.Binding{
		ui.Key("b", "batch", "the batch at the cursor, with its fields and bytes", s.atCursor(s.OpenBatch)),
		ui.Key("c", "segments", "segments of this replica", segments),
	}, s.Links(s.copy(), state.ToLeader, state.ToStart, state.ToHistory, state.ToTxns, state.ToFindings), []ui.Binding{
		ui.Key("r", "records", "the records at the cursor", records),
		{Keys: []string{"+", "="}, Help: "zoom in, around the cursor", Do: zoom(true)},
		ui.Key("-", "", "zoom out", zoom(false)),
		ui.Key("0", "", "show all offsets", func(ui.Control) { s.chart.low, s.chart.high = s.whole.low, s.whole.high }),
	})
}

func (s *partitionScreen) Start() ui.Task { return s.Load(s.show) }
func (s *partitionScreen) Waiting() string {
	return words.If(s.Result == nil, "Analysing "+s.Name(), "")
}

// show builds the chart and the table from the analysed partition.
func (s *partitionScreen) show(p *model.Partition) ui.Task {
	level, _ := s.Headline()
	s.lanes = lanesOf(p, level)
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
	if len(s.stops) > 0 {
		if worst := lists.MaxBy(s.stops, func(x stop) narrate.Level { return x.level }); worst.level.Fault() {
			s.goTo(worst.at, worst.lane)
			return
		}
	}
	for i, c := range s.Result.Copies {
		if s.Result.Ruling.Leader == nil || c.Broker == *s.Result.Ruling.Leader {
			s.goTo(max(s.lanes[i].to-1, s.lanes[i].from), i)
			return
		}
	}
	s.cursor = s.whole.low
}

// goTo moves the cursor and, if needed, the scale. A lane of -1 keeps the selected replica.
func (s *partitionScreen) goTo(offset int64, lane int) {
	s.cursor = min(max(offset, s.whole.low), s.whole.high)
	s.chart = s.chart.showing(s.cursor, s.whole)
	if lane >= 0 {
		s.SelectRow(lane)
	}
}

// Handle moves in the bars, unless the table has the focus.
func (s *partitionScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if in.SwitchesPane() {
		s.inTable = !s.inTable
	}
	if s.inTable {
		return s.Table.Handle(in, ctl)
	}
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
		s.toStop(in.Direction(), ctl)
	default:
		return s.Table.Handle(in, ctl)
	}
	return nil
}

// toStop goes to the next mark of any replica. Among marks at the same offset it picks the worst, and in a tie prefers
// the selected replica.
func (s *partitionScreen) toStop(step int, ctl ui.Control) {
	ahead := lists.Without(s.stops, func(x stop) bool { return cmp.Compare(x.at, s.cursor) != step })
	if len(ahead) == 0 {
		ctl.Notify("the chart has no further mark in this direction")
		return
	}
	distance := func(x stop) int { return min(max(x.lane-s.Row(), s.Row()-x.lane), 1) }
	next := slices.MinFunc(ahead, func(a, b stop) int {
		return cmp.Or(step*cmp.Compare(a.at, b.at), cmp.Compare(b.level, a.level), distance(a)-distance(b))
	})
	s.goTo(next.at, next.lane)
}

// copy returns the selected replica, or nil.
func (s *partitionScreen) copy() *model.Copy {
	if r := s.Row(); s.Result != nil && r >= 0 && r < len(s.Result.Copies) {
		return s.Result.Copies[r]
	}
	return nil
}

// atCursor returns the action that opens the offset under the cursor in the selected replica.
func (s *partitionScreen) atCursor(open func(*model.Copy, int64, ui.Control)) func(ui.Control) {
	return func(ctl ui.Control) {
		c := s.copy()
		switch {
		case c == nil || !c.Readable():
			files.OpenCopy(s.Session, s.Result, c, ctl)
		case s.cursor >= c.Log.LogEndOffset && c.Log.LogEndOffset > c.Log.LogStartOffset:
			open(c, c.Log.LogEndOffset-1, ctl)
			ctl.Notify("the log of %s ends before the cursor; this is its last record", c.Broker.Label())
		default:
			open(c, s.cursor, ctl)
		}
	}
}

func (s *partitionScreen) Commands() []ui.Command {
	return []ui.Command{
		ui.NumberCommand("goto", "OFFSET", "put the cursor on an offset", func(n int64, ctl ui.Control) error {
			c := s.copy()
			hasAnswer := c.Readable() && slices.Contains(s.Result.Directories(), c)
			if n >= s.whole.low && n <= s.whole.high {
				s.goTo(n, -1)
			} else if !hasAnswer {
				return fmt.Errorf("the logs hold offsets %s", words.Span(s.whole.low, s.whole.high))
			}
			if hasAnswer {
				batches.ExplainOffset(s.Session, c.Log.Partition, c.State, n, ctl)
			}
			return nil
		}),
		ui.NumberCommand("epoch", "EPOCH", "go to the first offset of a leader epoch", func(n int64, _ ui.Control) error {
			for k := range s.lanes {
				i := (max(s.Row(), 0) + k) % len(s.lanes) // the selected replica comes first
				if at := slices.IndexFunc(s.lanes[i].ranges, func(r epoch.Range) bool { return int64(r.Epoch) == n }); at >= 0 {
					s.goTo(s.lanes[i].ranges[at].From, i)
					return nil
				}
			}
			return fmt.Errorf("no batch has leader epoch %d", n)
		}),
	}
}

// Position says where the cursor is.
func (s *partitionScreen) Position() string {
	if s.Result == nil || s.inTable {
		return s.Table.Position()
	}
	return "offset " + ui.Itoa(s.cursor)
}
