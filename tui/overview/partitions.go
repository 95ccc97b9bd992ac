package overview

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/incident/reader"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/report/jsonline"
	"kafsck/tui/recordlist"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// partitionsScreen lists the partitions of a topic, or of all topics, with a column for each broker.
type partitionsScreen struct {
	*ui.List
	w       *state.Session
	scope   state.Scope
	indexes []int
	missing verdict.Totals
}

// NewPartitions lists the partitions in a scope, worst first.
func NewPartitions(w *state.Session, scope state.Scope) ui.Screen {
	s := &partitionsScreen{w: w, scope: scope, indexes: w.Indexes(scope), List: ui.NewList(1)}
	s.SortDescending(1)
	return s
}

func (s *partitionsScreen) Title() string {
	return words.If(s.scope == state.Everything, "partitions", s.scope.Topic)
}
func (s *partitionsScreen) Command() string { return s.w.Command("", s.w.Flags(s.scope)...) }
func (s *partitionsScreen) Start() ui.Task  { return nil }

// Refresh shows what has been analysed since the last call.
func (s *partitionsScreen) Refresh(ui.Control) ui.Task {
	c := ui.Content{Rows: partitionRows(s.w, s.indexes), Notes: s.w.ScopeNote()}
	c.Open = func(row int, ctl ui.Control) {
		ctl.Open(state.ScreenRoute{Screen: state.ToPartition, Partition: s.indexes[row]})
	}
	name, all := words.Capital(s.w.Describe(s.scope)), words.Partitions(len(s.indexes))
	if s.missing = s.w.Missing(s.scope); s.missing.Partitions > 0 {
		c.Headlines.At(narrate.LevelLoss, "", fmt.Sprintf("%s: the leaders lack %s in %s of %s.", name, s.w.DescribeMissing(s.scope), words.Comma(s.missing.Partitions), all))
		c.Headlines.Add("", "The column of each broker shows how many of them it has.")
	} else {
		c.Headlines.Add("", name+": "+all+".")
	}
	return s.Show(c)
}

func (s *partitionsScreen) Partition() int {
	if s.Row() < 0 {
		return -1
	}
	return s.indexes[s.Row()]
}

// Scope is the topic of the list or, in the list of all topics, that of the selected partition.
func (s *partitionsScreen) Scope() state.Scope {
	if index := s.Partition(); s.scope == state.Everything && index >= 0 {
		return state.Scope{Topic: s.w.Refs[index].Topic, Partition: -1}
	}
	return s.scope
}

// SaveOffer covers the partitions that are listed.
func (s *partitionsScreen) SaveOffer() (state.SaveOffer, error) { return s.w.OfferLost(s.scope) }

func (s *partitionsScreen) selectedIsLost() bool {
	index := s.Partition()
	return index >= 0 && s.w.Summaries[index] != nil && len(s.w.Summaries[index].LostRanges) > 0
}

func (s *partitionsScreen) Bindings() []ui.Binding {
	keys := recordKeys(s.Scope().Topic, s.selectedIsLost(), s.missing.Recoverable.Ranges > 0, s.openRecords)
	if index := s.Partition(); index >= 0 {
		keys = append(keys, recordlist.SummaryKey(s.w, s.w.ScopeOf(index)))
	}
	return keys
}

func (s *partitionsScreen) openRecords(ctl ui.Control) {
	if index := s.Partition(); s.selectedIsLost() {
		ctl.Push(recordlist.NewLost(s.w, s.w.ScopeOf(index), -1))
	} else if index >= 0 {
		s.w.OpenLeader(index, -1, ctl)
	}
}

// directoriesOf returns the directories of some partitions, quoted for a shell.
func directoriesOf(w *state.Session, partitions ...int) string {
	var dirs []string
	for _, index := range partitions {
		for _, p := range w.DirsOf(w.Refs[index]) {
			dirs = append(dirs, p.Dir)
		}
	}
	return w.Quoted(dirs...)
}

// standing holds the data for the "worst" column of a topic or a partition.
type standing struct {
	class   verdict.Class
	missing state.Part
	unread  int64 // bytes that a quick reading left out
	deleted bool
}

// colour is that of the class, which notes do not change. Green is only for a topic that exists and was read in full.
func (s standing) colour() narrate.Level {
	hasReservation := s.class == verdict.OK && (s.deleted || s.unread > 0)
	return narrate.ClassLevel(s.class).When(!hasReservation)
}

