package repair

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/block"
)

// Truncation is a cut that the user requests, rather than one that a finding calls for. It needs confirmation.
type Truncation struct {
	Topic     string
	Partition int32
	// Broker is the id of the broker whose copy is cut, or nil if there is only one copy.
	Broker *int32
	// Offset is the new log end, between two batches. If Epoch is set, the log is cut where that epoch ends instead.
	Offset int64
	Epoch  *int32
	Typed  string // as the user typed it
}

// Uncut explains why a requested truncation or rescan cannot be planned.
type Uncut struct{ Typed, Why string }

func (u *Uncut) Error() string { return u.Typed + ": " + u.Why }

// matchesPartition reports whether t names p.
func (t *Truncation) matchesPartition(p *model.Partition) bool {
	return t.Topic == p.Topic && t.Partition == p.Number
}

// matchesCopy reports whether t names c's broker, or no broker.
func (t *Truncation) matchesCopy(c *model.Copy) bool {
	return t.Broker == nil || c.Broker.Known && c.Broker.ID == *t.Broker
}

// requestedCut returns the lowest cut that the user requested for this log, or nil. A request that cannot be planned
// fails the plan.
func (w *dirPlanner) requestedCut() (lowest *truncation) {
	for i := range w.Truncate {
		t := &w.Truncate[i]
		if !w.isNamedBy(t) {
			continue
		}
		at, refusal := w.cutOffset(t)
		if refusal != "" {
			w.Check(&Uncut{t.Typed, refusal})
			return nil
		}
		if w.cuts[i] = true; lowest == nil || at < lowest.from {
			lowest = &truncation{from: at, why: "requested with " + t.Typed}
		}
	}
	return lowest
}

// isNamedBy reports whether a request refers to this directory. A request never refers to a directory that the broker
// does not serve.
func (w *dirPlanner) isNamedBy(t *Truncation) bool {
	return w.copy.State == replica.Live && !w.copy.Extra && t.matchesPartition(w.p) && t.matchesCopy(w.copy)
}

// cutOffset resolves a truncation to an offset between two batches, or says why that is impossible.
func (w *dirPlanner) cutOffset(t *Truncation) (at int64, refusal string) {
	var named []string
	for _, c := range w.p.Live() {
		if t.matchesCopy(c) && w.ByDir[c.Dir] != nil {
			named = append(named, c.Broker.Name)
		}
	}
	if len(named) > 1 {
		return 0, fmt.Sprintf("brokers %s have %s; name the replica to truncate, as in %s:%s", words.List(named), w.p.Name, named[0], w.p.Name)
	}
	if w.swapping() {
		return 0, w.copy.Dir + " has an unfinished compaction or rename; plan and apply its repair first"
	}
	log := w.log
	if at = t.Offset; t.Epoch != nil {
		later, found := lists.Find(log.Lineage, func(r epoch.Range) bool { return r.Epoch > *t.Epoch })
		if !found {
			return 0, fmt.Sprintf("no batch of %s has an epoch above %d (the latest is %d)", w.copy.Dir, *t.Epoch, log.Epochs().Latest())
		}
		at = later.From
	}
	if start, end := log.LogStartOffset, log.LogEndOffset; at < start || at >= end {
		return 0, fmt.Sprintf("%s starts at offset %d and ends at %d, so it cannot be truncated at %d", w.copy.Dir, start, end, at)
	}
	if b := w.Find(log, at, func(b *block.Block) bool { return b.Whole() && b.Base < at }); b != nil {
		return 0, fmt.Sprintf("offset %d is inside the batch of offsets %d–%d, which cannot be split; use %d or %d", at, b.Base, b.Last, b.Base, b.Next())
	}
	return at, ""
}

// checkRequestsPlanned returns an error for the first truncation or rescan that matched no directory.
func (b *builder) checkRequestsPlanned() error {
	for i := range b.Truncate {
		t := &b.Truncate[i]
		if b.cuts[i] {
			continue
		}
		why := fmt.Sprintf("no current directory of %s-%d is among the inputs", t.Topic, t.Partition)
		if t.Broker != nil {
			why += fmt.Sprintf(" for broker %d", *t.Broker)
		}
		return &Uncut{t.Typed, why + ", or it could not be read"}
	}
	for i := range b.Rescan {
		if t := &b.Rescan[i]; !b.scans[i] {
			return &Uncut{t.Typed, fmt.Sprintf("%s-%d must be a readable, current partition directory, given together with its log directory", t.Topic, t.Partition)}
		}
	}
	return nil
}

// rescan makes the next start read the whole log, on request: it removes the clean shutdown marker and lowers
// the recovery point to the first segment. That costs only time.
func (w *dirPlanner) rescan() {
	i := slices.IndexFunc(w.Rescan, func(t Truncation) bool { return w.isNamedBy(&t) })
	if i < 0 || w.t.Partition != nil || len(w.log.Segments) == 0 {
		return
	}
	w.scans[i] = true
	a, first := plan.Action{Kind: plan.LowerRecovery}, w.log.Segments[0].BaseOffset
	w.facts.recoveryPoint = first
	if at, ok := w.line(plan.RecoveryPoints); ok && at > first && !w.setsLine(plan.RecoveryPoints) {
		w.setLine(&a, plan.RecoveryPoints, first)
	}
	if w.t.Dir.CleanShutdown {
		a.AddEdits(assemble.Remove(plan.CleanMarker))
	}
	if len(a.Edits) > 0 {
		w.add(a, nil, w.p.Name, "requested with "+w.Rescan[i].Typed)
	}
}
