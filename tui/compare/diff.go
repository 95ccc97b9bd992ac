package compare

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/aligned"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// diffScreen shows the batches or records of two replicas side by side, aligned by offset. It reads only a window of
// each log, and leaves out equal rows except for a few around each difference.
type diffScreen struct {
	state.Subject
	pair    [2]int    // indexes into p.Copies; -1 until chosen
	brokers [2]string // the requested broker names
	// log and offset name a record to compare with the leader's; see state.ScreenRoute.
	log     string
	offset  *int64
	batches bool // rows are batches, not records
	src     *aligned.Source
	ui.Viewport
	window ui.Window[aligned.Row]
	side   int    // the side that Enter opens
	none   string // why there is nothing to compare
}

const (
	diffAhead  = 200  // rows read at once
	diffWindow = 4000 // rows kept
)

// NewDiff compares the brokers that the route names, else the pair with the worst difference.
func NewDiff(w *state.Session, r state.ScreenRoute) ui.Screen {
	s := &diffScreen{Subject: state.Subject{Session: w, Index: r.Partition}, pair: [2]int{-1, -1}, brokers: r.Brokers, log: r.Log, offset: r.Offset}
	s.Height, s.window = 10, ui.NewWindow[aligned.Row](&s.Viewport, diffWindow)
	return s
}

func (s *diffScreen) Title() string {
	if s.Result == nil || s.pair[0] < 0 || s.pair[1] < 0 {
		return "diff"
	}
	return fmt.Sprintf("diff %s %s", s.copyOn(0).Broker.Name, s.copyOn(1).Broker.Name)
}

// copyOn returns the copy on the left (0) or the right (1) side.
func (s *diffScreen) copyOn(side int) *model.Copy { return s.Result.Copies[s.pair[side]] }

func (s *diffScreen) Command() string { return s.CommandFor("diff") }

func (s *diffScreen) Bindings() []ui.Binding {
	return slices.Concat([]ui.Binding{
		ui.Key("enter", "record", "this record in its log", func(ctl ui.Control) { s.openRow(s.OpenRecords, ctl) }),
		ui.Tab("other side"),
		{Keys: []string{"n"}, Intent: ui.Next, Help: "next difference", Hint: "next"},
	}, s.SaveLost(), []ui.Binding{
		{Keys: []string{"r"}, Intent: toggleBatches, Help: "show records or batches", Hint: words.If(s.batches, "records", "batches")},
		ui.Key("b", "bytes", "the batch of this row, with its fields and bytes", func(ctl ui.Control) { s.openRow(s.OpenBatch, ctl) }),
		ui.Key("p", "next pair", "compare the next two replicas", s.nextPair),
		{Keys: []string{"+", "="}, Intent: moreContext, Help: "show more equal rows, around each difference", Hint: "more context"},
		{Keys: []string{"-"}, Intent: lessContext, Help: "show fewer equal rows, around each difference", Hint: "less context"},
	})
}

const toggleBatches, moreContext, lessContext ui.Intent = "batches", "more-context", "less-context"

func (s *diffScreen) Start() ui.Task {
	s.src, s.none = nil, ""
	return s.Load(func(*model.Partition) ui.Task { return s.compare() })
}

func (s *diffScreen) Waiting() string {
	return words.If(s.src == nil && s.none == "", "Comparing the replicas of "+s.Name(), "")
}

// begin shows the record that was asked for, or else the worst difference.
func (s *diffScreen) begin(src *aligned.Source) ui.Task {
	s.src = src
	from := src.From
	if len(src.Hunks) > 0 {
		from = src.Worst().From
	} else {
		src.Context = -1
	}
	if s.offset != nil {
		from, s.offset = *s.offset, nil
	}
	return s.load(from)
}

func (s *diffScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if s.src == nil {
		return nil
	}
	switch in {
	case ui.Left:
		s.side = 0
	case ui.Right:
		s.side = 1
	case ui.NextPane, ui.PrevPane:
		s.side = 1 - s.side
	case ui.Top:
		return s.goTo(s.src.From, ctl)
	case ui.Bottom:
		return s.goTo(s.src.To-1, ctl)
	case ui.Next, ui.Previous:
		return s.jump(in == ui.Next, ctl)
	case moreContext, lessContext:
		s.changeContext(in == moreContext, ctl)
		return s.goTo(s.current().At, ctl)
	case toggleBatches:
		s.batches, s.src.Records = !s.batches, s.batches
		return s.goTo(s.current().At, ctl)
	}
	by, _ := ui.Step(in, max(s.Height-1, 1))
	s.window.MoveBy(by)
	return s.extend()
}

// current returns the row under the cursor. Without rows, that is an empty fold at the start of the logs.
func (s *diffScreen) current() *aligned.Row {
	return cmp.Or(s.window.Current(), &aligned.Row{At: s.src.From, To: max(s.src.From, 1), Hunk: -1})
}

