package compare

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"kafsck/incident"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// diffScreen shows two replicas side by side: batches or records by offset, the left one's in
// the left column. Only windows of both logs are read, and stretches without a difference
// are left out, but for some rows around each difference.
type diffScreen struct {
	state.Subject
	pair    [2]int    // indexes of p.Copies, -1 not chosen yet
	brokers [2]string // as asked for by name
	// log and offset name a record to compare with the leader's; see state.ScreenRoute.
	log     string
	offset  *int64
	batches bool // rows are batches, not records
	src     *diffSource
	window  []diffRow
	cursor  int // in window
	first   int
	height  int
	side    int // that enter opens
	atStart bool
	atEnd   bool
	loading bool
	gen     int
	readErr error  // a failed read of the window
	none    string // why there is nothing to compare
}

const (
	diffAhead  = 200  // rows read at once
	diffWindow = 4000 // rows kept
)

// NewDiff compares the brokers that the route names, else the pair with the worst difference.
func NewDiff(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &diffScreen{Subject: state.Subject{Session: w, Index: r.Partition}, pair: [2]int{-1, -1}, brokers: r.Brokers, log: r.Log, offset: r.Offset, height: 10}
}

func (s *diffScreen) Title() string {
	if s.Result == nil || s.pair[0] < 0 || s.pair[1] < 0 {
		return "diff"
	}
	return fmt.Sprintf("diff %s %s", s.Result.Copies[s.pair[0]].Broker.Name, s.Result.Copies[s.pair[1]].Broker.Name)
}

func (s *diffScreen) Command() string { return s.CommandFor("diff") }

func (s *diffScreen) Bindings() []ui.Binding {
	var keys []ui.Binding
	if s.Result != nil && s.Session.NoLostRecords(s.Session.ScopeOf(s.Index)) == nil {
		keys = append(keys, state.SaveLostBinding)
	}
	return append(keys, []ui.Binding{
		{Keys: []string{"r"}, Intent: "records", Help: "show records or batches", Hint: words.If(s.batches, "records", "batches")},
		{Keys: []string{"b"}, Intent: "batch", Help: "the batch of this row, with its fields and bytes", Hint: "bytes"},
		{Keys: []string{"p"}, Intent: "next-pair", Help: "compare the next two replicas", Hint: "next pair"},
		{Keys: []string{"+", "="}, Intent: "more-context", Help: "show more equal rows, around each difference", Hint: "more context"},
		{Keys: []string{"-"}, Intent: "less-context", Help: "show fewer equal rows, around each difference", Hint: "less context"},
	}...)
}

func (s *diffScreen) Start() ui.Task {
	s.src, s.window, s.readErr = nil, nil, nil
	w := s.Subject.Load()
	if s.Result != nil {
		return s.compare()
	}
	return w
}

func (s *diffScreen) Deliver(v any, ctl ui.Control) ui.Task {
	switch v := v.(type) {
	case *incident.Partition:
		s.Accept(v)
		return s.compare()
	case compared:
		if v.gen != s.gen {
			return nil
		}
		s.src = v.src
		to := s.src.from
		if len(s.src.hunks) == 0 {
			s.src.context = -1
		}
		if len(s.src.hunks) > 0 {
			h := s.worstHunk()
			to = s.src.hunks[h].from
		}
		if s.offset != nil {
			to, s.offset = *s.offset, nil
		}
		return s.load(to)
	case diffPart:
		if v.gen != s.gen {
			return nil
		}
		s.loading = false
		if v.err != nil {
			s.readErr = v.err
			return func(context.Context) any { return v.err } // the root shows it
		}
		s.join(v)
		return s.extend()
	}
	return nil
}

func (s *diffScreen) worstHunk() int {
	worst := 0
	for i := range s.src.hunks {
		if s.src.hunks[i].level > s.src.hunks[worst].level {
			worst = i
		}
	}
	return worst
}

func (s *diffScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if s.Result == nil {
		return nil
	}
	if in == "next-pair" {
		return s.nextPair(ctl)
	}
	if s.src == nil {
		return nil
	}
	by, _ := ui.Step(in, max(s.height-1, 1))
	s.to(s.cursor + by)
	switch in {
	case ui.Left:
		s.side = 0
	case ui.Right:
		s.side = 1
	case ui.NextPane, ui.PrevPane:
		s.side = 1 - s.side
	case ui.Top:
		return s.load(s.src.from)
	case ui.Bottom:
		return s.load(max(s.src.to-1, s.src.from))
	case ui.Next, ui.Previous:
		return s.jump(in == ui.Next, ctl)
	case "more-context", "less-context":
		return s.changeContext(in == "more-context", ctl)
	case "records":
		s.batches = !s.batches
		s.src.records = !s.batches
		return s.load(s.cursorOffset())
	case ui.Open:
		s.openRow(s.OpenRecords, ctl)
	case "batch":
		s.openRow(s.OpenBatch, ctl)
	}
	return s.extend()
}

// cursorOffset is the offset under the cursor.
func (s *diffScreen) cursorOffset() int64 {
	if s.cursor < len(s.window) {
		return s.window[s.cursor].at
	}
	return s.src.from
}

// jump goes to the next or the previous difference.
func (s *diffScreen) jump(forward bool, ctl ui.Control) ui.Task {
	at, h := s.cursorOffset(), -1
	inside := -1
	if s.cursor < len(s.window) {
		inside = s.window[s.cursor].hunk
	}
	for i := range s.src.hunks {
		x := &s.src.hunks[i]
		switch {
		case forward && x.from > at && i != inside:
			if h < 0 {
				h = i
			}
		case !forward && (x.from < at):
			h = i
		}
	}
	if h < 0 {
		ctl.Notify("no further difference in this direction")
		return nil
	}
	ctl.Notify("difference %d of %d", h+1, len(s.src.hunks))
	for i := range s.window {
		if r := &s.window[i]; r.hunk == h && (i == 0 || s.window[i-1].hunk != h) && (i > 0 || s.atStart) {
			s.to(i)
			return s.extend()
		}
	}
	return s.load(s.src.hunks[h].from)
}

