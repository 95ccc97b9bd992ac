package closing

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/budget"
	"kafsck/replica"
)

const searchKind = "search"

// worthRemembering is the number of offsets from which a search takes a noticeable time.
var worthRemembering = budget.Threshold[int64](1<<14, 16)

// settlement is all that settleAll finds.
type settlement struct {
	Fates      map[Fate]int64
	Unverified map[Doubt]map[string]int64
	Outdated   bool
	Gaps       []settledGap // one for each lack
}

// settledGap has the fields of a Gap that addMissing sets.
type settledGap struct {
	Span                            replica.Span
	Records, Committed, Uncommitted int64
	Unsearched, LostAgain           bool
}

// settleOrRecall is settleAll, unless an earlier run has done that on the same inputs.
func (a *account) settleOrRecall(lacks []*lack) {
	key := a.memoKey(lacks)
	if key == "" {
		a.settleAll(lacks)
		return
	}
	var s settlement
	isKnown := a.Memo.Load(searchKind, key, &s)
	if !isKnown || len(s.Gaps) != len(lacks) {
		failures := len(a.Errors)
		s = a.settleApart(lacks)
		if len(a.Errors) == failures && a.ctx.Err() == nil {
			a.Memo.Store(searchKind, key, s)
		}
	}
	a.addSettlement(&s, lacks)
}

// settleApart is settleAll, but leaves the totals as they are.
func (a *account) settleApart(lacks []*lack) settlement {
	totals := settlement{Fates: a.fates, Unverified: a.Unverified, Outdated: a.Outdated}
	a.setTotals(settlement{Fates: map[Fate]int64{}, Unverified: map[Doubt]map[string]int64{}})
	defer a.setTotals(totals)
	a.settleAll(lacks)
	s := settlement{Fates: a.fates, Unverified: a.Unverified, Outdated: a.Outdated}
	for _, x := range lacks {
		g := &x.gap
		s.Gaps = append(s.Gaps, settledGap{g.Span, g.Records, g.Committed, g.Uncommitted, g.Unsearched, g.LostAgain})
	}
	return s
}

func (a *account) setTotals(s settlement) {
	a.fates = s.Fates
	a.Unverified = s.Unverified
	a.Outdated = s.Outdated
}

func (a *account) addSettlement(s *settlement, lacks []*lack) {
	for fate, n := range s.Fates {
		a.count(fate, n)
	}
	for why, byTopic := range s.Unverified {
		a.doubt(why, byTopic[a.old.Topic])
	}
	a.Outdated = a.Outdated || s.Outdated
	for i, found := range s.Gaps {
		g := &lacks[i].gap
		g.Span = found.Span
		g.Records = found.Records
		g.Committed = found.Committed
		g.Uncommitted = found.Uncommitted
		g.Unsearched = found.Unsearched
		g.LostAgain = found.LostAgain
	}
}

// memoKey returns a checksum of all that settleAll depends on. It is "" if the search is short, or if a log is not in a
// bundle, because no checksum covers all bytes of a directory.
func (a *account) memoKey(lacks []*lack) string {
	var offsets int64
	for _, x := range lacks {
		offsets += x.To - x.From
	}
	if a.Memo == nil || offsets < worthRemembering {
		return ""
	}
	inputs := []any{a.Version, a.key, a.MaxPending, a.old.Compacted(), a.from, a.expiredBelow, a.removed, a.held, a.matched, a.commits[a.key],
		a.grades[gradeKey{a.key, commitment.Yes}], a.grades[gradeKey{a.key, commitment.Unknown}], a.grades[gradeKey{a.key, commitment.No}]}
	copies := a.old.Copies
	if a.leader != nil {
		copies = slices.Concat(copies, a.now.Copies)
		inputs = append(inputs, a.leader.Index, a.now.Compacted())
	}
	for _, c := range copies {
		if !c.Readable() || !c.Log.FromBundle() {
			return ""
		}
		inputs = append(inputs, checksumsOf(c))
	}
	for _, x := range a.lacks {
		inputs = append(inputs, x.Span, x.Epoch, x.Copy.Index, x.gap.Producer, x.removed, x.expiredBelow, slices.Contains(lacks, x))
	}
	for _, r := range a.receipts {
		inputs = append(inputs, r.Range, r.leftOut)
		for _, z := range r.zones {
			inputs = append(inputs, z.Span, z.proof)
		}
	}
	sum := sha256.New()
	if err := json.NewEncoder(sum).Encode(inputs); err != nil {
		return ""
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// checksumsOf returns the checksums of the bundle of a copy, and those of its supplements.
func checksumsOf(c *model.Copy) []string {
	listing := c.Log.Partition.Collected
	list := []string{listing.LogDir.Bundle.Checksum}
	for _, s := range listing.Supplements() {
		list = append(list, s.LogDir.Bundle.Checksum)
	}
	slices.Sort(list[1:])
	return list
}
