// Package known takes what the files of --known list out of a partition's results and into
// Partition.Known. It runs after the losses are found, so verdicts, predictions and exports need no
// rule of their own.
package known

import (
	"slices"

	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/knownfile"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/records/receipt"
	"kafsck/replica"
)

// Losses settles the listed crashes of p and moves its listed losses.
func Losses(list *knownfile.List, p *model.Partition) {
	m := matcherOf(list, p)
	for c := range lists.Pointers(p.Crashes) {
		if c.Open() && m.coversTakeover(list, c) {
			c.SettledBy = model.SettledByKnown
		}
	}
	if len(m.files) == 0 {
		return
	}
	past := m.past(list)
	for c := range lists.Pointers(p.Crashes) {
		if c.Open() && m.acceptsCrash(c) {
			c.SettledBy = model.SettledByKnown
		}
		// A crash that the server logs had settled is in no list.
		wasBeforeClosing := !c.Pending && 0 < c.TimeMs && c.TimeMs <= list.PastUntilMs()
		c.Past = past.listsCrash(c) || (!c.Open() && wasBeforeClosing)
	}
	counted := map[[2]int64]bool{} // by offsets, since two files may list the same records
	p.Losses = slices.DeleteFunc(p.Losses, func(l model.Loss) bool {
		entries, ok := m.match(&l)
		if !ok || awaitsRepair(&l, entries) {
			return false
		}
		k := model.KnownLoss{Loss: l, State: model.KnownListed, File: entries[0].file.File}
		_, k.Past = past.match(&l)
		// A list of losses only repeats the count of a receipt, often with other offsets.
		hasReceipt := slices.ContainsFunc(entries, func(e entry) bool { return e.Range != nil && e.Receipt != nil && e.Restored > 0 })
		for _, e := range entries {
			if e.Range == nil || !l.Counts() && e.Restored == 0 {
				k.State = model.KnownHarmless
			} else if e.Restored > 0 && hasReceipt && e.Receipt == nil {
				k.State = model.KnownRestored
			} else if e.Restored > 0 {
				k.State, k.File = model.KnownRestored, e.file.File
				if from, to := e.bounds(); !counted[[2]int64{from, to}] {
					counted[[2]int64{from, to}], k.Restored = true, k.Restored+e.Restored
				}
			}
		}
		p.Known.Losses = append(p.Known.Losses, k)
		return true
	})
	for candidate := range lists.Pointers(p.Candidates) {
		candidate.Losses = m.without(candidate.Losses)
	}
}

// awaitsRepair reports whether a loss is the only sign of a hole that a repair can fill. In a compacted log, a gap is no finding.
func awaitsRepair(l *model.Loss, entries []entry) bool {
	isRestored := slices.ContainsFunc(entries, func(e entry) bool { return e.Range != nil && e.Restored > 0 })
	return l.Cause == model.CauseRecordLoss && len(l.MendedBy) > 0 && !isRestored
}

// coversTakeover reports whether an unclean election followed a crash at once, and the files are from after it. Releases
// up to fcb7c1c9 did not list such crashes, and the incidents that they closed must stay closed.
func (m matcher) coversTakeover(list *knownfile.List, c *model.Crash) bool {
	i := slices.IndexFunc(m.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == c.LeaderEpoch && x.Unclean })
	if list == nil || c.Pending || i < 1 {
		return false
	}
	election := &m.Changes[i]
	isLater := func(r *receipt.Receipt) bool { return r.ClusterID == m.Cluster.ID && r.WrittenMs > election.TimeMs }
	wasClosed := list.PastUntilMs() > 0 && election.TimeMs <= list.PastUntilMs()
	isCovered := wasClosed || m.examinedAfter(election) || slices.ContainsFunc(list.Receipts(), isLater)
	return m.Changes[i-1].Leader >= 0 && isCovered
}

func (m matcher) without(losses []model.Loss) []model.Loss {
	return slices.DeleteFunc(losses, func(l model.Loss) bool { _, ok := m.match(&l); return ok })
}

// Rest moves the listed undetermined ranges of p, and the divergences and findings that only show
// its known losses once more. Losses must have run.
func Rest(list *knownfile.List, p *model.Partition) {
	m := matcherOf(list, p)
	if len(m.files) == 0 {
		return
	}
	known := &p.Known
	p.Undetermined = slices.DeleteFunc(p.Undetermined, func(u model.Undetermined) bool {
		listed := m.listsUndetermined(list, u)
		if listed {
			known.Undetermined = append(known.Undetermined, u)
		}
		return listed
	})
	for c := range lists.Pointers(p.Changes) {
		if c.LeaderWritten && (c.Unclean || c.Recovering) && m.listsElection(c) {
			known.Elections = append(known.Elections, c.LeaderEpoch)
		}
	}
	known.Unsettled = known.Unsettled || m.stillUnsettled()
	before := len(p.Divergences)
	p.Divergences = slices.DeleteFunc(p.Divergences, func(d model.Divergence) bool {
		isKnown := m.holdsKnownRecords(&d)
		if isKnown && d.Superseded {
			known.Superseded = append(known.Superseded, replica.Span{From: d.From, To: d.To})
		}
		return isKnown
	})
	// Only a merge meets such findings: in one run they are made later, from what is left.
	if len(p.Divergences) < before && !slices.ContainsFunc(p.Divergences, isFork) && !model.AnyCounts(p.Losses) {
		p.Findings = slices.DeleteFunc(p.Findings, func(f finding.Finding) bool { return check.Has(f.Code, check.Restates) })
	}
	p.Hanging = slices.DeleteFunc(p.Hanging, func(h model.Hanging) bool { return endedBeforeRestore(p, h.First) })
	p.Unproved = slices.DeleteFunc(p.Unproved, func(u model.Unproved) bool { return endedBeforeRestore(p, u.First) })
	for f := range lists.Pointers(p.Findings) {
		hasEnded := f.Code == finding.HangingTransaction && endedBeforeRestore(p, f.At.From)
		lacksLeader := known.Unsettled && f.Code == finding.LeaderNotAmongInputs
		isKnownLoss := endsAtKnownLoss(p, f) || isGapOfKnownLoss(p, f)
		if isKnownLoss || hasEnded || lacksLeader {
			f.Severity = finding.Note
		}
	}
}

