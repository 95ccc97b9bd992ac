package reader

import (
	"fmt"
	"runtime/debug"
)

// CaughtPanic is a panic that was taken from one goroutine to be raised in another,
// so that it reaches whoever called and does not end the process from within.
type CaughtPanic struct {
	value any
	stack []byte
}

// Guard runs f and returns the panic that f raised, nil without one.
func Guard(f func()) (c *CaughtPanic) {
	defer func() {
		if v := recover(); v != nil {
			if again, ok := v.(*CaughtPanic); ok {
				c = again
				return
			}
			c = &CaughtPanic{value: v, stack: debug.Stack()}
		}
	}()
	f()
	return nil
}

// String shows the panic with the stack of the goroutine that raised it.
func (c *CaughtPanic) String() string { return fmt.Sprintf("%v\n\n%s", c.value, c.stack) }

// Error lets whoever recovers print it as any other panic value.
func (c *CaughtPanic) Error() string { return c.String() }
