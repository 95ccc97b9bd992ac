// Package epochfile regenerates a leader-epoch-checkpoint ([PlanEpochs]) from these sources:
//
//	offsets     0        24       48              60          100 = log end offset
//	batches     ~~~~~~~~~|-- 1 ---|~~~~~~~~~~~~~~~|--- 5 -----|      ~ no batch here
//	headers              1 24                     5 60               rule of LogSegment.recover
//	old file    0 0                      5 48                 7 100  fits the gaps; 7 is a leader's empty tail
//	sibling     0 0                   2 40                    6 90   2 40 contradicts a batch, 6 90 too
//
// Batch headers take precedence. The old file, then other replicas, may add entries only where this log
// has no batch and the surrounding batches allow it. Another replica counts only below the last batch
// that both hold (offset, epoch, CRC): above it their leaders may differ, and its entries would make
// Kafka truncate at the wrong offset. Nothing is guessed; [EpochPlan.Unknown] lists what no source knows.
//
// Sources: LogSegment.recover, LeaderEpochFileCache (assign, truncateFromStart, truncateFromEnd),
// LogLoader.load and LeaderEpochCheckpointFile.Formatter of Kafka 4.3.1.
package epochfile