// jump goes to the next or the previous difference.
func (s *diffScreen) jump(forward bool, ctl ui.Control) ui.Task {
	here, h := s.current(), -1
	for i, x := range s.src.Hunks {
		if forward && h < 0 && x.From > here.At && i != here.Hunk || !forward && x.From < here.At {
			h = i
		}
	}
	if h < 0 {
		ctl.Notify("no further difference in this direction")
		return nil
	}
	ctl.Notify("difference %d of %d", h+1, len(s.src.Hunks))
	// The first row in memory may lie in the middle of the difference.
	if i := slices.IndexFunc(s.window.Items, func(r aligned.Row) bool { return r.Hunk == h }); i > 0 || i == 0 && s.window.AtStart {
		s.Select(i, len(s.window.Items))
		return s.extend()
	}
	return s.goTo(s.src.Hunks[h].From, ctl)
}

var contextSizes = []int{0, 1, 3, 10, 50, -1}

func (s *diffScreen) changeContext(more bool, ctl ui.Control) {
	i := slices.Index(contextSizes, s.src.Context) - 1
	if more {
		i = min(i+2, len(contextSizes)-1)
	}
	s.src.Context = contextSizes[max(i, 0)]
	if s.src.Context < 0 {
		ctl.Notify("all equal rows are shown")
	} else {
		ctl.Notify("%d equal rows are shown around each difference", s.src.Context)
	}
}

// nextPair goes through all pairs of copies that could be read.
func (s *diffScreen) nextPair(ctl ui.Control) {
	var pairs [][2]int
	for i, a := range s.Result.Copies {
		for k, b := range s.Result.Copies {
			if i < k && a.Readable() && b.Readable() {
				pairs = append(pairs, [2]int{i, k})
			}
		}
	}
	if len(pairs) < 2 {
		ctl.Notify("there are no other replicas to compare")
		return
	}
	at := slices.Index(pairs, [2]int{min(s.pair[0], s.pair[1]), max(s.pair[0], s.pair[1])})
	s.pair, s.brokers, s.log = pairs[(at+1)%len(pairs)], [2]string{}, ""
	ctl.Restart()
	ctl.Run(s.compare())
}

// openRow opens the row's batch or record on the chosen side, else on the other.
func (s *diffScreen) openRow(open func(*model.Copy, int64, ui.Control), ctl ui.Control) {
	r := s.window.Current()
	if r == nil {
		return
	}
	if r.Fold() {
		ctl.Notify("equal rows are hidden here; press + to show more of them")
		return
	}
	side := s.side
	if !r.Side[side].OK {
		side = 1 - side
	}
	open(s.copyOn(side), r.Side[side].Base, ctl)
}

func (s *diffScreen) Commands() []ui.Command {
	return []ui.Command{ui.NumberCommand("goto", "OFFSET", "go to an offset", func(n int64, ctl ui.Control) error {
		if s.src == nil {
			return errNotCompared
		}
		if n < s.src.From || n >= s.src.To {
			return fmt.Errorf("the two logs hold offsets %s", words.Span(s.src.From, s.src.To))
		}
		ctl.Run(s.goTo(n, ctl))
		return nil
	})}
}

// GoToPercent goes to that part of the offsets.
func (s *diffScreen) GoToPercent(percent int64, ctl ui.Control) ui.Task {
	if s.src == nil {
		return nil
	}
	return s.goTo(s.src.From+ui.Share(s.src.To-s.src.From, percent), ctl)
}

var errNotCompared = errors.New("the replicas are not compared yet")

func (s *diffScreen) Position() string {
	if s.src == nil {
		return ""
	}
	if n, h := len(s.src.Hunks), s.current().Hunk; h >= 0 {
		return fmt.Sprintf("difference %d/%d", h+1, n)
	}
	return fmt.Sprintf("offset %d", s.current().At)
}

// CopyText returns the selected row. Its JSON form contains both sides.
func (s *diffScreen) CopyText(kind ui.CopyKind) (string, error) {
	r := s.window.Current()
	if r == nil || s.src == nil {
		return "", ui.ErrNothingToCopy
	}
	switch kind {
	case ui.CopyPath:
		return s.Session.Quoted(s.copyOn(s.side).Dir), nil
	case ui.CopyJSON:
		out := map[string]any{"partition": s.Result.Name, "offset": r.At}
		for i, x := range r.Side {
			if x.OK {
				out["broker "+s.copyOn(i).Broker.Name] = map[string]any{"from": x.Base, "to": x.Last + 1, "leaderEpoch": x.Epoch, "crc": fmt.Sprintf("0x%08x", x.Sum), "records": x.Records}
			}
		}
		return ui.JSONLine(out), nil
	case ui.CopyCell:
		return visible.Escape(itemText(&r.Side[s.side])), nil
	}
	return visible.Escape(itemText(&r.Side[0]) + "\t" + itemText(&r.Side[1])), nil
}

// Save writes the differences of the pair.
func (s *diffScreen) Save(format string) (func(io.Writer) error, error) {
	if s.src == nil {
		return nil, errNotCompared
	}
	hunks := slices.Clone(s.src.Hunks)
	r := &ui.Rows{Count: len(hunks), Columns: []ui.Column{
		ui.TextColumn("kind", 0, func(i int) string { return string(hunks[i].Kind) }),
		ui.TextColumn("from", 0, func(i int) string { return ui.Itoa(hunks[i].From) }),
		ui.TextColumn("to", 0, func(i int) string { return ui.Itoa(hunks[i].To) }),
		ui.TextColumn("what", 0, func(i int) string { return hunks[i].Text }),
	}}
	return r.Saver(format, nil), nil
}
