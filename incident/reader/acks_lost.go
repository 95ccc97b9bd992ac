package reader

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// LossesWithoutAcks returns what some partitions have lost by all other evidence, by their names.
type LossesWithoutAcks func(partitions []string) map[string][]model.Loss

// mismatch is a record that differs from the acknowledgement of its offset.
type mismatch struct {
	offset int64
	epoch  int32
}

// listsLostRecords reports whether losses explain every difference of a file, as they do for a list of missing records. At least
// one difference has to lie where a loss is shown, and not only where it may go on.
func (s *ackSample) listsLostRecords(find LossesWithoutAcks) bool {
	if s.hasOtherClock || 2*s.nearMisses > s.different {
		return false
	}
	losses := find(lists.SortedKeys(s.mismatches))
	isConfirmed := false
	for partition, list := range s.mismatches {
		for _, m := range list {
			holds := func(test func(*model.Loss) bool) bool {
				return slices.ContainsFunc(losses[partition], func(l model.Loss) bool { return test(&l) })
			}
			if holds(m.isLostRecordOf) || !holds(m.mayLieIn) {
				return false
			}
			isConfirmed = isConfirmed || holds(m.liesIn)
		}
	}
	return isConfirmed
}

// isLostRecordOf reports whether the record that differs is itself a copy of the lost one.
func (m mismatch) isLostRecordOf(l *model.Loss) bool {
	return len(l.HeldBy) > 0 && l.Overlaps(m.offset, m.offset+1) && (len(l.Epochs) == 0 || slices.Contains(l.Epochs, m.epoch))
}

// liesIn reports whether a loss includes the offset. Of one whose end is unknown, that is certain only for its first offset.
func (m mismatch) liesIn(l *model.Loss) bool {
	return l.Overlaps(m.offset, m.offset+1) && (l.To != nil || *l.From == m.offset)
}

func (m mismatch) mayLieIn(l *model.Loss) bool {
	if l.From == nil {
		return true
	}
	from := *l.From
	if l.UncountedFrom != nil {
		from = *l.UncountedFrom
	}
	return from <= m.offset && (l.To == nil || m.offset < *l.To || l.MayEndLater())
}
