//go:build unix

package usage

import "syscall"

// sameFileSystem reports whether two paths are known to be on one file system.
func sameFileSystem(a, b string) bool {
	var x, y syscall.Stat_t
	return syscall.Stat(a, &x) == nil && syscall.Stat(b, &y) == nil && x.Dev == y.Dev
}
