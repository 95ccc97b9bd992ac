package restore

import (
	"math"
	"time"

	"kafsck/cmd/kafsck-restore/lostfile"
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
	var newestMs int64
	isOfKeys, err := p.withKeysOf(func(r *lostfile.Record) bool {
		newestMs = max(newestMs, r.Timestamp)
		return lostfile.HasValue(r.Body)
	})
	age := time.Now().UnixMilli() - p.Lost.LostSinceMs(newestMs)
	retention := p.topic.Live.Number("delete.retention.ms", math.MaxInt64)
	if err != nil || age <= retention {
		return err
	}
	return p.hold(suspect{isMarked: isOfKeys,
		why: "They were lost " + span(age) + " ago, and the topic keeps tombstones for " + span(retention) + ". The cleaner has removed records since, so a key that was deleted in that time would come back."})
}
