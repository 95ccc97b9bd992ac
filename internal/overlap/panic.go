package overlap

import (
	"fmt"
	"runtime/debug"
)

// Panic carries a worker's panic to the caller's goroutine, where it can be recovered.
type Panic struct {
	value any
	stack []byte
}

// Guard runs f and returns the panic that f raised, nil without one.
func Guard(f func()) (c *Panic) {
	defer func() {
		if v := recover(); v != nil {
			if again, ok := v.(*Panic); ok {
				c = again
				return
			}
			c = &Panic{value: v, stack: debug.Stack()}
		}
	}()
	f()
	return nil
}

// String shows the panic with the stack of the goroutine that raised it.
func (c *Panic) String() string { return fmt.Sprintf("%v\n\n%s", c.value, c.stack) }

// Error implements error.
func (c *Panic) Error() string { return c.String() }
