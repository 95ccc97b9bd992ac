package cli

import (
	"path/filepath"
	"slices"
	"testing"

	"kafsck/internal/testing/fixture"
)

func TestAnIdleBrokerThatHoldsItsLockIsNotStartedAgain(t *testing.T) {
	t.Parallel()
	dir := fixture.Unpack(t, "idle-restart/running")
	isHeldBack := func() bool {
		_, out, _ := kafsck("--json", "--topic", "orders", dir)
		return slices.ContainsFunc(printedSteps(t, out), func(s printedStep) bool {
			return s.Kind == "keep-stopped" && slices.Contains(s.Brokers, 3)
		})
	}
	if !isHeldBack() {
		t.Fatal("the files alone show that broker 3 runs")
	}
	for _, broker := range []string{"broker-3", "broker-6", "broker-8"} {
		holdLock(t, filepath.Join(dir, broker))
	}
	if isHeldBack() {
		t.Error("broker 3 counts as stopped although it holds its lock")
	}
}
