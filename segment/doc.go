// Package segment cuts the bytes of one .log file into frames, and decodes the files
// beside it: the sparse indexes ([ScanIndex], [ScanTimeIndex]), the aborted transactions
// ([ScanTxnIndex]) and the producers ([ReadSnapshot]).
//
//	offset 0                                                        size
//	+---------+---------+=========+---------+- - - - - -+---------+---+
//	|  Batch  |  Batch  |  Junk   |  Batch  |   Zeros   |  Batch  |Torn|
//	+---------+---------+=========+---------+- - - - - -+---------+---+
//	 chained by lengths  chain broke, resumed at the next proven header
//
// [Scan] yields frames that cover the file without gaps or overlaps, from ScanOptions.From to its size. Damage never
// stops it, and no byte is left out.
//
// # How the chain is followed
//
// Kafka walks a file by lengths alone (FileLogInputStream.nextBatch): 12 bytes of
// offset and length, then as many bytes as the length says. So does Scan, and it
// checks the CRC of every batch. A wrong CRC does not break the chain as long as
// a sane header, or the end of the file, follows where the length says.
//
// The chain breaks at a length that is too small or reaches beyond the file, at zero bytes, and after a batch with a
// wrong CRC that no plausible header follows. Scan then searches, position by position, for a header that
//
//   - has a length that fits and field values that a writer could have written,
//   - has a CRC that verifies,
//   - has offsets that can continue the log, and
//   - is followed by another sane header or the end of the file; one that is not (damage
//     on both sides of it) counts only if the next proven header agrees with its offsets.
//
// The bytes in between are Junk, or Zeros if they are zero. A batch with a valid CRC that fails the last two rules is
// Embedded. It is the value of a record in a damaged batch, or remains from an earlier use of the disk block.
//
// The CRC does not cover the base offset and the length. One batch with a damaged base offset must therefore not decide
// which offsets can follow; see tracker. If the CRC of a batch is valid for another length than its header claims, the
// length is damaged. The frame is then a Batch with intact contents and the Damage [batch.ErrLength].
//
// # Cost
//
// An intact file is read once, in large sequential reads, with no allocation for each batch. Searching after damage
// reads at most 3 times the file in addition. Once that budget is used up, the rest is one Junk frame whose Damage is
// [ErrBudget]. The buffer grows to hold one batch as its bytes arrive, up to [MaxRaw]. The CRC of a larger batch is
// computed while it is read, and its Raw is nil.
//
// # Lifetimes
//
// Scan copies each frame for its caller; Walk and Runs lend them, which matters where batches
// are small. Raw, in a frame and in its batch, is borrowed from the read buffer until the next step
// of the iteration. Everything else may be kept.
//
// This package never stops at damage, never treats a failed read as damage, never skips a byte silently, never maps a
// file, and never decides how serious something is.
//
// Source of truth: org.apache.kafka.common.record.FileLogInputStream,
// DefaultRecordBatch, LegacyRecord.
//
// The folder has these packages:
//
//	framing    how far Kafka reads a .log
//	indexrows  the entries of indexes and snapshots, as rows
package segment
