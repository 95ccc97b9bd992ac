package budget

import (
	"cmp"
	"math"
	"os"
	"runtime"
	"sync/atomic"
)

// DefaultMemory is the budget in bytes without --memory.
const DefaultMemory = 256 << 20

// Limits is a budget. A zero field means the default.
type Limits struct {
	Memory int64 // bytes
	Jobs   int
	TmpDir string
}

var (
	current atomic.Pointer[Limits]
	// cores is read once, because the browser changes GOMAXPROCS.
	cores = runtime.GOMAXPROCS(0)
)

// Set replaces the budget and returns the previous one.
func Set(l Limits) Limits {
	previous := get()
	current.Store(&l)
	return previous
}

func get() Limits {
	if l := current.Load(); l != nil {
		return *l
	}
	return Limits{}
}

// Memory returns the budget in bytes.
func Memory() int64 { return cmp.Or(get().Memory, DefaultMemory) }

// Jobs returns how many logs may be processed at once.
func Jobs() int { return cmp.Or(get().Jobs, cores) }

// defaultRequests is enough to hide a latency of a few milliseconds, and needs little memory and few
// file descriptors.
const defaultRequests = 32

// Requests returns how many small reads may be outstanding at once. Such reads mostly wait, so by
// default the limit is higher than the number of cores. If the user has set the number of jobs,
// that is the limit.
func Requests() int {
	return cmp.Or(get().Jobs, max(min(Scale(defaultRequests), defaultRequests), cores))
}

// TmpDir returns the directory for what does not fit in memory.
func TmpDir() string { return cmp.Or(get().TmpDir, os.TempDir()) }

// Scale adapts a limit that was chosen for the default budget to the current one.
func Scale(limit int) int {
	return int(min(max(float64(limit)*float64(Memory())/DefaultMemory, 1), math.MaxInt32))
}

// PerJob is Scale for a limit that all jobs share.
func PerJob(limit int) int { return max(Scale(limit)/Jobs(), 1) }
