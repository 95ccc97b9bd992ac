// Package producerids defines the ranges of producer ids that an adoption and a restore use.
package producerids

// Adopted is what an adoption adds to the producer ids of a log. No cluster hands out ids that are so high.
const Adopted = 1 << 40

// Restore is the first of the producer ids with which kafsck-restore writes.
const Restore = 1 << 52

// IsRestore reports whether kafsck-restore writes with a producer id.
func IsRestore(id int64) bool { return id >= Restore && id < 2*Restore }
