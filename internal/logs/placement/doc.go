// Package placement decides whether a batch belongs at the offset in its header, which no checksum covers.
// It starts from the flaws that package replica found, and also recognises swapped neighbours and batches
// that may be the value of a destroyed record.
//
// There are two standards of proof. A repair edits a log, so [Log.Plausible] accepts an offset unless
// something contradicts it. A salvage builds a new one, so [Log.Confirmed] needs something to confirm it.
package placement
