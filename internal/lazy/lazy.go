// Package lazy compiles the program's own regular expressions at their first use. A command needs few of them, and
// compiling them all would be a large part of its start.
package lazy

import (
	"regexp"
	"sync"
)

// Regexp returns a function that compiles expr once, and panics if it is invalid. A test in archtest compiles every
// constant that is passed here.
func Regexp(expr string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expr) })
}
