package history

import (
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// lossHeadlines leads with the totals that kafsck loss gives, unless a single statement below
// covers them, and names the losses that no unclean election explains.
func (t *History) lossHeadlines() []string {
	var out []string
	v := &t.losses
	if v.Missing().Partitions > 1 || len(t.Others) > 0 && narrate.CountElections(t.Histories).Yes > 0 {
		out = page.LossSummary(t.Paths, v)
		for _, k := range []verdict.Class{verdict.AtRisk, verdict.Repairable} {
			if v.Totals(k).Partitions > 0 {
				out = append(out, page.CaseHeadline(v, k)...)
			}
		}
	}
	totalled := len(out) > 0
	var others []string
	for _, x := range t.Others {
		for _, part := range verdict.Parts(x) {
			if totalled {
				others = append(others, page.PartHeadline(t.Paths, x, part))
			} else {
				out = append(out, page.Headline(part.Class.Word()+" ", page.PartHeadline(t.Paths, x, part))...)
			}
		}
	}
	if len(others) > 0 {
		out = append(out, page.BodyPad+"Of these, not attributed to an unclean election below:")
	}
	return slices.Concat(out, page.FirstSentences(t.Paths, page.BodyPad, others), page.TornHeadline(v))
}

var electionOutcomes = map[incident.Lost]string{
	incident.LostYes: "lost records", incident.LostMaybe: "may have lost records",
	incident.LostNothing: "lost nothing", incident.LostUnknown: "loss not known", incident.LostKnown: "restored or listed as known",
}

func uncleanByTopic(h *incident.History) *page.TopicTable {
	var topics page.TopicTable
	for _, p := range h.Partitions {
		var outcomes []string
		for i := range p.Unclean {
			outcomes = append(outcomes, electionOutcomes[p.Unclean[i].Lost])
		}
		if narrate.UncleanBefore(p) {
			outcomes = append(outcomes, "before the metadata begins")
		}
		if len(outcomes) > 0 {
			topics.Add(p.Topic.Name, p.Name, outcomes...)
		}
	}
	return &topics
}

// summary is a cluster's unclean elections by topic, its brokers, and the latest events.
func (t *History) summary(h *incident.History, topics *page.TopicTable) []string {
	var events verdict.Events
	for _, p := range h.Partitions {
		for i := range p.Unclean {
			c := &p.Changes[p.Unclean[i].Index]
			events.Add(h.Cluster, p.Topic.Name, p.Name, incident.CauseUnclean, &incident.Election{Leader: c.Leader, TimeMs: c.TimeMs})
		}
	}
	var elections []string
	for _, e := range events.List() {
		elections = append(elections, words.Capital(page.EventProse(&e)))
	}
	brief := History{Limit: page.FoldedRows}
	return slices.Concat(t.sources(h, true), page.FirstSentences(t.Paths, "", elections), topics.Lines("UNCLEAN ELECTIONS"), brief.brokers(h), brief.events(h))
}
