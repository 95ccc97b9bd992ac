// Package keptend answers the questions about the end of a log that kafsck prestart has kept: where it differs from
// the node's log, and whether it is still needed. It reads a few batches for that, whatever the size of the end.
//
// An end is needless only if two things are proved. The node has led or followed a leader since, so that its start
// will truncate no more. And the log has the last kept batch, or else epochs and metadata show that no committed record
// was truncated. Anything else keeps the file.
package keptend
