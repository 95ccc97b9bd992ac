//go:build !unix

package logdir

import "kafsck/internal/rofs"

// lockHeld always reports false, because this system cannot test a lock. A running broker is therefore not noticed.
func lockHeld(rofs.File) (held bool, pid int, err error) { return false, 0, nil }
