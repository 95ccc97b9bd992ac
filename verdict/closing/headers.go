package closing

import (
	"math"

	"kafsck/batch"
	"kafsck/format/bundle"
	"kafsck/replica/block"
)

// This file has the cases in which the header of a batch decides the fate of all its records, so that they need not be
// decoded and hashed.

// newTimes describes the records of the new log that can be copies of lost ones.
type newTimes struct {
	// None of them is older than oldestMs.
	oldestMs int64
	searched bool
}

// maySettleByTime reports whether only a copy in the new log can account for a record of a lack, and whether the lack
// is long enough to be worth another pass over that log.
func (a *account) maySettleByTime(x *lack) bool {
	isLong := x.To-x.From > int64(a.MaxPending/4)
	needsCopy := len(x.receipts) == 0 && !x.removed && !a.old.Compacted()
	return isLong && needsCopy && x.Copy.Log.Lacks(x.From, x.To, bundle.Hashes) == nil
}

// predatesNewLog reports whether the timestamps show that the new log has no copy of any record of a batch. A copy keeps
// its timestamp, unless a broker or a pipeline has set that.
func (a *account) predatesNewLog(x *lack, b *block.Block) bool {
	keepsTimes := !b.Legacy && !b.Attributes.Transactional() && b.Attributes.TimestampType() != batch.LogAppendTime
	if !keepsTimes || b.MaxTimestamp < 0 || b.Base < x.expiredBelow {
		return false
	}
	if a.newTimes == nil {
		a.newTimes = a.findNewTimes(b.MaxTimestamp)
	}
	return b.MaxTimestamp < a.newTimes.oldestMs
}

// findNewTimes gives up at a record that is as old as the first lost batch, because a restore has then begun.
func (a *account) findNewTimes(firstLostMs int64) *newTimes {
	t := &newTimes{oldestMs: math.MaxInt64, searched: true}
	givesUp := func() bool { return t.oldestMs <= firstLostMs }
	if a.leader != nil {
		t.searched = a.eachNewRecord(func(r record) { t.oldestMs = min(t.oldestMs, r.Timestamp) }, givesUp)
	}
	if givesUp() {
		t.oldestMs = math.MinInt64
	}
	return t
}

// showsNoneOf reports whether the inputs show no record where the receipts put the old offsets [from, to), as in the
// part of a log that a quick bundle leaves out. Each receipt must have one claim for all those offsets.
func (a *account) showsNoneOf(x *lack, from, to int64) bool {
	for _, r := range x.receipts {
		at, p, _ := r.claim(from)
		if p < unseen {
			continue
		}
		_, known := a.cursor.at(at)
		if known || len(a.cursor.records) > 0 || at+to-from > a.cursor.span.To {
			return false
		}
	}
	return true
}
