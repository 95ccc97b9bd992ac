// Package diff compares two copies of a partition and says where and how they
// differ.
//
// It works on [Content], which describes blocks by offset, epoch and CRC. Fingerprints of offset windows are compared
// first, so equal ranges need not be read. A Content is a log on disk, or its description in a bundle.
//
//	fingerprints      [= = = ≠ ≠ = = ≠]          windows that may differ
//	blocks                  walk both sides in step   batches that differ
//	records                 only where needed         records that differ
//
// On a topic with the delete policy replicas hold the leader's batches byte for
// byte, so comparison is batch-exact. On a compacted topic every replica cleans
// on its own schedule, so comparison is by record: what counts is the latest
// value of each key.
//
// [Pair] lists the divergences of two live replicas. [Missing] lists the records that one copy has and another lacks,
// from which losses are derived. This package never decides which replica is right. The caller names the leader, and
// that affects only the kind of a difference.
//
// The folder has one more package:
//
//	splice  decides whether another replica's batches can fill a hole
package diff
