package repair

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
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
	// MovesCleanerOffsets takes its line out of that checkpoint, and EmptiesMarker concerns the clean shutdown marker.
	MovesCleanerOffsets, EmptiesMarker bool
	// StaysInPlace is set if the log is only short, so that nothing but the marker changes.
	StaysInPlace bool
}

// planRefetches replaces the repair of some logs with their move out of the log directory.
func (b *builder) planRefetches() error {
	if b.Refetch == nil {
		return nil
	}
	list := b.Refetch(b.Plan)
	keepsLines := map[string]bool{}
	for _, x := range list {
		keepsLines[x.LogDir] = b.keepsCleanerOffsets(b.ByDir[x.LogDir])
	}
	var needless []string
	for _, x := range list {
		needless = append(needless, b.vacate(x, keepsLines[x.LogDir])...)
	}
	// The moves get their ids first, so that none is that of a withdrawn action.
	for _, x := range list {
		assemble.AddAction(b.Plan, plan.Action{Kind: plan.Refetch, Root: b.ByDir[x.LogDir].Index, Partition: x.Partition, Dir: x.Partition, Confirm: true})
	}
	if err := b.Plan.Select(nil, needless); err != nil {
		return err
	}
	// What a move does to the files of the log directory depends on the actions that remain.
	moves := b.Plan.Actions[len(b.Plan.Actions)-len(list):]
	for i, x := range list {
		b.fillRefetch(&moves[i], x, keepsLines[x.LogDir])
	}
	b.Plan.Actions = slices.DeleteFunc(b.Plan.Actions, func(a plan.Action) bool { return a.Kind == plan.Refetch && len(a.Edits) == 0 })
	return nil
}

// keepsCleanerOffsets reports whether a move can leave the other lines of that checkpoint. Otherwise the file leaves with the log.
func (b *builder) keepsCleanerOffsets(t *assemble.Target) bool {
	file := t.Checkpoint(plan.CleanerOffsets)
	isRewritten := slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool {
		return a.Root == t.Index && slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.File == plan.CleanerOffsets && e.Op != plan.Line })
	})
	return file != nil && file.Malformed == nil && !isRewritten
}

// vacate withdraws what the plan says about the files that a refetch moves, and returns the actions that become needless.
func (b *builder) vacate(x Refetched, keepsLines bool) (ids []string) {
	p := b.Plan
	root := b.ByDir[x.LogDir].Index
	for a := range lists.Pointers(p.Actions) {
		if a.Root != root {
			continue
		}
		if x.MovesCleanerOffsets && !keepsLines {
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

func (b *builder) fillRefetch(a *plan.Action, x Refetched, keepsLines bool) {
	t := b.ByDir[x.LogDir]
	does := slices.Clone(x.Files)
	for _, file := range x.Files {
		a.AddEdits(assemble.Remove(file))
	}
	if len(x.Files) == 0 && t.Live[x.Partition] != nil && !x.StaysInPlace {
		a.AddEdits(assemble.Remove(x.Partition))
		does = append(does, x.Partition)
	}
	if name, err := logdir.ParseDirName(x.Partition); x.MovesCleanerOffsets && err == nil && keepsLines {
		b.editLine(a, lineKey{t, plan.CleanerOffsets, name.Topic, name.Partition}, nil)
		does = append(does, "its line of "+plan.CleanerOffsets)
	} else if x.MovesCleanerOffsets {
		a.AddEdits(assemble.Remove(plan.CleanerOffsets))
		does = append(does, plan.CleanerOffsets)
	}
	hasBrokerEpoch := t.Dir.CleanShutdownAs != nil && t.Dir.CleanShutdownAs.HasBrokerEpoch
	if x.EmptiesMarker && hasBrokerEpoch && !b.removesMarker(t) {
		a.AddEdits(assemble.Write(plan.CleanMarker, ""))
	}
	faults := lists.Filter(b.findingsByName[x.Partition], func(f *locatedFinding) bool { return f.Severity > finding.Note })
	if len(x.Codes) > 0 {
		faults = lists.Filter(b.findings, func(f *locatedFinding) bool { return f.At.Partition == "" && slices.Contains(x.Codes, f.Code) })
	}
	answer(a, faults...)
	subject := words.If(len(does) > 0, "moves "+words.List(does)+" aside", "empties "+plan.CleanMarker)
	assemble.Describe(a, subject, worstSummary(faults), x.Why)
}

// removesMarker reports whether a repair that needs no confirmation removes the clean shutdown marker.
func (b *builder) removesMarker(t *assemble.Target) bool {
	return slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool {
		return a.Root == t.Index && !a.Confirm && slices.ContainsFunc(a.Edits, removes(plan.CleanMarker))
	})
}
