// Package logedit plans the changes to the .log files of one replica. [Repair] takes the log and its
// siblings and returns the new segments and the losses; [Split] divides segments that overflow their index.
// Indexes, snapshots and checkpoints are left to the caller.
//
// Gaps are normal in a compacted log, so one is filled only if damaged bytes, an index or another replica's latest
// value of a key shows that records are missing. The replicas must not diverge, and their epochs must be compatible. If
// a damaged header still identifies its batch, only that batch is copied. The action needs confirmation if it brings
// back a deleted key or a transaction whose marker has expired, if the other replica is more compacted, or if that
// replica's values are the only evidence. The cleaner's checkpoint is lowered, so that the range is compacted again.
//
// A transaction marker in damaged bytes is copied from another replica and never invented. If the marker is lost, its
// .txnindex entry must be removed too, or consumers would drop that producer's committed batches as well.
//
// An extension copies batches unchanged into new segments, from any replica and from segments that await deletion.
// It follows the log with the latest leader epoch. The metadata log is never extended, because voters flush a
// record before they acknowledge it.
package logedit
