package diff

import (
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/internal/budget"
)

// loneRecords are records of a compacted log that another log lacks, and that only the other's own records of their keys
// can excuse. Those are tombstones, and the records of a fork that the other's cleaner may have hidden:
//
//	holder | a=1 | a=null |                  epochs 0, 1
//	log    | a=1 |        |     | c=2 |      epochs 0, 3
//	                 ^ c=1 of epoch 0 was here
//
// A follower that has fetched a cleaned log looks the same, so the epochs alone prove no fork.
type loneRecords []loneRecord

type loneRecord struct {
	candidate
	key xxh3.Uint128
	// mayBeForked is set if the other log has never followed the record's leader, by its epochs.
	mayBeForked bool
}

// mayHideFork reports whether this log lists an older epoch at the offset of a record, and none of the epochs that the
// holder has had since.
func (s *walkSide) mayHideFork(holder *walkSide, e *entry) bool {
	if s.hiddenEpoch.epoch != e.Epoch {
		isShared := func(x epoch.Entry) bool {
			return x.Epoch >= e.Epoch && (holder.cache.Has(x.Epoch) || holder.lineage.Has(x.Epoch))
		}
		s.hiddenEpoch.epoch = e.Epoch
		s.hiddenEpoch.isHidden = !slices.ContainsFunc(s.cache, isShared) && s.cache.Latest() > e.Epoch
	}
	if !s.hiddenEpoch.isHidden {
		return false
	}
	own := s.cache.EpochFor(e.offset)
	return 0 <= own && own < e.Epoch
}

// addLone reports whether it has taken a record that only one side has.
func (w *recordWalk) addLone(side int, e *entry, inFork bool) bool {
	holder := &w.sides[side]
	mayBeForked := w.sides[1-side].mayHideFork(holder, e)
	isKeyed := e.hasKey && !e.control
	isSuspect := isKeyed && (e.null || mayBeForked)
	if !isSuspect || len(holder.lone) >= budget.Scale(maxRevivedKeys) {
		return false
	}
	if !holder.outcomes.of(e.Block).IsVisible() {
		return false
	}
	holder.lone = append(holder.lone, loneRecord{candidate{e.offset, e.Epoch, uint8(side), inFork}, e.key, mayBeForked})
	return true
}

// judgeLone adds the lone records of one side that the other lacks. Where later records prove the fork, they are part of it.
func (w *recordWalk) judgeLone(side int) error {
	out := w.out
	lacking, proved, err := w.sides[side].lone.lacking(w.sides[1-side].Content)
	out.proved[side] = proved
	forkEpoch := int32(-1) // the fork begins somewhere in it
	if len(out.replaced[side]) > 0 {
		forkEpoch = w.sides[side].lineage.At(out.replaced[side][0].From)
	}
	last := make(map[xxh3.Uint128]int64, len(lacking))
	for _, r := range lacking {
		last[r.key] = r.offset
	}
	for _, r := range lacking {
		switch {
		case forkEpoch >= 0 && (r.mayBeForked || r.epoch == forkEpoch):
			out.replaced[side] = appendGone(out.replaced[side], Gone{From: r.offset, To: r.offset + 1, Reason: Other})
		case r.mayBeForked || r.offset == last[r.key]: // a later tombstone of the key replaces this one
			out.latest = append(out.latest, r.candidate)
		}
	}
	return err
}

// lacking returns the records whose absence the log's cleaner does not explain. proved has the offsets of those beside
// which the log still has an older value. The cleaner would have removed that value first.
func (l loneRecords) lacking(log Content) (found loneRecords, proved []int64, err error) {
	if len(l) == 0 {
		return nil, nil, nil
	}
	type newestRecord struct {
		offset  int64
		isValue bool
	}
	newest := make(map[xxh3.Uint128]newestRecord, len(l))
	for _, r := range l {
		newest[r.key] = newestRecord{offset: math.MinInt64}
	}
	note := func(e *entry) {
		if _, isWanted := newest[e.key]; isWanted {
			newest[e.key] = newestRecord{e.offset, !e.null}
		}
	}
	start, _ := log.Bounds()
	if err = eachKeyed(log, start, note); bundle.IsMissing(err) { // a bundle has the hashes from the first difference on
		for key := range newest {
			newest[key] = newestRecord{offset: math.MinInt64}
		}
		err = eachKeyed(log, l[0].offset, note)
	}
	for _, r := range l {
		n := newest[r.key]
		if n.offset > r.offset || !n.isValue && !r.mayBeForked {
			continue
		}
		found = append(found, r)
		if n.isValue {
			proved = append(proved, r.offset)
		}
	}
	return found, proved, err
}
