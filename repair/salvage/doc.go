// Package salvage assembles one log for each partition from all of its copies. [Salvage] chooses a
// reference copy, whose usable batches form the line: the history that the result follows. Other copies
// fill its holes with batches that provably belong to it. Everything else goes to lost+found.
//
// The reference is the leader's copy. Without a leader it is the copy with the newest leader epochs, then the
// longest. Ties go to the fewest missing offsets, the fewest contradicting batches, the most records and the lowest
// broker id. In a compacted log, missing offsets and record counts are ignored.
//
// A leader epoch that only one batch has, and nothing else confirms, is ignored when choosing the reference. Another
// copy's batch replaces that batch if the checkpoint agrees; otherwise the batch stays, with a note. If the end of the
// reference is damaged, a note says that the appended batches could not be compared with it.
//
// Gaps are normal in a compacted log. A gap is filled only if bytes are damaged there, an index shows that its .log is
// missing or was shortened, or a key's latest value is missing. Damage that cannot be filled is reported as a gap,
// unless a current replica is intact there and lacks the same offsets. A transaction's marker is included whenever the
// result has its records.
//
// Package splice has the proofs that another copy's batch belongs to the line, and package placement decides
// whether a batch's offset is right.
package salvage
