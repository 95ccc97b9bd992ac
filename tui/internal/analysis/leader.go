package analysis

import (
	"context"
	"strings"

	"kafsck/broker"
	"kafsck/epoch"
	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/repair"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

// leadersScreen lists each live replica as leader, best first; below what every follower
// does then, and what is lost. It only predicts.
type leadersScreen struct {
	state.Subject
	ui.Split
	release broker.Version // of the prediction shown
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
			ctl.Notify("with broker %s as leader, no record in the inputs is lost", c.Copy.Broker.Name)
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
	l, text := narrate.LeaderHeadline(s.Result)
	head := s.Subject.Head(l, text, w, h, st)
	if s.Rows.Count == 0 {
		return strings.Join(head, "\n")
	}
	return s.ViewSplit(head, s.details, w, h, st)
}

func (s *leadersScreen) Hints() []ui.KeyHint {
	return []ui.KeyHint{{Key: "enter", Text: "what it loses"}}
}

func (s *leadersScreen) details(row int) narrate.Lines {
	p := s.Result
	common := narrate.Leadership(p)[1:] // the headline has the recommendation
	return append(narrate.Candidate(p, &p.Leadership.Candidates[row], s.CommandFor), common...)
}
