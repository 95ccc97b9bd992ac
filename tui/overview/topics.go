package overview

import (
	"cmp"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/tui/batches"
	"kafsck/tui/recordlist"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// topicsScreen is the first screen: the verdict, what to do now, and a row for each topic. It owns
// the tasks that open and analyse the inputs.
type topicsScreen struct {
	*ui.Table
	w      *state.Session
	topics []*state.Topic
	// place is the one from the command line, until the user has chosen its topic.
	place state.Place
}

// NewTopics returns the first screen.
func NewTopics(w *state.Session) ui.Screen {
	s := &topicsScreen{w: w, Table: ui.NewTable(topicRows(w, nil), 1)}
	s.SortDescending(1) // worst first
	return s
}

func (s *topicsScreen) Title() string   { return "topics" }
func (s *topicsScreen) Command() string { return s.w.Command("") }

func (s *topicsScreen) selected() *state.Topic {
	if s.Row() < 0 {
		return nil
	}
	return s.topics[s.Row()]
}

// Partition returns the worst partition of the selected topic.
func (s *topicsScreen) Partition() int {
	if t := s.selected(); t != nil {
		return t.Worst
	}
	return -1
}

// Scope is the selected topic.
func (s *topicsScreen) Scope() state.Scope {
	if t := s.selected(); t != nil {
		return state.Scope{Topic: t.Name, Partition: -1}
	}
	return state.Everything
}

// SaveOffer covers all topics, as the verdict on this screen does.
func (s *topicsScreen) SaveOffer() (state.SaveOffer, error) { return s.w.OfferLost(state.Everything) }

func (s *topicsScreen) Bindings() []ui.Binding {
	if s.w.Source == nil {
		return []ui.Binding{state.VerdictBinding.WithHint("verdict")}
	}
	keys := []ui.Binding{{Keys: []string{"enter"}, Hint: "open", Help: "the partitions in the metadata", Route: state.MetadataBinding.Route}, batches.MetadataKey(s.w)}
	if t := s.selected(); len(s.topics) > 0 {
		keys = append(recordKeys(s.Scope().Topic, t != nil && t.Recoverable && s.place == state.Place{}, s.w.Recoverable(), s.openRecords),
			ui.Key("p", "all partitions", "the partitions of all topics", func(ctl ui.Control) { ctl.Push(NewPartitions(s.w, state.Everything)) }))
	}
	keys = append(keys, state.VerdictBinding.WithHint("verdict"))
	if !slices.ContainsFunc(keys, func(b ui.Binding) bool { return b.Intent == state.GroupsBinding.Intent }) {
		keys = append(keys, state.GroupsBinding.WithHint("groups"))
	}
	keys = append(keys, state.MetadataBinding.WithHint("metadata"))
	if s.selected() != nil {
		keys = append(keys, recordlist.SummaryKey(s.w, s.Scope()))
	}
	return keys
}

// recordKeys returns the keys that lead from a topic or a partition to records.
func recordKeys(topic string, selectedIsLost, anyIsLost bool, openRecords func(ui.Control)) []ui.Binding {
	keys := []ui.Binding{
		ui.Enter("open", "open the selected row"),
		ui.Key("r", words.If(selectedIsLost, "lost records", "records"), "the lost records; if there are none, all records", openRecords),
	}
	keys = append(keys, state.SummaryKeys(topic)...)
	keys = append(keys, state.FindKeyBinding)
	if anyIsLost {
		keys = append(keys, state.SaveLostBinding)
	}
	return keys
}

// Start opens the inputs; later it only analyses them again.
func (s *topicsScreen) Start() ui.Task {
	task := s.w.Load()
	s.topics = s.w.Topics()
	s.ReplaceRows(topicRows(s.w, s.topics))
	return task
}

func (s *topicsScreen) Deliver(v any, ctl ui.Control) ui.Task {
	ctl.Run(s.w.Apply(v))
	if _, opened := v.(*state.OpenedCase); opened {
		s.openFirst(ctl)
	}
	ctl.Changed()
	s.topics = s.w.Topics()
	return s.SetRows(topicRows(s.w, s.topics))
}

func (s *topicsScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	switch t := s.selected(); {
	case in != ui.Open || t == nil:
	case len(t.Partitions) == 1:
		ctl.Open(state.ScreenRoute{Screen: state.ToPartition, Partition: t.Worst})
	default:
		ctl.Push(NewPartitions(s.w, s.Scope()))
	}
	return s.Table.Handle(in, ctl)
}

func (s *topicsScreen) openRecords(ctl ui.Control) {
	switch t := s.selected(); {
	case t == nil:
	case t.Recoverable && s.place == state.Place{}:
		ctl.Push(recordlist.NewLost(s.w, s.Scope(), -1))
	default:
		recordlist.OpenTopic(s.w, t, s.place, ctl)
		s.place = state.Place{}
	}
}

// openFirst opens the records at once if the inputs are one log, or if the user has given a place in one topic.
func (s *topicsScreen) openFirst(ctl ui.Control) {
	at := s.w.Source.Place
	log := batches.MainLog(s.w.SingleDirectory())
	topics := s.w.Topics()
	if ofUsers := lists.Without(topics, func(t *state.Topic) bool { return verdict.IsInternal(t.Name) }); len(ofUsers) > 0 {
		topics = ofUsers
	}
	switch {
	case log != nil:
		recordlist.OpenLog(s.w, log, at, ctl)
	case at == state.Place{}:
	case len(topics) == 1:
		recordlist.OpenTopic(s.w, topics[0], at, ctl)
	case len(topics) == 0:
		ctl.Warn("no topic is among the inputs, so the place was not used")
	default:
		s.place = at
		ctl.Notify("choose a topic; r opens it at the place that you gave")
	}
}

func (s *topicsScreen) View(w, h int, st *ui.Theme) string {
	if s.w.Source == nil {
		return ui.Stack(shortened(s.statements(w, st), h, w, st))
	}
	var notes []string
	for _, l := range s.w.ScopeNote() {
		notes = append(notes, st.Flagged(l.Level, l.Text, w)...)
	}
	notes = shortened(notes, max(h/4, 1), w, st)
	lines := s.verdictLines(w, st)
	room := h - len(lines) - len(notes)
	switch {
	case len(s.topics) == 0:
		return ui.Stack(append(lines, notes...), "", st.Dim.Render(ui.Cut("No topic is among the inputs. r lists the metadata log, and M its partitions.", w)))
	case h < 16:
		return ui.Stack(append(lines, s.ViewTable(w, max(room, 1), st)), notes...)
	}
	if len(lines) < verdictRows {
		lines = append(lines, "")
	}
	room = h - len(lines) - len(notes) - 1
	table := ui.Box(strings.Split(s.viewTopics(w, room, h >= largeHeight, st), "\n"), w, room)
	return ui.Stack(slices.Concat(lines, table, notes), st.Dim.Render(ui.Cut(s.extent(w), w)))
}

// extent summarises the size of the inputs. If there is room, it also explains the symbol for notes, which appears
// beside an OK.
func (s *topicsScreen) extent(w int) string {
	brokers, controllers := s.w.Nodes()
	parts := []string{words.Count(brokers, "broker", "brokers")}
	if controllers > 0 {
		parts = append(parts, words.Count(controllers, "controller", "controllers"))
	}
	parts = append(parts, words.Partitions(len(s.w.Refs)), ui.HumanBytes(s.w.BytesRead())+" read")
	text := strings.Join(parts, " · ")
	explained := narrate.LevelNote.Symbol() + " = harmless notes · " + text
	hasNotes := slices.ContainsFunc(s.topics, func(t *state.Topic) bool { return t.Level == narrate.LevelNote })
	return words.If(hasNotes && ui.Width(explained) <= w, explained, text)
}

func topicRows(w *state.Session, topics []*state.Topic) *ui.Rows {
	pending := func(i int) bool { return topics[i].Analysed == 0 }
	nothingLost := func(i int) bool { return topics[i].Missing.Class == verdict.OK }
	severity := func(i int) narrate.Level { return topics[i].Level }
	worst := worstColumn(func(i int) standing {
		return standing{topics[i].Class, topics[i].Missing, topics[i].Unread, topics[i].Deleted}
	}, severity, pending)
	columns := slices.Concat([]ui.Column{ui.TextColumn("topic", 40, func(i int) string { return topics[i].Name }), worst},
		ui.AllUnless(nothingLost, "",
			lostColumn(func(i int) state.Part { return topics[i].Missing }),
			ui.CountColumn("recoverable", func(i int) int64 { return topics[i].Missing.Totals.Recoverable.Records }).
				ShownAs(func(i int) string { return topics[i].Missing.Totals.Recoverable.Cell() }),
			ui.TextColumn("holds", 20, func(i int) string { return brokersCell(topics[i].Holders) }),
			ui.TextColumn("lacks", 20, func(i int) string {
				return words.If(len(topics[i].Holders) == 0, "all", brokersCell(topics[i].Lacking))
			})),
		[]ui.Column{
			ui.CountColumn("partitions", func(i int) int { return len(topics[i].Partitions) }),
			ui.NumberColumn("size", ui.HumanBytes, func(i int) int64 { return topics[i].Bytes }).Unless(pending, "…"),
		})
	if !slices.ContainsFunc(topics, func(t *state.Topic) bool { return t.Missing.Class != verdict.OK }) {
		columns = slices.Delete(columns, 4, 6)
	}
	// The column "lost" has room for only one kind of missing records.
	alsoAtRisk := func(t *state.Topic) bool { return t.Missing.Class > verdict.AtRisk && t.AtRisk.Ranges > 0 }
	if slices.ContainsFunc(topics, alsoAtRisk) {
		columns = slices.Insert(columns, 4, ui.CountColumn("at risk", func(i int) int64 { return topics[i].AtRisk.Records }).
			ShownAs(func(i int) string { return topics[i].AtRisk.Cell() }).Unless(func(i int) bool { return !alsoAtRisk(topics[i]) }, ""))
	}
	path := func(i int) string { return directoriesOf(w, topics[i].Partitions...) }
	return &ui.Rows{Count: len(topics), Columns: columns, Severity: severity, Path: path, JSON: func(i int) any {
		t := topics[i]
		return map[string]any{
			"topic": t.Name, "partitions": len(t.Partitions), "pending": t.Analysed < len(t.Partitions), "worst": t.Level.Word(), "verdict": t.Class.String(),
			"lost": t.Missing.Totals.Committed.All(), "maybeLost": t.Missing.Totals.Unproven.All(), "recoverable": t.Missing.Totals.Recoverable.All(), "bytes": t.Bytes,
		}
	}}
}

// brokersCell names brokers briefly: "brokers 1, 3".
func brokersCell(brokers []model.BrokerRef) string {
	return cmp.Or(words.Prefixed(words.Plural(len(brokers), "broker ", "brokers "), state.BrokerNames(brokers)), "none")
}
