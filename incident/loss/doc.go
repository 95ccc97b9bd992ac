// Package loss finds the records that the leader lacks and grades whether they were committed. A loss rests on a
// copy that still has the records, or on a trace: other evidence that they existed, such as a high watermark or a
// group's commit. Batches and records are read only through diff.Content.
//
// # Counting
//
// Each partition has one account of lost records, keyed by offset and by the side of a divergence that they are on.
// Copies, high watermarks, group commits, server logs and acknowledgements add to the account or grade it, so the
// result does not depend on which of them are given. Two sources that may mean the same record count as one, which
// makes totals a lower bound. A replica that has a different record at the same offset never counts as having the
// lost one.
//
// The cause of a loss is the election since which the leader's log has lacked the records. Earlier clean elections,
// whose leaders still had them, are not the cause.
//
// # Truncations
//
// cleanSuccession judges every truncation, whichever file shows it. A trace without an end stays without one, unless
// other evidence of the same election gives offsets.
//
// # Traces
//
//   - A trace gives offsets, not records, so markers cannot be recognised. In a partition with transactions its
//     offsets are reported apart. That includes records that only --acks shows, because their transaction may have
//     been aborted.
//   - In a compacted partition, --acks and --server-log show that records are lost, but not how many compaction had
//     left.
//   - A truncation in a server log is not a loss if the leader has those offsets in the same leader epoch, or if
//     sequence numbers show that idempotent producers sent the records again. If they may have sent some of them
//     again, the records are not counted.
//   - Neither is the part of it that every truncating broker had deleted before, nor as many records as the leader
//     has from a first attempt that was never replicated. A copy from before the truncation overrules the server log.
//   - Damaged batches on the lost side of a divergence are a trace, unless another copy has them intact. Their
//     leader epoch must be confirmed by two of three sources: their header, the epoch checkpoint and the adjacent
//     batches. They are not counted in message formats without epochs, nor in what a candidate for leader would
//     lose. A retry of such a batch at another offset cannot be recognised.
//   - An --acks file may go on after the copies were taken. Lines after the last one that a copy has are undetermined
//     once they use offsets a second time, and past the end of a log that shows no sign of having been shortened
//     since.
//
// # Compacted partitions
//
// One divergence is one range of loss, split only where its end is not proved committed. The leader may have
// compacted records that it had not yet replicated. Those may have been retries of the lost batches, since a
// producer can have five batches in flight. So for the first five lost batches of each idempotent producer at those
// offsets, a record counts as lost only if the leader has no later record with its key.
//
// # Group commits
//
// A commit with a leader epoch is evidence about the log of that epoch. A commit without one is placed by its time.
// It proves nothing if an election that may have been unclean happened up to 5 minutes before it
// (max.poll.interval.ms) or up to 5 seconds after it (clocks differ). Even then, and also without metadata, it
// proves that offsets above the end of every copy existed, provided that there are several copies and they were
// taken after the commit.
//
// # Transactions
//
// Records are committed if __transaction_state has CompleteCommit for their transaction; a marker alone proves
// nothing. They are matched to a transaction by producer epoch (transaction.version 2), else by the time of the
// marker after them, else by their own timestamps.
package loss
