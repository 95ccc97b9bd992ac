package analysis

import (
	"context"
	"fmt"
	"strings"

	"kafsck/broker"
	"kafsck/epoch"
	"kafsck/incident"
	"kafsck/internal/narrate"
	"kafsck/internal/verdict"
	"kafsck/internal/words"
	"kafsck/repair"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// leadersScreen lists each live replica as leader, best first; below what every follower
// does then, and what is lost. It only predicts.
type leadersScreen struct {
	state.Subject
	ui.Split
	release broker.Version // that it was predicted for, as world.kafka
}

// NewLeaders predicts what happens with each replica as leader.
func NewLeaders(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &leadersScreen{Subject: state.Subject{Session: w, Index: r.Partition}, Split: ui.Split{Table: ui.NewTable(leaderRows(&incident.Partition{}), 1)}}
}

// leaderOptions asks for a prediction of each replica as leader, as "predict leader" does.
func leaderOptions(w *state.Session) func(*incident.Options) {
	release, given := w.Release()
	return func(o *incident.Options) {
		o.Leadership = &incident.LeaderOptions{
			Version:      release,
			VersionGiven: given,
			Regenerate: func(ctx context.Context, p *incident.Partition, c *incident.Copy) (epoch.Cache, error) {
				plan, err := repair.PlanEpochs(ctx, p, c, repair.EpochOptions{})
				if err != nil {
					return nil, err
				}
				return plan.Cache(), nil
			},
		}
	}
}

func (s *leadersScreen) Title() string { return "candidate leaders" + s.Session.ReleaseCrumb() }
func (s *leadersScreen) Command() string {
	return s.CommandFor("predict", s.Session.ReleaseFlag("leader")...)
}

func (s *leadersScreen) Start() ui.Task {
	s.release, s.Options = s.Session.Kafka, leaderOptions(s.Session)
	return s.Load()
}

// Refresh predicts again for another release.
func (s *leadersScreen) Refresh(ctl ui.Control) ui.Task {
	if s.release == s.Session.Kafka {
		return nil
	}
	ctl.Restart()
	return s.Start()
}

func (s *leadersScreen) Bindings() []ui.Binding { return s.Links(nil, state.ToHistory, state.ToStart) }

func (s *leadersScreen) Deliver(v any, ctl ui.Control) ui.Task {
	if s.Accept(v) {
		return s.SetRows(leaderRows(s.Result))
	}
	return nil
}

func (s *leadersScreen) Handle(in ui.Intent, ctl ui.Control) ui.Task {
	if in == ui.Open && s.Row() >= 0 && s.Result != nil { // nil while it is predicted again
		if c := &s.Result.Leadership.Candidates[s.Row()]; len(c.Losses) == 0 {
			ctl.Notify("broker %s as leader loses nothing that any copy here holds", c.Copy.Broker.Name)
		} else {
			ctl.Push(newLossOf(s.Subject, c))
		}
	}
	return s.Split.Handle(in, ctl)
}

func (s *leadersScreen) View(w, h int, st *ui.Theme) string {
	if s.Result == nil {
		return s.Waiting(w, st)
	}
	l, text := leaderVerdict(s.Result)
	head := s.Subject.Head(l, text, w, h, st)
	if s.Rows.Count == 0 {
		return strings.Join(head, "\n")
	}
	return s.ViewSplit(head, func(i int) narrate.Lines { return candidateDetails(s.Result, &s.Result.Leadership.Candidates[i]) }, w, h, st)
}

// leaderVerdict says who should lead, in a sentence or two.
func leaderVerdict(p *incident.Partition) (narrate.Level, string) {
	level, text := bestLeader(p)
	if n := len(p.Errors); n > 0 && p.Leadership != nil {
		left := words.Count(n, "path", "paths") + " could not be read, and what is there may say otherwise."
		if rest, ok := strings.CutPrefix(text, "OK: "); ok {
			return narrate.LevelUnread, "NOT KNOWN: " + left + " By what was read, " + rest
		}
		text += " NOT READ: " + left
	}
	return level, text
}

func bestLeader(p *incident.Partition) (narrate.Level, string) {
	l := p.Leadership
	if l == nil {
		if p.Ruling.Removed {
			return narrate.LevelNote, "The topic was deleted: nobody will lead it."
		}
		return narrate.LevelUnread, "NOT KNOWN: a copy could not be read, so nothing is predicted."
	}
	best := l.Recommended()
	tail := fmt.Sprintf(" Predicted for Kafka %s, each replica as it stands after its start.", l.Version)
	for i := range l.Absent {
		if a := &l.Absent[i]; a.Better() {
			tail = fmt.Sprintf(" Broker %d, not among the inputs, may hold records that no copy here has.", a.Broker) + tail
			break
		}
	}
	if len(l.Absent) > 0 {
		var ids []int32
		for i := range l.Absent {
			ids = append(ids, l.Absent[i].Broker)
		}
		tail += fmt.Sprintf(" What brokers %s hold is not known: no live replica of theirs is here.", idsText(ids))
	}
	v := verdict.ChooseLeader(p)
	if anyway := verdict.Total(p.Topic, verdict.LostAnyway(p)); anyway.Partitions > 0 {
		tail = " Already lost, whoever leads: " + anyway.Phrase() + "." + tail
	}
	switch {
	case v.Class == verdict.LeaderNone:
		return narrate.LevelDamage, v.Class.Word() + ": no replica among these inputs starts." + tail
	case v.Class == verdict.LeaderUnsafe, v.Class == verdict.LeaderUnproven:
		how := "it leaves a transaction open"
		if v.Lost.Partitions > 0 {
			how = "it loses " + v.Lost.Phrase()
		}
		return narrate.LevelLoss, fmt.Sprintf("%s: least loss under broker %s: %s%s.%s", v.Class.Word(), best.Copy.Broker.Name, how, electionText(l), tail)
	case v.Incomplete:
		return narrate.LevelWarning, fmt.Sprintf("NOT KNOWN whether broker %s is the best leader.%s", best.Copy.Broker.Name, tail)
	case v.RepairFirst:
		return narrate.LevelWarning, fmt.Sprintf("REPAIR FIRST: broker %s loses nothing, but does not start with its leader-epoch-checkpoint.%s", best.Copy.Broker.Name, tail)
	case v.Forked:
		return narrate.LevelWarning, fmt.Sprintf("FORKED: under broker %s a follower keeps different records, and Kafka never corrects that.%s", best.Copy.Broker.Name, tail)
	case v.EpochsMatter:
		return narrate.LevelWarning, "EPOCHS: with regenerated epoch files a follower would truncate elsewhere." + tail
	case l.Best > 1 && l.Best == len(l.Candidates):
		return narrate.LevelOK, "OK: any of these may lead; none loses what any copy here holds and was committed, or may have been." + tail
	}
	return narrate.LevelOK, fmt.Sprintf("OK: broker %s loses nothing that any copy here holds and that was committed, or may have been%s.%s", best.Copy.Broker.Name, electionText(l), tail)
}

// electionText says how the recommended one becomes leader.
func electionText(l *incident.Leadership) string {
	switch l.Election() {
	case incident.NoElection:
		return "; it leads now"
	case incident.Automatic:
		return "; it is elected by itself once it is up"
	case incident.Preferred:
		return "; another leads now, and it is in the ISR"
	case incident.Unclean:
		if !l.Known {
			return "; whether it may be elected cleanly is not known without metadata"
		}
		return "; it is in neither ISR nor ELR, so that its election is an unclean one"
	}
	return ""
}

func (s *leadersScreen) Hints() []ui.KeyHint { return []ui.KeyHint{{Key: "enter", Text: "what it loses"}} }
