// Package epochfile regenerates a leader-epoch-checkpoint ([PlanEpochs]) from these sources:
//
//	offsets     0        24       48              60          100 = log end offset
//	batches     ~~~~~~~~~|-- 1 ---|~~~~~~~~~~~~~~~|--- 5 -----|      ~ no batch here
//	headers              1 24                     5 60               rule of LogSegment.recover
//	old file    0 0                      5 48                 7 100  fits the gaps; 7 is a leader's empty tail
//	sibling     0 0                   2 40                    6 90   2 40 contradicts a batch, 6 90 too
//
// Batch headers take precedence. The old file, then other replicas, may add entries only where this log has no batch
// and the surrounding batches allow it. Another replica counts only below the last batch that both hold (same offset,
// epoch and CRC). Above that batch their leaders may differ, and the other replica's entries would make Kafka truncate
// at the wrong offset. Nothing is guessed; [EpochPlan.Unknown] lists what no source shows. In detail:
//
//   - A tiered log also gets the epochs of its remote part, from package remoteepochs. Without them there is no file.
//   - Epoch 0 begins at the log start. An epoch that contradicts both neighbouring batches is reported and ignored.
//     At either end of the log, another replica or the metadata must contradict it.
//   - An old file that does not parse is not used at all, because a truncated number still looks valid.
//   - Another replica also counts only below the first difference in epochs. If replicas disagree on where an epoch
//     starts, the earliest wins, since later starts come from compaction.
//   - If all records were deleted, entries keep their true starts. A log start below 0 or beyond the log end is
//     ignored, with a note.
//
// Sources: LogSegment.recover, LeaderEpochFileCache (assign, truncateFromStart, truncateFromEnd),
// LogLoader.load and LeaderEpochCheckpointFile.Formatter of Kafka 4.3.1.
package epochfile
