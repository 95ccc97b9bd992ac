//go:build broker

package conformance

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"testing"

	"kafsck/internal/budget"
)

// This file has the runs of the lab on clusters under load.

// newSeeds returns some new seeds in a row, unless KAFSCK_BUSY_SEEDS lists others.
func newSeeds(count int) string {
	first := rand.IntN(1_000_000)
	return cmp.Or(os.Getenv("KAFSCK_BUSY_SEEDS"), fmt.Sprintf("%d-%d", first, first+count-1))
}

// Five seeds in a row cover all variants.
func TestBusyCluster(t *testing.T)     { runBusy(t, newSeeds(5)+" --libs $JARS") }
func TestBusyClusterOn39(t *testing.T) { runBusy(t, newSeeds(1)+" --libs $JARS-3.9.1") }
func TestBusyClusterZooKeeper(t *testing.T) {
	runBusy(t, newSeeds(3)+" --libs $JARS-3.9.1 --zookeeper")
}

func runBusy(t *testing.T, arguments string) {
	runInLab(t, "batch.py --jobs 1 --out $WORK --port $PORT "+arguments)
}

func TestBusyClusterCollected(t *testing.T) {
	runInLab(t, "collect.py $WORK/bundles $BIN/kafsck --libs $JARS --port $PORT")
}

// A release must pass these seeds.
func TestDrill8And29(t *testing.T)          { runDrillAsRoot(t, "8,29") }
func TestDrill54And990001(t *testing.T)     { runDrillAsRoot(t, "54,990001") }
func TestDrill990006And990012(t *testing.T) { runDrillAsRoot(t, "990006,990012") }
func TestDrill990013And990018(t *testing.T) { runDrillAsRoot(t, "990013,990018") }

// TestDrillOnNewSeeds reports all results. It fails only if a record is lost that could have been kept, or a wrong one is sent.
func TestDrillOnNewSeeds(t *testing.T) { runDrillAsRoot(t, newSeeds(3)+" --only-records") }

func runDrillAsRoot(t *testing.T, arguments string) {
	if os.Geteuid() != 0 {
		t.Skip("full and unreadable disks are mounted, which needs root")
	}
	runDrill(t, arguments)
}

// TestDrillWithTinyThresholds runs an unclean election and a power cut from quick bundles.
func TestDrillWithTinyThresholds(t *testing.T) {
	t.Setenv(budget.TinyVariable, "1")
	runDrill(t, "15,76 --by-hand")
}

func TestOrdinary(t *testing.T)          { runLife(t, "ordinary --libs $JARS") }
func TestOrdinaryIsQuiet(t *testing.T)   { runLife(t, "ordinary --libs $JARS --quiet 20") }
func TestOrdinaryZooKeeper(t *testing.T) { runLife(t, "ordinary --libs $JARS-3.9.1 --zookeeper") }
func TestProduction(t *testing.T)        { runLife(t, "production --libs $JARS") }
func TestArrival(t *testing.T)           { runLife(t, "production.arrival --libs $JARS") }
func TestRestarts(t *testing.T)          { runLife(t, "production.restarts --libs $JARS") }
func TestRestartsOn39(t *testing.T)      { runLife(t, "production.restarts --libs $JARS-3.9.1") }

func TestProductionInterrupted(t *testing.T) {
	runLife(t, "production --libs $JARS --interrupt --megabytes 100")
}

// TestArrivalWithPrestart has a recovery that stops all brokers for a blocked producer, and collects the ends of the
// logs once more for each evidence.
func TestArrivalWithPrestart(t *testing.T) {
	runLife(t, "production.arrival --libs $JARS --prestart --incidents self-start --megabytes 40")
}

func TestWritingAloneOnExt4(t *testing.T) { runWritingAlone(t, "ext4") }
func TestWritingAloneOnXFS(t *testing.T)  { runWritingAlone(t, "xfs") }

// runWritingAlone exports 3 GiB that a start has truncated, from copies or from clones.
func runWritingAlone(t *testing.T, fileSystem string) {
	if _, err := exec.LookPath("mkfs." + fileSystem); err != nil || os.Geteuid() != 0 {
		t.Skipf("it needs root and mkfs.%s", fileSystem)
	}
	runLife(t, "production.alone --libs $JARS --file-system "+fileSystem)
}

// runLife runs a module that takes one cluster through some incidents.
func runLife(t *testing.T, moduleAndFlags string) {
	runInLab(t, "-m "+moduleAndFlags+" --bin $BIN --port $PORT $WORK")
}
