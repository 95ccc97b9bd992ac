//go:build broker

package conformance

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"testing"
)

// The tests of this file each take new seeds, unless KAFSCK_BUSY_SEEDS lists some. Five seeds in a
// row cover all variants.

// TestBusyCluster records real clusters under load through seeded faults, and compares kafsck's
// answers with what the clients saw.
func TestBusyCluster(t *testing.T) { onBothReleases(t, "busy") }

func TestBusyDrillPowerCut(t *testing.T) { onBothReleases(t, "power") }

func TestBusyDrillDeadDisk(t *testing.T) { onBothReleases(t, "dead-disk") }

func TestBusyDrillUncleanElection(t *testing.T) { onBothReleases(t, "unclean") }

// TestBusyDrillWayBack runs every variant of the drills of lab/wayback.py.
func TestBusyDrillWayBack(t *testing.T) {
	first := rand.IntN(1_000_000)
	for kind, variants := range map[string]int{"deleted": 4, "stray": 3, "retention": 1, "metadata": 8, "zookeeper": 2} {
		seeds := cmp.Or(os.Getenv("KAFSCK_BUSY_SEEDS"), fmt.Sprintf("%d-%d", first, first+variants-1))
		t.Run(kind, func(t *testing.T) { runBatch(t, kind+":"+seeds, "target/lab") })
	}
}

func TestBusyWithZooKeeper(t *testing.T) {
	first := rand.IntN(1_000_000)
	seeds := cmp.Or(os.Getenv("KAFSCK_BUSY_SEEDS"), fmt.Sprintf("%d-%d", first, first+2))
	for _, kind := range []string{"busy", "power", "unclean"} {
		t.Run(kind, func(t *testing.T) { runBatch(t, kind+":"+seeds, "target/lab-3.9.1", "--zookeeper") })
	}
}

func onBothReleases(t *testing.T, kind string) {
	first, listed := rand.IntN(1_000_000), os.Getenv("KAFSCK_BUSY_SEEDS")
	for libs, seeds := range map[string]string{"target/lab": fmt.Sprintf("%d-%d", first, first+4), "target/lab-3.9.1": fmt.Sprint(first)} {
		t.Run(libs, func(t *testing.T) { runBatch(t, kind+":"+cmp.Or(listed, seeds), libs) })
	}
}
