// Package jsonline builds the JSON lines that both the commands and the browser show, so that a row
// copied from the browser equals the line that --json prints. docs/reference/json.md describes the fields.
//
// Fields are declared in the order in which they are written. A nil pointer means that the value is not known.
package jsonline