// isFork reports whether one side of d has intact records that the other one lacks.
func isFork(d model.Divergence) bool {
	return d.Fork != nil || slices.Contains([]diff.Kind{diff.EpochFork, diff.ContentFork, diff.LeaderBehind, diff.MissingRange, diff.RecordLoss}, d.Kind)
}

// holdsKnownRecords reports whether two replicas differ because one still has records that are
// known to be lost, and nothing else in that range is lost. No start removes a conflict within one epoch, so that
// counts only if compaction will.
func (m matcher) holdsKnownRecords(d *model.Divergence) bool {
	endsByItself := isFork(*d) || d.Superseded
	if !endsByItself || slices.ContainsFunc(m.Losses, func(l model.Loss) bool { return l.Counts() && l.Overlaps(d.From, d.To) }) {
		return false
	}
	if slices.ContainsFunc(m.Known.Losses, func(k model.KnownLoss) bool {
		return k.Loss.Overlaps(d.From, d.To) && (slices.Contains(k.Loss.HeldBy, d.A.Broker) || slices.Contains(k.Loss.HeldBy, d.B.Broker))
	}) {
		return true
	}
	if d.Ruled && (m.examinedFork(d) || m.healedByRestore(d)) {
		return true
	}
	// Without a leader a fork has lost nothing yet, and Candidates still show what an election would cost.
	if crash := m.PendingCrash(); m.Ruling.Judged && m.Ruling.Leader == nil && (m.Known.Unsettled || crash != nil && m.listsCrash(crash)) {
		return d.Kind != diff.RecordLoss
	}
	// The side of a fork can be looked up like a loss, where none was looked for.
	return d.Kind == diff.EpochFork && slices.ContainsFunc(d.Sides[:], func(s diff.Side) bool {
		return s.From < s.To && len(m.matchCopy(&model.Loss{From: &s.From, To: &s.To, Epochs: s.Epochs})) > 0
	})
}

// examinedFork reports whether a follower's tail was abandoned before a file was written. Such a
// tail need not be a loss: its producers may have sent it again.
func (m matcher) examinedFork(d *model.Divergence) bool {
	epochs := d.Sides[1].Epochs
	if d.Kind != diff.EpochFork && d.Kind != diff.LeaderBehind || len(epochs) == 0 {
		return false
	}
	i := slices.IndexFunc(m.Changes, func(c kraft.Change) bool { return c.Leader >= 0 && c.LeaderEpoch > slices.Max(epochs) })
	return i >= 0 && m.examinedAfter(&m.Changes[i])
}

// healedByRestore reports whether a follower lacks keys because it had compacted them against
// records that were then lost, and a restore has given those keys newer values. That only holds for
// copies from before the restore, which still have the lost records in a live log.
func (m matcher) healedByRestore(d *model.Divergence) bool {
	return d.Kind == diff.RecordLoss && d.Bad == 1 && slices.ContainsFunc(m.Known.Losses, func(k model.KnownLoss) bool {
		fromReceipt := slices.ContainsFunc(m.files, func(f *knownfile.Partition) bool { return f.Receipt && f.File == k.File && len(f.Unfinished) == 0 })
		return fromReceipt && isHeldLive(&k.Loss) && k.Loss.From != nil && d.To <= *k.Loss.From
	})
}

func isHeldLive(l *model.Loss) bool {
	return slices.ContainsFunc(l.Copies, func(c model.CopyRef) bool { return c.State == replica.Live })
}

// endedBeforeRestore reports whether the transaction that begins at first is one that the fork left open, in copies
// from before a restore. The restore completes a range only after such a transaction has ended on the cluster.
func endedBeforeRestore(p *model.Partition, first int64) bool {
	return slices.ContainsFunc(p.Known.Losses, func(k model.KnownLoss) bool {
		return k.State == model.KnownRestored && isHeldLive(&k.Loss) && first < *k.Loss.From
	})
}

// endsAtKnownLoss reports whether f is about the missing end of a log, and that end is a known
// loss. After an election the same offsets hold other records, so such a loss explains nothing.
func endsAtKnownLoss(p *model.Partition, f *finding.Finding) bool {
	if !check.Has(f.Code, check.ShortLog) || f.At.From < 0 || model.AnyCounts(p.Losses) || p.OpenCrash() != nil {
		return false
	}
	return slices.ContainsFunc(p.Known.Losses, func(k model.KnownLoss) bool {
		c := p.CrashBefore(&k.Loss)
		return k.Loss.Election == nil && (c == nil || c.Pending) && k.Loss.To != nil && f.At.From < *k.Loss.To
	})
}

// isGapOfKnownLoss reports whether f is about offsets that no copy has, and that are known to be lost. A repair leaves
// such a gap for good.
func isGapOfKnownLoss(p *model.Partition, f *finding.Finding) bool {
	if !check.Has(f.Code, check.Gap) || check.Planned(f) || model.AnyCounts(p.Losses) {
		return false
	}
	return slices.ContainsFunc(p.Known.Losses, func(k model.KnownLoss) bool {
		return len(k.Loss.HeldBy) == 0 && k.Loss.Overlaps(f.At.From, f.At.To)
	})
}
