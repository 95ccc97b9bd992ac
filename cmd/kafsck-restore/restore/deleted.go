package restore

import (
	"math"
	"time"

	"github.com/zeebo/xxh3"

	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/records/receipt"
)

// deleted are the records whose cause in the export says that they may have been deleted.
var deleted = []suspect{
	{isMarked: func(r *lostfile.Record) bool { return r.MayBeDeleted },
		why: "They were probably deleted or aborted: no file shows their commit, or only a replica had them that has missed a tombstone or a transaction marker. Consumers would get them again."},
	{isMarked: func(r *lostfile.Record) bool { return r.LostOrDeleted },
		why: "A client may have deleted them, as with kafka-delete-records.sh or with a tombstone that has expired. Consumers would get them again. The export gives them the cause maybe-deleted."},
}

// holdDeleted leaves out the records that may have been deleted, before the export or since.
func (p *Partition) holdDeleted() error {
	if p.Lost.MayHaveDeleted { // this saves reading all records
		for _, s := range deleted {
			if err := p.hold(s); err != nil {
				return err
			}
		}
	}
	if !p.topic.Compacted || !p.hasGap || p.redirected() {
		return nil
	}
	return p.holdIfTombstonesExpired()
}

// holdIfTombstonesExpired leaves out the keys that would get a value, if the gaps of the live log are old enough to have been their tombstones.
func (p *Partition) holdIfTombstonesExpired() error {
	keys := map[xxh3.Uint128]bool{}
	var newestMs int64
	for r, err := range p.Lost.Records() {
		if err != nil {
			return err
		}
		newestMs = max(newestMs, r.Timestamp)
		outcome, _ := p.records.Outcome(r.Index)
		if (outcome == receipt.Missing || p.records.Waits(r.Index)) && lostfile.HasValue(r.Body) {
			keys[xxh3.Hash128(lostfile.KeyOf(r.Body))] = true
		}
	}
	age := time.Now().UnixMilli() - p.Lost.LostSinceMs(newestMs)
	retention := p.topic.Live.Number("delete.retention.ms", math.MaxInt64)
	if len(keys) == 0 || age <= retention {
		return nil
	}
	// The earlier records of such a key wait too, because one of them would otherwise become its last.
	return p.hold(suspect{isMarked: func(r *lostfile.Record) bool { return keys[xxh3.Hash128(lostfile.KeyOf(r.Body))] },
		why: "They were lost " + span(age) + " ago, and the topic keeps tombstones for " + span(retention) + ". The cleaner has removed records since, so a key that was deleted in that time would come back."})
}
