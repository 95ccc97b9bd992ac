package actions

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/incident"
	"kafsck/internal/base/words"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// Truncation is a cut that the user requests, rather than one that a finding calls for. It needs confirmation.
type Truncation struct {
	Topic     string
	Partition int32
	// Broker is the id of the broker whose copy is cut; nil: there is only one copy.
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
func (t *Truncation) matchesPartition(p *incident.Partition) bool {
	return t.Topic == p.Topic && t.Partition == p.Number
}

// matchesCopy reports whether t names c's broker, or no broker.
func (t *Truncation) matchesCopy(c *incident.Copy) bool {
	return t.Broker == nil || c.Broker.Known && c.Broker.ID == *t.Broker
}

// requestedCut returns the lowest cut that the user requested for this log and its reason, or nil.
func (w *dirPlanner) requestedCut() (*truncation, string, error) {
	if w.copy.State != replica.Live || w.copy.Extra {
		return nil, "", nil
	}
	var out *truncation
	var why string
	for i := range w.opt.Truncate {
		t := &w.opt.Truncate[i]
		if !t.matchesPartition(w.p) || !t.matchesCopy(w.copy) {
			continue
		}
		refuse := func(format string, args ...any) error { return &Uncut{t.Typed, fmt.Sprintf(format, args...)} }
		var others []string
		for _, c := range w.p.Live() {
			if t.matchesCopy(c) && w.ByDir[c.Dir] != nil {
				others = append(others, c.Broker.Name)
			}
		}
		if len(others) > 1 {
			return nil, "", refuse("brokers %s have %s; name the replica to truncate, as in %s:%s", words.List(others), w.p.Name, others[0], w.p.Name)
		}
		if w.log.Swapped || w.swapping() {
			return nil, "", refuse("%s has an unfinished compaction or rename; plan and apply its repair first", w.copy.Dir)
		}
		at, err := w.cutOffset(t, refuse)
		if err != nil {
			return nil, "", err
		}
		w.cuts[i] = true
		if out != nil && out.From <= at {
			continue
		}
		out = &truncation{Span: replica.Span{From: at, To: w.log.LogEndOffset}}
		why = "requested with " + t.Typed
		if hw, ok := w.t.Dir.HighWatermarks.Line(w.dir); ok && w.t.Partition == nil && hw > at {
			why += fmt.Sprintf("; this replica's high watermark is %d, so %s committed and may have been read", hw, words.Offsets(at, hw)+words.Plural(hw-at, " was", " were"))
		}
	}
	return out, why, nil
}

// cutOffset resolves a truncation to an offset between two batches.
func (w *dirPlanner) cutOffset(t *Truncation, refuse func(string, ...any) error) (int64, error) {
	start, end := w.log.LogStartOffset, w.log.LogEndOffset
	at := t.Offset
	if t.Epoch != nil {
		i := slices.IndexFunc(w.log.Lineage, func(r epoch.Range) bool { return r.Epoch > *t.Epoch })
		if i < 0 {
			return 0, refuse("no batch of %s has an epoch above %d (the latest is %d)", w.copy.Dir, *t.Epoch, w.log.Lineage.Latest())
		}
		at = w.log.Lineage[i].From
	}
	if at < start || at >= end {
		return 0, refuse("%s starts at offset %d and ends at %d, so it cannot be truncated at %d", w.copy.Dir, start, end, at)
	}
	for b := range w.Blocks(w.log, at, at+1) {
		if b.Whole() && b.Base < at {
			return 0, refuse("offset %d is inside the batch of offsets %d–%d, which cannot be split; use %d or %d", at, b.Base, b.Last, b.Base, b.Next())
		}
	}
	return at, nil
}

// checkRequestsPlanned returns an error for the first truncation or rescan that matched no directory.
func (b *builder) checkRequestsPlanned() error {
	for i := range b.opt.Truncate {
		t := &b.opt.Truncate[i]
		if b.cuts[i] {
			continue
		}
		why := fmt.Sprintf("no current directory of %s-%d is among the inputs", t.Topic, t.Partition)
		if t.Broker != nil {
			why += fmt.Sprintf(" for broker %d", *t.Broker)
		}
		return &Uncut{t.Typed, why + ", or it could not be read"}
	}
	for i := range b.opt.Rescan {
		if t := &b.opt.Rescan[i]; !b.scans[i] {
			return &Uncut{t.Typed, fmt.Sprintf("%s-%d must be a readable, current partition directory, given together with its log directory", t.Topic, t.Partition)}
		}
	}
	return nil
}

// rescan makes the next start read the whole log, on request: it removes the clean shutdown marker and lowers
// the recovery point to the first segment. That costs only time.
func (w *dirPlanner) rescan() {
	if w.copy.State != replica.Live || w.copy.Extra || w.t.Partition != nil || len(w.log.Segments) == 0 {
		return
	}
	for i := range w.opt.Rescan {
		t := &w.opt.Rescan[i]
		if !t.matchesPartition(w.p) || !t.matchesCopy(w.copy) {
			continue
		}
		w.scans[i] = true
		first := w.log.Segments[0].BaseOffset
		a := plan.Action{Kind: plan.LowerRecovery, Undo: "the old files are in lost+found",
			Does: fmt.Sprintf("%s: sets %s to %d, the base offset of its first segment. The clean shutdown marker is removed, so the next start scans this entire log", plan.RecoveryPoints, w.p.Name, first),
			Why:  "requested with " + t.Typed + "; without the clean shutdown marker, the start also scans the last segment of every other log in the directory"}
		if at, ok := w.t.Dir.RecoveryPoints.Line(w.dir); ok && at > first && !w.lines[lineKey{w.t, plan.RecoveryPoints, w.dir.Topic, w.dir.Partition}] {
			w.setLine(&a, plan.RecoveryPoints, first)
		}
		if w.t.Dir.CleanShutdown {
			a.Edits = append(a.Edits, plan.Edit{Op: plan.Remove, File: plan.CleanMarker})
		}
		if len(a.Edits) > 0 {
			w.addAction(w.t, w.dir, a, nil)
		}
		return
	}
}
