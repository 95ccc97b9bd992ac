package cli

import (
	"os"
	"path/filepath"
	"testing"

	"kafsck/repair/plan"
)

// releasedLeader patches orders-1 with the leader's batches, and moves users-0 aside, which the leader has refused to send.
var releasedLeader = releasedRepair(releaseWithLeader.fixture + "-leader/leader")

func TestReleasedPlanWithLeadersBatchesOpensWhole(t *testing.T) {
	for _, state := range []string{"finished", "interrupted"} {
		releasedLeader.enter(t, state)
		var done plan.Done
		requireNoFieldLost(t, glob(t, "disk", "*.kafsck-*", "repair.json")[0], &done)
		must(t, done.Plan.Validate())
	}
}

func TestReleasedRepairWithLeadersBatchesIsUndone(t *testing.T) {
	for _, state := range []string{"finished", "interrupted"} {
		releasedLeader.enter(t, state)
		requireExit(t, 0, undoCommand(t))
		removePrestartFiles(t)
		releasedLeader.requireFiles(t, "planned", "disk")
	}
}

// The prepared cluster sends no batches, so they must come from the backup folder.
func TestReleasedInterruptedRepairWithLeadersBatchesIsFinished(t *testing.T) {
	b := newAskedBroker(t)
	releasedLeader.enter(t, "finished")
	removePrestartFiles(t)
	want := contentsOf(t, "disk/broker-2")

	releasedLeader.enter(t, "interrupted")
	b.dir = sure(filepath.Abs("disk/broker-2"))
	b.expect("repair --yes --confirm refetch", 0, "REPAIRED")
	removePrestartFiles(t)
	requireSameContents(t, "after finishing", contentsOf(t, b.dir), want)

	requireExit(t, 0, undoCommand(t))
	releasedLeader.requireFiles(t, "planned", "disk")
}

// removePrestartFiles removes the kept ends of the logs, whose names differ with each run.
func removePrestartFiles(t *testing.T) {
	t.Helper()
	for _, kept := range glob(t, "disk", "*", "prestart-*") {
		must(t, os.Remove(kept))
	}
}
