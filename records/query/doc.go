// Package query is the filter language of --where, of the browser and of export: a condition on
// the decoded fields of a line, such as
//
//	epoch == 7 && codec == "zstd" && offset >= 1000
//
// The names are those of the lines of dump --json (docs/reference/json.md), and some short ones beside them.
// Names and types are checked before anything is read, and what the condition does not name is
// not decoded for it.
//
// The language is a subset of github.com/expr-lang/expr, which parses and runs it. It has no loops, variables or
// clocks, and no access to anything outside the line. An untrusted expression is safe to compile and run on any line:
// it ends quickly, uses bounded memory and has no side effects.
//
// It judges nothing and prints nothing.
package query