// worstColumn shows the name of the verdict class. It sorts by class, and then by the number of lost records.
func worstColumn(of func(row int) standing, level func(row int) narrate.Level, pending func(row int) bool) ui.Column {
	column := ui.TextColumn("worst", 0, func(i int) string {
		s := of(i)
		if s.class == verdict.OK && s.deleted {
			return "DELETED"
		}
		return words.If(s.class == verdict.OK && s.unread > 0, "QUICK ", "") + s.class.Word()
	}).Valued(func(i int) any { return level(i) }).Unless(pending, "…").Coloured(func(i int) narrate.Level {
		if pending(i) {
			return narrate.LevelNone
		}
		return of(i).colour()
	})
	column.SortKey = func(i int) any {
		if pending(i) {
			return nil
		}
		const recordBits = 56
		s := of(i)
		if s.class == verdict.OK && s.deleted {
			return int64(1) // above the topics that are intact
		}
		return int64(s.class)<<recordBits | min(s.missing.Totals.Lost().Records, 1<<recordBits-1)
	}
	return column
}

// lostColumn counts missing records as the text verdict does, and labels those that are only at risk or are repairable.
func lostColumn(of func(row int) state.Part) ui.Column {
	return ui.CountColumn("lost", func(i int) int64 { return of(i).Totals.Lost().Records }).ShownAs(func(i int) string {
		part := of(i)
		lost := part.Totals.Lost()
		switch {
		case part.Class == verdict.AtRisk:
			return lost.Cell() + " at risk"
		case part.Class == verdict.Repairable:
			return lost.Cell() + " repairable"
		case part.Class == verdict.MaybeLost && lost.All() > 0:
			return lost.Cell() + "?"
		}
		return lost.Cell()
	}).Coloured(func(i int) narrate.Level { return narrate.ClassLevel(of(i).Class).When(of(i).Class != verdict.OK) })
}

// fewBrokers is the largest number of brokers whose columns still have room for words.
const fewBrokers = 8

// partitionRows lists partitions with what is known of them so far.
func partitionRows(w *state.Session, indexes []int) *ui.Rows {
	all, parts, present := w.Refs, make([]*state.Summary, len(indexes)), map[model.BrokerRef]bool{}
	ref := func(i int) *reader.Ref { return &all[indexes[i]] }
	for i, index := range indexes {
		parts[i] = w.Summaries[index] // summaries are replaced, never changed
		for _, b := range ref(i).Brokers {
			present[b] = true
		}
	}
	pending := func(i int) bool { return parts[i] == nil }
	severity := func(i int) narrate.Level {
		if pending(i) {
			return narrate.LevelNone
		}
		return parts[i].Worst
	}
	columns := []ui.Column{
		ui.TextColumn("partition", 60, func(i int) string { return ref(i).Name }),
		worstColumn(func(i int) standing {
			return standing{parts[i].Class, parts[i].Missing(), parts[i].Unread, parts[i].Deleted}
		}, severity, pending),
	}
	lost := []ui.Column{
		lostColumn(func(i int) state.Part { return parts[i].Missing() }).Unless(func(i int) bool { return parts[i].Missing().Class == verdict.OK }, ""),
	}
	if slices.ContainsFunc(parts, func(s *state.Summary) bool { return s != nil && s.Offsets != "" }) {
		lost = append(lost, ui.TextColumn("offsets", 0, func(i int) string { return parts[i].Offsets }).Unless(pending, ""))
	}
	var replicas []ui.Column
	for _, b := range w.Brokers {
		if present[b] {
			replicas = append(replicas, replicaColumn(b, parts, len(present) <= fewBrokers).
				Unless(func(i int) bool { return pending(i) && slices.Contains(ref(i).Brokers, b) }, "…"))
		}
	}
	extent := ui.AllUnless(pending, "…",
		ui.TextColumn("leader", 0, func(i int) string { return parts[i].Leader }).ShownAs(func(i int) string { return leaderCell(parts[i]) }),
		ui.OptionalColumn("log end", ui.Itoa, "?", func(i int) int64 { return parts[i].To }),
		ui.NumberColumn("size", ui.HumanBytes, func(i int) int64 { return parts[i].Bytes }),
	)
	// A narrow window has no room for all columns. Losses and replicas come first only if something is wrong.
	if slices.ContainsFunc(parts, needsAttention) {
		columns = slices.Concat(columns, lost, replicas, extent)
	} else {
		columns = slices.Concat(columns, extent, replicas, lost)
	}
	columns = append(columns, ui.NumberColumn("findings", ui.BlankIfZero(words.Comma), func(i int) int { return parts[i].Findings }).Unless(pending, "…"))
	columns = append(columns, ui.TextColumn("topic id", 22, func(i int) string { return ref(i).TopicID }))
	return &ui.Rows{
		Count: len(indexes), Columns: columns, Severity: severity,
		JSON: func(i int) any { return summaryJSON(ref(i), parts[i]) },
		Path: func(i int) string { return directoriesOf(w, indexes[i]) },
	}
}

