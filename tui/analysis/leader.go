package analysis

import (
	"cmp"
	"strings"

	"kafsck/incident"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/repair"
	"kafsck/report/jsonline"
	"kafsck/tui/state"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// leadersScreen lists each live replica as a possible leader, best first. The details say what the followers would do
// and what would be lost. The screen only predicts.
type leadersScreen struct{ state.PartitionList }

// NewLeaders predicts what happens with each replica as leader.
func NewLeaders(w *state.Session, r state.ScreenRoute) ui.Screen {
	return &leadersScreen{state.NewPartitionList(w, r.Partition)}
}

func (s *leadersScreen) Title() string { return "candidate leaders" + s.Session.ReleaseCrumb() }
func (s *leadersScreen) Command() string {
	return s.CommandFor("predict", s.Session.ReleaseFlag("leader")...)
}

func (s *leadersScreen) Start() ui.Task {
	release, given := s.Session.Release()
	s.Options = func(o *incident.Options) { // as "predict leader" does
		o.Leadership = &model.LeaderOptions{Version: release, VersionGiven: given, Regenerate: repair.RegeneratedEpochs}
	}
	return s.Load(func(p *model.Partition) ui.Task {
		c := s.Headed(narrate.LeaderHeadline(p))
		c.Rows, c.Open = leaderRows(s.Session, p), s.openLosses
		c.Details = func(row int) narrate.Lines {
			common := narrate.Leadership(p)[1:] // the headline has the recommendation
			return append(narrate.Candidate(p, &p.Leadership.Candidates[row], s.CommandFor), common...)
		}
		return s.Show(c)
	})
}

func (s *leadersScreen) openLosses(row int, ctl ui.Control) {
	if c := &s.Result.Leadership.Candidates[row]; len(c.Losses) == 0 {
		ctl.Notify("with %s as leader, no record in the inputs is lost", c.Copy.Broker.Label())
	} else {
		ctl.Push(&lossScreen{state.PartitionList{Subject: s.Subject, List: ui.NewList(1)}, c})
	}
}

func (s *leadersScreen) Predicts() {}

func (s *leadersScreen) Bindings() []ui.Binding {
	return append([]ui.Binding{ui.Enter("what it loses", "what this leader would lose")}, s.Links(nil, state.ToHistory, state.ToStart)...)
}

func candidateLevel(c *model.Candidacy) narrate.Level {
	switch {
	case !c.CanLead():
		return narrate.LevelDamage
	case c.Lost[commitment.Yes] > 0 || len(c.CutShort) > 0:
		return narrate.LevelLoss
	case !c.Harmless() || c.Forks() > 0 || c.RepairFirst:
		return narrate.LevelWarning
	}
	return narrate.LevelOK
}

func leaderRows(w *state.Session, p *model.Partition) *ui.Rows {
	l := cmp.Or(p.Leadership, &model.Leadership{})
	list := l.Candidates
	offline := func(i int) bool { return !list[i].CanLead() }
	return &ui.Rows{
		Count:    len(list),
		Severity: func(i int) narrate.Level { return candidateLevel(&list[i]) },
		Path:     func(i int) string { return w.Quoted(list[i].Copy.Dir) },
		JSON:     func(i int) any { return candidateJSON(p, i) },
		Columns: []ui.Column{
			state.BrokerColumn(func(i int) model.BrokerRef { return list[i].Copy.Broker }),
			ui.TextColumn("now", 0, func(i int) string {
				best := words.If(i < l.Best, words.Plural(l.Best, "best", "equal best"), "")
				return strings.TrimPrefix(best+words.Prefixed(", ", strings.Join(narrate.CandidateStatus(&list[i]), ", ")), ", ")
			}),
			ui.IntColumn("log end", func(i int) int64 { return list[i].State.LogEnd }).Unless(offline, ""),
			ui.CountColumn("lost", func(i int) int64 { return list[i].Lost[commitment.Yes] }).Unless(offline, ""),
			ui.CountColumn("maybe lost", func(i int) int64 { return list[i].Lost[commitment.Unknown] }).Unless(offline, ""),
			ui.CountColumn("uncommitted", func(i int) int64 { return list[i].Lost[commitment.No] }).Unless(offline, ""),
			ui.TextColumn("followers truncate", 40, func(i int) string { return narrate.Truncations(&list[i]) }).Unless(offline, "does not start"),
			ui.NumberColumn("to fetch", ui.HumanBytes, func(i int) int64 { return list[i].FetchBytes() }).Unless(offline, ""),
			ui.CountColumn("diverging", func(i int) int { return list[i].Forks() }).Unless(offline, ""),
			ui.CountColumn("broken txns", func(i int) int { return list[i].BrokenCount }).Unless(offline, ""),
			ui.IntColumn("epoch", func(i int) int32 { return list[i].Epoch }).Unless(offline, ""),
		},
	}
}

// candidateJSON returns the predicted-leader line of --json.
func candidateJSON(p *model.Partition, i int) any {
	var followers []map[string]any
	for _, f := range p.Leadership.Candidates[i].Followers {
		followers = append(followers, map[string]any{"rebuild": f.Rebuild, "stuck": f.Stuck})
	}
	return ui.Extended(jsonline.PredictedLeaderOf(p, p.Leadership, i), map[string]any{"followers": followers})
}
