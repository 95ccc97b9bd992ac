// Package carve recovers logs from raw bytes. [Carve] groups the batches that segment.Carve finds into
// runs, names them by known logs, removes duplicates and joins the rest; [Carving.Plan] plans the output.
//
// A batch needs a plausible header and a valid CRC. A message of format 0 or 1 also needs a neighbouring message.
// Anything inside an intact batch belongs to that batch. Three kinds go to lost+found instead of a log:
//
//   - embedded: it is inside a damaged batch.
//   - loose: a file system block boundary separates its offset from the checksummed part, and no neighbour confirms
//     the offset.
//   - amid: it is between foreign bytes, no offset is missing around it, and it is not aligned to 512 bytes. It may
//     be a record's value.
//
// Adjacent batches with consecutive offsets form a piece. Pieces are joined only for a reason that the output
// states: shared batches, a producer's next sequence number, a damaged header that links them, or a unique
// continuation at a place where a file could begin. Ambiguous or conflicting pieces become separate logs.
//
// A log gets the name of a known partition if the two share a batch, or if the log fits exactly one known gap or log
// end and that belongs to this partition.
//
// To bound the search, a batch above 4 MiB is found only if its first records are valid. A message of that size
// must follow another message, or be followed by one, by zeros or by the end of the file. If its key is that large,
// it must follow another. A scan reads at most four times the size of the file.
package carve
