package change

import (
	"cmp"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// Worst returns the worst change of a row that has some, joined with all that are as bad. Its Committed is that of the first.
func Worst(r *model.ChangeRow) model.Change {
	worst := r.Changes[0]
	worst.Brokers = slices.Clone(worst.Brokers)
	for other := range lists.Pointers(r.Changes[1:]) {
		if compareKinds(&worst, other) != 0 {
			break
		}
		worst.Brokers = lists.AppendNew(worst.Brokers, other.Brokers...)
		worst.StillOn = lists.Filter(worst.StillOn, func(b model.BrokerRef) bool { return slices.Contains(other.StillOn, b) })
		worst.From, worst.To = min(worst.From, other.From), max(worst.To, other.To)
		worst.Records = combine(worst.Kind, worst.Records, other.Records)
		worst.Aborted += other.Aborted
		worst.IsEstimated = worst.IsEstimated || other.IsEstimated
	}
	lists.SortBy(worst.Brokers, func(b model.BrokerRef) int32 { return b.ID })
	return worst
}

// combine counts the records of two changes of one kind in one partition. Dropped records are listed once. The others are
// listed for each replica, so the greatest number stands for the partition.
func combine(kind model.ChangeKind, a, b int64) int64 {
	if kind.Drops() {
		return a + b
	}
	return max(a, b)
}

// Compare orders two rows with changes, with the worse one first.
func Compare(a, b *model.ChangeRow) int {
	x, y := Worst(a), Worst(b)
	return cmp.Or(compareKinds(&x, &y), model.BoolToInt(a.IsInternal)-model.BoolToInt(b.IsInternal), cmp.Compare(y.Records-y.Aborted, x.Records-x.Aborted))
}

// Sum adds up the ordinary changes of one kind.
type Sum struct {
	Partitions  int
	Records     int64
	IsEstimated bool
}

// Sums adds up the ordinary changes of many partitions.
type Sums map[model.ChangeKind]Sum

// Add adds a partition.
func (s Sums) Add(r *model.ChangeRow) {
	own := Sums{}
	for _, c := range r.Changes {
		if c.IsOrdinary {
			own[c.Kind] = Sum{1, combine(c.Kind, own[c.Kind].Records, c.Records), own[c.Kind].IsEstimated || c.IsEstimated}
		}
	}
	for kind, x := range own {
		s[kind] = Sum{s[kind].Partitions + 1, s[kind].Records + x.Records, s[kind].IsEstimated || x.IsEstimated}
	}
}
