package exit

import (
	"errors"
	"fmt"

	"kafsck/internal/steps"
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

// UsageError is an invalid command line, exit code 64. Each hint is printed on its own line.
type UsageError struct {
	Message string
	Hints   []string
}

func (e *UsageError) Error() string { return e.Message }

// Usagef makes a UsageError.
func Usagef(format string, args ...any) *UsageError {
	return &UsageError{Message: fmt.Sprintf(format, args...)}
}

// Hint adds a line that says what to do instead.
func (e *UsageError) Hint(format string, args ...any) *UsageError {
	e.Hints = append(e.Hints, fmt.Sprintf(format, args...))
	return e
}

// Failure is an error that ends a run with the given bits in the exit code. Any other error ends it
// with Incomplete.
type Failure struct {
	Bits int
	Err  error
	// Steps remove the cause, and repeat the command. Only JSON output lists them, because Err says the same.
	Steps steps.List
}

// Refusedf makes a Failure with the bit Refused. The format is that of fmt.Errorf.
func Refusedf(format string, args ...any) error {
	return &Failure{Bits: Refused, Err: fmt.Errorf(format, args...)}
}

func (f *Failure) Error() string { return f.Err.Error() }
func (f *Failure) Unwrap() error { return f.Err }

// ErrInterrupted ends a run that a signal stopped. The context's cause says which signal.
var ErrInterrupted = errors.New("interrupted")

// PermissionHint follows an error on a file that another user has written, such as an export, a plan or a folder.
const PermissionHint = "run this as root, or as the owner of that file or folder"
