package repairs

import (
	"fmt"

	"kafsck/format/serverprops"
	"kafsck/internal/words"
	"kafsck/report/page"
	"kafsck/verdict/narrate"
)

// restoring describes a plan that restores a KRaft quorum.
func (t *RepairPlan) restoring() (out page.Lines) {
	p := t.Plan
	q := p.Quorum
	var nodes, voters []string
	for _, a := range p.Actions {
		root := p.Roots[a.Root]
		name := root.Name
		if root.Broker != nil {
			name = fmt.Sprint("node ", *root.Broker)
		}
		nodes = append(nodes, name+words.When(root.New, " (new)"))
	}
	for _, v := range q.Voters() {
		l := serverprops.Listener(v.Endpoints[0])
		voters = append(voters, fmt.Sprintf("%d@%s://%s", v.ID, l.Name, l.Address()))
	}
	out.Wrap("PLAN  ", words.Quantity(len(p.Actions), "action")+"; the quorum gets the newest copy of the cluster metadata"+words.When(len(voters) > 0, ", and new voters"))
	out.Row(2, "action", "restore-metadata on "+words.List(nodes)+words.When(len(p.Unconfirmed()) > 0, " (needs --confirm restore-metadata)"))
	out.Row(2, "copy", fmt.Sprintf("%s, up to offset %d (%s). Any later change to topics, settings, users or leaders is lost", q.Source, q.Offset-1, words.Time(q.TimeMs)))
	if q.Reached > q.Offset {
		out.Row(2, "lacks", "at least metadata "+words.Offsets(q.Offset, q.Reached)+", which a node once had")
	}
	if len(voters) > 0 {
		out.Row(2, "voters", fmt.Sprintf("%s, from raft epoch %d on", words.List(voters), q.Epoch))
	}
	if len(q.Forgotten) > 0 {
		out.Row(2, "forgets", words.Some(q.Forgotten, 3)+", which only the other quorum knew. The start renames those directories to -stray")
	}
	out.Row(2, "undo", "kafsck repair undo, until the first node starts")
	out.Row(2, "careful", words.If(len(voters) > 0, narrate.OldVotersWarning, narrate.OldDisksWarning))
	return out
}
