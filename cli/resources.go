package cli

import (
	"errors"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"

	"github.com/spf13/pflag"

	"kafsck/internal/budget"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/logdir"
)

const (
	minMemory = 64 << 20
	maxMemory = 1 << 50
	maxJobs   = 1024
)

type resourceOptions struct {
	tmpDir string
	memory memoryFlag
	jobs   int
}

func (o *resourceOptions) addFlags(f *pflag.FlagSet) {
	f.StringVar(&o.tmpDir, "tmp-dir", "", "`DIR` for decompressed archives and for data that exceeds --memory (default: the system's temporary directory)")
	f.Var(&o.memory, "memory", "memory budget, such as 2GiB; the limits on producers, commits and keys grow with it (default: 256MiB)")
	f.IntVar(&o.jobs, "jobs", 0, "work on `N` logs at once; 1 suits a single spinning disk (default: one large log for each core, and up to 32 small ones)")
}

// setMemoryLimit is replaced by the tests, which run many commands in one process.
var setMemoryLimit = debug.SetMemoryLimit

// apply sets the budget of the process.
func (o *resourceOptions) apply(f *pflag.FlagSet) error {
	if info, err := os.Stat(o.tmpDir); o.tmpDir != "" && (err != nil || !info.IsDir()) {
		return exit.Usagef("--tmp-dir %s: there is no such directory", o.tmpDir)
	}
	if f.Changed("jobs") {
		if o.jobs < 1 || o.jobs > maxJobs {
			return exit.Usagef("--jobs %d: want a number from 1 to %d", o.jobs, maxJobs)
		}
		runtime.GOMAXPROCS(min(o.jobs, runtime.NumCPU()))
	}
	budget.Set(budget.Limits{Memory: o.memory.bytes, Jobs: o.jobs, TmpDir: o.tmpDir})
	// The rest is for the program itself and the garbage collector's lag.
	setMemoryLimit(budget.Memory() / 4 * 3)
	watchHeapOnce()
	return nil
}

// bytesPerReplica is the memory for a replica's listing.
const bytesPerReplica = 16 << 10

// planBytesPerReplica is the memory for a replica's listing, its action and its log, which may have to wait for the
// decision on transactions.
const planBytesPerReplica = 19 << 10

// allowForReplicas raises Go's soft memory limit where the listings of a very large cluster would
// fill it, and so keep the garbage collector running without pause. Each replica gets at least the bytes least.
func allowForReplicas(c *logdir.Case, least int64) {
	need := int64(0)
	for p := range c.AllPartitions() {
		if p.Collected == nil {
			need += max(least, bytesPerReplica)
		} else { // the discovery has allowed for the listings of a bundle
			need += least
		}
	}
	raiseMemoryLimit(need)
}

// allowForEvidence raises that limit to twice the memory in use. Each round of an incident's evidence stays in memory
// with its listings and its metadata, so that many rounds would fill any fixed limit.
func allowForEvidence() { raiseMemoryLimit(2 * liveHeap()) }

var watchHeapOnce = sync.OnceFunc(func() { watchHeap(false) })

// watchHeap looks at the heap after each garbage collection. Once the data in use fill the limit, collecting more often
// frees nothing and multiplies the time, so from then on the limit stays a half above them.
func watchHeap(wasFull bool) {
	runtime.AddCleanup(new(*byte), func(wasFull bool) {
		live := liveHeap()
		isFull := wasFull || live > debug.SetMemoryLimit(-1)/8*7
		if isFull {
			raiseMemoryLimit(live / 2 * 3)
		}
		watchHeap(isFull)
	}, wasFull)
}

func liveHeap() int64 {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return int64(live[0].Value.Uint64())
}

func raiseMemoryLimit(need int64) {
	debug.SetMemoryLimit(min(max(need, debug.SetMemoryLimit(-1)), budget.MaxHeap()))
}

// allowForCases is allowForReplicas for several inputs that are open at once.
func allowForCases(cases []*logdir.Case) {
	var need int64
	for _, c := range cases {
		for range c.AllPartitions() {
			need += bytesPerReplica
		}
	}
	raiseMemoryLimit(need)
	allowForEvidence()
}

// memoryFlag is --memory.
type memoryFlag struct {
	text  string
	bytes int64
}

func (f *memoryFlag) String() string { return f.text }
func (f *memoryFlag) Type() string   { return "SIZE" }

func (f *memoryFlag) Set(s string) error {
	size, err := parse.Size(s)
	if err != nil {
		return err
	}
	if size < minMemory || size > maxMemory {
		return errors.New("want 64MiB to 1PiB, with a unit, such as 2GiB")
	}
	f.text, f.bytes = s, int64(size)
	return nil
}
