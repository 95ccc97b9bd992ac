// Package commitment grades whether records were committed: whether the leader's high watermark had passed them, so
// that an acks=all producer may have got an acknowledgement.
//
// Each [Witness] looks at a [Piece] of the lost records and may give [Evidence] for or against. [Weigh] makes the
// grade. All evidence is kept and shown. A "yes" overrules a "no", and without either the grade is unknown.
// Evidence that covers only part of a range names its offsets.
//
//   - high-watermark (yes): a replica that has the record checkpointed a high watermark above it, after the
//     record's epoch began.
//   - log-start (yes): a replica that had the same records now starts above them. Kafka deletes only committed
//     records from the start of a log.
//   - isr-history (yes): every member of the ISR of that time has the record, and the ISR met min.insync.replicas.
//   - later-record (yes): a later record of the same log is committed. This also covers records that only a
//     .deleted file has.
//   - tiered (yes): the remote tier has a finished copy of the offset in the same epoch. The tier also counts as
//     having the records, until the segment is deleted.
//   - acks (yes or no): the producer's own log of acknowledgements.
//   - clean-election (no): the next leader came from the ISR or ELR without the record, and no later unclean
//     election can have brought it back.
//
// Group commits, completed transactions and server logs are further witnesses of the same shape.
//
// This package works on values only. It reads no file, and a missing witness is never replaced by a guess.
package commitment
