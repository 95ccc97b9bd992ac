package recovery

import (
	"fmt"
	"slices"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/internal/verdict"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair"
	"kafsck/replica"
	"kafsck/report/internal/page"
)

// PlanForks are the places at which copies part from the ruling log: no plan chooses between them by
// itself, and each choice has its command.
type PlanForks struct{ list []planFork }

type planFork struct {
	partition string
	holder    int32 // the broker whose copy would be cut
	at        int64 // offset
	ruler     string
	guess     bool
}

// Add takes in the forks of one partition, of each copy the lowest.
func (f *PlanForks) Add(p *incident.Partition) {
	first := len(f.list)
	for i := range p.Divergences {
		d := &p.Divergences[i]
		if !d.Ruled || d.Kind != diff.EpochFork && d.Kind != diff.ContentFork || !verdict.Matters(d) || p.Ruling.Leader == nil {
			continue
		}
		if d.B.State != replica.Live || d.B.Extra || !d.B.Broker.Known || d.B.Broker.ID < 0 {
			continue
		}
		n := planFork{p.Name, d.B.Broker.ID, d.From, p.Ruling.Leader.Name, p.Ruling.Guess}
		at := slices.IndexFunc(f.list[first:], func(o planFork) bool { return o.partition == n.partition && o.holder == n.holder })
		switch {
		case at < 0:
			f.list = append(f.list, n)
		case f.list[first+at].at > n.at:
			f.list[first+at] = n
		}
	}
}

// cutBy reports whether a plan cuts the copy at the fork, or below it.
func (f planFork) cutBy(p *repair.Plan, promises []repair.Promise) bool {
	return slices.ContainsFunc(promises, func(x repair.Promise) bool {
		id := p.Roots[x.Root].Broker
		return id != nil && *id == f.holder && x.LogEndOffset <= f.at
	})
}

// maxForks is how many commands are printed.
const maxForks = 3

// forks are the commands for copies that part, where the plan leaves that open.
func (t *RepairPlan) forks() []string {
	open := map[string]bool{}
	for _, l := range t.Plan.Left {
		open[l.Partition] = open[l.Partition] || l.Code == "divergence"
	}
	promises := map[string][]repair.Promise{}
	for _, x := range t.Plan.Promises {
		promises[x.Partition] = append(promises[x.Partition], x)
	}
	list := slices.DeleteFunc(slices.Clone(t.Forks.list), func(f planFork) bool { return !open[f.partition] || f.cutBy(t.Plan, promises[f.partition]) })
	if len(list) == 0 || t.Paths.Again == nil {
		return nil
	}
	out := append(page.Wrap("", "The replicas have diverged. First save the records that only one side has:"), "  "+t.Paths.Again("export", "--lost", "--out", "lost.jsonl"))
	for _, f := range list[:min(len(list), maxForks)] {
		why := "it is the leader"
		if f.guess {
			why = "that it leads is a guess"
		}
		out = append(out, page.Wrap("", fmt.Sprintf("To keep broker %s's history of %s (%s), truncate broker %d where they diverge (needs --confirm):", visible.Escape(f.ruler), visible.Escape(f.partition), why, f.holder))...)
		out = append(out, "  "+t.Paths.Again("repair", "plan", "--truncate", fmt.Sprintf("%d:%s@%d", f.holder, f.partition, f.at), "--out", "plan.json"))
	}
	if n := len(list) - maxForks; n > 0 {
		out = append(out, fmt.Sprintf("… and %s more: kafsck diff", words.Count(n, "copy", "copies")))
	}
	return out
}
