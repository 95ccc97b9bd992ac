// Package indexrows reads the files that Kafka derives from a segment (.index, .timeindex,
// .txnindex and .snapshot) as rows, for kafsck dump and the browser.
//
// [File.Rows] yields the entries of a file together with their flaws. It is the only place that
// decides whether an entry is out of order, zero-filled or damaged.
//
// The structs in lines.go declare the fields of each kind of row once. dump --json encodes these
// structs, and --where and the tables read them through [FieldsOf]. To add a field everywhere, add
// it to its struct.
package indexrows
