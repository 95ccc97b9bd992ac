package apply

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// verifyFindings checks the repaired partitions at level batches, or at level records if an action requires it.
func (x *run) verifyFindings(ctx context.Context, r *root) error {
	partitions := map[string]bool{}
	for _, a := range x.l.todo {
		if x.l.roots[a.Root] == r && a.Partition != "" && !isRefetch(a) {
			partitions[a.Partition] = true
		}
	}
	for i := range x.l.plan.Promises {
		if p := &x.l.plan.Promises[i]; x.l.roots[p.Root] == r && !x.waits(p) {
			partitions[p.Partition] = true
		}
	}
	c, err := x.resultOrInput(r)
	if err != nil {
		return err
	}
	defer c.Close()
	inc := incident.Open(c, x.judging(r, partitions))
	if err := x.firstError(inc.Errors); err != nil {
		return err
	}
	whole, all := x.mended(r, ""), slices.Clone(inc.Findings())
	for _, f := range all {
		if id := whole[string(f.Code)]; id != "" && f.At.Partition == "" {
			return x.fail(cmp.Or(f.At.File, r.Name), "%s remains after action %s: %s", f.Code, id, f.Summary)
		}
	}
	for p := range inc.Partitions(ctx) {
		if err := x.firstError(p.Errors); err != nil {
			return err
		}
		codes := x.mended(r, p.Name)
		all = append(all, p.Findings...)
		for _, f := range p.Findings {
			if f.Code == finding.EpochFileLacksRemote && x.writesEpochs(r, p.Name) { // as a plan of an earlier release may
				return x.fail(placeOf(r, &f), "the new %s, so Kafka would delete them. Make a new plan", f.Summary)
			}
			if check.Has(f.Code, check.Tail) && isMarkedForDeletion(f.At.File) { // no action repairs what Kafka is going to remove
				continue
			}
			if id := codes[string(f.Code)]; id != "" && !x.leftTo(r, p.Name, f.At.File) && !x.ofGap(r, &f) {
				return x.fail(placeOf(r, &f), "%s remains after action %s: %s", f.Code, id, f.Summary)
			}
		}
		for _, c := range p.Copies {
			if c.Log == nil || slices.Contains([]replica.State{replica.Deleted, replica.Replaced, replica.Swap, replica.Cleaned}, c.State) {
				continue // files that a start does not read as the log
			}
			x.mu.Lock()
			x.unread[at{r, dirOf(r, c.Log.Partition)}] = c.Log.Unread
			x.mu.Unlock()
			if err := cmp.Or(x.verifyRecords(r, c.Log), x.verifyPatchedEnd(r, c.Log)); err != nil {
				return err
			}
		}
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return x.verifyNothingNew(ctx, r, all, partitions)
}

// writesEpochs reports whether the run gives a partition a new leader-epoch-checkpoint.
func (x *run) writesEpochs(r *root, partition string) bool {
	return slices.ContainsFunc(x.l.todoFor[at{r, partition}], func(a *plan.Action) bool {
		return slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return path.Base(e.File) == "leader-epoch-checkpoint" })
	})
}

// judging returns the options for checking the given partitions of a root.
func (x *run) judging(r *root, partitions map[string]bool) incident.Options {
	// A new epoch file changes no record and no transaction, and the plan has read them all.
	onlyEpochs := !slices.ContainsFunc(x.l.todo, func(a *plan.Action) bool { return a.Kind != plan.RewriteEpochs || a.ChangesLogs() })
	return incident.Options{Files: true, Tell: true, Compare: true, Transactions: true, Records: x.readsRecords(r), Quick: !x.readsRecords(r),
		QuickSkipsCompacted:          onlyEpochs,
		QuickIgnoresOpenTransactions: onlyEpochs || x.l.plan.AfterCrash != nil, // the plan lists them; see toldOf
		Match: func(topic string, number int32) bool {
			return number < 0 || partitions[fmt.Sprintf("%s-%d", topic, number)]
		}}
}

// readsRecords reports whether an action on a root claims to repair damage that shows only inside batches.
func (x *run) readsRecords(r *root) bool {
	return slices.ContainsFunc(x.l.todo, func(a *plan.Action) bool {
		return x.l.roots[a.Root] == r && slices.Contains(a.Findings, string(finding.InnerRecordInvalid))
	})
}

// mended maps the finding codes that must be gone from a partition to the actions that claim to repair them. If
// partition is "", it does so for the log directory. It omits the codes of actions that were not carried out and of
// findings in Plan.Left, because those may remain.
func (x *run) mended(r *root, partition string) map[string]string {
	codes := map[string]string{}
	for _, a := range x.l.todoFor[at{r, partition}] {
		for _, c := range a.Findings {
			codes[c] = a.ID
		}
	}
	for _, a := range x.l.postponed {
		if x.l.roots[a.Root] == r && a.Partition == partition {
			for _, c := range a.Findings {
				delete(codes, c)
			}
		}
	}
	// If an action was removed from the plan, its findings are unknown, so any finding may remain.
	for i := 0; i < len(x.l.plan.Promises) && len(x.l.cut) > 0; i++ {
		p := &x.l.plan.Promises[i]
		applies := x.l.roots[p.Root] == r && (p.Partition == partition || partition == "")
		if applies && x.l.isCut(p) {
			clear(codes)
		}
	}
	for _, left := range x.l.unrepaired[partition] {
		if left.Root == nil || *left.Root == r.index {
			delete(codes, left.Code)
		}
	}
	return codes
}

// leftTo reports whether an action that is not done would have edited a file of a partition.
func (x *run) leftTo(r *root, partition, file string) bool {
	return slices.ContainsFunc(x.l.postponed, func(a *plan.Action) bool {
		return x.l.roots[a.Root] == r && a.Partition == partition &&
			slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return path.Base(e.File) == path.Base(file) })
	})
}

func isMarkedForDeletion(file string) bool {
	return path.Ext(file) == ".deleted" || strings.HasSuffix(path.Dir(file), "-delete")
}
