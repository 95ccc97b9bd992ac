package tui

import (
	"cmp"
	"strings"

	"kafsck/commitment"
	"kafsck/incident"
	"kafsck/internal/words"
)

func candidateLevel(c *incident.Candidacy) level {
	switch {
	case !c.CanLead():
		return levelDamage
	case c.Lost[commitment.Yes] > 0 || len(c.CutShort) > 0:
		return levelLoss
	case !c.Harmless() || c.Forks() > 0 || c.RepairFirst:
		return levelWarning
	}
	return levelOK
}

func leaderRows(p *incident.Partition) *rows {
	l := cmp.Or(p.Leadership, &incident.Leadership{})
	list := l.Candidates
	offline := func(i int) bool { return !list[i].CanLead() }
	return &rows{
		count:    len(list),
		severity: func(i int) level { return candidateLevel(&list[i]) },
		path:     func(i int) string { return list[i].Copy.Dir },
		json:     func(i int) any { return candidateJSON(p, &list[i]) },
		columns: []column{
			brokerColumn(func(i int) incident.BrokerRef { return list[i].Copy.Broker }),
			textColumn("now", 0, func(i int) string {
				best := words.If(i < l.Best, words.Plural(l.Best, "best", "equal best"), "")
				return strings.TrimPrefix(best+words.Prefixed(", ", candidateStatus(&list[i])), ", ")
			}),
			numberColumn("log end", itoa, func(i int) int64 { return list[i].State.LogEnd }).unless(offline, ""),
			numberColumn("lost", words.Comma, func(i int) int64 { return list[i].Lost[commitment.Yes] }).unless(offline, ""),
			numberColumn("maybe lost", words.Comma, func(i int) int64 { return list[i].Lost[commitment.Unknown] }).unless(offline, ""),
			numberColumn("uncommitted", words.Comma, func(i int) int64 { return list[i].Lost[commitment.No] }).unless(offline, ""),
			textColumn("followers truncate", 40, func(i int) string { return truncations(&list[i]) }).unless(offline, "does not start"),
			numberColumn("to fetch", humanBytes, func(i int) int64 { return list[i].FetchBytes() }).unless(offline, ""),
			numberColumn("forks", words.Comma, func(i int) int { return list[i].Forks() }).unless(offline, ""),
			numberColumn("broken txns", words.Comma, func(i int) int { return list[i].BrokenCount }).unless(offline, ""),
			numberColumn("epoch", itoa, func(i int) int32 { return list[i].Epoch }).unless(offline, ""),
		},
	}
}

func candidateStatus(c *incident.Candidacy) string {
	status := words.If(c.Leads, "leads", words.If(c.Eligible, "eligible", ""))
	return strings.TrimPrefix(status+words.If(c.RepairFirst, ", repair first", ""), ", ")
}

func truncations(c *incident.Candidacy) string {
	var cells []string
	for _, f := range c.Followers {
		cells = append(cells, f.Copy.Broker.Name+": "+fateWord(&f))
	}
	return strings.Join(cells, "; ")
}

// candidateJSON returns the predicted-leader line of --json.
func candidateJSON(p *incident.Partition, c *incident.Candidacy) any {
	followers := []any{}
	for i := range c.Followers {
		f := &c.Followers[i]
		followers = append(followers, map[string]any{"broker": brokerJSON(f.Copy.Broker), "truncateTo": f.To, "belowHighWatermark": f.BelowHighWatermark, "rebuild": f.Rebuild, "stuck": f.Stuck, "fetchBytes": f.FetchBytes})
	}
	return map[string]any{"type": "predicted-leader", "partition": p.Name, "leader": brokerJSON(c.Copy.Broker), "logEndOffset": c.State.LogEnd,
		"lost": c.LostAll(), "lostCommitted": c.Lost[commitment.Yes], "followers": followers}
}

// fateWord is a follower's fate in a word or two.
func fateWord(f *incident.FollowerFate) string {
	switch {
	case f.Offline != "":
		return "does not start"
	case f.Stuck:
		return "stuck"
	case f.Rebuild:
		return "everything"
	case f.To < f.State.LogEnd:
		return "to " + itoa(f.To)
	}
	return "nothing"
}
