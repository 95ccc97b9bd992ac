package loss

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// This file finds the leader epochs of records that no copy has. A group's commit names only the epoch of the last record
// that the group read, and the metadata name only the epochs that had a leader.

// maxGuessedEpochs bounds the epochs that are listed as possible although the metadata do not have them.
const maxGuessedEpochs = 64

func nameEpochs(p *model.Partition) {
	log := p.LossBaseline()
	if live := p.ReadableLive(); log == nil && len(live) > 0 {
		log = model.MostRecent(live)
	}
	for l := range lists.Pointers(p.Losses) {
		if l.Basis != "trace" {
			continue
		}
		l.PossibleEpochs = shownEpochs(p, log, l)
		l.AreEpochsShown = len(l.PossibleEpochs) > 0
		if !l.AreEpochsShown && len(l.Epochs) > 0 {
			l.PossibleEpochs = possibleEpochs(p, log, l)
		}
	}
}

// shownEpochs returns the epochs of a loss if some copy of its history shows them, and otherwise nil.
func shownEpochs(p *model.Partition, log *model.Copy, l *model.Loss) []int32 {
	if l.From == nil || l.To == nil {
		return nil
	}
	if slices.ContainsFunc(l.Copies, func(c model.CopyRef) bool { return c.State == model.RemoteState }) {
		return l.Epochs // from the checkpoint that Kafka stores with a remote segment
	}
	for c := range p.ReadableCopies {
		epochs := c.Log.ShownEpochs(*l.From, *l.To)
		if len(epochs) == 0 {
			continue
		}
		isLeadingHistory := c == log && isInLeadingHistory(l) && l.Election == nil
		// The leader's log may have other records in the same epoch, after a crash or on a new disk.
		isAbandonedFork := c != log && len(l.Epochs) > 0 && slices.Max(l.Epochs) == lists.Last(epochs) && !hasEpochAt(log, *l.To-1, lists.Last(epochs))
		if isLeadingHistory || isAbandonedFork {
			return epochs
		}
	}
	return nil
}

func hasEpochAt(c *model.Copy, offset int64, epoch int32) bool {
	return c.Readable() && c.EpochAt(offset) == epoch
}

// possibleEpochs returns the epochs with a leader from that of the last record before a loss to the last one of its history.
func possibleEpochs(p *model.Partition, log *model.Copy, l *model.Loss) []int32 {
	last := slices.Max(l.Epochs)
	if isInLeadingHistory(l) && l.To != nil && log.Readable() {
		last = max(last, log.EpochAt(*l.To))
	}
	first := epochBefore(p, log, l, last)
	epochs := slices.Clone(l.Epochs)
	for c := range lists.Pointers(kraft.ChangesBetween(p.Changes, first, last)) {
		if c.Leader >= 0 {
			epochs = append(epochs, c.LeaderEpoch)
		}
	}
	unknownBelow := last + 1
	if len(p.Changes) > 0 && !p.Stale {
		unknownBelow = min(unknownBelow, p.Changes[0].LeaderEpoch)
	}
	if first < unknownBelow {
		epochs = append(epochs, first)
	}
	for e := max(first, unknownBelow-maxGuessedEpochs); e < unknownBelow; e++ {
		epochs = append(epochs, e)
	}
	return lists.Distinct(epochs)
}

// epochBefore returns the last epoch that the surviving log shares with the history of a loss, or 0.
func epochBefore(p *model.Partition, log *model.Copy, l *model.Loss, last int32) (shared int32) {
	if !log.Readable() || l.From == nil {
		return 0
	}
	shared = max(log.Log.Epochs().HighestBefore(*l.From, last), 0)
	// An unclean election in between may have brought back a history that never had that epoch.
	if slices.ContainsFunc(kraft.ChangesBetween(p.Changes, shared+1, last), func(c kraft.Change) bool { return c.Unclean }) {
		return 0
	}
	return shared
}
