//go:build !(linux || darwin || freebsd || netbsd || openbsd || dragonfly)

package apply

import "fmt"

// holdFolder locks nothing, because this platform cannot lock folders.
func holdFolder(path string) (release func(), busy bool, err error) {
	return nil, false, fmt.Errorf("%s: %w", path, errNoLocks)
}
