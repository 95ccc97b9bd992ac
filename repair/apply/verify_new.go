package apply

import (
	"context"
	"slices"

	"kafsck/incident"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/repair/plan"
)

// newFinding is the key by which findings of the result are matched with those of the inputs. It omits positions and
// offsets, which may differ between the two.
type newFinding struct {
	code      finding.Code
	partition string
}

// verifyNothingNew fails if the result of a root has more findings of some kind of damage or loss than its input, and
// the plan does not account for them. The input is checked only if the result has such findings.
func (x *run) verifyNothingNew(ctx context.Context, r *root, list []finding.Finding, partitions map[string]bool) error {
	list = slices.DeleteFunc(list, func(f finding.Finding) bool {
		ofMachine := f.Code == finding.FileUnreadable || f.Code == finding.DiskFull // caused by the machine, not by the result's content
		ofOtherPartition := f.At.Partition != "" && !partitions[f.At.Partition]
		matters := !ofMachine && !ofOtherPartition && f.Severity >= finding.Damage
		return !matters || x.toldOf(r, &f)
	})
	if len(list) == 0 || r.New {
		return nil
	}
	// An input with short logs can look like the copy of a running broker, which excuses some of its findings.
	for _, asStopped := range []bool{false, true} {
		had, err := x.findingsBefore(ctx, r, partitions, asStopped)
		if err != nil {
			return err
		}
		isNew := map[newFinding]bool{}
		for _, f := range list {
			key := newFinding{f.Code, f.At.Partition}
			had[key] -= max(f.Count, 1)
			isNew[key] = had[key] < 0
		}
		list = slices.DeleteFunc(list, func(f finding.Finding) bool { return !isNew[newFinding{f.Code, f.At.Partition}] })
		if len(list) == 0 {
			return nil
		}
	}
	return x.fail(placeOf(r, &list[0]), "new finding %s, which the input did not have: %s", list[0].Code, list[0].Summary)
}

// toldOf reports whether the plan accounts for a finding, either in Plan.Left or through the offsets that it declares
// lost.
func (x *run) toldOf(r *root, f *finding.Finding) bool {
	isLeft := func(code finding.Code) bool {
		return slices.ContainsFunc(x.l.unrepaired[f.At.Partition], func(l plan.Left) bool { return l.Code == string(code) })
	}
	// Without the indexes of a removed segment, the high watermark alone shows the same loss.
	if isLeft(f.Code) || (f.Code == finding.ReplicaFarBehindOwnHW && isLeft(finding.ActiveSegmentRemoved)) {
		return true
	}
	if f.At.Partition == "" {
		return false
	}
	// Whatever blocks the cleaner has its own finding, and verifyLosses checks each gap against the plan.
	if check.Has(f.Code, check.Secondary) || x.ofGap(r, f) {
		return true
	}
	for _, a := range x.l.todoFor[at{r, f.At.Partition}] {
		mayLeaveTransaction := len(a.Transactions) > 0 || len(a.Loses) > 0 || a.Committed != nil || x.l.plan.AfterCrash != nil
		if f.Code == finding.HangingTransaction && mayLeaveTransaction {
			return true
		}
		// The plan may leave the high watermark as evidence. In the input, the finding about the tail stood for this one.
		isPastEnd := func(e plan.Effect) bool { return e.Kind == plan.ProofRemoved && e.To > f.At.From }
		declaresShortLog := a.Committed != nil || a.Kind == plan.CutTail || slices.ContainsFunc(a.Effects, isPastEnd)
		if f.Code == finding.ReplicaFarBehindOwnHW && declaresShortLog {
			return true
		}
		hasNoRange := f.At.From < 0 || f.At.To <= f.At.From
		if len(a.Loses) > 0 && (hasNoRange || covers(x.l.loses(r, a.Dir), f.At.From, f.At.To)) {
			return true
		}
		// A compacted log can end before the first offset that is removed. The plan declares those offsets as missing too.
		if c := a.Committed; c != nil && f.Code == finding.AckedRecordsOnlyOn && covers([]extent{{From: c.From, To: c.To}}, f.At.From, f.At.To) {
			return true
		}
	}
	return false
}

// ofGap reports whether a finding may be caused by offsets that the plan leaves missing. They may include a transaction
// marker that snapshots and transaction indexes still refer to.
func (x *run) ofGap(r *root, f *finding.Finding) bool {
	return f.Code == finding.TxnIndexMismatch && slices.ContainsFunc(x.l.unrepaired[f.At.Partition], func(l plan.Left) bool {
		isOfSameLog := l.Root != nil && *l.Root == r.index
		return isOfSameLog && check.Has(finding.Code(l.Code), check.Gap)
	})
}

// findingsBefore counts the findings of damage and loss on the input of a root.
func (x *run) findingsBefore(ctx context.Context, r *root, partitions map[string]bool, asStopped bool) (map[newFinding]int, error) {
	c, err := openInput(r)
	if c != nil {
		defer c.Close()
	}
	if err == nil {
		err = x.firstObstacle(c.Errors)
	}
	if err != nil {
		return nil, err
	}
	opt := x.judging(r, partitions)
	opt.Stopped = asStopped
	inc := incident.Open(c, opt)
	if err := x.firstObstacle(inc.Errors); err != nil {
		return nil, err
	}
	had := map[newFinding]int{}
	count := func(list []finding.Finding) {
		for _, f := range list {
			had[newFinding{f.Code, f.At.Partition}] += max(f.Count, 1)
		}
	}
	count(inc.Findings())
	for p := range inc.Partitions(ctx) {
		if err := x.firstObstacle(p.Errors); err != nil {
			return nil, err
		}
		count(p.Findings)
	}
	return had, ctx.Err()
}
