// This file defines the ranges of producer ids that an adoption and a restore use.

package batch

// AdoptedProducerIDs is what an adoption adds to the producer ids of a log. No cluster hands out ids that are so high.
const AdoptedProducerIDs = 1 << 40

// RestoreProducerIDs is the first of the producer ids with which kafsck-restore writes.
const RestoreProducerIDs = 1 << 52

// IsRestoreProducer reports whether kafsck-restore writes with a producer id.
func IsRestoreProducer(id int64) bool { return id >= RestoreProducerIDs && id < 2*RestoreProducerIDs }
