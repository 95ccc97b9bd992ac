// Package placement decides whether a batch belongs at the offset in its header, which no checksum covers.
// It starts from the flaws that package replica found, and also recognises swapped neighbours and batches
// that may be the value of a destroyed record.
//
// There are two standards of proof. A repair edits a log, so [Log.Plausible] accepts an offset unless
// something contradicts it. A salvage builds a new one, so [Log.Confirmed] needs something to confirm it.
//
// # What confirms an offset
//
//   - an adjacent batch or damaged header, or the intact batches around a run of batches;
//   - the name of its segment or of the next one;
//   - the absolute offsets inside a compressed message of format 0;
//   - the .index, the epoch checkpoint, the recovery point or the high watermark;
//   - another copy that has the same batch at that offset, or a fitting one at the same position.
//
// A batch counts as damaged if these contradict it, or if its offset is negative or near 2^63. It is unproven if
// nothing confirms it.
//
// # Special cases
//
//   - Damaged bytes between two batches with consecutive offsets may have been a batch, so the first does not
//     confirm the second. Fewer than 68 bytes (26 in formats 0 and 1) are too few for that, except in a log with
//     gaps.
//   - A batch between damaged bytes, with no offset missing, may be part of a record's value, unless it exceeds 100
//     MiB. Only an index entry for its position confirms it, or a copy in which its neighbours are intact.
//   - In a compacted log, a batch counts as damaged if it is out of order, or at another offset in other copies. If
//     either of two batches could be the wrong one, neither is taken.
//   - Two swapped neighbours of format 2 are put back in order if the second exactly fills the gap before the
//     first, or if other copies have both at their offsets. Their epochs must then ascend.
//   - Of two batches for one offset, the one in the later segment wins, as in a broker. Within a segment, the one
//     that fits its neighbours wins.
//   - A batch whose last offset is far beyond its records is left out if later batches have those offsets, or if a
//     checkpoint marks the end of its records. Otherwise it stays at the end of a log, with a note.
package placement
