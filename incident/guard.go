package incident

import (
	"fmt"
	"runtime/debug"
)

// caughtPanic is a panic that was taken from one goroutine to be raised in another,
// so that it reaches whoever called and does not end the process from within.
type caughtPanic struct {
	value any
	stack []byte
}

// guard runs f and returns the panic that f raised, nil without one.
func guard(f func()) (c *caughtPanic) {
	defer func() {
		if v := recover(); v != nil {
			if again, ok := v.(*caughtPanic); ok {
				c = again
				return
			}
			c = &caughtPanic{value: v, stack: debug.Stack()}
		}
	}()
	f()
	return nil
}

// String shows the panic with the stack of the goroutine that raised it.
func (c *caughtPanic) String() string { return fmt.Sprintf("%v\n\n%s", c.value, c.stack) }

// Error lets whoever recovers print it as any other panic value.
func (c *caughtPanic) Error() string { return c.String() }
