// Package indexes compares the .index and .timeindex of each segment with its batches.
//
// It checks only what Kafka's lookups rely on (LogSegment.translateOffset and findOffsetByTimestamp), and
// what every release since 0.9 guarantees. For an entry of a .index:
//
//   - A batch begins at its position, and that position is after the previous entry's.
//   - Every batch before that position ends below the entry's offset.
//   - The log reaches the entry's offset before the next entry's position.
//
// For an entry of a .timeindex:
//
//   - No record up to its offset has a later timestamp.
//   - Some batch up to its offset has exactly its timestamp.
package indexes
