package epoch

import (
	"cmp"
	"slices"
)

// Meeting says how far two logs were written under the same leader epochs.
type Meeting struct {
	// Epoch is the last leader epoch under which both were written at the same
	// offsets, -1 without one.
	Epoch int32
	// Offset is the first offset at which the epochs differ or, if they never do, the lower of the two log ends.
	Offset int64
	// Overlap is set if both logs have a batch at some offset.
	Overlap bool
	// Parted is set if the logs have different epochs at Offset. Epochs then holds those two epochs.
	Parted bool
	Epochs [2]int32
}

// MayBeEarlier reports whether the logs may have diverged below Offset, because they show no epoch in common.
func (m Meeting) MayBeEarlier() bool {
	differ := m.Parted && min(m.Epochs[0], m.Epochs[1]) >= 0
	return m.Epoch < 0 && m.Offset > 0 && differ
}

// Meet compares two lineages offset by offset, as far as both logs have batches. It does not compare records, which may
// differ even within one epoch.
func Meet(a, b Lineage) Meeting {
	a, b = ordered(a), ordered(b)
	m := Meeting{Epoch: -1, Offset: min(end(a), end(b))}
	for i, j := 0, 0; i < len(a) && j < len(b); {
		x, y := a[i], b[j]
		from, to := max(x.From, y.From), min(x.To, y.To)
		if from < to {
			m.Overlap = true
			if x.Epoch != y.Epoch {
				m.Parted, m.Offset, m.Epochs = true, from, [2]int32{x.Epoch, y.Epoch}
				return m
			}
			m.Epoch = x.Epoch
		}
		if x.To <= y.To {
			i++
		} else {
			j++
		}
	}
	return m
}

// ordered returns the ranges by offset: those of a damaged log may go backwards.
func ordered(l Lineage) Lineage {
	byFrom := func(x, y Range) int { return cmp.Compare(x.From, y.From) }
	if slices.IsSortedFunc(l, byFrom) {
		return l
	}
	l = slices.Clone(l)
	slices.SortStableFunc(l, byFrom)
	return l
}

func end(l Lineage) int64 {
	var e int64
	for _, r := range l {
		e = max(e, r.To)
	}
	return e
}
