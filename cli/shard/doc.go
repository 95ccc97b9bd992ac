// Package shard splits a run by partition and joins the parts again.
//
// A shard's JSON output carries its judged partitions, reduced to what the verdict and the reports
// read. A merge restores them in their original order, and the caller passes them to the same code
// as in an unsplit run. Nothing here judges or adds up results.
//
// The carried state mirrors Go types by field name, and later releases must read it. So a carried
// type may gain fields whose zero value means "as before", but its fields and constants must keep
// their names, types and values. A field that nothing reads may go if deletedFields lists it. A state
// with any other unknown field is refused.
// docs/reference/json.md describes the lines.
package shard
