// Package keptend answers the questions about the end of a log that kafsck prestart has kept: where it differs from
// the node's log, and whether it is still needed. Only Scan reads more than a few batches for that.
//
// An end is needless only if two things are proved. The node has led or followed a leader since, so that its start
// will truncate no more. And the log has the kept batches, or else epochs and metadata show that no start truncated
// those that it lacks. No grade makes a truncated batch needless.
package keptend
