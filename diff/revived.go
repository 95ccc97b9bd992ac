package diff

import (
	"cmp"
	"math"
	"slices"

	"github.com/zeebo/xxh3"

	"kafsck/internal/budget"
	"kafsck/replica"
)

// maxRevivedKeys bounds the keys that Revived follows under the default budget.
const maxRevivedKeys = 1 << 20

// Revival counts the deleted data that would return if a compacted log took batches from a replica that was cleaned
// less.
type Revival struct {
	Keys int // keys whose tombstone the log no longer has
	// Transactions counts those whose records would return, although the log no longer has their marker.
	Transactions int
	// Unsure is set if there were too many keys to look up, or if the holder ends too early to show a tombstone.
	Unsure bool
}

// Revived predicts what happens if a compacted log takes the holder's batches in some spans of offsets. The spans must
// be in ascending order and must not overlap. The cleaner removes tombstones and markers some time after the records
// that they end (delete.retention.ms), so those records can return without them:
//
//	holder   | k=v | a=1 | k=null | b=2 |
//	log      | damaged   |        | b=2 |      with the first two of holder, k lives again
//
// cleaned is the offset below which log may have been cleaned. The error is a failed read.
func Revived(log, holder Content, taken []replica.Span, cleaned int64) (r Revival, err error) {
	if len(taken) == 0 {
		return r, nil
	}
	_, end := log.Bounds() // the leader supplies the offsets after this one
	type fate struct {
		offset  int64 // of the last value that the log would take
		deleted bool
	}
	var aborted [2]Aborted
	for i, c := range []Content{log, holder} {
		if aborted[i], err = FindAborted(c, taken[0].From); err != nil {
			return r, err
		}
	}
	keys := map[xxh3.Uint128]fate{}
	open, markers := map[int64]bool{}, map[int64]bool{} // by producer; by offset
	for e, err := range stream(holder, taken[0].From, max(end, taken[len(taken)-1].To)) {
		if err != nil {
			return r, err
		}
		i, _ := slices.BinarySearchFunc(taken, e.offset, func(s replica.Span, at int64) int { return cmp.Compare(s.To-1, at) })
		takes := i < len(taken) && taken[i].From <= e.offset
		if producer := e.ProducerID; e.control {
			if open[producer] && !takes {
				markers[e.offset] = true
			}
			delete(open, producer)
			continue
		} else if takes && e.Attributes.Transactional() {
			open[producer] = true
		}
		f, known := keys[e.key]
		switch {
		case !e.hasKey || aborted[1].Holds(e.Block):
		case takes && e.null:
			delete(keys, e.key)
		case takes && (known || len(keys) < budget.Scale(maxRevivedKeys)):
			keys[e.key] = fate{offset: e.offset}
		case takes:
			r.Unsure = true
		case known:
			keys[e.key] = fate{f.offset, e.null}
		}
	}
	for e, err := range stream(log, taken[0].From, math.MaxInt64) {
		if err != nil {
			return r, err
		}
		if e.control {
			delete(markers, e.offset)
		} else if f, known := keys[e.key]; known && e.hasKey && e.offset > f.offset && !aborted[0].Holds(e.Block) {
			delete(keys, e.key)
		}
	}
	for _, f := range keys {
		if f.deleted {
			r.Keys++
		}
	}
	if _, ends := holder.Bounds(); ends < cleaned && len(keys) > 0 {
		r.Unsure = true
	}
	r.Transactions = len(markers)
	return r, nil
}
