package analysis

import (
	"cmp"
	"fmt"
	"strings"

	"kafsck/incident"
	"kafsck/internal/answer/jsonline"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// lossScreen lists the lost ranges with their evidence. Without a leader it lists what each
// candidate would lose.
type lossScreen struct {
	state.Subject
	ui.Split
	// of names the candidate whose losses are shown, nil: those of the partition.
	of   *incident.Candidacy
	list []listedLoss
}

// NewLoss lists what a partition has lost.
func NewLoss(w *state.Session, r state.ScreenRoute) ui.Screen {
	return newLossOf(state.Subject{Session: w, Index: r.Partition}, nil)
}

// newLossOf shows what a candidate leader would lose.
func newLossOf(a state.Subject, c *incident.Candidacy) ui.Screen {
	return &lossScreen{Subject: a, Split: ui.Split{Table: ui.NewTable(lossRows(nil, nil), 1)}, of: c}
}

func (s *lossScreen) Title() string {
	if s.of != nil {
		return "lost if broker " + s.of.Copy.Broker.Name + " leads"
	}
	return "loss"
}

func (s *lossScreen) Command() string {
	if s.of != nil {
		return s.CommandFor("predict", "leader")
	}
	return s.CommandFor("loss")
}

func (s *lossScreen) Bindings() []ui.Binding {
	links := s.Links(nil, state.ToDiff, state.ToLeader, state.ToHistory)
	if s.of == nil && s.Result != nil && s.Session.NoLostRecords(s.Session.ScopeOf(s.Index)) == nil {
		return append([]ui.Binding{state.SaveLostBinding}, links...)
	}
	return links
}

func (s *lossScreen) Start() ui.Task {
	if s.of == nil {
		if w := s.Load(); w != nil {
			return w
		}
	}
	return s.show()
}

// show lists the losses of the candidate, else of the partition, else of every possible leader.
func (s *lossScreen) show() ui.Task {
	s.list = nil
	add := func(losses []incident.Loss, leader *incident.BrokerRef) {
		for i := range losses {
			s.list = append(s.list, listedLoss{&losses[i], leader})
		}
	}
	if s.of != nil {
		add(s.of.Losses, &s.of.Copy.Broker)
	} else if add(s.Result.Losses, nil); s.list == nil {
		for _, c := range s.Result.Candidates {
			add(c.Losses, &c.Leader)
		}
	}
	return s.SetRows(lossRows(s.Result, s.list))
}

func (s *lossScreen) Deliver(v any, ctl ui.Control) ui.Task {
	if s.Accept(v) {
		return s.show()
	}
	return nil
}

func (s *lossScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if in == ui.Open && s.Row() >= 0 && s.Result != nil { // nil while it is read again
		s.openLost(s.list[s.Row()], ctl)
	}
	return s.Split.Handle(in, ctl)
}

// openLost lists the records of a loss, from a copy that has them.
func (s *lossScreen) openLost(x listedLoss, ctl ui.Control) {
	l := x.loss
	if l.From == nil {
		ctl.Warn("the offsets of this loss are unknown, so its records cannot be shown")
		return
	}
	for i := range l.Copies {
		if c := state.CopyOf(s.Result, &l.Copies[i]); c != nil {
			if x.leads == nil && l.Counts() {
				ctl.Open(state.LostRoute{Scope: s.Session.ScopeOf(s.Index), Offset: l.From})
			} else {
				s.OpenRecords(c, *l.From, ctl)
			}
			return
		}
	}
	switch {
	case len(l.Copies) > 0:
		ctl.Warn("the browser cannot open the copy that has these records: %s", visible.Escape(l.Copies[0].File))
	case len(l.AskFor) > 0:
		ctl.Warn("no input has these records; add the disk of %s, which may have them", narrate.BrokerIDs(l.AskFor))
	default:
		ctl.Warn("no copy among the inputs has these records")
	}
}

func (s *lossScreen) View(w, h int, st *ui.Theme) string {
	if s.Result == nil {
		return s.Waiting(w, st)
	}
	l, text := s.Subject.Headline()
	if s.of != nil {
		l, text = narrate.LevelLoss, words.Capital(narrate.IfLeads(s.Result.Leadership, s.of))+": "+narrate.CandidateLoses(s.Result.Topic, s.of.Losses)+"."
		if s.of.LostAll() == 0 {
			l = narrate.LevelOK
		}
	}
	head := s.Subject.Head(l, text, w, h, st)
	if s.Rows.Count == 0 {
		return ui.Stack(head, "", st.Dim.Render("No record is missing from the leader's log."))
	}
	return s.ViewSplit(head, func(i int) narrate.Lines { return lossDetails(s.Session, s.Result, s.list[i].loss) }, w, h, st)
}

// listedLoss is a loss, and the candidate under whom it would be one.
type listedLoss struct {
	loss  *incident.Loss
	leads *incident.BrokerRef // nil for the current leader
}

// severity is at most a warning for a loss that depends on who is elected.
func (x listedLoss) severity() narrate.Level {
	if x.leads != nil {
		return min(narrate.GradeLevel(x.loss.Committed), narrate.LevelWarning)
	}
	return narrate.GradeLevel(x.loss.Committed)
}

func lossRows(p *incident.Partition, list []listedLoss) *ui.Rows {
	return &ui.Rows{
		Count:    len(list),
		Severity: func(i int) narrate.Level { return list[i].severity() },
		JSON:     func(i int) any { return lossJSON(p, list[i]) },
		Columns: []ui.Column{
			ui.TextColumn("offsets", 30, func(i int) string { return narrate.LossRange(list[i].loss) }).
				Valued(func(i int) any { return ui.OrNil(*cmp.Or(list[i].loss.From, new(int64(-1)))) }),
			ui.NumberColumn("records", words.Comma, func(i int) int64 { return *list[i].loss.Records }).
				Unless(func(i int) bool { return list[i].loss.Records == nil }, "?"),
			ui.TextColumn("committed", 0, func(i int) string { return string(list[i].loss.Committed) }),
			ui.TextColumn("held by", 20, func(i int) string { return cmp.Or(brokerNames(list[i].loss.HeldBy), "no input") }),
			ui.TextColumn("epochs", 16, func(i int) string { return words.Join(list[i].loss.Epochs, " ") }),
			ui.TextColumn("cause", 24, func(i int) string { return list[i].loss.Cause }),
			ui.TextColumn("acknowledged", 0, func(i int) string { return string(list[i].loss.Acknowledged) }),
			ui.TextColumn("if leads", 0, func(i int) string { return list[i].leads.Name }).Unless(func(i int) bool { return list[i].leads == nil }, ""),
			clockColumn("written", func(i int) int64 { return list[i].loss.FirstMs }),
		},
	}
}

// lossJSON returns the loss line of --json.
func lossJSON(p *incident.Partition, x listedLoss) any {
	if x.leads != nil {
		return ui.Extended(jsonline.LossOf(p, x.loss, jsonline.BrokerOf(*x.leads)), map[string]any{"ifLeads": x.leads.Name})
	}
	var leader jsonline.BrokerID
	if p.Ruling.Leader != nil {
		leader = jsonline.BrokerOf(*p.Ruling.Leader)
	}
	return jsonline.LossOf(p, x.loss, leader)
}

// lossDetails returns the evidence for a loss, and the command that shows its records.
func lossDetails(w *state.Session, p *incident.Partition, l *incident.Loss) (d narrate.Lines) {
	d.Add("records", narrate.LossLine(p.Topic, l)+words.If(l.Counts(), "", ": "+narrate.NeverCommitted))
	d = append(d, narrate.LossProof(l, false)...)
	d.Add("groups", l.GroupsUnknown)
	d.Add("next", narrate.DumpLoss(w.Typed, p, l))
	return d
}

func (s *lossScreen) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "enter", Text: "records"}} }

// brokerNames joins the names of brokers.
func brokerNames(list []incident.BrokerRef) string {
	var items []string
	for i, b := range list {
		if i == 6 {
			items = append(items, fmt.Sprintf("%d more", len(list)-i))
			break
		}
		items = append(items, b.Name)
	}
	return strings.Join(items, ", ")
}
