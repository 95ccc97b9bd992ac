package actions

import (
	"slices"

	"kafsck/finding"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/words"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
)

// Refetched is a log that a broker is to fetch again.
type Refetched struct {
	// LogDir is its log directory, as the inputs name it.
	LogDir, Partition string
	// Files and Codes are set only for the metadata log, whose findings belong to no partition. Files are what leaves the log
	// directory: that log, or some of its files.
	Files []string
	Codes []finding.Code
	// Why says who has its records.
	Why string
	// MovesCleanerOffsets and EmptiesMarker say what becomes of those files of the log directory.
	MovesCleanerOffsets, EmptiesMarker bool
}

// planRefetches replaces the repair of some logs with their move out of the log directory.
func (b *builder) planRefetches() error {
	if b.Refetch == nil {
		return nil
	}
	list := b.Refetch(b.Plan)
	var needless []string
	for _, x := range list {
		needless = append(needless, b.vacate(x)...)
	}
	for _, x := range list {
		if a := b.refetchAction(x); len(a.Edits) > 0 {
			assemble.AddAction(b.Plan, a)
		}
	}
	return b.Plan.Select(nil, needless)
}

// vacate withdraws what the plan says about the files that a refetch moves, and returns the actions that become needless.
func (b *builder) vacate(x Refetched) (ids []string) {
	p := b.Plan
	root := b.ByDir[x.LogDir].Index
	for a := range lists.Pointers(p.Actions) {
		if a.Root != root {
			continue
		}
		if x.MovesCleanerOffsets {
			a.Edits = slices.DeleteFunc(a.Edits, func(e plan.Edit) bool { return e.File == plan.CleanerOffsets })
		}
		if a.Dir == x.Partition || len(a.Edits) == 0 {
			ids = append(ids, a.ID)
		}
	}
	isOfLog := func(promise plan.Promise) bool { return promise.Root == root && promise.Dir == x.Partition }
	p.Promises = slices.DeleteFunc(p.Promises, isOfLog)
	b.Unchanged = slices.DeleteFunc(b.Unchanged, isOfLog)
	p.Left = slices.DeleteFunc(p.Left, func(l plan.Left) bool {
		return l.Partition == x.Partition || (l.Partition == "" && slices.Contains(x.Codes, finding.Code(l.Code)))
	})
	return ids
}

func (b *builder) refetchAction(x Refetched) plan.Action {
	t := b.ByDir[x.LogDir]
	a := plan.Action{Kind: plan.Refetch, Root: t.Index, Partition: x.Partition, Dir: x.Partition, Confirm: true}
	does := slices.Clone(x.Files)
	for _, file := range x.Files {
		a.AddEdits(assemble.Remove(file))
	}
	if len(x.Files) == 0 && t.Live[x.Partition] != nil {
		a.AddEdits(assemble.Remove(x.Partition))
		does = append(does, x.Partition)
	}
	if x.MovesCleanerOffsets {
		a.AddEdits(assemble.Remove(plan.CleanerOffsets))
		does = append(does, plan.CleanerOffsets)
	}
	if x.EmptiesMarker && t.Dir.CleanShutdown && !b.removesMarker(t, x.Partition) {
		a.AddEdits(assemble.Write(plan.CleanMarker, ""))
	}
	faults := lists.Filter(b.findingsByName[x.Partition], func(f *locatedFinding) bool { return f.Severity > finding.Note })
	if len(x.Codes) > 0 {
		faults = lists.Filter(b.findings, func(f *locatedFinding) bool { return f.At.Partition == "" && slices.Contains(x.Codes, f.Code) })
	}
	answer(&a, faults...)
	subject := words.If(len(does) > 0, "moves "+words.List(does)+" aside", "empties "+plan.CleanMarker)
	assemble.Describe(&a, subject, worstSummary(faults), x.Why)
	return a
}

// removesMarker reports whether the repair of another log removes the clean shutdown marker.
func (b *builder) removesMarker(t *assemble.Target, refetched string) bool {
	return slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool {
		return a.Root == t.Index && a.Dir != refetched && slices.ContainsFunc(a.Edits, removes(plan.CleanMarker))
	})
}
