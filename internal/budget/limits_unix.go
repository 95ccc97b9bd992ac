//go:build unix

package budget

import (
	"math"
	"syscall"
)

// systemLimits returns how many files the process may open and how many bytes it may map.
func systemLimits() (files, data int64) {
	return limit(syscall.RLIMIT_NOFILE), limit(syscall.RLIMIT_DATA)
}

func limit(resource int) int64 {
	var l syscall.Rlimit
	if syscall.Getrlimit(resource, &l) != nil {
		return math.MaxInt64
	}
	return int64(min(uint64(l.Cur), math.MaxInt64))
}
