package election

import (
	"cmp"
	"fmt"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// block returns everything about a partition except its name.
func (t *Leaders) block(x *model.Partition) []string {
	l := x.Leadership
	out := page.Paragraphs(page.Narration(2, narrate.Leadership(x)), candidateTable(l))
	for i := range l.Candidates {
		c := &l.Candidates[i]
		out = append(out, "", "  "+visible.Escape(narrate.IfLeads(l, c)))
		out = append(out, page.Narration(4, narrate.Candidate(x, c, t.Paths.Again))...)
	}
	return out
}

func candidateTable(l *model.Leadership) []string {
	t := page.Table{Header: []string{"CANDIDATE", ">LOG END", ">COMMITTED LOST", ">MAYBE", ">NOT COMMITTED", "FOLLOWERS TRUNCATE", ">FETCH BYTES"}}
	for i := range l.Candidates {
		c := &l.Candidates[i]
		name, cuts := "broker "+c.Copy.Broker.Name, narrate.Truncations(c)
		if status := narrate.CandidateStatus(c); len(status) > 0 {
			name += " (" + words.If(l.ZooKeeper && c.Eligible && !c.Leads, "in the ISR", status[0]) + ")"
		}
		if visible.Width(cuts) > 32 {
			cuts = fmt.Sprintf("%d followers, see below", len(c.Followers))
		}
		if !c.CanLead() {
			t.Add(name, "-", "-", "-", "-", words.If(c.Unassigned, "not assigned", "does not start"), "-")
			continue
		}
		lost := func(g commitment.Grade) string {
			if verdict.LossUnknown(l) {
				return words.If(c.Lost[g] == 0, "?", words.Comma(c.Lost[g])+"+")
			}
			return words.Comma(c.Lost[g])
		}
		t.Add(name, fmt.Sprint(c.State.LogEnd), lost(commitment.Yes), lost(commitment.Unknown), lost(commitment.No), cmp.Or(cuts, "-"), words.Comma(c.FetchBytes()))
	}
	return t.Lines("  ")
}
