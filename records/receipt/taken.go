package receipt

import (
	"cmp"
	"slices"
	"sort"
)

// Taken lists the records of a leader that stand for records of a fork which are therefore not lost. The ranges ascend,
// and do not overlap.
type Taken []TakenRange

// TakenRange is the offsets [From, To) of one epoch of the leader, and where the fork has those records.
type TakenRange struct {
	Epoch         int32 `json:"epoch"`
	From          int64 `json:"from"`
	To            int64 `json:"to"`
	OriginalEpoch int32 `json:"originalEpoch"`
	OriginalFrom  int64 `json:"originalFrom"`
}

// Sorted joins the ranges of several forks or exports into a valid list. Where they overlap, the first one counts.
func (t Taken) Sorted() (out Taken) {
	for _, r := range slices.SortedStableFunc(slices.Values(t), func(a, b TakenRange) int { return cmp.Compare(a.From, b.From) }) {
		if n := len(out); n > 0 && out[n-1].To > r.From {
			r.OriginalFrom += out[n-1].To - r.From
			r.From = out[n-1].To
		}
		if r.From < r.To {
			out = append(out, r)
		}
	}
	return out
}

// Original returns where the fork has a record of the leader, if that is taken. The record is as old as its original, so
// it replaces no value that the fork has after that.
func (t Taken) Original(epoch int32, offset int64) (originalEpoch int32, originalOffset int64, isTaken bool) {
	at := sort.Search(len(t), func(i int) bool { return t[i].To > offset })
	if at == len(t) || t[at].From > offset || t[at].Epoch != epoch {
		return epoch, offset, false
	}
	return t[at].OriginalEpoch, t[at].OriginalFrom + offset - t[at].From, true
}
