package recovery

import (
	"fmt"

	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/report/internal/page"
)

// PlanForks collects the points at which replicas diverge from their leader. A plan never chooses
// between the two histories by itself, so the text offers a command for each.
type PlanForks struct{ list []verdict.Fork }

// Add takes in the forks of one partition, of each copy the lowest.
func (f *PlanForks) Add(p *incident.Partition) { f.list = append(f.list, verdict.Forks(p)...) }

// maxForks is how many commands are printed.
const maxForks = 3

// forks returns the commands for diverged replicas that the plan leaves alone.
func (t *RepairPlan) forks() []string {
	list := verdict.OpenForks(t.Forks.list, t.Plan)
	if len(list) == 0 || t.Paths.Again == nil {
		return nil
	}
	out := append(page.Wrap("", "The replicas have diverged. First save the records that only one side has:"), "  "+t.Paths.Again("export", "--lost", "--out", "lost.jsonl"))
	for _, f := range list[:min(len(list), maxForks)] {
		why := words.If(f.Guess, "it is guessed to be the leader", "it is the leader")
		out = append(out, page.Wrap("", fmt.Sprintf("To keep broker %s's records of %s (%s), truncate broker %d where they diverge (needs --confirm):", visible.Escape(f.Leader), visible.Escape(f.Partition), why, f.Follower))...)
		out = append(out, "  "+t.Paths.Again("repair", "plan", "--truncate", fmt.Sprintf("%d:%s@%d", f.Follower, f.Partition, f.Offset), "--out", "plan.json"))
	}
	if n := len(list) - maxForks; n > 0 {
		out = append(out, fmt.Sprintf("… and %s more: kafsck diff", words.Count(n, "copy", "copies")))
	}
	return out
}
