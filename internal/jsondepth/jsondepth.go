// Package jsondepth refuses JSON that is nested too deeply for a decoder that has no limit of its own.
package jsondepth

import (
	"bytes"
	"errors"
)

// Max is the limit of encoding/json, through which the other inputs are read.
const Max = 10_000

// ErrTooDeep means that a text has more than Max levels.
var ErrTooDeep = errors.New("the JSON is nested deeper than the limit of 10,000 levels")

// Exceeds reports whether a text opens more than limit objects and arrays within each other. It need not be valid.
func Exceeds(text []byte, limit int) bool {
	if len(text) <= limit || bytes.Count(text, []byte("["))+bytes.Count(text, []byte("{")) <= limit {
		return false
	}
	depth, inString := 0, false
	for i := 0; i < len(text) && depth <= limit; i++ {
		switch c := text[i]; {
		case c == '"':
			inString = !inString
		case inString && c == '\\':
			i++
		case inString:
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			depth = max(depth-1, 0)
		}
	}
	return depth > limit
}
