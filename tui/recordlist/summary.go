package recordlist

import (
	"slices"
	"strings"

	"kafsck/internal/words"
	"kafsck/records/stats"
	"kafsck/report/dumptext"
	"kafsck/report/statistics"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// summaryScreen shows what kafsck stats prints, for the records of a list: the facts of one topic above its top keys and
// producers, or a row for each of several topics.
type summaryScreen struct {
	*ui.Table
	subject
	counted   counted // its Result is nil until the count has ended
	running   bool
	topics    []*stats.Summary // those with records
	tops      []statistics.Top
	showsMore bool
	// facts scrolls if the window is too low for them.
	facts        ui.Scroller
	factsFocused bool
}

// SummaryKey binds = to the summary of all replicas in a scope.
func SummaryKey(w *state.Session, scope state.Scope) ui.Binding {
	return summaryKey(func() subject { return subject{session: w, scope: scope} })
}

func summaryKey(of func() subject) ui.Binding {
	return ui.Key("=", "stats", "top keys and other statistics, as kafsck stats prints them", func(ctl ui.Control) { ctl.Push(newSummary(of())) })
}

func newSummary(of subject) *summaryScreen {
	of.query.largest = false
	if of.area != nil {
		of.area = of.area.entire()
	}
	return &summaryScreen{Table: ui.NewTable(&ui.Rows{}, 0), subject: of}
}

func (s *summaryScreen) Title() string { return "stats" }

// Scope is that of the list.
func (s *summaryScreen) Scope() state.Scope { return s.scope }

// Command gives the search itself for a text, which stats cannot select by.
func (s *summaryScreen) Command() string {
	q := s.query
	if q.pattern != nil {
		verb, args := q.command(0)
		return s.commandOn(verb, append([]string{"-c"}, args...))
	}
	var args []string
	if condition := q.asCondition(""); condition != "" {
		args = []string{"--where", condition}
	}
	return s.commandOn("stats", args)
}

func (s *summaryScreen) Bindings() []ui.Binding {
	if len(s.topics) > 1 {
		return []ui.Binding{ui.Enter("open", "the summary of this topic")}
	}
	more := ui.Key("a", words.If(s.showsMore, "fewer", "more rows"), "more keys and producers, or fewer again", func(ctl ui.Control) {
		s.showsMore = !s.showsMore
		ctl.Run(s.show())
	})
	return []ui.Binding{ui.Enter("its records", "list only these records, of this key or producer"), more}
}

func (s *summaryScreen) Start() ui.Task {
	s.running = true
	s.counted, s.topics = counted{}, nil
	s.Reset(&ui.Rows{})
	if s.area != nil {
		return countTask(s.query, s.area.logs, nil)
	}
	return countTask(s.query, nil, partitionsIn(s.session, s.scope))
}

// Running reports whether Escape would stop the count.
func (s *summaryScreen) Running() bool { return s.running }

// Stop ends the count. Its figures so far would be those of the first logs, so none are shown.
func (s *summaryScreen) Stop(ctl ui.Control) {
	s.running = false
	ctl.Restart()
}

func (s *summaryScreen) Deliver(v any, _ ui.Control) ui.Task {
	s.running = false
	result, isCounted := v.(counted)
	if !isCounted {
		return nil
	}
	s.counted, s.topics = result, result.WithRecords()
	statistics.LargestFirst(s.topics)
	return s.show()
}

func (s *summaryScreen) style() statistics.Style {
	return statistics.Style{Values: dumptext.ValueAuto, Schemas: s.session.Decoders.Schemas, Full: s.showsMore}
}

func (s *summaryScreen) show() ui.Task {
	switch len(s.topics) {
	case 0:
		return nil
	case 1:
		s.tops = s.style().Tops(s.topics[0])
		return s.SetRows(topRows(s.tops, s.topics[0].Count))
	}
	return s.SetRows(summaryRows(s.topics, s.style()))
}

func topRows(tops []statistics.Top, all stats.Count) *ui.Rows {
	share := func(name string, whole int64, part func(int) int64) ui.Column {
		return ui.NumberColumn(name, func(n int64) string { return statistics.Share(n, whole) }, part)
	}
	records := func(i int) int64 { return tops[i].Records }
	bytes := func(i int) int64 { return tops[i].Bytes }
	return &ui.Rows{Count: len(tops), Columns: []ui.Column{
		ui.CountColumn("records", records), share("share", all.Records, records),
		ui.NumberColumn("bytes", ui.HumanBytes, bytes), share("byte share", all.Bytes, bytes),
		ui.TextColumn(statistics.TopsHeading, 200, func(i int) string { return tops[i].Label }).Growing(),
	}}
}

func summaryRows(topics []*stats.Summary, style statistics.Style) *ui.Rows {
	return &ui.Rows{Count: len(topics), JSON: func(i int) any { return style.TopicJSON(topics[i]) }, Columns: []ui.Column{
		ui.TextColumn("topic", 40, func(i int) string { return topics[i].Topic }),
		ui.CountColumn("records", func(i int) int64 { return topics[i].Records }),
		ui.NumberColumn("bytes", ui.HumanBytes, func(i int) int64 { return topics[i].Bytes }),
		ui.NumberColumn("on disk", ui.HumanBytes, func(i int) int64 { return topics[i].Batches.StoredBytes }),
		ui.CountColumn("keys", func(i int) int64 { return topics[i].DistinctKeys }).ShownAs(func(i int) string { return statistics.DistinctKeys(&topics[i].Sums) }),
		ui.CountColumn("tombstones", func(i int) int64 { return topics[i].Tombstones }),
	}}
}

func (s *summaryScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch {
	case len(s.topics) == 0:
		return nil
	case in.SwitchesPane():
		s.factsFocused = !s.factsFocused && len(s.topics) == 1
	case s.factsFocused && s.facts.Scroll(in):
		return nil
	case in != ui.Open || s.Row() < 0:
	case len(s.topics) > 1:
		ctl.Push(newSummary(s.inTopic(s.topics[s.Row()].Topic)))
	default:
		s.openTop(s.tops[s.Row()], ctl)
	}
	return s.Table.Handle(in, ctl)
}

// LeavePane returns from the facts to the table.
func (s *summaryScreen) LeavePane() (hadFocus bool) {
	hadFocus, s.factsFocused = s.factsFocused, false
	return hadFocus
}

func (s *summaryScreen) openTop(top statistics.Top, ctl ui.Control) {
	q, err := s.query.narrowedTo(top)
	if err != nil {
		ctl.Warn("%v", err)
		return
	}
	ctl.Push(newSearch(s.session, s.scope, q, s.area))
}

func (s *summaryScreen) View(w, h int, st *ui.Theme) string {
	what := words.Capital(s.where()) + words.Prefixed(", records ", s.query.phrase())
	headline := func(rest string) []string { return st.Headline(narrate.LevelNone, what+": "+rest, w, 2) }
	switch {
	case s.running:
		return ui.Stack(headline("counting …"))
	case s.counted.Result == nil:
		return ui.Stack(headline("the count was stopped. R begins it again."))
	}
	head := headline(words.If(len(s.topics) == 0, "no records.", statistics.Extent(&s.counted.Total)))
	head = slices.Concat(head, st.Unread(ui.CauseFirst(s.counted.unread), w), st.Flagged(narrate.LevelWarning, strings.Join(s.counted.doubts(), " "), w))
	if len(s.topics) == 0 {
		return ui.Stack(head)
	}
	const leastRows = 3
	head = head[:min(len(head), max(h-leastRows-2, 1))]
	if len(s.topics) == 1 {
		head = append(head, s.viewFacts(w, h-len(head)-leastRows, st)...)
	}
	return ui.Stack(head, s.ViewTable(w, max(h-len(head), 1), st))
}

// viewFacts draws as many of the facts as fit in h lines, with a line that sets them off from the table.
func (s *summaryScreen) viewFacts(w, h int, st *ui.Theme) (lines []string) {
	facts := statistics.Facts(s.topics[0], w)
	from, to := s.facts.Window(len(facts), max(h-1, 1))
	for _, line := range facts[from:to] {
		lines = append(lines, ui.Cut(line, w))
	}
	if to-from == len(facts) {
		return append(lines, "")
	}
	return append(lines, st.TitledRule(words.If(s.factsFocused, "tab: back to the table", "tab: scroll the facts"), "", s.factsFocused, w))
}
