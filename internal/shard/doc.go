// Package shard splits a run by partition and joins the parts again.
//
// A shard's JSON output carries its judged partitions, reduced to what the verdict and the reports
// read. A merge restores them in their original order, and the caller passes them to the same code
// as in an unsplit run. Nothing here judges or adds up results.
//
// The carried state mirrors Go types, so only the version of kafsck that wrote it can read it.
// docs/shards.md describes the lines.
package shard
