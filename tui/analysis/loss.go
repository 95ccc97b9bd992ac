package analysis

import (
	"cmp"

	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/jsonline"
	"kafsck/tui/recordlist"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// lossScreen lists the lost ranges with their evidence. Without a leader it lists what each
// candidate would lose.
type lossScreen struct {
	state.PartitionList
	of *model.Candidacy // the candidate whose losses are shown; nil shows the partition's losses
}

// NewLoss lists what a partition has lost.
func NewLoss(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &lossScreen{PartitionList: state.NewPartitionList(w, r.Partition)}
}

func (s *lossScreen) Title() string {
	if s.of != nil {
		return "lost if " + s.of.Copy.Broker.Label() + " leads"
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
	keys := []ui.Binding{ui.Enter("records", "the records of this range")}
	if s.of == nil {
		keys = append(keys, s.SaveLost()...)
	}
	return append(keys, s.Links(nil, state.ToDiff, state.ToLeader, state.ToHistory)...)
}

func (s *lossScreen) Start() ui.Task {
	if s.of != nil { // the prediction has analysed the partition
		return s.show(s.Result)
	}
	return s.Load(s.show)
}

// show lists the losses of the candidate if there is one, otherwise those of the partition, otherwise those of every
// possible leader.
func (s *lossScreen) show(p *model.Partition) ui.Task {
	var list []listedLoss
	add := func(losses []model.Loss, leader *model.BrokerRef) {
		for i := range losses {
			list = append(list, listedLoss{&losses[i], leader})
		}
	}
	level, headline := s.Headline()
	if s.of != nil {
		add(s.of.Losses, &s.of.Copy.Broker)
		level = max(narrate.LevelOK, narrate.LevelLoss.When(s.of.LostAll() > 0))
		headline = words.Capital(narrate.IfLeads(p.Leadership, s.of)) + ": " + narrate.CandidateLoses(p.Topic, s.of.Losses) + "."
	} else if add(p.Losses, nil); list == nil {
		for _, c := range p.Candidates {
			add(c.Losses, &c.Leader)
		}
	}
	c := s.Headed(level, headline)
	c.Rows, c.Empty = lossRows(p, list), "No record is missing from the leader's log."
	c.Details = func(row int) narrate.Lines { return lossDetails(s.Session, p, list[row]) }
	c.Open = func(row int, ctl ui.Control) { s.openLost(list[row], ctl) }
	return s.Show(c)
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
				ctl.Push(recordlist.NewLost(s.Session, s.Session.ScopeOf(s.Index), *l.From))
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

// listedLoss is a loss, and the candidate whose election would cause it.
type listedLoss struct {
	loss  *model.Loss
	leads *model.BrokerRef // nil for the current leader
}

// severity is at most a warning for a loss that depends on who is elected.
func (x listedLoss) severity() narrate.Level {
	if x.leads != nil {
		return min(narrate.GradeLevel(x.loss.Committed), narrate.LevelWarning)
	}
	return narrate.GradeLevel(x.loss.Committed)
}

func lossRows(p *model.Partition, list []listedLoss) *ui.Rows {
	return &ui.Rows{
		Count:    len(list),
		Severity: func(i int) narrate.Level { return list[i].severity() },
		JSON:     func(i int) any { return lossJSON(p, list[i]) },
		Columns: []ui.Column{
			ui.TextColumn("offsets", 30, func(i int) string { return narrate.LossRange(list[i].loss) }).
				Valued(func(i int) any { return ui.OrNil(*cmp.Or(list[i].loss.From, new(int64(-1)))) }),
			ui.CountColumn("records", func(i int) int64 { return *list[i].loss.Records }).
				Unless(func(i int) bool { return list[i].loss.Records == nil }, "?"),
			ui.TextColumn("committed", 0, func(i int) string { return string(list[i].loss.Committed) }),
			ui.TextColumn("held by", 20, func(i int) string { return cmp.Or(state.BrokerNames(list[i].loss.HeldBy), "no input") }),
			ui.TextColumn("epochs", 16, func(i int) string {
				epochs, areCertain := list[i].loss.WrittenIn()
				return words.Join(epochs, " ") + words.When(len(epochs) > 0 && !areCertain, "?")
			}),
			ui.TextColumn("cause", 24, func(i int) string { return list[i].loss.Cause }),
			ui.TextColumn("acknowledged", 0, func(i int) string { return string(list[i].loss.Acknowledged) }),
			ui.TextColumn("if leads", 0, func(i int) string { return list[i].leads.Name }).Unless(func(i int) bool { return list[i].leads == nil }, ""),
			clockColumn("written", func(i int) int64 { return list[i].loss.FirstMs }),
		},
	}
}

// lossJSON returns the loss line of --json.
func lossJSON(p *model.Partition, x listedLoss) any {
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
func lossDetails(w *state.Session, p *model.Partition, x listedLoss) (d narrate.Lines) {
	l := x.loss
	if x.leads != nil {
		l = &narrate.Predicted([]model.Loss{*l})[0]
	}
	d.Add("records", narrate.LossLine(p.Topic, l)+words.If(l.Counts(), "", ": "+narrate.NeverCommitted))
	d = append(d, narrate.LossProof(l)...)
	d.Add("groups", l.GroupsUnknown)
	if verdict.BundleScope(w.Source.Incident.Case) == "" { // dump reads no bundles
		d.Add("next", narrate.DumpLoss(w.Typed, p, l))
	}
	return d
}
