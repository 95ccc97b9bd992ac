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

	maxFiles, maxData = systemLimits()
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
func Memory() int64 { return cmp.Or(get().Memory, min(DefaultMemory, MaxHeap())) }

// MaxHeap returns how large the heap may become under the system's limit on data size. That limit counts all
// mapped memory, and exceeding it crashes the process.
func MaxHeap() int64 { return maxData / 2 }

// Files returns how many files the process may have open.
func Files() int64 { return max(maxFiles, filesPerJob) }

// filesPerJob is how many descriptors are set aside for the work on one partition, and for the rest of the process.
const filesPerJob = 16

// withinFiles limits a number of jobs to those for which there are descriptors.
func withinFiles(jobs int) int { return int(min(int64(jobs), max(Files()/filesPerJob-2, 1))) }

// Jobs returns how many logs may be processed at once.
func Jobs() int { return cmp.Or(get().Jobs, withinFiles(cores)) }

// defaultRequests is enough to hide a latency of a few milliseconds, and needs little memory and few
// file descriptors.
const defaultRequests = 32

// Requests returns how many small reads may be outstanding at once. Such reads mostly wait, so by
// default the limit is higher than the number of cores. If the user has set the number of jobs,
// that is the limit.
func Requests() int {
	return cmp.Or(get().Jobs, withinFiles(max(min(Scale(defaultRequests), defaultRequests), cores)))
}

// TmpDir returns the directory for what does not fit in memory.
func TmpDir() string { return cmp.Or(get().TmpDir, os.TempDir()) }

// Scale adapts a limit that was chosen for the default budget to the current one.
func Scale(limit int) int {
	return int(min(max(float64(limit)*float64(Memory())/DefaultMemory, 1), math.MaxInt32))
}

// PerJob is Scale for a limit that all jobs share.
func PerJob(limit int) int { return max(Scale(limit)/Jobs(), 1) }