var contextSizes = []int{0, 1, 3, 10, 50, -1}

func (s *diffScreen) changeContext(more bool, ctl ui.Control) ui.Task {
	i := max(slices.Index(contextSizes, s.src.context), 0)
	if more {
		i = min(i+1, len(contextSizes)-1)
	} else {
		i = max(i-1, 0)
	}
	s.src.context = contextSizes[i]
	if s.src.context < 0 {
		ctl.Notify("all equal rows are shown")
	} else {
		ctl.Notify("%d equal rows are shown around each difference", s.src.context)
	}
	return s.load(s.cursorOffset())
}

// nextPair goes through all pairs of copies that could be read.
func (s *diffScreen) nextPair(ctl ui.Control) ui.Task {
	var usable []int
	for i, c := range s.Result.Copies {
		if c.Err == nil && c.Log != nil {
			usable = append(usable, i)
		}
	}
	var pairs [][2]int
	for i := range usable {
		for k := i + 1; k < len(usable); k++ {
			pairs = append(pairs, [2]int{usable[i], usable[k]})
		}
	}
	if len(pairs) < 2 {
		ctl.Notify("there are no other replicas to compare")
		return nil
	}
	at := slices.IndexFunc(pairs, func(x [2]int) bool {
		return x == s.pair || x == [2]int{s.pair[1], s.pair[0]}
	})
	s.pair, s.brokers, s.log = pairs[(at+1)%len(pairs)], [2]string{}, ""
	ctl.Restart()
	return s.compare()
}

// openRow opens the row's batch or record on the chosen side, else on the other.
func (s *diffScreen) openRow(open func(*incident.Copy, int64, ui.Control), ctl ui.Control) {
	if s.cursor >= len(s.window) {
		return
	}
	r := &s.window[s.cursor]
	if r.fold() {
		ctl.Notify("equal rows are hidden here; press + to show more of them")
		return
	}
	side := s.side
	if !r.side[side].ok {
		side = 1 - side
	}
	open(s.Result.Copies[s.pair[side]], r.side[side].base, ctl)
}

func (s *diffScreen) Commands() []ui.Command {
	return []ui.Command{{Name: "goto", Args: "OFFSET", Help: "go to an offset", Run: func(arg string, _ ui.Control) (ui.Task, error) {
		n, err := strconv.ParseInt(strings.ReplaceAll(arg, ",", ""), 10, 64)
		if err != nil || s.src == nil {
			return nil, fmt.Errorf("%q is not an offset", arg)
		}
		if n < s.src.from || n >= s.src.to {
			return nil, fmt.Errorf("the two logs hold offsets %s", words.Span(s.src.from, s.src.to))
		}
		return s.load(n), nil
	}}}
}

func (s *diffScreen) Position() string {
	if s.src == nil || len(s.window) == 0 {
		return ""
	}
	if n, h := len(s.src.hunks), s.window[s.cursor].hunk; h >= 0 {
		return fmt.Sprintf("difference %d/%d", h+1, n)
	}
	return fmt.Sprintf("offset %d", s.cursorOffset())
}

// CopyText gives the selected row; its JSON is what both sides have.
func (s *diffScreen) CopyText(kind ui.CopyKind) (string, error) {
	if s.cursor >= len(s.window) {
		return "", ui.ErrNothingToCopy
	}
	r := &s.window[s.cursor]
	switch kind {
	case ui.CopyPath:
		return visible.Command(s.Session.Typed(s.Result.Copies[s.pair[s.side]].Dir)), nil
	case ui.CopyJSON:
		out := map[string]any{"partition": s.Result.Name, "offset": r.at}
		for i, x := range r.side {
			if x.ok {
				out["broker "+s.Result.Copies[s.pair[i]].Broker.Name] = map[string]any{"from": x.base, "to": x.last + 1, "leaderEpoch": x.epoch, "crc": fmt.Sprintf("0x%08x", x.sum), "records": x.records}
			}
		}
		return ui.JSONLine(out), nil
	case ui.CopyCell:
		return visible.Escape(itemText(&r.side[s.side])), nil
	}
	return visible.Escape(itemText(&r.side[0]) + "\t" + itemText(&r.side[1])), nil
}

// Save writes the differences of the pair.
func (s *diffScreen) Save(format string) (func(io.Writer) error, error) {
	if s.src == nil {
		return nil, fmt.Errorf("the replicas are not compared yet")
	}
	hunks := slices.Clone(s.src.hunks)
	r := &ui.Rows{Count: len(hunks), Columns: []ui.Column{
		ui.TextColumn("kind", 0, func(i int) string { return string(hunks[i].kind) }),
		ui.TextColumn("from", 0, func(i int) string { return ui.Itoa(hunks[i].from) }),
		ui.TextColumn("to", 0, func(i int) string { return ui.Itoa(hunks[i].to) }),
		ui.TextColumn("what", 0, func(i int) string { return hunks[i].text }),
	}}
	return r.Saver(format, nil), nil
}

func (s *diffScreen) Hints() []ui.KeyHint {
	return []ui.KeyHint{{Key: "enter", Text: "record"}, {Key: "tab", Text: "other side"}, {Key: "n", Text: "next"}}
}
