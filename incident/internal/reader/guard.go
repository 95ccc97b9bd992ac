package reader

import (
	"fmt"
	"runtime/debug"
)

// CaughtPanic carries a worker's panic to the caller's goroutine, where it can be recovered.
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

// Error implements error.
func (c *CaughtPanic) Error() string { return c.String() }
