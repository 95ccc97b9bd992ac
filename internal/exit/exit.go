package exit

import (
	"errors"
	"fmt"
)

// Exit bits and codes; see the package comment.
const (
	Findings    = 1
	Incomplete  = 2
	Refused     = 4
	Usage       = 64
	Bug         = 70
	HungUp      = 129
	Interrupted = 130
	Terminated  = 143
)

// UsageError is a command line that cannot be meant: exit code 64. Hints stand
// on lines of their own.
type UsageError struct {
	Message string
	Hints   []string
}

func (e *UsageError) Error() string { return e.Message }

// Usagef makes a usageError.
func Usagef(format string, args ...any) *UsageError {
	return &UsageError{Message: fmt.Sprintf(format, args...)}
}

// Hint adds a line that says what to do instead.
func (e *UsageError) Hint(format string, args ...any) *UsageError {
	e.Hints = append(e.Hints, fmt.Sprintf(format, args...))
	return e
}

// Failure ends a run with other exit bits than exitIncomplete, such as
// exitRefused. A plain error ends it with exitIncomplete.
type Failure struct {
	Bits int
	Err  error
}

func (f *Failure) Error() string { return f.Err.Error() }
func (f *Failure) Unwrap() error { return f.Err }

// ErrInterrupted ends a run that a signal stopped; which one is the cause of the context.
var ErrInterrupted = errors.New("interrupted")
