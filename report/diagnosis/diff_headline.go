package diagnosis

import (
	"fmt"
	"slices"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/verdict"
)

// pairTotal adds up the divergences of two copies.
type pairTotal struct {
	copies [2]*model.Copy
	diff.Count
	// first is the first fork, or else the first divergence that matters. It is nil if all are normal.
	first *model.Divergence
}

func isFork(d *model.Divergence) bool {
	return d.Fork != nil || slices.Contains([]diff.Kind{diff.EpochFork, diff.ContentFork, diff.SameEpochConflict}, d.Kind)
}

func pairTotals(x *model.Partition) (totals []pairTotal) {
	for d := range lists.Pointers(x.Divergences) {
		copies := [2]*model.Copy{d.A, d.B}
		if len(totals) == 0 || lists.Last(totals).copies != copies {
			totals = append(totals, pairTotal{copies: copies})
		}
		t := lists.LastOrNil(totals)
		isBetter := t.first == nil || (isFork(d) && !isFork(t.first))
		if isBetter && verdict.Matters(d) {
			t.first = d
		}
		if d.Count != nil {
			t.Records[0] = verdict.Sum(t.Records[0], d.Count.Records[0])
			t.Records[1] = verdict.Sum(t.Records[1], d.Count.Records[1])
			t.Estimated = t.Estimated || d.Count.Estimated
		}
	}
	return totals
}

func (t pairTotal) sum() int64 { return verdict.Sum(t.Records[0], t.Records[1]) }

// atStake counts the records that the leader lacks, or without a leader those that either copy lacks.
func (t pairTotal) atStake() int64 {
	if t.first.Ruled {
		return t.Records[1]
	}
	return t.sum()
}

// counts says how many records each copy has that the other lacks, the greater number first. isOnlyPair allows a shorter
// form, which would be wrong if a third copy had the same records.
func (t pairTotal) counts(isOnlyPair bool) string {
	more := 1
	if t.Records[0] > t.Records[1] {
		more = 0
	}
	a := sideName(t.copies, more)
	b := sideName(t.copies, 1-more)
	about := words.When(t.Estimated, "up to ")
	many := about + words.Records(t.Records[more])
	few := about + words.Comma(t.Records[1-more])
	switch {
	case t.Records[1-more] == 0:
		return fmt.Sprintf("%s has %s that %s lacks", a, many, b)
	case isOnlyPair:
		return fmt.Sprintf("%s only on %s, %s only on %s", many, a, few, b)
	}
	return fmt.Sprintf("%s has %s and %s has %s that the other lacks", a, many, b, few)
}

// differenceHeadline says where the copies of a partition fork, and what each lacks. Of several pairs it takes the one
// with the most records at stake. Some divergence must matter.
func differenceHeadline(x *model.Partition, name string) string {
	totals := lists.Filter(pairTotals(x), func(t pairTotal) bool { return t.first != nil })
	if forks := lists.Filter(totals, func(t pairTotal) bool { return isFork(t.first) }); len(forks) > 0 {
		totals = forks
	}
	t := lists.MaxBy(totals, pairTotal.atStake)
	d := t.first
	verb := words.If(isFork(d), "fork", "differ")
	subject := words.If(x.Number < 0, "the copies "+verb, name+" "+verb+"s")
	where := fmt.Sprintf("%s at offset %d%s: ", subject, d.Start(), words.When(mayForkEarlier(d), " or earlier"))
	if t.sum() == 0 || d.Kind == diff.Damaged || d.Missed != nil {
		return where + meaning(d)
	}
	isOnlyPair := len(lists.Filter(x.Copies, (*model.Copy).IsCompared)) == 2
	return where + t.counts(isOnlyPair) + words.When(!d.A.IsRelatedTo(d.B), ", unless they are different partitions")
}

// mayForkEarlier reports whether the copies do not reach back to a point at which they agree.
func mayForkEarlier(d *model.Divergence) bool {
	if d.Fork != nil {
		return d.Fork.MayBeEarlier()
	}
	return isFork(d) && 0 < d.From && d.From <= max(d.A.Log.LogStartOffset, d.B.Log.LogStartOffset)
}

// lagClause gives the greatest normal difference of a partition that has divergences, or "".
func lagClause(x *model.Partition) string {
	t := lists.MaxBy(pairTotals(x), pairTotal.sum)
	return words.When(t.sum() > 0, t.counts(false))
}

// hasUnknownLeader reports whether neither the metadata nor the user say who leads, or that nobody does.
func hasUnknownLeader(x *model.Partition) bool { return x.Ruling.Guess || x.Ruling.Basis == "" }

// These say on what it depends that a shorter log is harmless, and how to settle that.
const (
	lagPremise = "A shorter log only lags if it is not the leader's. "
	leaderHint = "If you know which copy leads, add --leader PATH."
)

// lagWithoutLeader describes the records that the shorter of two logs lacks, if either may be the leader's.
func lagWithoutLeader(d *model.Divergence) string {
	copies := [2]*model.Copy{d.A, d.B}
	longer := 0
	if d.B.Log.LogEndOffset > d.A.Log.LogEndOffset {
		longer = 1
	}
	return fmt.Sprintf("%s has not fetched these yet, which is normal if %s is the leader", sideName(copies, 1-longer), sideName(copies, longer))
}
