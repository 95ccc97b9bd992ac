//go:build broker

package conformance

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"kafsck/internal/budget"
)

// freshSeeds returns some new seeds in a row, unless KAFSCK_BUSY_SEEDS lists others.
func freshSeeds(count int) string {
	first := rand.IntN(1_000_000)
	return cmp.Or(os.Getenv("KAFSCK_BUSY_SEEDS"), fmt.Sprintf("%d-%d", first, first+count-1))
}

// TestBusyCluster records real clusters under load through seeded faults, and compares kafsck's
// answers with what the clients saw. Five seeds in a row cover all variants.
func TestBusyCluster(t *testing.T) {
	for name, args := range map[string][]string{
		"4.4":       {freshSeeds(5), "--libs", "../target/lab"},
		"3.9":       {freshSeeds(1), "--libs", "../target/lab-3.9.1"},
		"ZooKeeper": {freshSeeds(3), "--libs", "../target/lab-3.9.1", "--zookeeper"},
	} {
		t.Run(name, func(t *testing.T) { runInLab(t, append([]string{"batch.py"}, args...)...) })
	}
}

// TestBusyDrill has the seeds that a release must pass.
func TestBusyDrill(t *testing.T) { runDrill(t, "8,29,54,990001,990006,990012,990013,990018") }

// TestBusyDrillOnNewSeeds reports all results. It fails only if a record is lost that could have been kept, or a wrong one is sent.
func TestBusyDrillOnNewSeeds(t *testing.T) { runDrill(t, freshSeeds(10), "--only-records") }

func runDrill(t *testing.T, args ...string) {
	if os.Geteuid() != 0 {
		t.Skip("full and unreadable disks are mounted, which needs root")
	}
	runInLab(t, append([]string{"-m", "drill"}, args...)...)
}

// TestBusyDrillWithTinyThresholds runs an unclean election and a power cut from quick bundles.
func TestBusyDrillWithTinyThresholds(t *testing.T) {
	t.Setenv(budget.TinyVariable, "1")
	runInLab(t, "-m", "drill", "15,76", "--by-hand")
}
