// Package producerids defines the range of producer ids that an adoption uses.
package producerids

// Adopted is what an adoption adds to the producer ids of a log. No cluster hands out ids that are so high.
const Adopted = 1 << 40
