package export

import (
	"iter"

	"kafsck/internal/budget"
	"kafsck/replica/counterpart"
	"kafsck/replica/visibility"
)

// digest is what a comparison needs of a record of the new log. It takes 80 bytes.
type digest struct {
	counterpart.Record[sum]
	offset int64
	key    sum
	epoch  int32
	hasKey bool
}

// maxDigests is how many digests are kept between passes under the default memory budget.
var maxDigests = budget.Threshold(1<<19, 128)

// digestCache has the digests of the new log from an offset on.
type digestCache struct {
	from    int64
	digests []digest
	slots   *slotSet // of their records
}

// firstRelevant returns the offset below which no record of the new log is newer than an entry.
func (c *comparison) firstRelevant() int64 {
	first := c.lowestOffset
	for _, r := range c.log.Log.Lineage {
		if r.Epoch > c.lowest {
			first = min(first, r.From)
		}
	}
	return min(max(first, c.log.From), c.log.To)
}

// laterRecords yields the records of the new log that can duplicate or supersede an entry. Ten million lost records take
// 77 passes, so those skip the log's history, and read the rest only once if its digests fit in memory.
func (c *comparison) laterRecords() iter.Seq2[*digest, error] {
	return func(yield func(*digest, error) bool) {
		log := c.log
		if c.repeated {
			narrowed := *log
			narrowed.From = c.firstRelevant()
			log = &narrowed
		}
		if c.cache == nil || log.From < c.cache.from {
			c.readDigests(log, yield)
			return
		}
		for i := range c.cache.digests {
			if !yield(&c.cache.digests[i], nil) {
				return
			}
		}
	}
}

func (c *comparison) readDigests(log *Source, yield func(*digest, error) bool) {
	c.cache = nil
	var kept []digest
	var slots *slotSet
	if c.repeated {
		slots = new(slotSet)
	}
	keeps := c.repeated
	limit := budget.Scale(maxDigests)
	var d digest
	for r, err := range log.Records(c.ctx) {
		if err != nil {
			yield(nil, err)
			return
		}
		isVisible := !r.Control && (r.State == visibility.None || r.State == visibility.Committed)
		isOlder := r.LeaderEpoch >= 0 && r.LeaderEpoch < c.lowest
		if !isVisible || isOlder && !keeps { // a later pass may have a lower epoch
			continue
		}
		d = digest{Record: c.h.of(r), offset: r.Offset, epoch: r.LeaderEpoch, key: sumOf(r.Key), hasKey: r.Key != nil}
		keeps = keeps && len(kept) < limit
		if keeps {
			kept = append(kept, d)
			slots.add(r)
		}
		if !yield(&d, nil) {
			return
		}
	}
	if keeps {
		c.cache = &digestCache{log.From, kept, slots}
	}
}
