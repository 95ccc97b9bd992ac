package cli

import (
	"path/filepath"
	"testing"

	"kafsck/repair/plan"
)

var releasedMove = releasedRepair(releaseWithMove.fixture + "-move/move")

// enterReleasedMove returns the broker of a recorded state.
func enterReleasedMove(t *testing.T, state string) *askedBroker {
	b := newAskedBroker(t)
	releasedMove.enter(t, state)
	b.dir = sure(filepath.Abs("disk/broker-2"))
	return b
}

func TestReleasedMoveIsUndone(t *testing.T) {
	for _, state := range []string{"finished", "interrupted"} {
		releasedMove.enter(t, state)
		requireNoFieldLost(t, glob(t, "disk", "*.kafsck-*", "repair.json")[0], &plan.Done{})
		requireExit(t, 0, undoCommand(t))
		removePrestartFiles(t)
		releasedMove.requireFiles(t, "planned", "disk")
	}
}

func TestReleasedInterruptedMoveIsFinished(t *testing.T) {
	b := enterReleasedMove(t, "interrupted")
	if b.expect("repair --yes --confirm refetch", 0, "REPAIRED"); b.hasLog() {
		t.Error("the log is still there")
	}
}

func TestReleasedMovedLogIsEvidence(t *testing.T) {
	b := enterReleasedMove(t, "finished")
	b.refetch(func(i int) bool { return i != 3 })
	b.expect("verdict", 1, "LOST", "offsets 396–525", "kafsck export --lost")
}
