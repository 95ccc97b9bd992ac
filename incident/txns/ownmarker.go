package txns

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/replica/transactions"
)

// IsOwnMarker reports whether the marker that ends t in the copy c proves the outcome of the record at an offset, which
// was written under a producer epoch. Kafka applies a producer's next marker to all its open records. If their own
// marker was lost, that is the marker of a later transaction.
func IsOwnMarker(p *model.Partition, c *model.Copy, t *transactions.Transaction, offset int64, producerEpoch int16) bool {
	// Transaction version 2, and an abort that fences the producer, write the marker under the next epoch.
	hasEpoch := t.MarkerEpoch == producerEpoch || t.MarkerEpoch == producerEpoch+1
	return hasEpoch && t.ProducerEpoch == producerEpoch && !mayBeCutBetween(p, c, offset, t.Marker)
}

// mayBeCutBetween reports whether an election or a crash may have removed records between two offsets of a copy.
func mayBeCutBetween(p *model.Partition, c *model.Copy, first, last int64) bool {
	written := c.EpochAt(first)
	ended := c.EpochAt(last)
	crashed := slices.ContainsFunc(p.Crashes, func(x model.Crash) bool {
		if x.InPlace && x.End != nil {
			return c.Broker.ID == x.Leader && first < *x.End && *x.End <= last
		}
		return written < x.LeaderEpoch && x.LeaderEpoch <= ended
	})
	if crashed || written == ended {
		return crashed
	}
	isRecorded := hasElectionsAfter(p, written)
	unclean := uncleanElection(p, written)
	return !isRecorded || (unclean != nil && unclean.LeaderEpoch <= ended)
}
