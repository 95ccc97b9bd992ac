package analysis

import (
	"cmp"
	"strings"

	"kafsck/commitment"
	"kafsck/incident"
	"kafsck/internal/answer/jsonline"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/state"
	"kafsck/tui/internal/ui"
)

func candidateLevel(c *incident.Candidacy) narrate.Level {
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

func leaderRows(p *incident.Partition) *ui.Rows {
	l := cmp.Or(p.Leadership, &incident.Leadership{})
	list := l.Candidates
	offline := func(i int) bool { return !list[i].CanLead() }
	return &ui.Rows{
		Count:    len(list),
		Severity: func(i int) narrate.Level { return candidateLevel(&list[i]) },
		Path:     func(i int) string { return list[i].Copy.Dir },
		JSON:     func(i int) any { return candidateJSON(p, i) },
		Columns: []ui.Column{
			state.BrokerColumn(func(i int) incident.BrokerRef { return list[i].Copy.Broker }),
			ui.TextColumn("now", 0, func(i int) string {
				best := words.If(i < l.Best, words.Plural(l.Best, "best", "equal best"), "")
				return strings.TrimPrefix(best+words.Prefixed(", ", strings.Join(narrate.CandidateStatus(&list[i]), ", ")), ", ")
			}),
			ui.NumberColumn("log end", ui.Itoa, func(i int) int64 { return list[i].State.LogEnd }).Unless(offline, ""),
			ui.NumberColumn("lost", words.Comma, func(i int) int64 { return list[i].Lost[commitment.Yes] }).Unless(offline, ""),
			ui.NumberColumn("maybe lost", words.Comma, func(i int) int64 { return list[i].Lost[commitment.Unknown] }).Unless(offline, ""),
			ui.NumberColumn("uncommitted", words.Comma, func(i int) int64 { return list[i].Lost[commitment.No] }).Unless(offline, ""),
			ui.TextColumn("followers truncate", 40, func(i int) string { return narrate.Truncations(&list[i]) }).Unless(offline, "does not start"),
			ui.NumberColumn("to fetch", ui.HumanBytes, func(i int) int64 { return list[i].FetchBytes() }).Unless(offline, ""),
			ui.NumberColumn("diverging", words.Comma, func(i int) int { return list[i].Forks() }).Unless(offline, ""),
			ui.NumberColumn("broken txns", words.Comma, func(i int) int { return list[i].BrokenCount }).Unless(offline, ""),
			ui.NumberColumn("epoch", ui.Itoa, func(i int) int32 { return list[i].Epoch }).Unless(offline, ""),
		},
	}
}

// candidateJSON returns the predicted-leader line of --json.
func candidateJSON(p *incident.Partition, i int) any {
	var followers []map[string]any
	for _, f := range p.Leadership.Candidates[i].Followers {
		followers = append(followers, map[string]any{"rebuild": f.Rebuild, "stuck": f.Stuck})
	}
	return ui.Extended(jsonline.PredictedLeaderOf(p, p.Leadership, i), map[string]any{"followers": followers})
}
