// Package copywindow decides whether a broker was running while its files were copied, and in
// which window of time they were read.
//
// The files of such a copy contradict each other as they do after a power failure: a checkpoint names offsets that the
// log does not reach. The two cases can be distinguished only if other nodes' metadata show that the broker stayed up.
//
// The evidence for each answer is:
//
//   - Stopped: it has a clean shutdown marker, the metadata show that it went down, or nothing held the lock on
//     its own directories.
//   - Copied at one instant: no files contradict each other in time.
//   - Maybe running: files or batches are newer than its own metadata log, or several logs end below their
//     checkpoint or their followers.
//   - Running: metadata copied more than 9 seconds later (the session timeout) shows that it never went down. Or it
//     was serving, and was copied within an hour of such a broker.
//
// File times are optional, and [FileTimes] rejects those that cannot be true.
// If they were kept, a log that was modified after its checkpoint and still lacks the
// checkpointed offsets has lost them, whatever the broker was doing.
package copywindow
