package timeline

import (
	"slices"

	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// lossHeadlines reports the losses that no unclean election explains. The headline about elections reports the other
// losses.
func (t *History) lossHeadlines() []string {
	v := &t.losses
	var out, others []string
	heading := "Not caused by an unclean election:"
	for _, x := range t.Others {
		// The loss of an election is not determined while the partition has no leader, but some of it may be known.
		if slices.ContainsFunc(x.Losses, func(l model.Loss) bool { return l.Cause == model.CauseUnclean }) {
			heading = "Not counted under the elections above:"
		}
		for _, part := range verdict.Parts(x) {
			headline := narrate.LossHeadline(page.PartitionLabel(t.Paths, x), x, part)
			others = append(others, headline)
			out = append(out, page.Headline(part.Class.Word()+" ", headline)...)
		}
	}
	// Others lack the logs that tell records at risk from lost ones, so only the totals can report those.
	n := narrate.CountElections(t.Histories)
	needsTotals := n.Yes+n.Maybe > 0 || v.AtRisk.Partitions > 0
	if len(t.Others) > page.FewPartitions || len(t.Others) > 0 && needsTotals {
		out = nil
		for _, k := range v.Classes() {
			if k >= verdict.Repairable {
				out = append(out, page.Headline(k.Word(), v.Headline(k))...)
			}
		}
		if n.Elections > 0 || page.ShowsDetail(t.Paths) {
			out = slices.Concat(out, []string{page.BodyPad + heading}, page.FirstSentences(t.Paths, page.BodyPad, others))
		}
	}
	return append(out, page.TornHeadline(v)...)
}

var electionOutcomes = map[history.Lost]string{
	history.LostYes: "lost records", history.LostMaybe: "may have lost records",
	history.LostNothing: "lost nothing", history.LostUnknown: "loss not known", history.LostKnown: "restored or listed as known",
}

func uncleanByTopic(h *history.History) *page.TopicTable {
	var topics page.TopicTable
	for _, p := range h.Partitions {
		var outcomes words.Phrases
		for i := range p.Unclean {
			outcomes.Add(electionOutcomes[p.Unclean[i].Lost])
		}
		if narrate.UncleanBefore(p) {
			outcomes.Add("before the metadata begins")
		}
		if len(outcomes) > 0 {
			topics.Add(p.Topic.Name, p.Name, outcomes...)
		}
	}
	return &topics
}