// needsAttention reports whether a partition, or one of its replicas, has more than notes.
func needsAttention(s *state.Summary) bool {
	isUnusual := func(c state.BrokerCell) bool { return c.Level > narrate.LevelNote || c.State != replica.Live }
	return s != nil && (s.Worst > narrate.LevelNote || slices.ContainsFunc(s.Cells, isUnusual))
}

// replicaColumn shows the state of each partition on one broker.
func replicaColumn(b model.BrokerRef, parts []*state.Summary, wide bool) ui.Column {
	levelAt := func(i int) narrate.Level {
		if c := parts[i].Cell(b.Name); c != nil {
			return c.Level
		}
		return narrate.LevelNone
	}
	lagAt := func(i int) int64 {
		lag, _ := parts[i].Lag(parts[i].Cell(b.Name))
		return lag
	}
	colour := func(i int) narrate.Level {
		if l := levelAt(i); l == narrate.LevelNone || l.Fault() {
			return l
		}
		return narrate.LevelNote.When(lagAt(i) > 0)
	}
	col := ui.TextColumn(words.If(wide && b.Known, "broker ", "")+b.Name, 32, func(i int) string {
		c := parts[i].Cell(b.Name)
		return strings.TrimSpace(replicaCell(parts[i], c, wide) + words.If(c.State == replica.Live, "", " ("+string(c.State)+")"))
	}).Valued(func(i int) any { return levelAt(i) }).Coloured(colour)
	col.SortKey = func(i int) any {
		if levelAt(i) == narrate.LevelNone {
			return nil
		}
		const lagBits = 56
		return int64(levelAt(i))<<lagBits | min(lagAt(i), 1<<lagBits-1)
	}
	col.Quiet = true
	return col.Unless(func(i int) bool { return levelAt(i) == narrate.LevelNone }, "")
}

// replicaCell says how many of the missing records a broker has, or else its replica's fault or position. It avoids the
// letter of a loss, because L beside a broker reads as "leader".
func replicaCell(s *state.Summary, c *state.BrokerCell, wide bool) string {
	missing := s.Missing().Totals.Lost()
	fault := words.If(c.Level == narrate.LevelDamage || c.Level == narrate.LevelUnread, c.Level.Symbol()+" ", "")
	held := verdict.Count{Records: c.Held, About: missing.About && c.Held > 0}.Cell()
	switch {
	case c.Holding == state.NothingLost && c.Level == narrate.LevelLoss:
		return c.Level.Word()
	case c.Holding == state.NothingLost && c.Level.Fault():
		return c.Level.Symbol() + words.When(wide, " "+c.Level.Word())
	case c.Holding == state.NothingLost:
		return positionCell(s, c, wide)
	case !wide:
		return fault + held
	case c.Holding == state.Lacks:
		return fault + "has none"
	}
	return fault + "has " + held + " of " + missing.Cell()
}

// positionCell gives the lag of a replica or, if that is not known, its log end.
func positionCell(s *state.Summary, c *state.BrokerCell, wide bool) string {
	lag, isKnown := s.Lag(c)
	switch {
	case !c.HasLog:
		return words.When(c.State == replica.Live, "no log")
	case !isKnown:
		return "end " + ui.Itoa(c.End)
	case lag == 0 && !wide:
		return narrate.LevelOK.Symbol()
	}
	return "lag " + words.Comma(lag)
}

func leaderCell(s *state.Summary) string {
	return words.If(s.Leader == "", "none", s.Leader+words.If(s.Guess, " (guess)", ""))
}

func summaryJSON(ref *reader.Ref, s *state.Summary) any {
	if s == nil {
		return map[string]any{"partition": ref.Name, "topicId": jsonline.Text(ref.TopicID), "pending": true}
	}
	brokers := map[string]string{}
	for _, c := range s.Cells {
		brokers[c.Broker.Name] = c.Level.Word()
	}
	missing := s.Missing().Totals
	return map[string]any{
		"partition": ref.Name, "topicId": jsonline.Text(ref.TopicID), "worst": s.Worst.Word(), "judged": s.Judged, "bytes": s.Bytes,
		"leader": jsonline.Text(s.Leader), "logEndOffset": ui.OrNil(s.To), "lost": missing.Committed.All(), "maybeLost": missing.Unproven.All(),
		"verdict": s.Class.String(), "brokers": brokers, "offsets": jsonline.Text(s.Offsets),
	}
}
